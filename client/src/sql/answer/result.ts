/**
 * Runs the post-processing of a statement over its noised cells, and gives each number its
 * interval. A column that shows a measure has that measure's interval. For a column that is
 * computed from measures, it runs again and again with the noise drawn anew.
 */
import type { Constant, Estimate } from '@scs/protocol/sql';
import type { TrialFacts } from '../../api.ts';
import { ScsError } from '../../errors.ts';
import { noisedCount } from '../../fit/statistics/estimates.ts';
import type { PrintableColumn, PrintableStatement } from './printable.ts';
import { PostgresError, type Postgres, type Rows } from '../postgres.ts';
import { rankingOf, type Ranking } from './breakdowns/ranking.ts';
import { refinedAggregates, type StatementAnswers } from './breakdowns/refined-aggregates.ts';
import { cellNumber, cellsJson, cellsOf } from './cells.ts';
import { correlationFactors } from './correlated-samples.ts';
import { clamp, isMostlyNoise, UNBOUNDED, type Interval } from './gaussian.ts';
import { isClipped, scalingReport, type EstimatedAggregate, type ScalingReport } from './scaling-report.ts';
import type { DerivableAnswer } from './roll-up.ts';
import { intervalAround, simulate, summarisesFewCells, wideningFor, type CellsByBlock } from './simulation.ts';
import { rangeOf, type NoisedValue } from './statistics.ts';

export interface ResultColumn {
  readonly name: string;
  /** The OID of its type in PostgreSQL. */
  readonly type: number;
  readonly unit: string | undefined;
  readonly noised: boolean;
  /** Whether its intervals leave out a bias that can't be estimated. */
  readonly noiseOnly?: boolean;
  /** If it shows a key of the statement's only aggregate unchanged, the index of that key. */
  readonly key: number | undefined;
}

export interface ResultValue {
  /** In PostgreSQL's text format. */
  readonly text: string | null;
  /** The 95 % interval of a noised number. */
  readonly interval?: Interval;
  /** Set where the interval alone would mislead, as one that was cut to the possible values. */
  readonly mostlyNoise?: boolean;
  /** Only a trial knows the truth. */
  readonly trial?: TrialFacts;
}

/** A noised number of people. */
export interface People {
  readonly value: number;
  readonly interval: Interval;
}

export interface StatementResult {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly ResultValue[])[];
  readonly cells: number;
  /** The keys of each suppressed cell. */
  readonly suppressed: readonly (readonly Constant[])[];
  /**
   * The most people who were scaled down in one of the statement's aggregates. Absent if nobody can
   * be.
   */
  readonly scaledDown: People | undefined;
  /** Likewise, the most people who had more events than a join's row carries. */
  readonly clipped: People | undefined;
  readonly scaling?: ScalingReport;
  /** Whether some of the suppressed cells reached the minimum, but perhaps by noise alone. */
  readonly hasFaintCells?: boolean;
  /** Set if the statement ranks its rows, or is a top list. */
  readonly ranking?: Ranking | undefined;
}

const NUMBER_OIDS = new Set([20, 21, 23, 700, 701, 1700]);
export const isNumberColumn = ({ type }: Pick<ResultColumn, 'type'>): boolean => NUMBER_OIDS.has(type);

/**
 * Stars over joins and functions can give other columns than the planner traced. Names decide then.
 */
const tracedColumns = ({ columns }: PrintableStatement, fields: Rows['fields']): PrintableColumn[] => {
  const isAligned = columns.length === fields.length && fields.every(({ name }, i) => name === columns[i]!.name);
  const unknown = {
    measures: columns
      .filter(({ name }) => !fields.some((field) => field.name === name))
      .flatMap(({ measures }) => measures),
    direct: false,
  };
  return fields.map(({ name }, i) =>
    isAligned ? columns[i]! : (columns.find((column) => column.name === name) ?? { ...unknown, name }),
  );
};

/** Finds a shown number among the cells. Cells with the same number share the widest interval. */
const directValues = ({ measures }: PrintableColumn, cells: CellsByBlock): ((text: string) => ResultValue) => {
  const candidates = measures.flatMap(({ block, measure }) =>
    cells
      .get(block)!
      .flatMap(({ values }) => (values ? [{ measure, noised: values[block.measures.indexOf(measure)]! }] : [])),
  );
  const byNumber = Map.groupBy(candidates, ({ measure, noised }) => cellNumber(measure, noised.value));
  const known = new Map<NoisedValue, Interval>();
  return (text) => {
    const found = byNumber.get(Number(text));
    if (!found) return { text, interval: UNBOUNDED };
    const intervals = found.map(({ noised }) => known.get(noised) ?? known.set(noised, noised.interval()).get(noised)!);
    const { measure } = found[0]!;
    const range = rangeOf(measure);
    const clamped = clamp(Number(text), range);
    // The interval follows a clamped value. Otherwise a count of -250 ±196 would get 0 to 0.
    const shift = clamped - Number(text);
    const low = Math.min(...intervals.map((one) => one.low)) + Math.min(0, shift);
    const high = Math.max(...intervals.map((one) => one.high)) + Math.max(0, shift);
    const ends = measure.whole ? { low: Math.floor(low), high: Math.ceil(high) } : { low, high };
    const interval = { low: clamp(ends.low, range), high: clamp(ends.high, range) };
    const mostlyNoise = measure.possible && isMostlyNoise(ends) && !isMostlyNoise(interval);
    return { text: shift === 0 ? text : String(clamped), interval, ...(mostlyNoise && { mostlyNoise }) };
  };
};

const runPostProcessing = (statement: PrintableStatement, cells: CellsByBlock, postgres: Postgres): Rows => {
  try {
    const parameters = statement.blocks.map((block) => cellsJson(block, cells.get(block)!));
    return postgres.query(statement.postProcessing.sql, parameters);
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    const advice =
      'Noise can make a number zero or negative. Guard it, as with greatest(x, 1), and ask again: the same aggregates are free.';
    throw new ScsError('SqlFailed', `PostgreSQL failed on the noised cells: ${error.message}. ${advice}`);
  }
};

const coversNoiseOnly = ({ measures }: PrintableColumn, estimated: readonly EstimatedAggregate[]): boolean =>
  measures.some(({ block, measure }) =>
    estimated.some(
      ({ aggregate, answer, sums }) =>
        aggregate.block === block && (isClipped(answer) || measure.sums.some((index) => sums[index]!.noEstimate)),
    ),
  );

export const mostPeople = (counts: readonly (Estimate | undefined)[]): People | undefined => {
  const [most] = counts.flatMap((count) => count ?? []).toSorted((a, b) => b.values[0]! - a.values[0]!);
  if (!most) return undefined;
  const { value, ...interval } = noisedCount(most.values[0]!, most.deviation);
  return { value, interval };
};

/**
 * `answers` has one answer for each of the statement's aggregates. `report` has the statements
 * whose totals should add up, with this one. Throws ScsError if the post-processing fails.
 */
export const statementResult = (
  statement: PrintableStatement,
  answers: readonly DerivableAnswer[],
  postgres: Postgres,
  report: readonly StatementAnswers[] = [{ statement, answers }],
): StatementResult => {
  const { aggregates, blocks } = statement;
  const estimated = refinedAggregates({ statement, answers }, report);
  const cells = new Map(
    blocks.map((block) => [
      block,
      estimated.flatMap(({ aggregate, sums }, i) => (aggregate.block === block ? cellsOf(aggregate, sums, i) : [])),
    ]),
  );
  const { fields, rows } = runPostProcessing(statement, cells, postgres);
  const traced = tracedColumns(statement, fields);
  const isNoisedNumber = traced.map(({ measures }, i) => measures.length > 0 && isNumberColumn(fields[i]!));
  const hasNoise = answers.some(({ sums }) => sums.some(({ deviation }) => deviation > 0));
  const evaluation = { statement, columns: traced, cells, postgres, shown: rows };
  let draws: ReturnType<typeof simulate> | undefined;
  let factors: ReturnType<typeof correlationFactors> | undefined;
  const ranking = hasNoise ? rankingOf(evaluation) : undefined;
  const openRanks = new Set(ranking?.openRanks.map(({ row, column }) => `${row} ${column}`));
  const all = [...cells.values()].flat();
  const widening = wideningFor(statement, all.length);
  const isOfFewCells = summarisesFewCells(statement, all);
  const readers = traced.map((column, i): ((text: string, row: number) => ResultValue) => {
    if (!isNoisedNumber[i]) return (text) => ({ text });
    if (column.direct) return directValues(column, cells);
    return (text, row) => {
      if (openRanks.has(`${row} ${i}`)) return { text, interval: UNBOUNDED };
      const value = Number(text);
      if (!hasNoise) return { text, interval: { low: value, high: value } };
      if (isOfFewCells) return { text, interval: UNBOUNDED };
      draws ??= simulate(evaluation);
      factors ??= correlationFactors(evaluation);
      return { text, interval: intervalAround(value, draws(row, i), widening * factors(row, i)) };
    };
  });
  return {
    columns: fields.map(({ name, type }, i) => {
      const { unit, measures, direct, key } = traced[i]!;
      return {
        name,
        type,
        unit,
        noised: measures.length > 0,
        noiseOnly: (statement.mayBeBiased === true && measures.length > 0) || coversNoiseOnly(traced[i]!, estimated),
        key: direct && aggregates.length === 1 ? key?.index : undefined,
      };
    }),
    rows: rows.map((row, at) => row.map((text, i) => (text === null ? { text } : readers[i]!(text, at)))),
    cells: all.length,
    suppressed: all.filter(({ values }) => !values).map(({ keys }) => keys.filter((key) => key !== undefined)),
    scaledDown: mostPeople(answers.map(({ scaledDown }) => scaledDown)),
    clipped: mostPeople(answers.map(({ clipped }) => clipped)),
    scaling: scalingReport(estimated),
    hasFaintCells: estimated.some(({ answer }, i) => answer !== answers[i]),
    ranking,
  };
};
