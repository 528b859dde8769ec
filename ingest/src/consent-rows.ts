/**
 * Reads the rows of a file of consents as a Vault would, without a database. It knows a local time
 * only to the day. `vault/src/import/delivery/consents.test.ts` checks that both readers agree.
 */
import type { ConsentMapping } from '@scs/protocol/resources';
import { cellReader, fullMatchRegex } from './cells.ts';
import { SHOWN_RECORDS, type RejectedRows } from './check.ts';
import {
  columnsNamed,
  consentFieldsOf,
  consentNotes,
  EARLIEST_TIME,
  EMPTY_CELLS,
  foldCell,
  NO_END,
  REAL_TIME_EXPECTED,
  STATE_EXPECTED,
  statesOf,
  TIME_EXPECTED,
  UNIX_TIMES,
  untimedGrant,
  usageReadings,
  ZONE_EXPECTED,
  type UsageReading,
} from './consent-mapping.ts';
import { dayReader } from './days.ts';
import { describeExpected, matchColumns, type FileColumn } from './fields.ts';
import type { FileRows } from './formats/rows.ts';
import { normalizeName } from './spelling.ts';

export interface ConsentTrial {
  /** The number of decisions that map, by usage and state. */
  readonly counts: readonly { readonly usage: string; readonly state: string; readonly rows: number }[];
  /** The first decisions, each as subject, usage, state and time. */
  readonly first: readonly (readonly string[])[];
  /** Sorted by their first row. */
  readonly losses: readonly RejectedRows[];
  readonly notes: readonly string[];
}
interface Time {
  /** Unix time in milliseconds. A local time counts from the earliest start of its day. */
  readonly about: number;
  readonly isLocal: boolean;
}
const ISO_TIME =
  /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:[T ]+(\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?|[A-Za-z]+\/[\w/+-]+)?$/;
const FARTHEST_OFFSET_MS = 14 * 3_600_000;
const dayStart = (day: string | undefined, isLocal: boolean): Time | undefined =>
  day === undefined ? undefined : { about: Math.max(0, Date.parse(day) - FARTHEST_OFFSET_MS), isLocal };
const isoDay = dayReader('%Y-%m-%d');
const isoTime = (text: string): Time | undefined => {
  const [, year, month, day, hours = '0', minutes = '0', , zone] = ISO_TIME.exec(text) ?? [];
  if (Number(year) < 1970 || Number(hours) > 24 || Number(minutes) > 59) return undefined;
  const start = dayStart(isoDay(`${year}-${month}-${day}`), zone === undefined);
  return start && zone !== undefined ? { about: Date.parse(text) || start.about, isLocal: false } : start;
};
/** ISO 8601 is read under any format. Throws ImportError for a format that only a Vault reads. */
export const timeReader = (format: string | undefined): ((text: string) => Time | undefined) => {
  const unit = UNIX_TIMES.get(format);
  if (unit !== undefined)
    return (text) => (/^\d+(\.\d+)?$/.test(text) ? { about: Number(text) * unit, isLocal: false } : isoTime(text));
  if (format === undefined) return isoTime;
  const day = dayReader(format);
  return (text) => dayStart(day(text), !format.includes('%z')) ?? isoTime(text);
};

const noEnd = fullMatchRegex(NO_END);
export const isEnd = (text: string | undefined): boolean => text !== undefined && !noEnd.test(text.toLowerCase());

type Cells = (column: string | undefined) => string | undefined;
type Fault = Pick<RejectedRows, 'column' | 'reason' | 'expected'>;
interface Decision {
  readonly state: string;
  readonly time: string;
  readonly isEnding: boolean;
  /** The grant does not hold yet. */
  readonly isEarly: boolean;
}
const decisionReader = (mapping: ConsentMapping, now: number) => {
  const [states, readTime] = [Object.entries(statesOf(mapping)), timeReader(mapping.timeFormat)];
  const timeFault = (reason: Fault['reason'], expected = TIME_EXPECTED): Fault => ({
    column: columnsNamed(mapping, 'time'),
    reason,
    expected,
  });
  const stateOf = (reading: UsageReading, cell: Cells): string | undefined => {
    if (reading.state === undefined) return mapping.defaultState ?? 'ignored';
    const said = foldCell(cell(reading.state) ?? '');
    return states.find(([, listed]) => listed.includes(said))?.[0] ?? (said === '' ? 'ignored' : undefined);
  };
  return (reading: UsageReading, cell: Cells): Decision | Fault | undefined => {
    if (reading.purposes && !reading.purposes.includes(foldCell(cell(mapping.purpose) ?? ''))) return undefined;
    const [start, from] = [reading.time, mapping.validFrom ?? []].map((columns) => columns.map(cell).find(Boolean));
    const end = mapping.revokedAt?.map(cell).find(isEnd);
    const hasEnded = end !== undefined && (readTime(end)?.about ?? 0) <= now;
    const state = hasEnded ? 'revoked' : stateOf(reading, cell);
    if (state === 'ignored') return undefined;
    if (state === undefined)
      return { column: columnsNamed(mapping, 'state'), reason: 'ValueUnknown', expected: STATE_EXPECTED };
    const begins = state === 'granted' && from !== undefined ? (readTime(from)?.about ?? NaN) : 0;
    if (Number.isNaN(begins)) return timeFault('TypeInvalid');
    const decision = { state, isEarly: begins > now, isEnding: state === 'granted' && end !== undefined };
    if (decision.isEarly) return { ...decision, time: from! };
    const time = hasEnded ? end : (start ?? (state === 'granted' ? from : undefined) ?? mapping.exportedAt);
    if (time === undefined)
      return state === 'revoked' ? { ...decision, time: 'now' } : { reason: 'Missing', ...untimedGrant(mapping) };
    const read = readTime(time);
    if (!read) return timeFault('TypeInvalid');
    if (read.isLocal && mapping.timeZone === undefined) return timeFault('TypeInvalid', ZONE_EXPECTED);
    if (read.about < EARLIEST_TIME) return timeFault('OutOfRange', REAL_TIME_EXPECTED);
    return read.about > now ? timeFault('OutOfRange') : { ...decision, time };
  };
};

/** The reader of Parquet writes a local timestamp as if it were in UTC. */
export const cellText = (column: FileColumn | undefined, cell: string | null | undefined): string =>
  normalizeName(cell ?? '').replace(column?.type === 'TIMESTAMP' && !column.isInt96 ? /Z$/ : /^/, '');

/** Throws ImportError. */
export const tryConsents = async (
  file: Omit<FileRows, 'description'>,
  mapping: ConsentMapping,
  now: number,
): Promise<ConsentTrial> => {
  const fields = consentFieldsOf(mapping);
  const found = matchColumns(fields, file.columns, file.shape);
  const places = new Map(fields.map(({ from }, i) => [from, found[i] ? file.columns.indexOf(found[i]) : -1]));
  const [readSubject, decide, readings] = [
    cellReader(fields[0]!, found[0]!.type),
    decisionReader(mapping, now),
    usageReadings(mapping),
  ];
  const [counts, losses] = [new Map<string, ConsentTrial['counts'][number]>(), new Map<string, RejectedRows>()];
  const [first, others] = [[] as string[][], { silent: 0, early: 0, ending: 0 }];
  let number = 0;
  const lose = (fault: Fault): void => {
    const loss = losses.get(fault.column + fault.expected) ?? { ...fault, rows: '0', firstRow: String(number) };
    losses.set(fault.column + fault.expected, { ...loss, rows: String(Number(loss.rows) + 1) });
  };
  for await (const batch of file.batches())
    for (const { cells: row } of batch) {
      number++;
      const textOf = (column: string): string => cellText(file.columns[places.get(column)!], row[places.get(column)!]);
      const cell: Cells = (column) =>
        column === undefined || EMPTY_CELLS.includes(textOf(column)) ? undefined : textOf(column);
      const decided = readings.flatMap((reading) =>
        [decide(reading, cell) ?? []].flat().map((said) => ({ usage: reading.usage, said })),
      );
      if (decided.length === 0) others.silent++;
      const subject = readSubject(textOf(mapping.subject)) ?? '';
      for (const { usage, said } of decided) {
        if ('isEarly' in said && said.isEarly) others.early++;
        else if (typeof subject !== 'string')
          lose({
            column: mapping.subject,
            reason: subject.reason,
            expected: subject.says ?? describeExpected(fields[0]!),
          });
        else if ('reason' in said) lose(said);
        else {
          const { state, time, isEnding } = said;
          counts.set(usage + state, { usage, state, rows: (counts.get(usage + state)?.rows ?? 0) + 1 });
          if (first.length < SHOWN_RECORDS) first.push([subject, usage, state, time]);
          others.ending += Number(isEnding);
        }
      }
    }
  const absent = fields.filter((_, i) => !found[i]).map(({ from }) => from);
  return {
    counts: [...counts.values()],
    first,
    losses: [...losses.values()],
    notes: [...file.notes, ...consentNotes(absent, others)],
  };
};
