/**
 * Proposes a mapping for an export of consents. It knows the words of Klaviyo, OneTrust, Mailchimp,
 * Salesforce and Shopify, and a person reviews its guess. An unknown state is never granted.
 */
import type { ConsentKind, ConsentMapping } from '@scs/protocol/resources';
import { EMPTY_CELLS } from './consent-mapping.ts';
import { isEnd, timeReader } from './consent-times.ts';
import { isPersonHeading, isSubjectHeading } from './guess/person-column.ts';
import type { FirstRows } from './guess/profile.ts';
import { normalizeName } from './spelling.ts';
import { guessSubjectKind } from './subject-names.ts';

type States = Record<'granted' | 'revoked' | 'ignored', string[]>;
const states = (granted: string, revoked: string, ignored = ''): States => ({
  granted: granted.split(' '),
  revoked: revoked.split(' '),
  ignored: ignored.split(' ').filter(Boolean),
});
/**
 * Each entry has one system's words for granted, revoked and ignored. A proposal lists all of them,
 * because a later export may have states that this one lacks.
 */
const VOCABULARIES: readonly States[] = [
  states('granted', 'revoked'),
  states('SUBSCRIBED', 'UNSUBSCRIBED', 'NEVER_SUBSCRIBED'),
  states('subscribed', 'unsubscribed cleaned', 'pending transactional nonsubscribed archived'),
  states('ACTIVE', 'WITHDRAWN EXPIRED OPT_OUT HARD_OPT_OUT NO_CONSENT', 'PENDING ALWAYS_ACTIVE'),
  states('OptIn', 'OptOut OptOutPending', 'OptInPending Seen NotSeen'),
];
/** Common words for the states, outside any one system's vocabulary. */
const WORDS = states(
  'optedin confirmed consented accepted given true yes y 1',
  'optedout declined denied rejected suppressed notgiven false no n 0',
  'notsubscribed unknown',
);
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
/** Matches the name of a column in which "true" means that the person objects. */
const NEGATED = /opt(ed)?out|unsub|donot|suppress|withdraw|revo[kc]/;

const BOOLEAN_PAIRS = [
  ['true', 'false'],
  ['yes', 'no'],
  ['y', 'n'],
  ['1', '0'],
];
/** A mapping may list so many purposes of one usage, and so many columns of one kind of time. */
const MAX_PURPOSES = 50;
const MAX_TIME_COLUMNS = 4;
const MAX_SHOWN_PURPOSES = 10;

/** Adds a question for the person who reviews the proposal. */
type Ask = (question: string) => void;
interface Column {
  readonly name: string;
  /** The name in lower case, with letters and digits only. */
  readonly bare: string;
  /** The distinct cells that have a value. */
  readonly cells: readonly string[];
}
const bare = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '');
const firstMatching = (columns: readonly Column[], ...patterns: readonly RegExp[]): Column | undefined =>
  patterns.flatMap((pattern) => columns.filter((column) => pattern.test(column.bare)))[0];
const isTimeColumn = (column: Column): boolean =>
  /time|date|stamp|(ed|en)(at|on)$|effective|changed$/.test(column.bare) && !/zone/.test(column.bare);

const meaningOf = (cell: string): keyof States | undefined =>
  (['granted', 'revoked', 'ignored'] as const).find((state) =>
    [...VOCABULARIES, WORDS].some((known) => known[state].map(bare).includes(bare(cell))),
  );
/** Sorts the values of a column of states into granted, revoked and ignored. */
const statesIn = (column: Column): States => {
  const coversCells = (known: States, fold: (text: string) => string): boolean =>
    column.cells.every((cell) => Object.values(known).flat().map(fold).includes(fold(cell)));
  const vocabulary =
    VOCABULARIES.find((known) => coversCells(known, (text) => text)) ??
    VOCABULARIES.find((known) => coversCells(known, (text) => text.toLowerCase()));
  if (vocabulary) return vocabulary;
  const booleanPair = BOOLEAN_PAIRS.find((pair) => column.cells.every((cell) => pair.includes(cell.toLowerCase())));
  const cells = booleanPair ?? column.cells;
  const granted = cells.filter((cell) => meaningOf(cell) === 'granted');
  const revoked = cells.filter((cell) => meaningOf(cell) === 'revoked');
  const ignored = cells.filter((cell) => meaningOf(cell) === 'ignored');
  // In a column such as opt_out, "true" revokes. "false" is ignored, because not having opted out
  // is no consent unless the enterprise says so.
  return booleanPair && NEGATED.test(column.bare)
    ? { granted: [], revoked: granted, ignored: revoked }
    : { granted, revoked, ignored };
};

const proposeUsages = (purpose: Column | undefined, ask: Ask): ConsentMapping['usages'] => {
  if (!purpose) {
    ask('Is marketing the usage that these people consent to? The others are analytics, training and personal.');
    return [{ usage: 'marketing' }];
  }
  const usageOf = (cell: string): ConsentKind | undefined => PURPOSES.find(([, pattern]) => pattern.test(cell))?.[0];
  const usages = PURPOSES.map(([usage]) => ({
    usage,
    purposes: purpose.cells.filter((cell) => usageOf(cell) === usage).slice(0, MAX_PURPOSES),
  })).filter(({ purposes }) => purposes.length > 0);
  if (purpose.bare !== 'usage') {
    const unknown = purpose.cells.filter((cell) => usageOf(cell) === undefined).slice(0, MAX_SHOWN_PURPOSES);
    const hint = unknown.length > 0 ? ` Not recognised: ${unknown.join(', ')}.` : '';
    ask(`Which values of ${purpose.name} stand for which usage?${hint}`);
  }
  return usages.length > 0 ? usages : [{ usage: 'marketing', purposes: purpose.cells.slice(0, 1) }];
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
/**
 * Returns the columns whose name and at least half of whose values suggest a consent's state. Those
 * for e-mail come first, and those for other channels last.
 */
const stateColumns = (columns: readonly Column[]): readonly Column[] => {
  const isState = ({ bare: name, cells }: Column): boolean =>
    /consent|status|state|opt|subscri|permission|marketing|newsletter|donot/.test(name) &&
    2 * cells.filter(meaningOf).length >= Math.max(1, cells.length);
  const rank = ({ bare: name }: Column): number => {
    const otherChannelPenalty = /sms|phone|call|fax|push|double/.test(name) ? 2 : 0;
    const emailBonus = /consent|email/.test(name) ? 1 : 0;
    return otherChannelPenalty - emailBonus;
  };
  return columns.filter((column) => !isTimeColumn(column) && isState(column)).toSorted((a, b) => rank(a) - rank(b));
};

const namesOf = (columns: readonly Column[]): string[] => columns.map(({ name }) => name);

const columnsOf = ({ columns, rows }: FirstRows): Column[] =>
  columns.map(({ name }, i) => {
    const distinct = new Set(rows.map((row) => normalizeName(row[i] ?? '')));
    return { name, bare: bare(name), cells: [...distinct].filter((cell) => !EMPTY_CELLS.includes(cell)) };
  });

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
  /** Mailchimp exports one file for each state, and only the columns of times tell them apart. */
  readonly isMailchimp: boolean;
}

const timeColumnsOf = (columns: readonly Column[], state: Column | undefined): TimeColumns => {
  const times = columns.filter(isTimeColumn);
  const endedAt = times.filter(
    (column) => NEGATED.test(column.bare) || /effectiveto|expir|cleantime/.test(column.bare),
  );
  const validFrom = columns.filter((column) => /^(effective|valid)from/.test(column.bare)).slice(0, MAX_TIME_COLUMNS);
  const candidates = times.filter((column) => !endedAt.includes(column) && !validFrom.includes(column));

  const signUps = ['confirmtime', 'optintime'].flatMap((name) => candidates.filter((column) => column.bare === name));
  if (!state && signUps.length > 0) return { decidedAt: signUps, validFrom, endedAt, isMailchimp: true };
  // The likeliest time is named after the state, as "Consent Date" is after "Consent".
  const patterns = state ? [new RegExp(`^${state.bare}`), ...TIME_NAMES] : TIME_NAMES;
  const decision = firstMatching(candidates, ...patterns);
  return { decidedAt: decision ? [decision] : [], validFrom, endedAt, isMailchimp: false };
};

const proposeDefaultState = ({ isMailchimp }: TimeColumns, ask: Ask): Pick<ConsentMapping, 'defaultState'> => {
  if (isMailchimp) {
    ask(
      'Rows without UNSUB_TIME or CLEAN_TIME are granted. Is the file of non-subscribed contacts kept out of this source?',
    );
    return { defaultState: 'granted' };
  }
  ask('No column has a state, so each row revokes. If these people consent, write defaultState: granted.');
  return { defaultState: 'revoked' };
};

const proposeStates = (state: Column, times: TimeColumns, ask: Ask): States & { readonly state: string } => {
  const listed = statesIn(state);
  if (listed.granted.length === 0)
    ask(`No value of ${state.name} is known to grant. Which one does? Write it as granted.`);
  if (times.decidedAt.length === 0 && times.validFrom.length === 0) {
    ask(
      'A grant needs a time. Write its column as time, or the time of this export as exportedAt: 2026-03-01T09:00:00Z.',
    );
    if (listed.revoked.length > 0)
      ask(
        `Does ${listed.revoked.join(' or ')} in ${state.name} revoke, even a consent that another source gave? If it only means that the person never signed up here, move it from revoked to ignored.`,
      );
  }
  return { state: state.name, ...listed };
};

const proposeTimes = (
  { decidedAt, validFrom, endedAt, isMailchimp }: TimeColumns,
  timeZone: string | undefined,
  ask: Ask,
): Pick<ConsentMapping, 'time' | 'validFrom' | 'revokedAt' | 'timeFormat' | 'timeZone'> => {
  const endNames = namesOf(endedAt);
  if (isMailchimp) endNames.push('UNSUB_TIME', 'CLEAN_TIME');
  const revokedAt = [...new Set(endNames)].slice(0, MAX_TIME_COLUMNS);
  const startCells = [...decidedAt, ...validFrom].flatMap(({ cells }) => cells);
  const endCells = endedAt.flatMap(({ cells }) => cells.filter(isEnd));
  return {
    ...(decidedAt.length > 0 && { time: namesOf(decidedAt) }),
    ...(validFrom.length > 0 && { validFrom: namesOf(validFrom) }),
    ...(revokedAt.length > 0 && { revokedAt }),
    ...proposeTimeFormat([...startCells, ...endCells], timeZone, ask),
  };
};

export const proposeConsents = (
  sample: FirstRows,
  timeZone?: string,
  givenSubject?: string,
): { readonly mapping: ConsentMapping; readonly questions: readonly string[] } => {
  const questions: string[] = [];
  const ask: Ask = (question) => questions.push(question);
  const columns = columnsOf(sample);
  const filled = columns.filter(({ cells }) => cells.length > 0);
  const [state, ...otherStates] = stateColumns(filled);
  const purpose = firstMatching(filled, /^usage$/, /purpose(name|label)?$/, /purpose(id|guid)$/);
  const times = timeColumnsOf(columns, state);

  const subject = proposeSubject(filled, givenSubject, ask);
  const stateSettings = state ? proposeStates(state, times, ask) : proposeDefaultState(times, ask);
  if (otherStates.length > 0)
    ask(
      `Do these columns decide on a usage too: ${namesOf(otherStates).join(', ')}? Each usage can name its own state and time.`,
    );
  const mapping: ConsentMapping = {
    subject,
    ...(purpose && { purpose: purpose.name }),
    usages: proposeUsages(purpose, ask),
    ...stateSettings,
    ...proposeTimes(times, timeZone, ask),
    unmatched: 'refuse',
  };
  return { questions, mapping };
};
