/**
 * A presentation is all that printing a Task's result needs beside the signed plan. It is stored with the Task, so a
 * released format never changes.
 *
 * For SELECT brand, avg(spend) FROM purchase GROUP BY 1, it says in short:
 *
 *   answeredBy      statement 0 of the plan
 *   aggregates      its sums are count(DISTINCT subject), count(spend) and sum(spend)
 *   blocks          measure 0 is the mean of the sums 1 and 2
 *   columns         brand shows key 0, and avg shows measure 0
 *   postProcessing  SELECT key0 AS brand, value0 AS avg FROM json_to_recordset($1) ...
 *
 * Flags such as `refinesCells` turn on a later release's way of estimating. A result that was
 * stored without a flag is still estimated in the old way.
 */
import * as z from 'zod';
import { KeyDependency } from './key-dependencies.ts';
import { LookalikeDesign } from './model-file.ts';

/** The newest format. `formatOf` shows the field that calls for each format. */
export const PRESENTATION_FORMAT = 7;
export const MAX_SEALED_LENGTH = 64 * 1024;

const index = z.int().min(0);
/** JSON has no infinite numbers, so `presentationJson` writes them as texts. */
export const extendedNumber = z.union([z.number(), z.enum(['Infinity', '-Infinity']).transform(Number)]);
const list = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();

export const Statistic = z.discriminatedUnion('kind', [
  /** For `sampleMean`, the confidence interval covers the sampling error as well as the noise. */
  z.strictObject({ kind: z.enum(['count', 'sum', 'mean', 'sampleMean']) }),
  z.strictObject({ kind: z.enum(['variance', 'deviation', 'covariance']), sample: z.boolean() }),
  z.strictObject({ kind: z.enum(['correlation', 'slope', 'intercept']) }),
  /** The number of values that occur. Its sums are histograms, with so many `bins` each. */
  z.strictObject({ kind: z.literal('distinct'), bins: list(index), most: index }),
  z.strictObject({
    kind: z.literal('quantile'),
    fraction: z.number(),
    edges: list(extendedNumber),
    whole: z.boolean(),
    /** Set if its interval also holds the error of sampling. */
    sample: z.literal(true).optional(),
    /** Set if its estimate damps the bins that hold little but noise. Absent in the stored results of release 6. */
    damped: z.literal(true).optional(),
  }),
]);
export type Statistic = z.infer<typeof Statistic>;

/** An aggregate function of the statement, such as avg(spend). */
export const PresentedMeasure = z.strictObject({
  statistic: Statistic,
  /** Indices into the sums of the plan's statement, in the order that the statistic reads them. */
  sums: list(index),
  /** The name of its type in PostgreSQL. */
  type: z.string(),
  unit: z.string().optional(),
  /** Whether the true value is a whole number. */
  whole: z.boolean(),
  /** Set if its sums are centred, as centring.ts says: the range of each argument. */
  ranges: list(z.strictObject({ low: z.number(), high: z.number() })).optional(),
  /** The range in which the measure's true value must lie. */
  possible: z.strictObject({ low: extendedNumber, high: extendedNumber }).optional(),
  /** Set if the values were scaled to whole numbers. Dividing the statistic by this undoes that. */
  divisor: z.number().positive().optional(),
});
export type PresentedMeasure = z.infer<typeof PresentedMeasure>;

export const PresentedSum = z.strictObject({
  /** As a user would write it, such as "sum(spend)". */
  label: z.string(),
  unit: z.string().optional(),
  scale: z.enum(['count', 'integer', 'decimal', 'square']),
  /** No person's vector has a larger norm. Infinite if the statement gives no limit. */
  maxNorm: extendedNumber,
  /** The most that one row adds, if the statement or the table limits it. */
  rowLimit: z.number().positive().optional(),
  /**
   * Set if the tables' declared row limits bound a person's contribution, provided that each table
   * lies in one Vault. `norm` is that bound, `rows` the highest limit, and `tables` the number of
   * scans. `mayBeShared` says that a join may pool several subjects into one person (format 6).
   */
  declared: z
    .strictObject({ norm: z.number().positive(), rows: index, tables: index, mayBeShared: z.literal(true).optional() })
    .optional(),
  /** Set if the tables declare that the heaviest 1 % of people hold at most this percentage of it (format 7). */
  heaviest: z.number().positive().optional(),
  /** One person can move the sum by this many bounds. It is above 1 only in a join. */
  sensitivity: z.number(),
  /** Set for a sample's sum of squares. Its bound is the squared bound of the sum at this index. */
  squaresOf: index.optional(),
  /** Set if its bound is that of the sum at index `count`, times the `most` that one row adds. */
  perRow: z.strictObject({ count: index, most: z.number() }).optional(),
  /** Whether its bound is a constant. Stored results of releases 4 and 5 have one where noise hid all people. */
  isGuessed: z.boolean(),
});
export type PresentedSum = z.infer<typeof PresentedSum>;

/**
 * The effect of a join's limit on a person's rows. With `none`, it cuts nobody who keeps to the
 * tables' row limits. With `fewerRows`, it can remove rows, but never add or change one. `fewerPicks` says
 * the same of a join that picks latest events, provided that each side is one Vault (format 7).
 */
const CutEffect = z.enum(['none', 'fewerRows', 'fewerPicks']);
export type CutEffect = z.infer<typeof CutEffect>;

/**
 * A place in a dimension that holds many values, and is hidden. With `beside`, it is shown as its own value, and an
 * unknown part of it belongs to that other value or beyond.
 */
const PooledEnd = z.strictObject({ dimension: index, place: index, beside: z.string().optional() });
export type PooledEnd = z.infer<typeof PooledEnd>;

/** One grouping of a block. One statement of the plan feeds it. */
const PresentedAggregate = z.strictObject({
  block: index,
  /** For each dimension of the plan's statement, its index among the block's keys. */
  keys: list(index),
  /** Set if some combinations of its keys can't exist. */
  dependencies: list(KeyDependency).optional(),
  pooled: list(PooledEnd).optional(),
  /** One for each sum of the plan's statement. */
  sums: list(PresentedSum),
  /** Set if its cells are only the first found keys, which take the place of a LIMIT. */
  isTopList: z.boolean().optional(),
  /**
   * Whether the correction for clipping allows for very active people spreading over more periods than others. Absent
   * in the stored results of release 6.
   */
  allowsForSpread: z.boolean().optional(),
  /**
   * In a join, how many events of each table a person's row has room for. `most` is set if the tables declare that
   * people have more (format 6).
   */
  clipped: z
    .strictObject({
      partials: list(z.strictObject({ domain: z.string(), limit: z.int(), most: z.number().optional() })).check(
        z.minLength(1),
      ),
      effect: CutEffect.optional(),
    })
    .optional(),
});

const PresentedColumn = z.strictObject({
  name: z.string(),
  /** The measures whose noise it holds. */
  measures: list(z.strictObject({ block: index, measure: index })),
  /** Whether it shows a measure or a key unchanged. */
  direct: z.boolean(),
  unit: z.string().optional(),
  /** The key that it shows. */
  key: z.strictObject({ block: index, index }).optional(),
});

/** The part of a statement that PostgreSQL runs on the submitter's machine, over noised cells. */
const PostProcessing = z.strictObject({
  /** Parameter n holds the cells of block n, as `cellsJson` writes them. */
  sql: z.string(),
  /** The same with NULL for each noised divisor that is not positive, if it has such divisors. */
  positiveSql: z.string().optional(),
});

const MAX_KEYS = 1024;

export const PresentedStatement = z.strictObject({
  text: z.string(),
  title: z.string().optional(),
  /** A block is a SELECT that aggregates across people. With ROLLUP it has several aggregates. */
  blocks: list(z.strictObject({ keyCount: index.max(MAX_KEYS), measures: list(PresentedMeasure) })),
  aggregates: list(PresentedAggregate),
  columns: list(PresentedColumn),
  postProcessing: PostProcessing,
  /** The same without its last LIMIT and OFFSET, to find a row again under other noise. */
  unlimitedPostProcessing: PostProcessing,
  /** Whether it aggregates rows that noised numbers chose, so that a simulation chooses again. */
  aggregatesChosenRows: z.boolean(),
  /**
   * Whether cells that may be empty are hidden, and totals add up (docs/design/intervals.md, "Breakdowns"). Absent in
   * the stored results of release 4.
   */
  refinesCells: z.boolean().optional(),
  /** Whether intervals allow for suppression and bias. Absent in the stored results of release 5. */
  allowsForSelection: z.boolean().optional(),
  /**
   * Whether the answer shows contribution bounds and clipped values, and clamps each estimate to its known range.
   * Absent in the stored results of release 6.
   */
  statesBounds: z.boolean().optional(),
  /**
   * Whether cells that may be empty can be shown with a mark. A stored result of release 9 lacks it, and hides them
   * all.
   */
  showsFaintCells: z.boolean().optional(),
  /** Set if its sums are the moments of a lookalike model, which is printed in their place. */
  lookalike: LookalikeDesign.optional(),
  /** Notes that are printed with the answer, such as what a preliminary Task found. */
  notes: list(z.string()).optional(),
  /** Set if the error of a preliminary Task may bias all its numbers. */
  mayBeBiased: z.boolean().optional(),
});
export type PresentedStatement = z.infer<typeof PresentedStatement>;

export const Presentation = z.strictObject({
  /** Empty if the Task only finds bounds or keys, and for a fit or an audience. */
  statements: list(
    PresentedStatement.extend({
      /** For each aggregate, the index of the plan's statement that feeds it. */
      answeredBy: list(index),
    }),
  ),
  /** For each histogram of norms in the plan, the label of its sum. */
  histogramLabels: list(z.string()),
  /**
   * The noised histograms that the plan's bounds came from, sealed to `spec.resultKey`, in base64.
   * It is signed with the rest, but does not follow from the text.
   */
  sealedHistograms: z.base64().max(MAX_SEALED_LENGTH).optional(),
});
export type Presentation = z.infer<typeof Presentation>;

/** A fit or an audience is printed from its spec, so its presentation only names the planner. */
export const PRESENTATION_OF_ROWS: Presentation = { statements: [], histogramLabels: [] };

export const countsValues = ({ blocks }: Pick<PresentedStatement, 'blocks'>): boolean =>
  blocks.some(({ measures }) => measures.some(({ statistic }) => statistic.kind === 'distinct'));

/** The oldest format that holds it, so that as many releases as possible can open the result. */
export const formatOf = ({ statements }: Presentation): number => {
  const aggregates = statements.flatMap((statement) => statement.aggregates);
  if (aggregates.some(({ sums }) => sums.some(({ heaviest }) => heaviest))) return 7;
  if (aggregates.some(({ clipped }) => clipped?.effect === 'fewerPicks')) return 7;
  if (statements.some((one) => one.showsFaintCells)) return 6;
  // Format 4 is only read. Release 8 would open it, and misread what later plans add up.
  if (statements.some((one) => one.statesBounds)) return 5;
  if (statements.some((one) => one.allowsForSelection)) return 3;
  return statements.some((one) => one.lookalike) ? 2 : 1;
};

/** The stored form of a presentation, of one of its statements, or of printed numbers. */
export const presentationJson = (presented: object): string =>
  JSON.stringify(presented, (_, value: unknown) => (value === Infinity || value === -Infinity ? String(value) : value));

export interface WithLimit {
  /** Nobody counts for more than this norm, and nothing is added back beyond it. */
  readonly limit?: number;
  /** Set in a join, where several subjects may share an identifier and so pass the limit. */
  readonly isLimitAssumed?: boolean;
}
