/**
 * Turns the noised sums of a statement into its result, in five steps:
 *
 *   clipping/     fits the tail of heavy people, and finds what their clipping took from each sum
 *   estimate/     finds faint cells, adds that loss back, and computes each cell's measures
 *   PostgreSQL    runs the statement's post-processing over those cells
 *   intervals/    gives each number its confidence interval, and finds the uncertain ranks
 *   shrunk-rows   takes some noise out of a series or a two-way table, within those intervals
 *
 * A cell is one group of GROUP BY, and a measure is an aggregate function such as avg(spend).
 * Clipping scales down the heavy people, who contribute more than a sum's bound. A faint cell may
 * have reached the minimum of people by noise alone.
 */
import type { Constant, Estimate } from '@scs/protocol/sql';
import { ScsError } from '@scs/planner/errors';
import { PostgresError, type Postgres, type Rows } from '@scs/planner/postgres';
import type { TrialFacts } from '../estimates.ts';
import { estimateAggregates, type StatementAnswers } from './estimate/aggregates.ts';
import { cellsJson, cellsOf, type Cell } from './estimate/cells.ts';
import { UNBOUNDED, type Interval } from '../numbers/gaussian.ts';
import { isUnmeasured, mayBeBiased } from './intervals/bias.ts';
import { clausesOf } from './intervals/clauses.ts';
import { computedValues, measureValues, WITHHELD, type ShownValue } from './intervals/columns.ts';
import { faintRowsOf, markedAsFaint } from './intervals/faint-rows.ts';
import { hiddenRowsOf, type HiddenRows } from './intervals/hidden-rows.ts';
import { noisedCount, plusOrMinus } from './intervals/possible.ts';
import { rankingOf, type Ranking } from './intervals/ranking.ts';
import { hasOneGrouping, type PrintableBlock, type PrintableColumn, type PrintableStatement } from './printable.ts';
import type { DerivableAnswer } from './estimate/roll-up.ts';
import { statedBounds, type StatedBound } from './clipping/bounds.ts';
import { rowNames, textToRerun, type Evaluation } from './intervals/simulation.ts';
import { clippingReport, type ClippingReport } from './clipping/report.ts';
import { isTotalOver, rowGroups } from './row-groups.ts';
import type { EstimatedAggregate } from './sums.ts';
import { coarseBinsOf, type CoarseBins } from './intervals/coarse-bins.ts';
import { hidesOnlyOuterCells } from './estimate/outer-cells.ts';
import { shrunkRows } from './shrunk-rows.ts';

export interface ResultColumn {
  readonly name: string;
  /** The OID of its type in PostgreSQL. */
  readonly type: number;
  readonly unit: string | undefined;
  readonly noised: boolean;
  /** Whether it may have a bias that can't be estimated. The name is that of the released JSON. */
  readonly noiseOnly?: boolean;
  /** Set if that is because nothing shows which cells lost what clipping took. */
  readonly isUnmeasured?: boolean;
  /** Set if people may be clipped in it. */
  readonly bounds?: readonly StatedBound[];
  /** Set if it has bounds and is computed from its sums, as `sum(cents) / 100` is. The bounds are not in its unit then. */
  readonly isComputed?: boolean;
  /** Set if the bins of a percentile limit it. */
  readonly coarseBins?: CoarseBins;
  /** If it shows a key of the statement's only aggregate unchanged, the index of that key. */
  readonly key: number | undefined;
}

export interface ResultValue extends ShownValue {
  /** The number with each person counted only up to the bound, and no loss added back. */
  readonly clipped?: ShownValue | undefined;
  /** Set on a NULL that stands for all values of its key, as in a total of ROLLUP. */
  readonly isTotal?: boolean;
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
  /** The group of each row, where the shown keys may not tell rows apart. */
  readonly groups?: readonly string[] | undefined;
  readonly cells: number;
  /** The keys of each suppressed cell. */
  readonly suppressed: readonly (readonly Constant[])[];
  /** The most people above a contribution bound in any one aggregate. Absent if nobody can be. */
  readonly scaledDown: People | undefined;
  /** The most people who lost rows to a join's limit in any one aggregate. */
  readonly clipped: People | undefined;
  readonly scaling?: ClippingReport;
  /** Whether some of the suppressed cells reached the minimum, but perhaps by noise alone. */
  readonly hasFaintCells?: boolean;
  /** Set if every suppressed cell is for NULL, or lies before or after all that are shown. */
  readonly hidesOnlyOuterCells?: true;
  /** Set if the statement ranks or filters its rows, or is a top list. */
  readonly ranking?: Ranking | undefined;
}

/** The types bigint, smallint, integer, real, double precision and numeric. */
const NUMBER_OIDS = new Set([20, 21, 23, 700, 701, 1700]);
export const isNumberColumn = ({ type }: Pick<ResultColumn, 'type'>): boolean => NUMBER_OIDS.has(type);

/**
 * Matches PostgreSQL's output fields with the planner's columns. Stars over joins and functions can
 * give other columns than the planner traced. Names decide then.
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

/** Runs the post-processing over the estimated cells. Throws ScsError if PostgreSQL fails. */
const postProcessed = (
  statement: PrintableStatement,
  estimated: readonly EstimatedAggregate[],
  postgres: Postgres,
): Evaluation & Pick<Rows, 'fields'> => {
  const { blocks, postProcessing } = statement;
  try {
    const clauses = clausesOf(postProcessing.sql, postgres);
    const cellsIn = (block: PrintableBlock): Cell[] =>
      estimated.flatMap((one) => (one.aggregate.block === block ? cellsOf(statement, one, clauses.addsCells) : []));
    const cells = new Map(blocks.map((block) => [block, cellsIn(block)]));
    const parameters = blocks.map((block) => cellsJson(block, cells.get(block)!));
    const { fields, rows: shown } = postgres.query(postProcessing.sql, parameters);
    return { statement, columns: tracedColumns(statement, fields), cells, clauses, postgres, shown, fields };
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    const advice =
      'Noise can make a number zero or negative. Guard it, as with CASE WHEN x > 0 THEN x END, and ask again: the same aggregates are free.';
    throw new ScsError('SqlFailed', `PostgreSQL failed on the noised cells: ${error.message}. ${advice}`);
  }
};

/** The largest of these noised counts, with its interval. */
export const mostPeople = (counts: readonly (Estimate | undefined)[]): People | undefined => {
  const [most] = counts.flatMap((count) => count ?? []).toSorted((a, b) => b.values[0]! - a.values[0]!);
  if (!most) return undefined;
  const { value, ...interval } = noisedCount(most.values[0]!, most.deviation);
  return { value, interval };
};

const resultColumn = (
  { name, type }: Rows['fields'][number],
  traced: PrintableColumn,
  statement: PrintableStatement,
  estimated: readonly EstimatedAggregate[],
): ResultColumn => {
  const { unit, measures, direct, key } = traced;
  const readsAny = (test: typeof mayBeBiased): boolean =>
    measures.some(({ block, measure }) => estimated.some((one) => one.aggregate.block === block && test(one, measure)));
  const noiseOnly = (statement.mayBeBiased === true && measures.length > 0) || readsAny(mayBeBiased);
  const bounds = statement.statesBounds ? statedBounds(traced, estimated) : [];
  const isOnlyKey = direct && hasOneGrouping(statement);
  return {
    name,
    type,
    unit,
    noised: measures.length > 0,
    noiseOnly,
    ...(readsAny(isUnmeasured) && { isUnmeasured: true }),
    key: isOnlyKey ? key?.index : undefined,
    ...(bounds.length > 0 && { bounds, ...(!direct && { isComputed: true }) }),
  };
};

/** Turns the text that PostgreSQL gave in one row of a column into its value. */
type ValueReader = (text: string, row: number) => ResultValue;

const withoutNoiseMark = (value: ResultValue, { coarseBins }: ResultColumn): ResultValue =>
  coarseBins?.isOnlyCause ? { ...value, mostlyNoise: false } : value;

/** The rows that PostgreSQL gave, with a confidence interval for each noised number. */
const rowsWithIntervals = (
  evaluation: Evaluation,
  columns: readonly ResultColumn[],
  ranking: Ranking | undefined,
  hidden: HiddenRows | undefined,
  hasNoise: boolean,
): ResultValue[][] => {
  const openRanks = new Set(ranking?.openRanks.map(({ row, column }) => `${row} ${column}`));
  const computedIn = computedValues(evaluation, hidden);
  const readers = columns.map((column, i): ValueReader => {
    if (!column.noised || !isNumberColumn(column)) return (text) => ({ text });
    if (evaluation.columns[i]!.direct) return measureValues(evaluation, evaluation.columns[i]!);
    if (!hasNoise) return (text) => ({ text, interval: plusOrMinus(Number(text), 0) });
    const computed = computedIn(i, column.noiseOnly === true, column.bounds !== undefined);
    return (text, row) => (openRanks.has(`${row} ${i}`) ? { text, interval: UNBOUNDED } : computed(text, row));
  });
  const isComputed = columns.map(
    (column, i) => column.noised && isNumberColumn(column) && !evaluation.columns[i]!.direct,
  );
  const valueAt = (text: string | null, row: number, i: number): ResultValue => {
    // Only a computed number has an interval that can grow. Any other value must stay as it is.
    const mustStay = text === null || !isComputed[i];
    if (hidden?.isLost(row, i) || (mustStay && hidden?.textsAt(row, i).some((other) => other !== text)))
      return WITHHELD;
    return text === null ? { text } : withoutNoiseMark(readers[i]!(text, row), columns[i]!);
  };
  return evaluation.shown.map((texts, row) => texts.map((text, i) => valueAt(text, row, i)));
};

/** A list of bare numbers is no such case: its rows are known by their places. */
const hidesGroups = ({ blocks }: PrintableStatement, columns: readonly ResultColumn[]): boolean => {
  const shownKeys = new Set(columns.flatMap(({ key }) => key ?? []));
  const hasLabel = columns.some((column) => !column.noised || !isNumberColumn(column));
  return hasLabel && blocks.some(({ keyCount }) => keyCount > shownKeys.size);
};

const markedAsTotal = (value: ResultValue, { direct, key }: PrintableColumn, group: string | undefined): ResultValue =>
  value.text === null && direct && key && group && isTotalOver(group, key.index) ? { ...value, isTotal: true } : value;

interface EstimatedResult {
  readonly result: StatementResult;
  readonly evaluation: Evaluation;
  readonly estimated: readonly EstimatedAggregate[];
  /** Whether some sum may have lost a part by clipping. */
  readonly mayHaveLoss: boolean;
}

/**
 * Results of protocol version 10 print as their release printed them. A preliminary question and a lookalike model
 * show no faint cells, because further steps compute with their numbers, which must stay unbiased.
 */
const isRefinable = ({ statement, answers }: StatementAnswers): boolean =>
  statement.showsFaintCells === true && answers.every(({ release }) => release?.showsClearSums);

const isSqlFailure = (error: unknown): boolean => error instanceof ScsError && error.code === 'SqlFailed';

interface Evaluated {
  readonly estimated: readonly EstimatedAggregate[];
  readonly evaluation: ReturnType<typeof postProcessed>;
  readonly faintRows: ReadonlySet<number>;
}

/** Runs the post-processing with the faint cells, or without them if it can't keep them apart. */
const evaluated = (own: StatementAnswers, report: readonly StatementAnswers[], postgres: Postgres): Evaluated => {
  const estimated = estimateAggregates(own, report);
  try {
    const evaluation = postProcessed(own.statement, estimated, postgres);
    const faintRows = faintRowsOf(evaluation);
    if (faintRows) return { estimated, evaluation, faintRows };
  } catch (error) {
    // A faint cell's numbers can make the statement fail, as by the logarithm of a negative sum.
    if (!isSqlFailure(error) || !estimated.some(({ isFaint }) => isFaint)) throw error;
  }
  return evaluated({ ...own, statement: { ...own.statement, showsFaintCells: false } }, report, postgres);
};

const estimatedResult = (
  own: StatementAnswers,
  report: readonly StatementAnswers[],
  postgres: Postgres,
): EstimatedResult => {
  const { statement, answers } = own;
  const { estimated, evaluation, faintRows } = evaluated(own, report, postgres);
  const columns = evaluation.fields.map((field, i): ResultColumn => {
    const coarseBins = coarseBinsOf(evaluation.columns[i]!, evaluation.cells);
    return { ...resultColumn(field, evaluation.columns[i]!, statement, estimated), ...(coarseBins && { coarseBins }) };
  });
  const hasNoise = answers.some(({ sums }) => sums.some(({ deviation }) => deviation > 0));
  const hidden = hasNoise ? hiddenRowsOf(evaluation) : undefined;
  const ranking = hasNoise ? rankingOf(evaluation, hidden) : undefined;
  const allCells = [...evaluation.cells.values()].flat().filter(({ isPooled }) => !isPooled);
  const suppressed = new Set(allCells.filter(({ values }) => !values).map(({ keys, oneOf }) => oneOf ?? keys));
  const hasOnlyOuterGaps =
    isRefinable(own) &&
    statement.aggregates.length === 1 &&
    suppressed.size > 0 &&
    hidesOnlyOuterCells(statement.aggregates[0]!, allCells);
  const groups = hidesGroups(statement, columns) ? rowGroups(evaluation) : undefined;
  const result: StatementResult = {
    columns,
    rows: rowsWithIntervals(evaluation, columns, ranking, hidden, hasNoise).map((row, at) =>
      row.map((value, i) => {
        const column = evaluation.columns[i]!;
        return markedAsTotal(faintRows.has(at) ? markedAsFaint(value, column) : value, column, groups?.[at]);
      }),
    ),
    ...(groups && { groups }),
    cells: allCells.filter(({ values }) => values).length + suppressed.size,
    suppressed: [...suppressed].map((keys) => keys.filter((key) => key !== undefined)),
    scaledDown: mostPeople(answers.map(({ scaledDown }) => scaledDown)),
    clipped: mostPeople(answers.map(({ clipped }) => clipped)),
    scaling: clippingReport(estimated),
    hasFaintCells: estimated.some(({ hasFaintCells }) => hasFaintCells),
    ...(hasOnlyOuterGaps && { hidesOnlyOuterCells: true }),
    ranking,
  };
  const mayHaveLoss = estimated.some(({ sums }) => sums.some(({ losses, noEstimate }) => losses ?? noEstimate));
  return { result, evaluation, estimated, mayHaveLoss };
};

/** Gives a result's rows as they are shown. */
type FinalRows = (result: EstimatedResult) => StatementResult['rows'];

/** For each shown row, the same row over the clipped sums, if the statement gives it there too. */
const clippedRows = (
  evaluation: Evaluation,
  answers: readonly DerivableAnswer[],
  finalRows: FinalRows,
): (readonly ResultValue[] | undefined)[] => {
  const { statement, columns, shown, postgres } = evaluation;
  const asClipped = {
    statement: { ...statement, postProcessing: textToRerun(evaluation) },
    answers: answers.map((answer) => ({ ...answer, staysClipped: true })),
  };
  try {
    // Tables under different bounds have different totals, so none is reconciled.
    const clipped = estimatedResult(asClipped, [], postgres);
    const rows = finalRows(clipped);
    const byName = new Map(rowNames(clipped.evaluation.shown, columns).map((name, i) => [name, rows[i]]));
    return rowNames(shown, columns).map((name) => byName.get(name));
  } catch (error) {
    // Other numbers can make the statement fail, as by a negative root. The answer still stands.
    if (isSqlFailure(error)) return [];
    throw error;
  }
};

const rowsWithClipped = (
  estimated: EstimatedResult,
  own: StatementAnswers,
  finalRows: FinalRows,
): StatementResult['rows'] => {
  const { result, evaluation, mayHaveLoss } = estimated;
  const rows = finalRows(estimated);
  if (!result.columns.some(({ bounds }) => bounds)) return rows;
  const clipped = mayHaveLoss ? clippedRows(evaluation, own.answers, finalRows) : rows;
  return rows.map((row, at) =>
    row.map((value, i) => {
      const clippedValue = clipped[at]?.[i];
      if (!result.columns[i]!.bounds || !value.interval || !clippedValue?.interval) return value;
      return { ...value, clipped: clippedValue };
    }),
  );
};

const finalResult = (
  own: StatementAnswers,
  report: readonly StatementAnswers[],
  postgres: Postgres,
): StatementResult => {
  const unshrunk = estimatedResult(own, report, postgres);
  const aggregates = [own, ...report].flatMap(({ statement }) => statement.aggregates);
  const finalRows: FinalRows = ({ result: { rows }, evaluation, estimated }) =>
    isRefinable(own) ? shrunkRows(rows, evaluation, estimated, aggregates) : rows;
  return { ...unshrunk.result, rows: rowsWithClipped(unshrunk, own, finalRows) };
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
): StatementResult => postgres.limited(() => finalResult({ statement, answers }, report, postgres));
