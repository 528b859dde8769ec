/**
 * Proposes a mapping for an export of consents, which a person reviews. It grants only where heading
 * and value are both known to mean yes, and no other column is in doubt. Otherwise it asks.
 */
import type { ConsentKind, ConsentMapping } from '@scs/protocol/resources';
import { columnFinder, wordsOf } from './column-names.ts';
import { consentFieldsOf, EMPTY_CELLS } from './consent-mapping.ts';
import { isEnd, timeReader } from './consent-times.ts';
import {
  isDoubtful,
  MAX_VALUES,
  objectionIn,
  sortStates,
  stateColumnOf,
  type Column,
  type Objection,
} from './guess/consent-states.ts';
import { bare, headingMeaningOf, isPositivePurpose, isSwitch, speaksOfObjection } from './guess/consent-words.ts';
import { isPersonHeading, isSubjectHeading } from './guess/person-column.ts';
import { toYamlFlow } from './guess/settings.ts';
import { normalizeName } from './spelling.ts';
import { guessSubjectKind } from './subject-names.ts';

/** A column of a file, with the distinct values of all its rows. */
export interface ColumnValues {
  readonly name: string;
  readonly values: readonly string[];
}

const PURPOSES: readonly (readonly [ConsentKind, RegExp])[] = [
  ['matching', /^matching$|clean.?room|match and combine/i],
  ['marketing', /market|newsletter|advert|promot|offers/i],
  ['analytics', /analy|statisti|research|measurement/i],
  ['training', /training|machine.learning/i],
  ['personal', /^personal$/i],
];
const TIME_FORMATS = [
  ...['%m/%d/%Y', '%d/%m/%Y', '%d.%m.%Y', '%m/%d/%y', '%d/%m/%y', '%b %d, %Y', '%B %d, %Y'].flatMap((day) =>
    [' %H:%M:%S', ' %H:%M', ' %I:%M:%S %p', ' %I:%M %p', ', %I:%M %p', ', %H:%M', ''].map((time) => day + time),
  ),
  'unix-seconds',
  'unix-millis',
];
const TIME_NAMES = [/^time$/, /lasttransaction/, /^capture|consent/, /modified|changed|updated/, /time|date/];
/** A mapping may list so many columns of one kind of time. */
const MAX_TIME_COLUMNS = 4;
const MAX_SHOWN_PURPOSES = 10;

/** Adds a question for the person who reviews the proposal. */
type Ask = (question: string) => void;
const firstMatching = (columns: readonly Column[], ...patterns: readonly RegExp[]): Column | undefined =>
  patterns.flatMap((pattern) => columns.filter((column) => pattern.test(column.bare)))[0];
const isTimeColumn = ({ bare: name, cells }: Column): boolean =>
  /time|date(?!s)|stamp|(ed|en|mails|out|in)(at|on)$|effective|changed$/.test(name) &&
  !/zone/.test(name) &&
  !isSwitch(cells.filter(isEnd));
const usageOf = (text: string): ConsentKind | undefined => PURPOSES.find(([, pattern]) => pattern.test(text))?.[0];

/** `doubts` names the purposes under which a yes may be an objection. */
const proposeUsages = (
  purpose: Column | undefined,
  state: Column | undefined,
  ask: Ask,
): { readonly usages: ConsentMapping['usages']; readonly doubts: readonly string[] } => {
  if (!purpose) {
    const usage = usageOf(state?.name ?? '') ?? 'marketing';
    ask(
      `Is ${usage} the usage that these people consent to? The usages are marketing, analytics, training and personal.`,
    );
    return { usages: [{ usage }], doubts: [] };
  }
  const known = PURPOSES.map(([usage]) => ({
    usage,
    purposes: purpose.cells.filter((cell) => usageOf(cell) === usage).slice(0, MAX_VALUES),
  })).filter(({ purposes }) => purposes.length > 0);
  if (purpose.bare !== 'usage') {
    const unknown = purpose.cells.filter((cell) => usageOf(cell) === undefined).slice(0, MAX_SHOWN_PURPOSES);
    const hint = unknown.length > 0 ? ` Not recognised: ${unknown.join(', ')}.` : '';
    ask(`Which values of ${purpose.name} stand for which usage?${hint}`);
  }
  const usages = known.length > 0 ? known : [{ usage: 'marketing' as const, purposes: purpose.cells.slice(0, 1) }];
  const listed = new Set(usages.flatMap(({ purposes }) => purposes));
  const doubts = purpose.cells.filter((cell) =>
    listed.has(cell) ? !isPositivePurpose(cell) : speaksOfObjection(cell),
  );
  return { usages, doubts: doubts.slice(0, MAX_SHOWN_PURPOSES) };
};
const proposeTimeFormat = (
  cells: readonly string[],
  timeZone: string | undefined,
  ask: Ask,
): Pick<ConsentMapping, 'timeFormat' | 'timeZone'> => {
  // A format fits if it puts every time between 1973 (1e11 ms) and 2286 (1e13 ms). The format
  // `undefined` stands for ISO 8601.
  const fitting = [undefined, ...TIME_FORMATS].filter((format) =>
    cells.map(timeReader(format)).every((time) => time && time.about > 1e11 && time.about < 1e13),
  );
  const [timeFormat, rival] = fitting;
  if (timeFormat !== undefined && rival !== undefined) ask(`The times can also be read as ${rival}. Which is right?`);
  const isLocal = cells.map(timeReader(timeFormat)).some((time) => time?.isLocal);
  if (isLocal && timeZone === undefined) ask('The times have no offset. In which timeZone are they?');
  return { ...(timeFormat !== undefined && { timeFormat }), ...(isLocal && { timeZone: timeZone ?? 'UTC' }) };
};

const namesOf = (columns: readonly Column[]): string[] => columns.map(({ name }) => name);

const columnOf = ({ name, values }: ColumnValues): Column => {
  const cells = [...new Set(values.map(normalizeName))].filter((cell) => !EMPTY_CELLS.includes(cell));
  return { name, bare: bare(name), cells };
};

const likelySubject = (filled: readonly Column[]): Column | undefined =>
  firstMatching(filled, /^subject$/, /^(datasubject)?identifier(value)?$/, /^(contact|person)?email(address)?$/) ??
  filled.find(({ cells }) => cells.every((cell) => guessSubjectKind(cell) === 'email')) ??
  firstMatching(
    filled,
    /^(customer|member|user|client|datasubject)(id|no|number)?$/,
    /^(party|contactpoint|contact|individual)id$/,
    /^(phone|mobile)(number)?$/,
  ) ??
  filled.find(({ name }) => isPersonHeading(name) && isSubjectHeading(name));

const proposeSubject = (filled: readonly Column[], given: string | undefined, ask: Ask): string => {
  const subject = given === undefined ? likelySubject(filled) : filled.find((column) => column.bare === bare(given));
  if (!subject && given === undefined) ask('Which column names the person? Write it as subject.');
  const kind = guessSubjectKind(subject?.cells[0] ?? '');
  if (kind !== 'code')
    ask(
      `Does the Vault's spec have subjects: { kind: ${kind} }? Without it, each spelling of a name is another subject.`,
    );
  return given ?? subject?.name ?? 'subject';
};

interface TimeColumns {
  readonly decidedAt: readonly Column[];
  readonly validFrom: readonly Column[];
  readonly endedAt: readonly Column[];
  /** The file has no state, and `decidedAt` has the times at which people opted in. */
  readonly isOptIn: boolean;
  /** Mailchimp exports one file for each state, and only the columns of times tell them apart. */
  readonly isMailchimp: boolean;
}

const isTimeOfOptIn = ({ name }: Column): boolean => {
  const event = name.replace(/[\W_]*(at|on|date|time|timestamp)$/i, '');
  return headingMeaningOf(event) === 'positive' && /opt(ed)?in|subscribed|consented|given/.test(bare(event));
};

const timeColumnsOf = (columns: readonly Column[], state: Column | undefined): TimeColumns => {
  const times = columns.filter(isTimeColumn);
  const endedAt = times
    .filter((column) => speaksOfObjection(column.name) || /effectiveto|expir|cleantime/.test(column.bare))
    .slice(0, MAX_TIME_COLUMNS);
  const validFrom = columns.filter((column) => /^(effective|valid)from/.test(column.bare)).slice(0, MAX_TIME_COLUMNS);
  const candidates = times.filter((column) => !endedAt.includes(column) && !validFrom.includes(column));

  const signUps = ['confirmtime', 'optintime'].flatMap((name) => candidates.filter((column) => column.bare === name));
  const optIns = signUps.length > 0 ? signUps : candidates.filter(isTimeOfOptIn).slice(0, 1);
  if (!state && optIns.length > 0)
    return { decidedAt: optIns, validFrom, endedAt, isOptIn: true, isMailchimp: signUps.length > 0 };
  // The likeliest time is named after the state, as "Consent Date" is after "Consent".
  const patterns = state ? [new RegExp(`^${state.bare}`), ...TIME_NAMES] : TIME_NAMES;
  const decision = firstMatching(candidates, ...patterns);
  return { decidedAt: decision ? [decision] : [], validFrom, endedAt, isOptIn: false, isMailchimp: false };
};

type StateSettings = Pick<ConsentMapping, 'state' | 'granted' | 'revoked' | 'ignored' | 'grantedAt' | 'defaultState'>;

/** Asks about the `doubts`, which may hide objections. `grant` is the setting that is held back until then. */
const askBeforeGranting = (doubts: readonly string[], grant: string, ask: Ask): void =>
  ask(
    `Nobody is granted yet, because the meaning of ${doubts.join(', ')} is not known. Add each column that holds objections to objections, as { column: NAME, is: [VALUE] }, and list only purposes that a yes permits. Then write ${grant}.`,
  );

const proposeStates = (
  state: Column,
  { hasPurposes, hasTimes, doubts }: { hasPurposes: boolean; hasTimes: boolean; doubts: readonly string[] },
  ask: Ask,
): StateSettings => {
  const { granted, revoked, ignored, undecided } = sortStates(state, hasPurposes);
  if (undecided.length > 0)
    ask(
      `What does ${undecided.join(', ')} in ${state.name} mean? Write each value under granted, revoked or ignored. A yes may be an objection, as in a column "Frozen".`,
    );
  if (doubts.length > 0 && granted.length > 0) askBeforeGranting(doubts, `granted: ${toYamlFlow(granted)}`, ask);
  if (!hasTimes) {
    ask(
      'A grant needs a time. Write its column as time, or the time of this export as exportedAt: 2026-03-01T09:00:00Z.',
    );
    if (revoked.length > 0)
      ask(
        `Does ${revoked.join(' or ')} in ${state.name} revoke, even a consent that another source gave? If it only means that the person never signed up here, move it from revoked to ignored.`,
      );
  }
  return { state: state.name, granted: doubts.length > 0 ? [] : granted, revoked, ignored };
};

const proposeWithoutState = (
  { decidedAt, isOptIn, isMailchimp }: TimeColumns,
  { hasObjections, doubts }: { hasObjections: boolean; doubts: readonly string[] },
  ask: Ask,
): StateSettings => {
  if (isMailchimp) ask('Is the file of non-subscribed contacts kept out of this source? Its times would grant.');
  const grantedAt = namesOf(decidedAt);
  if (isOptIn && doubts.length === 0) return { grantedAt };
  if (isOptIn) {
    askBeforeGranting(doubts, `grantedAt: ${toYamlFlow(grantedAt)} in place of state and granted`, ask);
    return { state: grantedAt[0]!, granted: [] };
  }
  if (hasObjections) {
    ask(
      'Nobody is granted, because not having objected is no consent. If everybody in this file has objected, write defaultState: revoked.',
    );
    if (doubts.length > 0) ask(`Does ${doubts.join(', ')} hold objections too? Then add it to objections.`);
    return {};
  }
  ask(
    'No column is known to have a state, so each row revokes. If one has, write it as state, with granted and revoked.',
  );
  return { defaultState: 'revoked' };
};

const proposeTimes = (
  { decidedAt, validFrom, endedAt, isOptIn, isMailchimp }: TimeColumns,
  timeZone: string | undefined,
  ask: Ask,
): Pick<ConsentMapping, 'time' | 'validFrom' | 'revokedAt' | 'timeFormat' | 'timeZone'> => {
  const endNames = namesOf(endedAt);
  if (isMailchimp) endNames.push('UNSUB_TIME', 'CLEAN_TIME');
  const revokedAt = [...new Set(endNames)].slice(0, MAX_TIME_COLUMNS);
  const cells = [...decidedAt, ...validFrom, ...endedAt].flatMap((column) => column.cells.filter(isEnd));
  return {
    ...(decidedAt.length > 0 && !isOptIn && { time: namesOf(decidedAt) }),
    ...(validFrom.length > 0 && { validFrom: namesOf(validFrom) }),
    ...(revokedAt.length > 0 && { revokedAt }),
    ...proposeTimeFormat(cells, timeZone, ask),
  };
};

/** "note" must be a word. Otherwise "Do Not Email" would explain rows, and people with an empty cell be revoked. */
const EXPLANATION = /reason|source|type|method|\bnotes?\b|comment/;

/** In a list of suppressions, a column such as "Suppression Reason" explains a row, and picks none. */
const picksRows = (column: Column): boolean =>
  objectionIn(column) !== undefined && (isSwitch(column.cells) || !EXPLANATION.test(wordsOf(column.name).join(' ')));

export const proposeConsents = (
  values: readonly ColumnValues[],
  timeZone?: string,
  givenSubject?: string,
): { readonly mapping: ConsentMapping; readonly questions: readonly string[] } => {
  const questions: string[] = [];
  const ask: Ask = (question) => questions.push(question);
  const columns = values.map(columnOf);
  const filled = columns.filter(({ cells }) => cells.length > 0);
  const subject = proposeSubject(filled, givenSubject, ask);
  const purpose = firstMatching(filled, /^usage$/, /purpose(name|label)?$/, /purpose(id|guid)$/);
  const rest = columns.filter((column) => column.bare !== bare(subject) && column !== purpose);
  const state = stateColumnOf(rest.filter((column) => !isTimeColumn(column)));
  const times = timeColumnsOf(rest, state);

  const used = [state, ...times.decidedAt, ...times.validFrom, ...times.endedAt];
  // One mapping reads all of Mailchimp's files, and only one of them has the details of UNSUB_TIME.
  const others = rest.filter(
    (column) => !used.includes(column) && !(times.isMailchimp && /^(unsub|clean)_/i.test(column.name)),
  );
  const isList = !state && !times.isOptIn && !others.some(picksRows);
  const objections = isList ? [] : others.flatMap((column): Objection[] | Objection => objectionIn(column) ?? []);
  if (objections.length > 0)
    ask(
      `A row revokes if it has an objection in ${objections.map(({ column }) => column).join(' or ')}. Is one of these about something else? Then take it out of objections.`,
    );
  const { usages, doubts: doubtfulPurposes } = proposeUsages(purpose, state, ask);
  const doubts = [
    ...others.filter(isDoubtful).map(({ name }) => `the column ${name}`),
    ...doubtfulPurposes.map((name) => `the purpose ${name}`),
  ];
  const hasTimes = times.decidedAt.length + times.validFrom.length > 0;
  const mapping: ConsentMapping = {
    subject,
    ...(purpose && { purpose: purpose.name }),
    usages,
    ...(state
      ? proposeStates(state, { hasPurposes: purpose !== undefined, hasTimes, doubts }, ask)
      : proposeWithoutState(times, { hasObjections: objections.length > 0, doubts }, ask)),
    ...(objections.length > 0 && { objections }),
    ...proposeTimes(times, timeZone, ask),
    unmatched: 'refuse',
  };
  return { questions, mapping };
};

export const unusedColumns = (columns: readonly ColumnValues[], mapping: ConsentMapping): readonly ColumnValues[] => {
  const find = columnFinder(columns);
  const used = consentFieldsOf(mapping).flatMap(({ from }) => find(from)?.columns ?? []);
  return columns.filter((column) => !used.includes(column));
};

/** Asks about the columns of objections that an owner's mapping does not read. */
export const overlookedObjections = (columns: readonly ColumnValues[], mapping: ConsentMapping): readonly string[] => {
  if (mapping.defaultState === 'revoked') return [];
  return unusedColumns(columns, mapping).flatMap((column) => {
    const objection = objectionIn(columnOf(column));
    return objection ? `Does ${column.name} hold objections? Then add ${toYamlFlow(objection)} to objections.` : [];
  });
};
