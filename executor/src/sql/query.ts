/**
 * The mechanism of `spec.query` (rules S8, B7) over the compiled operators: a subject enters the
 * first k of its cells, and its totals there are clipped. A set of cells is a number with a bit for
 * each.
 */
import { outputParts, type OutputPart, type Plan, type PlanMeasure } from '@scs/protocol/plan';
import { fetchCost, type Expression, type PublicSizes } from '@scs/protocol/sql';
import { integer, type Columns, type SqlParameters, type SqlStatement } from '../statement.ts';
import { Grouping } from './grouping.ts';
import { constant, Lowering } from './lowering.ts';
import { peopleQuery, type Input } from './records.ts';
import type { Compiler } from './relations.ts';
import { compute, flag, literal, lookUp, times, widthOf, type Whole } from './values.ts';

const setOf = (cells: readonly number[]): bigint => cells.reduce((set, cell) => set | (1n << BigInt(cell)), 0n);
const setType = ({ group }: Plan): string => widthOf({ low: 0n, high: 1n << BigInt(group.cells.length) });

/**
 * Lists may overlap, so a record's group is the set of all cells that list its value, as a text.
 */
const groupOf = ({ group: { column: from, cells } }: Plan, lowering: Lowering): Expression => {
  const unlisted = String(setOf(cells.flatMap(({ values }, cell) => (values === undefined ? [cell] : []))));
  if (from === undefined) return constant('text', unlisted);
  const sets = new Map<string, bigint>();
  for (const [cell, { values = [] }] of cells.entries())
    for (const value of values) sets.set(value, (sets.get(value) ?? 0n) | setOf([cell]));
  const buckets = [...Map.groupBy(sets.keys(), (value) => String(sets.get(value)))].map(([name, values]) => ({
    name,
    values,
  }));
  return lowering.source('group', { kind: 'bucket', from, buckets, otherwise: unlisted });
};

/** The first k of a subject's cells. Taking the lowest bit off k times leaves the others. */
const firstCells = (plan: Plan, cells: string): string => {
  if (plan.cellsPerSubject >= plan.group.cells.length) return cells;
  if (plan.cellsPerSubject === 1) return `${cells} & (-${cells})`;
  return `${cells} - list_reduce(CAST(range(${plan.cellsPerSubject}) AS ${setType(plan)}[]), lambda rest, step: rest & (rest - 1), ${cells})`;
};

interface Lowered {
  readonly compiler: Compiler;
  /** A query of each eligible subject with the set of `cells` that it enters. */
  readonly entered: string;
  /**
   * If something is measured: a query of each subject's totals m0, m1 and so on, in each `cell`.
   */
  readonly totals?: string;
}

const operatorsOf = (plan: Plan, measures: readonly PlanMeasure[]) => {
  const lowering = new Lowering();
  const expressions = [groupOf(plan, lowering), ...measures.map(({ column }) => lowering.number(column))];
  return { lowering, expressions, matching: lowering.matching(plan.where) };
};

const lower = (plan: Plan, measures: readonly PlanMeasure[]): Lowered => {
  const { lowering, expressions, matching } = operatorsOf(plan, measures);
  const compiler = lowering.compiler();
  const { terms } = compiler;
  const records = compiler.relation(matching);
  const [group, ...measured] = expressions.map((expression) => compiler.value(records, expression));
  const sets = [0n, ...group!.texts!.map(BigInt)];
  const set: Whole = group!.attribute ? lookUp(terms, group!.sql, sets) : literal(sets[1]!);

  const byGroup = measures.length > 0 ? new Grouping(terms, [group!]) : undefined;
  const live = byGroup?.aggregate('bit_or', records.live) ?? records.live;
  const sums = measured.map((value) => byGroup!.aggregate('sum', times(terms, value, flag(records.live)).sql));
  const groups = byGroup ? compiler.groups(byGroup, records) : records;
  const bySubject = new Grouping(terms, []);
  const cells = bySubject.aggregate(
    'bit_or',
    compute(terms, 0n, set.high, [set, flag(live)], (a, b) => `${a} & (0 - ${b})`).sql,
  );
  const first = firstCells(plan, `CAST(${cells} AS ${setType(plan)})`);
  const entered = `SELECT subject, ${first} AS cells FROM ${compiler.groups(bySubject, groups).from}`;
  if (!byGroup) return { compiler, entered };

  const pairs = sets.flatMap((cellSet, code) =>
    plan.group.cells.flatMap((_, cell) => (cellSet & setOf([cell]) ? [{ code, cell }] : [])),
  );
  const unnested = (values: readonly number[]): string =>
    `unnest(${terms.parameters.add({ type: 'integers', values })}::INTEGER[])`;
  const listing = `SELECT ${unnested(pairs.map(({ code }) => code))} AS code, ${unnested(pairs.map(({ cell }) => cell))} AS cell`;
  const overlaps = new Set(pairs.map(({ cell }) => cell)).size < pairs.length;
  const selected = sums.map((sum, i) => `${overlaps ? `sum(${sum})` : sum} AS m${i}`).join(', ');
  const totals = `SELECT subject, cell, ${selected} FROM ${groups.from} JOIN (${listing}) ON code = ${group!.sql}`;
  return { compiler, entered, totals: overlaps ? `${totals} GROUP BY subject, cell` : totals };
};

/** A subject's total in a cell, clipped to the measure's bounds or to the ends of its grid. */
const clipped = (measure: PlanMeasure, i: number, parameters: SqlParameters): string => {
  const [low, high] =
    measure.kind === 'quantile' ? [measure.grid[0]!, measure.grid.at(-1)!] : [measure.low, measure.high];
  return `CAST(greatest(${integer(low, parameters)}, least(${integer(high, parameters)}, m${i})) AS BIGINT) AS total${i}`;
};

/**
 * The bin of a clipped total: the last one whose value the total reaches. The search halves the
 * grid as often for every total, so the grid is filled up with values that no total reaches.
 */
const binOf = (total: string, grid: readonly number[], parameters: SqlParameters): string => {
  const steps = Array.from({ length: Math.ceil(Math.log2(grid.length)) }, (_, i) => 2 ** i).toReversed();
  const values = Array.from({ length: 2 ** steps.length }, (_, i) => String(grid[i] ?? Math.max(...grid) + 1));
  const value = `(${parameters.add({ type: 'texts', values })}::BIGINT[])[bin + step + 1]`;
  return `list_reduce([${steps.join(', ')}], lambda bin, step: bin + step * CAST(${total} >= ${value} AS INTEGER), 0)`;
};

/** The place in the output of each number, and the number. */
const numberOf = ({ measure, offset, width }: OutputPart, i: number): readonly [place: string, number: string] => {
  if (!measure) return ['cell', 'subjects'];
  return measure.kind === 'quantile'
    ? [`${offset} + cell * ${width} + m${i - 1}`, 'subjects']
    : [`${offset} + cell`, `m${i - 1}`];
};

/** A statement whose rows are a place in the output and its number as text, in order. */
export const compile = (plan: Plan, columns: Columns, input: Input): SqlStatement => {
  const { measures = [] } = plan;
  const { compiler, entered, totals } = lower(plan, measures);
  const { parameters } = compiler.terms;
  const cells = totals ? `JOIN (${totals}) USING (subject)` : `CROSS JOIN range(${plan.group.cells.length}) r(cell)`;
  const counts = `CAST((cells >> cell) & 1 AS BIGINT) AS counts`;
  const counted = `SELECT ${['cell', counts, ...measures.map((measure, i) => clipped(measure, i, parameters))].join(', ')} FROM (${entered}) ${cells}`;
  const measured = measures.map(
    (measure, i) =>
      `${measure.kind === 'quantile' ? binOf(`total${i}`, measure.grid, parameters) : `sum(total${i} * counts)`} AS m${i}`,
  );
  const answer = `SELECT ${['cell', 'sum(counts) AS subjects', ...measured].join(', ')} FROM (${counted}) GROUP BY ALL`;
  const numbers = outputParts(plan).map(numberOf);
  const placed = `SELECT unnest([${numbers.map(([place]) => place).join(', ')}]) AS place, unnest([${numbers.map(([, sql]) => sql).join(', ')}]) AS number FROM (${answer})`;
  return compiler.statement(
    `SELECT place, CAST(sum(number) AS VARCHAR) AS number FROM (${placed}) GROUP BY place ORDER BY place`,
    columns,
    input,
  );
};

/** How many subjects one row of an audience holds. */
export const AUDIENCE_WORD = 32;

/**
 * A statement for the audience: who is in any cell (rule T1). It has a bit for each eligible
 * subject, in ascending order, packed into words. Each row is the number of a word and the word.
 */
export const compileAudience = (plan: Plan, columns: Columns, input: Input): SqlStatement => {
  const { compiler, entered } = lower(plan, []);
  const everybody = peopleQuery({ columns, input: { ...input, subjects: {} }, parameters: compiler.terms.parameters });
  const bit = `CAST(coalesce(cells, 0) <> 0 AS BIGINT) * (1::BIGINT << (place % ${AUDIENCE_WORD}))`;
  const query = `SELECT place // ${AUDIENCE_WORD} AS word, CAST(bit_or(${bit}) AS VARCHAR) AS bits
FROM (${everybody}) LEFT JOIN (${entered}) USING (subject) GROUP BY word ORDER BY word`;
  return compiler.statement(query, columns, input);
};

/** The costs of a subject in a cell, and of the bin of a quantile. */
const [CELL_COST, BIN_COST] = [40, 400];

/** The worst-case cost of `compile`, and of `compileAudience` if the plan keeps an audience. */
export const queryCost = (plan: Plan, sizes: PublicSizes): number => {
  const costWith = (measures: readonly PlanMeasure[]): number => {
    const { lowering, expressions, matching: input } = operatorsOf(plan, measures);
    const [group, ...sums] = expressions;
    const bins = measures.filter(({ kind }) => kind === 'quantile').length;
    const rows = sums.length > 0 ? { cells: [group!], sums, perRow: BIN_COST * bins } : { cells: [], sums: [group!] };
    const cells = plan.group.cells.length + plan.cellsPerSubject;
    return fetchCost(lowering.part, [{ input, ...rows }], sizes) + sizes.subjects * cells * CELL_COST;
  };
  return costWith(plan.measures ?? []) + (plan.audience ? costWith([]) : 0);
};
