/**
 * Where each number of a report stands in a slice's output. Statements follow each other. A
 * statement of sums has its `sums`, `scaledDown`, `losses` and `clipped`, in that
 * order. One of norms has its histograms. A sum goes cell by cell, with a
 * histogram's bins inside each cell. Cells are in row-major order: the last dimension changes
 * fastest. Under a record cap, the count of people above it follows the last statement.
 */
import { bitCount, isKeyBits } from './key-search.ts';
import type { Contribution, NormsStatement, SqlPlan, Statement, Sum, SumsStatement } from './plan.ts';

/** A sealed result with its proof must fit into a ConfigMap. */
export const MAX_SQL_OUTPUT_VALUES = 8192;

export interface ReportLayout extends Pick<SqlPlan, 'statements'> {
  /** The limit on one person's records. The masters set it, so a signed plan has none. */
  readonly recordCap?: number | undefined;
}

/** A run of numbers with a bound, a weight and noise of its own. */
export interface OutputVector extends Pick<Sum, 'limitedBy' | 'sharedBound'> {
  /** It is -1 for the count of capped people. */
  readonly statement: number;
  /**
   * - sum: one of a statement's sums.
   * - scaledDown: the count of people who were clipped to a sum's bound.
   * - loss: the amount that clipping took from each cell of a sum.
   * - clipped: the count of people who had more rows than a join keeps.
   * - lengths: a histogram of the L2 norms of people's vectors.
   * - capped: the count of people who had more records than `recordCap`.
   */
  readonly kind: 'sum' | 'scaledDown' | 'loss' | 'clipped' | 'lengths' | 'capped';
  /** Its index in the statement's list of that kind. */
  readonly index: number;
  readonly offset: number;
  readonly size: number;
  /** One person's vector has at most this L2 norm. */
  readonly length: string;
  /** Whether an entry of it may be below zero. */
  readonly signed: boolean;
  readonly weight: number;
}

export const cellCount = ({ dimensions }: Pick<Statement, 'dimensions'>): number =>
  dimensions.reduce((product, { cells }) => product * cells.length, 1);

/** How many numbers a sum has in each cell. */
export const binCount = (of: Contribution): number => {
  if (isKeyBits(of)) return bitCount(of);
  return of.fn === 'histogram' ? of.edges.length + 1 : 1;
};

/** Whether an entry may be negative. For a sum, only the form greatest(x, 0) rules that out. */
export const isSigned = (of: Contribution): boolean => {
  if (isKeyBits(of)) return true;
  if (of.fn !== 'sum') return false;
  const isAtLeastZero =
    of.value.op === 'greatest' && of.value.args.some((arg) => arg.op === 'constant' && arg.value === '0');
  return !isAtLeastZero;
};

/** Each statement's `clipped` as a statement of its own, whose output is that one number. */
export const clippedCounts = ({ statements }: Pick<SqlPlan, 'statements'>): SumsStatement[] =>
  statements.flatMap((statement) => {
    if (statement.kind !== 'sums' || !statement.clipped) return [];
    const { input, weight } = statement.clipped;
    const sums = [{ of: { fn: 'people' as const }, length: '1', weight }];
    return [{ kind: 'sums' as const, input, dimensions: [], sums, scaledDown: [] }];
  });

const PEOPLE_COUNT = { size: 1, length: '1', signed: false };

type UnplacedVector = Omit<OutputVector, 'statement' | 'offset'>;

const vectorsOfNorms = ({ histograms }: NormsStatement): UnplacedVector[] =>
  histograms.map(({ edges, weight }, index) => ({
    kind: 'lengths',
    index,
    size: edges.length + 1,
    length: '1',
    signed: false,
    weight,
  }));

const vectorsOfSums = (statement: SumsStatement): UnplacedVector[] => {
  const { sums, scaledDown, losses = [], clipped } = statement;
  const cells = cellCount(statement);
  const vectors: UnplacedVector[] = [];
  for (const [index, { of, sharedFactor: _clipping, ...noise }] of sums.entries())
    vectors.push({ kind: 'sum', index, size: cells * binCount(of), signed: isSigned(of), ...noise });
  for (const [index, { weight }] of scaledDown.entries())
    vectors.push({ kind: 'scaledDown', index, weight, ...PEOPLE_COUNT });
  for (const [index, { sum, weight }] of losses.entries()) {
    // The sum may not exist, because a plan's size is checked before its indices are.
    const length = sums[sum]?.length ?? '1';
    vectors.push({ kind: 'loss', index, size: cells, length, signed: true, weight });
  }
  if (clipped) vectors.push({ kind: 'clipped', index: 0, weight: clipped.weight, ...PEOPLE_COUNT });
  return vectors;
};

const vectorsOf = (statement: Statement): UnplacedVector[] =>
  statement.kind === 'lengths' ? vectorsOfNorms(statement) : vectorsOfSums(statement);

export const outputVectors = ({ statements, recordCap }: ReportLayout): readonly OutputVector[] => {
  const vectors: OutputVector[] = [];
  let offset = 0;
  for (const [index, statement] of statements.entries())
    for (const vector of vectorsOf(statement)) {
      vectors.push({ ...vector, statement: index, offset });
      offset += vector.size;
    }
  if (recordCap) vectors.push({ kind: 'capped', statement: -1, index: 0, offset, weight: 0, ...PEOPLE_COUNT });
  return vectors;
};

export const outputSize = (plan: ReportLayout): number => outputVectors(plan).reduce((sum, { size }) => sum + size, 0);
