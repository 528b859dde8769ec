/** Proposes which column of an export grants and revokes, and which other columns object. */
import type { ConsentMapping } from '@scs/protocol/resources';
import { foldCell } from '../consent-mapping.ts';
import {
  bare,
  headingMeaningOf,
  isOfOtherChannel,
  isSwitch,
  meaningOf,
  speaksOfObjection,
  speaksOfPermission,
  type CellMeaning,
} from './consent-words.ts';

export interface Column {
  readonly name: string;
  /** The name in lower case, with letters and digits only. */
  readonly bare: string;
  /** The distinct cells that have a value. */
  readonly cells: readonly string[];
}
export type Objection = NonNullable<ConsentMapping['objections']>[number];

/** A mapping may list so many values. */
export const MAX_VALUES = 50;
/**
 * Each entry has one system's words. A proposal lists all of them, because a later export may have
 * states that this one lacks.
 */
const VOCABULARIES = [
  'granted revoked',
  'SUBSCRIBED UNSUBSCRIBED NEVER_SUBSCRIBED',
  'subscribed unsubscribed cleaned pending transactional nonsubscribed archived',
  'opted_in subscribed unsubscribed',
  'ACTIVE WITHDRAWN EXPIRED OPT_OUT HARD_OPT_OUT NO_CONSENT PENDING ALWAYS_ACTIVE',
  'OptIn OptOut OptOutPending OptInPending Seen NotSeen',
  'true false',
  'yes no',
  'y n',
  '1 0',
].map((words) => words.split(' '));

const distinct = (cells: readonly string[]): string[] =>
  Array.from(Map.groupBy(cells, foldCell).values(), ([first]) => first!).slice(0, MAX_VALUES);
const statesIn = ({ cells }: Column): readonly string[] => {
  const covering = (fold: (text: string) => string) =>
    VOCABULARIES.find((words) => cells.every((cell) => words.map(fold).includes(fold(cell))));
  return covering(String) ?? covering(foldCell) ?? distinct(cells);
};
const meaning = (cells: readonly string[], ...meanings: readonly CellMeaning[]): string[] =>
  cells.filter((cell) => meanings.some((one) => one === meaningOf(cell)));

const holdsStates = ({ name, cells }: Column): boolean => {
  const heading = headingMeaningOf(name);
  if (heading === 'negated' || cells.length === 0) return false;
  if (heading === 'positive') return true;
  return isSwitch(cells) && (speaksOfPermission(name) || /stat(us|e)/.test(bare(name)));
};
/** Known headings come first, and among them those for e-mail. */
const rankOf = ({ name, bare: letters }: Column): number =>
  (headingMeaningOf(name) === 'positive' ? 0 : 4) +
  (isOfOtherChannel(name) || letters.includes('double') ? 6 : 0) -
  (/consent|email/.test(letters) ? 1 : 0);
export const stateColumnOf = (columns: readonly Column[]): Column | undefined =>
  columns.filter(holdsStates).toSorted((a, b) => rankOf(a) - rankOf(b))[0];

export type States = Record<'granted' | 'revoked' | 'ignored' | 'undecided', string[]>;
/**
 * Sorts a column's values. The `undecided` ones are in no list of the mapping, so that an import
 * refuses the file until its owner has placed them.
 */
export const sortStates = (column: Column, hasPurposes: boolean): States => {
  const all = statesIn(column);
  const heading = headingMeaningOf(column.name);
  // In a row for one purpose, the status is that of the consent, and not that of an account.
  const isPositive = heading === 'positive' || (heading === 'neutral' && hasPurposes);
  const isKnown = isPositive || heading === 'neutral';
  // Braze calls everybody "subscribed" who never chose.
  const isBraze = /^(email|push)subscribe$/.test(column.bare) || all.some((cell) => bare(cell) === 'optedin');
  const ignored = all.filter((cell) => meaningOf(cell) === 'silent' || (isBraze && bare(cell) === 'subscribed'));
  const yes = isPositive ? meaning(all, 'consents', 'yes') : meaning(all, 'consents');
  const granted = isKnown ? yes.filter((cell) => !ignored.includes(cell)) : [];
  const revoked = isKnown ? meaning(all, 'objects', 'no') : meaning(all, 'objects');
  const placed = new Set([...granted, ...revoked, ...ignored].map(foldCell));
  return { granted, revoked, ignored, undecided: distinct(column.cells.filter((cell) => !placed.has(foldCell(cell)))) };
};

const NOT_SET = ['false', 'no', 'n', '0'];
/** Under a negated heading every value objects, unless it is known not to. */
const negatedObjection = ({ name, cells }: Column): Objection => {
  const isHarmless = (cell: string): boolean =>
    /^(f|0+|none|unknown|subscribed|optedin|optin|neversubscribed)$/.test(bare(cell));
  return { column: name, isNot: distinct([...NOT_SET, ...cells.filter(isHarmless)]) };
};

/** Says which values of a column object, if the column is known to hold objections. */
export const objectionIn = (column: Column): Objection | undefined => {
  const { name, cells } = column;
  const heading = headingMeaningOf(name);
  if (heading === 'negated') return negatedObjection(column);
  if (heading === 'positive' && cells.length > 0) {
    // Most people never signed up for text messages, and that is no objection to anything.
    const neverAsked: CellMeaning[] = isOfOtherChannel(name) || column.bare.includes('double') ? ['no'] : [];
    const isNot = meaning(statesIn(column), 'consents', 'yes', 'silent', ...neverAsked);
    return isNot.length > 0 ? { column: name, isNot } : { column: name };
  }
  if (heading === 'unrelated') return undefined;
  const objecting = cells.filter((cell) => meaningOf(cell) === 'objects' || speaksOfObjection(cell));
  return objecting.length > 0 ? { column: name, is: distinct(objecting) } : undefined;
};

/** Whether a column may hold objections that `objectionIn` does not find, as "Frozen: true" may. */
export const isDoubtful = ({ name, cells }: Column): boolean => {
  const heading = headingMeaningOf(name);
  if (heading !== 'unknown' && heading !== 'neutral') return false;
  const unclear = cells.filter((cell) => !['consents', 'objects', 'silent'].includes(meaningOf(cell) ?? ''));
  // A status that is "active" for everybody tells nobody apart.
  if (unclear.every((cell) => bare(cell) === 'active')) return false;
  const isStatus = heading === 'neutral' && /status/i.test(name);
  return isStatus || isSwitch(unclear) || cells.filter(speaksOfObjection).length > MAX_VALUES;
};
