/** Holds SCS's answer to one statement against PostgreSQL's. */
import type { FitSpec } from '@scs/protocol/plan';
import { ScsError } from '@scs/client/errors';
import { SqlError } from '@scs/planner/internal/refusal.ts';
import { isBlank, type Answer, type Oracle, type TextRow } from './oracle.ts';
import type { Texts } from './sql.ts';
import type { Purpose } from './draw.ts';
import type { Statement } from './statements.ts';
import type { Cell, System } from './system.ts';

/**
 * `invalid` statements have no answer in PostgreSQL, as for a mistake in their types. A `marked` answer says that it
 * left rows out. `failed` is any error other than a refusal before payment.
 */
export type Outcome = 'agreed' | 'refused' | 'invalid' | 'marked' | 'differed' | 'failed';

export interface Verdict {
  readonly outcome: Outcome;
  readonly detail?: string;
  /** Set if it agreed on more than an empty table or NULLs. */
  readonly hasValues?: boolean;
}

/** A sum across people rounds each value without a last place to four places, and a fit has a million steps. */
const TOLERANCE = 2e-3;
const BOOLEAN = 16;
const NUMBER_TYPES = new Set([20, 21, 23, 700, 701, 1700]);

const TEXT_TYPES = new Set([25, 1042, 1043]);

const TIME_TYPES = new Set([1114, 1184]);

/** A number or a text may have a wider type than in PostgreSQL, and a time may lack its zone. */
const familyOf = (type: number): string | number => {
  if (NUMBER_TYPES.has(type)) return 'number';
  if (TIME_TYPES.has(type)) return 'time';
  return TEXT_TYPES.has(type) ? 'text' : type;
};

const withoutZone = (text: string | null): string | undefined => text?.replace(/(?<=:[\d.]+)\+00$/, '');

const isSameRow = (one: readonly Cell[], other: TextRow, isNumber: readonly boolean[]): boolean =>
  one.every((text, i) => {
    const expected = other[i] ?? null;
    if (text !== null && typeof text === 'object')
      return (
        expected === null || (text.low - TOLERANCE <= Number(expected) && Number(expected) <= text.high + TOLERANCE)
      );
    if (text === null || expected === null || !isNumber[i]) return withoutZone(text) === withoutZone(expected);
    return Math.abs(Number(text) - Number(expected)) <= TOLERANCE + 1e-6 * Math.abs(Number(expected));
  });

/** Undefined if the rows are the same. */
const differenceOf = (
  ours: readonly (readonly Cell[])[],
  theirs: readonly TextRow[],
  isNumber: readonly boolean[],
  isOrdered = false,
): string | undefined => {
  const missing = [...theirs];
  const surplus = ours.filter((row) => {
    const at = missing.findIndex((other, i) => (i === 0 || !isOrdered) && isSameRow(row, other, isNumber));
    return at < 0 || !missing.splice(at, 1);
  });
  if (surplus.length + missing.length === 0) return undefined;
  return `only SCS has ${JSON.stringify(surplus)}, and only PostgreSQL ${JSON.stringify(missing)}`;
};

const numbersIn = ({ columns }: Answer): boolean[] => columns.map(({ type }) => NUMBER_TYPES.has(type));

/** Compares an answer of SCS with one of PostgreSQL. Undefined if they agree. */
type Comparison = (truth: Answer) => string | undefined;

const COMPARISONS: Readonly<
  Record<Purpose, (system: System, text: string, fit: FitSpec) => Promise<Comparison | 'marked'>>
> = {
  report: async (system, text) => {
    const { columns, rows, isMarked } = await system.report(text);
    if (isMarked) return 'marked';
    return (truth) => {
      const [ours, theirs] = [columns, truth.columns].map((all) =>
        JSON.stringify(all.map(({ name, type }) => [name, familyOf(type)])),
      );
      if (ours !== theirs) return `SCS has the columns ${ours}, and PostgreSQL ${theirs}`;
      return differenceOf(rows, truth.rows, numbersIn(truth), /ORDER BY a\w[^()]*$/.test(text));
    };
  },
  join: (system, text, fit) => COMPARISONS.report(system, text, fit),
  audience: async (system, text) => {
    const takesBest = /ORDER BY best[^()]*$/.test(text);
    const scores = await system.audience(text, takesBest ? '0.5' : undefined);
    const ranks = [...new Set(scores.values())].toSorted((a, b) => b - a);
    const ours = Array.from(scores, ([person, score]) => [person, String(takesBest ? ranks.indexOf(score) : 0)]);
    return ({ rows }) => {
      // A person is ranked by their first row.
      const firsts = rows.filter(([person], i) => person !== null && rows.findIndex(([one]) => one === person) === i);
      const keyOf = ([, key = null]: TextRow): unknown =>
        takesBest && (key && !/^\d+-/.test(key) ? Number(key).toFixed(6) : key);
      const keys = [...new Set(firsts.map(keyOf))];
      return differenceOf(
        ours,
        firsts.map((row) => [row[0]!, String(keys.indexOf(keyOf(row)))]),
        [],
      );
    };
  },
  fit: async (system, text, fit) => {
    const { columns, rows } = await system.fit(text, fit);
    return (truth) => {
      const places = columns.map(({ name }) => truth.columns.findIndex((other) => other.name === name));
      // Only a predictor and a formula may leave out a column.
      if (fit.kind !== 'predictor' && !fit.formula && places.length !== truth.columns.length - 1)
        return 'SCS lacks a column';
      const types = places.map((place) => truth.columns[place]!.type);
      const ours = rows.map((row) => row.map((value, i) => (types[i] === BOOLEAN ? (value?.[0] ?? null) : value)));
      // A predictor reads the day of a timestamp.
      const dayOf = (text: string | null, i: number) =>
        TIME_TYPES.has(types[i]!) ? (text?.slice(0, 10) ?? null) : text;
      const read = truth.rows.map((row) => places.map((place, i) => dayOf(row[place] ?? null, i)));
      // A regression leaves out each person with a NULL.
      const theirs = read.filter((row) => fit.kind === 'predictor' || !row.includes(null));
      return differenceOf(
        ours,
        theirs,
        types.map((type) => NUMBER_TYPES.has(type)),
      );
    };
  },
};

/** A real Task would fail with one of these after it is paid. */
const LATE_FAILURES = /^(SqlFailed|PlanUnfit|Executor|MemoryExceeded|SnapshotUnreadable)/;

/** PostgreSQL fails on the statement as written with one of these, where a documented difference or shorthand applies. */
const DIFFERS =
  /division by zero|cannot take|invalid input|syntax error|column "(line|odds|trees)"|function (score|binned|sample_\w+|[\w.]+\((vaults|events))/;

const judged = async (
  texts: Texts,
  { purpose, fit }: Omit<Statement, 'tree'>,
  system: System,
  oracle: Oracle,
): Promise<Verdict> => {
  const truth = await oracle(texts.oracle);
  const asWritten = texts.oracle === texts.scs || truth instanceof Error ? truth : await oracle(texts.scs);
  const invalid = ({ message }: Error): Verdict => {
    // PostgreSQL has no answer to compare with, but the planner must not crash.
    system.tryPlanning(texts.scs);
    return { outcome: 'invalid', detail: message };
  };
  if (truth instanceof Error) return invalid(truth);
  if (asWritten instanceof Error && !DIFFERS.test(asWritten.message)) return invalid(asWritten);
  const compare = await COMPARISONS[purpose](system, texts.scs, fit);
  if (compare === 'marked') return { outcome: 'marked' };
  // The oracle's form of a difference changes a column's name. It also rounds constants, which SCS leaves to PostgreSQL.
  const truths = asWritten instanceof Error ? [truth] : [{ ...truth, columns: asWritten.columns }, asWritten];
  const differences = truths.map(compare);
  if (!differences.includes(undefined)) return { outcome: 'differed', detail: differences[0]! };
  return { outcome: 'agreed', hasValues: !isBlank(truth) };
};

export const verdictOn = (...args: Parameters<typeof judged>): Promise<Verdict> =>
  judged(...args).catch((error: Error): Verdict => {
    if (!(error instanceof ScsError) || LATE_FAILURES.test(error.code))
      return { outcome: 'failed', detail: error.stack ?? error.message };
    return { outcome: 'refused', detail: error instanceof SqlError ? error.reason : error.message };
  });
