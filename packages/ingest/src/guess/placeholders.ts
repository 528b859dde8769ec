/** Recognizes a name that stands for nobody, such as the customer 0 of all guests' orders. */
import { importNote, type ImportNote } from '../import-note.ts';
import { ownerOnly } from '../progress.ts';
import { rowsOf } from './profile.ts';
import { toYamlFlow } from './settings.ts';

export interface CountedName {
  readonly name: string;
  readonly rows: number;
}

/** Tills and shops write these for nobody. DuckDB reads this pattern too, and case is ignored. */
export const PLACEHOLDER_NAME =
  '^([0-]+(\\.0)?|-\\d{1,4}|9{4,}|(guest|gast|anon|anonymous|unknown|undefined|walk.?in|cash|no.?reply|no.?e?mail)(@.*)?|\\(not set\\))$';
const USUAL = new RegExp(PLACEHOLDER_NAME, 'i');
/** A real person may have the id 0, so even a name that matches `USUAL` needs this many rows. */
export const MIN_PLACEHOLDER_ROWS = 20;
/**
 * A placeholder must have so many times the rows of a real person. The factor is lower for a name
 * that matches `USUAL`.
 */
const TIMES_THE_NEXT = { usual: 2, other: 10 };
/**
 * A name that does not match `USUAL` also needs this share of all rows. With less, it is more
 * likely a wholesale customer.
 */
const MIN_SHARE = 0.05;

/** Tests only the last part of a combined key such as 2/0, which is customer 0 of shop 2. */
const isUsual = ({ name }: CountedName): boolean => USUAL.test(name.split('/').at(-1)!);
const standsOut = ({ rows }: CountedName, other: CountedName | undefined, times: number): boolean =>
  rows >= Math.max(MIN_PLACEHOLDER_ROWS, times * (other?.rows ?? 1));

/**
 * Returns the usual placeholders that have far more rows than a person. `heaviest` has the names
 * with the most rows, in falling order.
 */
export const usualPlaceholdersAmong = (heaviest: readonly CountedName[]): CountedName[] => {
  const person = heaviest.findLast((one) => !isUsual(one));
  return heaviest.filter((one) => isUsual(one) && standsOut(one, person, TIMES_THE_NEXT.usual));
};

/**
 * Like `usualPlaceholdersAmong`. It adds the most frequent other name, if that has a large share of
 * the `total` rows and far more rows than the next.
 */
export const placeholdersAmong = (heaviest: readonly CountedName[], total: number): CountedName[] => {
  const [first, second] = heaviest.filter((one) => !isUsual(one));
  const isCrowd = first && second && first.rows >= MIN_SHARE * total && standsOut(first, second, TIMES_THE_NEXT.other);
  return [...usualPlaceholdersAmong(heaviest), ...(isCrowd ? [first] : [])];
};

export const placeholderNotes = (column: string, placeholders: readonly CountedName[]): ImportNote[] => {
  if (placeholders.length === 0) return [];
  const names = placeholders.map(({ name }) => name);
  const which = { text: names.map((name) => JSON.stringify(name)).join(' or '), logged: 'a placeholder' };
  const setting = ownerOnly(`: ${toYamlFlow([{ column, isNot: names }])}`);
  return [
    importNote('person-placeholder', {
      column,
    })`column ${column} has ${which} in ${rowsOf(placeholders)} rows, which count as one person's; if that stands for nobody, as for guests, leave them out by the mapping where${setting}`,
  ];
};
