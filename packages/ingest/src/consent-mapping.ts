/**
 * Interprets and validates a mapping of consents. It names the columns of an export that say who
 * granted or revoked which usage, and when. `staging/consents` applies it in SQL.
 */
import type { ConsentMapping } from '@scs/protocol/resources';
import type { ImportField } from './fields.ts';
import { ImportError } from './import-error.ts';
import { MARKERS, normalizeName } from './spelling.ts';
import { importNote, type ImportNote } from './import-note.ts';

/**
 * Says how to read the consents to one usage, such as marketing, with the mapping's defaults filled
 * in. `state` and `time` name columns. `purposes` lists the cells of the column `mapping.purpose`
 * that stand for this usage.
 */
export interface UsageReading {
  readonly usage: string;
  readonly purposes: readonly string[] | undefined;
  readonly state: string | undefined;
  readonly time: readonly string[];
}
/** States and purposes match in any letter case. */
export const foldCell = (text: string): string => normalizeName(text).toLowerCase();
/** The texts that leave a state or a time empty. */
export const EMPTY_CELLS = ['', ...MARKERS];

export const usageReadings = ({
  usages,
  state,
  grantedAt = [],
  time = grantedAt,
}: ConsentMapping): readonly UsageReading[] =>
  usages.map((entry) => ({
    usage: entry.usage,
    purposes: entry.purposes?.map(foldCell),
    state: entry.state ?? state,
    time: entry.time ?? time,
  }));
/** All spellings of an empty cell are one state, which a mapping may list like any other. */
const foldState = (text: string): string => (EMPTY_CELLS.includes(normalizeName(text)) ? '' : foldCell(text));
export const statesOf = ({
  granted = ['granted'],
  revoked = ['revoked'],
  ignored = [],
}: ConsentMapping): Record<'granted' | 'revoked' | 'ignored', string[]> => ({
  granted: granted.map(foldState),
  revoked: revoked.map(foldState),
  ignored: ignored.map(foldState),
});
/** The milliseconds in one unit of each numeric time format. */
export const UNIX_TIMES: ReadonlyMap<string | undefined, number> = new Map([
  ['unix-seconds', 1000],
  ['unix-millis', 1],
]);
export const STATE_EXPECTED = 'a state that the mapping lists as granted, revoked or ignored';
export const TIME_EXPECTED =
  'a time between 1970 and now, as 2024-03-01T21:30:00-05:00; for another form, give the mapping a timeFormat';
/** A time before February 1970 is a zero, or seconds that were read as milliseconds. */
export const EARLIEST_TIME = Date.UTC(1970, 1);
export const REAL_TIME_EXPECTED =
  'a real time, but this one is before February 1970. It may be a zero that stands for none, or seconds where timeFormat says unix-millis';
const GRANT_TIME_EXPECTED =
  "a time for this grant. Name its column in the mapping's time, or give the time of the export as exportedAt";
const PLACEHOLDER_YEAR = '(0000|0001|1753|1899|1900|9999)';
/** Matches what systems write for "no end", in lower case. It must also work in DuckDB's RE2. */
export const NO_END = [
  '\\+?inf(inity)?|never|forever|no end|unlimited|indefinite(ly)?|permanent|none|nil|n/?a|nat|[-–—]+',
  '-1|0+(\\.0+)?|99991231(\\d{6})?|9223372036854775807',
  // These are the last days of Java's and JavaScript's dates.
  '\\+(999999999|275760)-.*',
  `${PLACEHOLDER_YEAR}[-/.]\\d\\d?[-/.]\\d.*`,
  `(\\d\\d?|[a-z]{3,9})[-/. ](\\d\\d?|[a-z]{3,9}),?[-/. ]${PLACEHOLDER_YEAR}([ ,].*)?`,
].join('|');
export const ZONE_EXPECTED =
  'a time with its offset from UTC. If the file has local times, give the mapping a timeZone, such as America/New_York';

const isPastTime = (text: string): boolean => Date.parse(text) >= EARLIEST_TIME && Date.parse(text) <= Date.now();

/** A strptime format needs a year and a day, and may have only the listed directives. */
const STRPTIME_FORMAT = /^(?=.*%-?[Yy])(?=.*%-?d)([^%]|%-?[aAbBdfgHImMpSyYz])+$/;

const usageProblem = (
  { purposes = [], state }: UsageReading,
  { purpose, defaultState, grantedAt, revokedAt, objections = [] }: ConsentMapping,
): string | undefined => {
  const namesPurposeColumn = purpose !== undefined;
  const listsPurposes = purposes.length > 0;
  if (namesPurposeColumn !== listsPurposes)
    return 'purposes lists values of the column that purpose names, so set both or neither';
  if (state !== undefined && defaultState !== undefined) return 'set state or defaultState, not both';
  if (grantedAt && (state ?? defaultState) !== undefined) return 'grantedAt takes the place of state and defaultState';
  if ((state ?? defaultState ?? grantedAt ?? revokedAt ?? objections[0]) === undefined)
    return 'name the column of the state, or set defaultState';
  return undefined;
};

/** Says why a mapping is invalid, or returns undefined. */
const problemOf = (mapping: ConsentMapping): string | undefined => {
  const { timeFormat, exportedAt } = mapping;
  if (exportedAt !== undefined && !isPastTime(exportedAt))
    return `exportedAt ${exportedAt}: expected the time of the export, which has passed`;
  for (const reading of usageReadings(mapping)) {
    const problem = usageProblem(reading, mapping);
    if (problem !== undefined) return `usage ${reading.usage}: ${problem}`;
  }
  const states = Object.values(statesOf(mapping)).flatMap((listed) => [...new Set(listed)]);
  if (new Set(states).size < states.length) return 'a state is listed under two of granted, revoked and ignored';
  if (timeFormat !== undefined && !UNIX_TIMES.has(timeFormat) && !STRPTIME_FORMAT.test(timeFormat))
    return `timeFormat ${timeFormat}: write it as %m/%d/%Y %H:%M, or as unix-seconds or unix-millis`;
  return undefined;
};

/** Returns the columns that say when a consent begins and ends. */
const validityColumns = ({ validFrom = [], revokedAt = [] }: ConsentMapping): readonly string[] => [
  ...validFrom,
  ...revokedAt,
];
/** Returns a field for each column, the subject's first. Throws ImportError MappingInvalid. */
export const consentFieldsOf = (mapping: ConsentMapping): readonly ImportField[] => {
  const problem = problemOf(mapping);
  if (problem !== undefined) throw new ImportError('MappingInvalid', problem);
  const readings = usageReadings(mapping);
  const required = [mapping.purpose, ...(mapping.objections ?? []).map(({ column }) => column)];
  for (const { state, time } of readings) {
    required.push(state);
    // Several columns of times are alternatives, so a file may lack any of them.
    if (time.length === 1) required.push(time[0]);
  }
  const columns = new Set([
    ...required,
    ...readings.flatMap(({ time }) => time),
    ...(mapping.grantedAt ?? []),
    ...validityColumns(mapping),
  ]);
  const parts = [...columns]
    .filter((from) => from !== undefined)
    .map((from): ImportField => {
      // Any value of `optional` lets the file lack the column.
      const optional = required.includes(from) ? undefined : 'local';
      return { name: from, from, kind: 'part', markers: EMPTY_CELLS, optional };
    });
  // Only these mark a missing name, because a subject named NULL or NA must be able to revoke.
  return [{ name: 'subject', from: mapping.subject, kind: 'name', markers: ['', '\\N'] }, ...parts];
};
/** Names the columns of a field in messages. */
export const columnsNamed = (mapping: ConsentMapping, field: 'state' | 'time'): string => {
  const columns = [
    ...usageReadings(mapping).flatMap((reading) => reading[field] ?? []),
    ...(field === 'time' ? validityColumns(mapping) : []),
  ];
  return [...new Set(columns)].join(' or ') || `(${field})`;
};
/**
 * Returns the column and the message for a grant that has no time. If the mapping names no column
 * of times, the state's column is reported.
 */
export const untimedGrant = (mapping: ConsentMapping): { readonly column: string; readonly expected: string } => {
  const readings = usageReadings(mapping);
  const times = readings.flatMap(({ time }) => time);
  const columns = times.length > 0 ? times : readings.map(({ state }) => state ?? mapping.subject);
  return { column: [...new Set(columns)].join(' or '), expected: GRANT_TIME_EXPECTED };
};

const IF_AGAIN =
  'only if they come again after it: in a changed file, or when a database or table is read on a later day';
/** The notes on a file of consents. `absent` lists the mapping's columns that the file lacks. */
export const consentNotes = (
  absent: readonly string[],
  counts: { readonly silent: number; readonly early: number; readonly ending: number },
): readonly ImportNote[] => {
  const { silent, early, ending } = counts;
  const notes: ImportNote[] = [];
  if (absent.length > 0) notes.push(importNote('column-absent')`the file has no column ${absent.join(', ')}`);
  if (silent > 0)
    notes.push(importNote('rows-undecided')`${silent} rows are of another purpose, or have an empty or ignored state`);
  if (early > 0)
    notes.push(importNote('consent-not-begun')`${early} rows grant from a time to come, and count ${IF_AGAIN}`);
  if (ending > 0) notes.push(importNote('consent-ends-later')`${ending} rows end a consent at a time to come`);
  return notes;
};

export const unreadableTimeNotes = (count: bigint): readonly ImportNote[] => {
  if (count === 0n) return [];
  const note = importNote('revocations-undated');
  return [
    note`${count} revocations have no readable time or zone, and count from the latest time that they may mean; check the mapping's timeFormat and timeZone`,
  ];
};
