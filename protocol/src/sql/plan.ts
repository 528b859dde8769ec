/**
 * The typed plan of a SQL report (docs/design/plans.md, "What a plan guarantees"). The client parses SQL into it, and
 * the submitter signs it. Masters, Vaults and slices read the plan and never the SQL text.
 *
 *   relations    the person's part: operators that never mix two subjects
 *   statements   the private aggregates: sums over people into public cells
 *
 * Every relation has a subject in each row, but no expression can name it. So a plan can group by
 * the subject, join on it and count it, and do nothing else with it.
 */
import * as z from 'zod';
import { constants, Expression, name } from './plan-expressions.ts';

export const MAX_SQL_TEXT_LENGTH = 32 * 1024;
export const MAX_PLAN_BYTES = 128 * 1024;
export const MAX_RELATIONS = 256;
export const MAX_STATEMENTS = 64;
/** The cells of a statement mostly reach their limit long before its dimensions do. */
export const MAX_DIMENSIONS = 32;
export const MAX_SUMS = 32;
export const MAX_COLUMNS = 64;
export const MAX_EDGES = 1024;
export const MAX_EXPRESSION_DEPTH = 32;
/** All expressions of a plan have at most this many nodes together. */
export const MAX_EXPRESSION_NODES = 4096;
/** A relation is at most this many operators away from a scan. */
export const MAX_RELATION_DEPTH = 32;
export const MAX_WEIGHT = 1_000_000;
export const MAX_WINDOW_OFFSET = 1_000_000;
/** A plan, or a side of a join, reads at most this many tables. */
export const MAX_TABLES = 8;
export const MAX_PRODUCT_LIMIT = 128;
/** A product with a limit gives one subject at most so many pairs. */
export const MAX_SUBJECT_PAIRS = 2 ** 17;

/** Rows for which it is not true are left out, as by FILTER (WHERE ...). */
const filter = Expression.exactOptional();

/**
 * An aggregate of one subject's rows, with PostgreSQL's meaning. `min` and `max` also take
 * booleans, where they are bool_and and bool_or. Only `count` may lack a value. The value of
 * `countDistinct` must be fit to be a key of an aggregate.
 */
export const Aggregate = z.strictObject({
  name,
  fn: z.enum(['count', 'countDistinct', 'sum', 'min', 'max']),
  value: Expression.exactOptional(),
  filter,
});
export type Aggregate = z.infer<typeof Aggregate>;

/** Rows before the current one have negative offsets. NULL stands for the partition's end. */
const offset = z.int().min(-MAX_WINDOW_OFFSET).max(MAX_WINDOW_OFFSET).nullable();

/**
 * A function of the rows around each row, with PostgreSQL's meaning. `first` and `last` are
 * first_value and last_value, and so also lag and lead. The first three functions take no value,
 * and only `count`, `sum`, `min` and `max` take a filter.
 */
export const WindowFunction = z.strictObject({
  name,
  fn: z.enum(['rowNumber', 'rank', 'denseRank', 'first', 'last', 'count', 'sum', 'min', 'max']),
  value: Expression.exactOptional(),
  filter,
  /**
   * With `peers`, an offset is 0 or NULL, and 0 takes in all rows that tie with the current one.
   * `first` and `last` take no peers.
   */
  frame: z.strictObject({ start: offset, end: offset, peers: z.boolean() }),
});
export type WindowFunction = z.infer<typeof WindowFunction>;

/** The index of an earlier relation of the plan. */
const input = z.int().min(0).max(MAX_RELATIONS);

const tableName = z.string().min(1).max(100);
/** The tables that a Vault reads beside the `domain`, sorted by name (docs/design/plans.md, "Several tables"). */
const furtherTables = z
  .array(tableName)
  .min(1)
  .max(MAX_TABLES - 1)
  .exactOptional();

export const Relation = z.discriminatedUnion('op', [
  /** The records of one of the plan's `tables`, or else of its domain, with these columns. */
  z.strictObject({ op: z.literal('scan'), table: tableName.exactOptional(), columns: z.array(name).max(MAX_COLUMNS) }),
  z.strictObject({ op: z.literal('filter'), input, where: Expression }),
  /** The result has exactly these columns. */
  z.strictObject({
    op: z.literal('project'),
    input,
    columns: z.array(z.strictObject({ name, value: Expression })).max(MAX_COLUMNS),
  }),
  /**
   * GROUP BY subject and `keys`; the result has the keys and the aggregates. So that no condition
   * decides the number of groups, a key is a column of the table, a `dateTrunc` or `datePart` of
   * one, or a column that has one value for each subject.
   */
  z.strictObject({
    op: z.literal('aggregate'),
    input,
    keys: z.array(name).max(8),
    aggregates: z.array(Aggregate).max(MAX_COLUMNS),
  }),
  /**
   * LEFT JOIN on the subject and on equal values of `on`. The result has the columns of both sides,
   * whose names must differ, and the boolean `matched`, which is never NULL. An inner join, IN and
   * EXISTS are conditions on `matched`. Rows never multiply: `right` must come from an aggregate,
   * and `on` must name all keys of that aggregate. `on` may name further columns. With `orNull`,
   * two NULLs are equal too, unless they are keys.
   */
  z.strictObject({
    op: z.literal('join'),
    left: input,
    right: input,
    on: z.array(z.strictObject({ left: name, right: name, orNull: z.literal(true).exactOptional() })).max(8),
    matched: name,
  }),
  /**
   * Adds a column for each function, OVER (PARTITION BY subject and `partition` ORDER BY `order`).
   * Rows that tie are in the ascending order of the keys of the last aggregate, or without one, of
   * the scan's columns by name. NULL is least there. So the order follows from the rows' values.
   */
  z.strictObject({
    op: z.literal('window'),
    input,
    partition: z.array(Expression).max(8),
    order: z.array(z.strictObject({ value: Expression, descending: z.boolean(), nullsFirst: z.boolean() })).max(8),
    functions: z.array(WindowFunction).max(MAX_COLUMNS),
  }),
  /** One row without columns for each subject of the task. A full join begins with it. */
  z.strictObject({ op: z.literal('anybody') }),
  /**
   * Each row of `left` beside each row of `right` that has the same subject and equal values of
   * `on`, which names columns of one type. A filter states any
   * other condition.
   *
   * The pairs must have a public bound. So either `left` comes from an aggregate whose keys `on`
   * names, or only `limit` rows of `right` count for each subject and value of `on`. These are the
   * greatest rows, with dates compared first. Fewer count if the subject has so many rows in
   * `left`, filtered or not, that the pairs could exceed `MAX_SUBJECT_PAIRS`.
   * `on` may name a window's partition and row number in the place of such keys.
   *
   * With `paired`, each row of `left` stands once more, beside NULLs. The boolean of that name is
   * false in this row alone. A left join keeps the row where no pair meets its condition.
   */
  z.strictObject({
    op: z.literal('product'),
    left: input,
    right: input,
    on: z.array(z.strictObject({ left: name, right: name })).max(8),
    limit: z.int().min(1).max(MAX_PRODUCT_LIMIT).exactOptional(),
    paired: name.exactOptional(),
  }),
]);
export type Relation = z.infer<typeof Relation>;

type Operator = { readonly op: string } | { readonly input: number } | Readonly<Record<'left' | 'right', number>>;
export const inputsOf = (relation: Operator): readonly number[] => {
  if ('left' in relation) return [relation.left, relation.right];
  return 'input' in relation ? [relation.input] : [];
};

/**
 * One expression of GROUP BY with its public cells. A row whose value is in no cell is left out.
 */
export const Dimension = z.strictObject({ value: Expression, cells: constants.min(1) });
export type Dimension = z.infer<typeof Dimension>;

/** A decimal in the unit of the value that it bounds or divides, such as "1.414214" or "20000". */
const decimal = z.string().max(30);
const edges = z.array(decimal).min(1).max(MAX_EDGES);

/** One person's entry in each cell. Over the cells, these entries are the person's vector. */
export const Contribution = z.discriminatedUnion('fn', [
  /** 1 if the person has a row in the cell. Summed over people, it is count(DISTINCT subject). */
  z.strictObject({ fn: z.literal('people'), filter }),
  z.strictObject({ fn: z.literal('count'), value: Expression.exactOptional(), filter }),
  z.strictObject({ fn: z.literal('countDistinct'), value: Expression, filter }),
  /** It is 0, not NULL, where there is nothing to add. */
  z.strictObject({ fn: z.literal('sum'), value: Expression, filter }),
  /**
   * The person's rows in each of `edges.length + 1` bins, for percentiles. Edges ascend, and bin i
   * holds the numbers from `edges[i - 1]` up to, but without, `edges[i]`. NULL is in no bin.
   */
  z.strictObject({ fn: z.literal('histogram'), value: Expression, edges, filter }),
  /**
   * These two find the common values of a free text, in a statement of one cell (key-search.ts).
   */
  z.strictObject({ fn: z.literal('sketch'), value: Expression, buckets: z.int().min(1).max(MAX_EDGES), filter }),
  z.strictObject({
    fn: z.literal('spelling'),
    value: Expression,
    /** They ascend. */
    fingerprints: z
      .array(
        z
          .int()
          .min(0)
          .max(2 ** 40 - 1),
      )
      .min(1)
      .max(MAX_EDGES),
    filter,
  }),
]);
export type Contribution = z.infer<typeof Contribution>;

/**
 * A vector's share of the task's privacy budget is its weight over the sum of the plan's weights.
 */
const weight = z.int().min(1).max(MAX_WEIGHT);

export const Sum = z.strictObject({
  of: Contribution,
  /** The bound: a person's vector is clipped to this L2 norm, from 0.000001 to 10^18. */
  length: decimal,
  weight,
  /**
   * Sums of one statement that have the same number here are clipped together. A person's vectors
   * in all of them are scaled by the smallest factor that any one of them needs.
   */
  sharedFactor: z.int().min(0).max(MAX_SUMS).exactOptional(),
  /**
   * In a join, the index of a count. Each of a person's clipped entries is cut to their clipped entry in that count, both
   * as parts of their bounds. This changes no centred value of a person whom the count holds (join/sensitivity.ts).
   */
  limitedBy: z.int().min(0).max(MAX_SUMS).exactOptional(),
  /** In a join, sums of one statement that have the same number here are clipped as one vector, and share their weights. */
  sharedBound: z.int().min(0).max(MAX_SUMS).exactOptional(),
});
export type Sum = z.infer<typeof Sum>;

const cells = { input, dimensions: z.array(Dimension).max(MAX_DIMENSIONS) };

export const SumsStatement = z.strictObject({
  kind: z.literal('sums'),
  ...cells,
  /**
   * The first is `people` without a filter. Where its noised value is below the task's minimum
   * times the overlap bound, all numbers of the cell are suppressed (rule S5).
   */
  sums: z.array(Sum).min(1).max(MAX_SUMS),
  /** Each counts the people who were clipped in any of these sums, which are given by index. */
  scaledDown: z
    .array(z.strictObject({ sums: z.array(z.int().min(0).max(MAX_SUMS)).min(1).max(MAX_SUMS), weight }))
    .max(MAX_SUMS),
  /**
   * Counts the people who have a row in this relation, and is never suppressed. A client asks with
   * it how many had more events than a join's row carries, or than a product's limit.
   */
  clipped: z.strictObject({ input, weight }).exactOptional(),
  /**
   * Each entry measures how much clipping took from the cells of one sum. If clipping keeps the
   * fraction k of a person's vector, they add that vector times `2 * min(1 - k, k) - k`. This
   * centred factor lies between -k and k, so the sum's bound holds for it too.
   */
  losses: z
    .array(z.strictObject({ sum: z.int().min(0).max(MAX_SUMS), weight }))
    .min(1)
    .max(MAX_SUMS)
    .exactOptional(),
});
export type SumsStatement = z.infer<typeof SumsStatement>;

/**
 * Histograms of the L2 norms of people's vectors, from which a client chooses `Sum.length`. Each
 * has `edges.length + 1` bins, and bin i counts the people whose norm is above `edges[i - 1]` and
 * at most `edges[i]`. A norm of zero is in no bin. No bin is suppressed.
 */
export const NormsStatement = z.strictObject({
  kind: z.literal('lengths'),
  ...cells,
  histograms: z
    .array(z.strictObject({ of: Contribution, edges: edges.max(128), weight }))
    .min(1)
    .max(MAX_SUMS),
});
export type NormsStatement = z.infer<typeof NormsStatement>;

export const Statement = z.discriminatedUnion('kind', [SumsStatement, NormsStatement]);
export type Statement = z.infer<typeof Statement>;

export const SqlPlan = z.strictObject({
  /** The report's first table. The task is charged to its odometer. */
  domain: tableName,
  tables: furtherTables,
  /** Statements may share relations. Every relation must be used. */
  relations: z.array(Relation).min(1).max(MAX_RELATIONS),
  statements: z.array(Statement).min(1).max(MAX_STATEMENTS),
});
export type SqlPlan = z.infer<typeof SqlPlan>;
