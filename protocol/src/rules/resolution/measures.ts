/**
 * Resolves the measures that a query requests besides its count (rules B7, S8). The bounds of a
 * subject's total and the grid of a quantile come from the catalogue, never from the data. A
 * measure that the sampler or the aggregator could not handle is rejected here, by name.
 */
import { epsilonShare, measureScale } from '../../plan/output-noise.ts';
import { digitsOf } from '../../privacy/laplace.ts';
import { outputLength } from '../../plan/output-layout.ts';
import type { PlanMeasure, QueryPlan } from '../../plan/plan.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { Measure } from '../../resources/task.ts';
import { refused, resolved, type Derived, type Resolved } from './outcome.ts';

/** The maximum count of numbers in a query's answer. */
const MAX_NUMBERS = 4096;

const notMeasurable = (attribute: string, problem: string): Rejection => ({
  code: 'NotMeasurable',
  attribute,
  problem,
});

/** Converts a decimal to a fraction: "0.95" becomes 95/100. */
const rankOf = (text: string): { numerator: number; denominator: number } => {
  const digits = text.slice(2).replace(/0+$/, '');
  return { numerator: Number(digits), denominator: 10 ** digits.length };
};

/** Translates a measure into canonical terms. Expects `asked` to have passed `specProblem`. */
export const measureOf = ({ attribute, canonical, crosses }: Derived, asked: Measure): Resolved<PlanMeasure> => {
  if (!attribute) return refused(notMeasurable(canonical.name, 'the catalogue declares no bounds of a number for it'));
  const { name, derivation, measure: bounds } = attribute;
  // With `crosses`, the value comes from another domain and is repeated on each of the subject's
  // records. A total would count it many times.
  if (crosses)
    return refused(notMeasurable(name, `its values are of domain ${canonical.domain}; ask that domain for its totals`));
  if (derivation.kind !== 'aggregate' || derivation.unit !== 'number' || canonical.type !== 'integer' || !bounds)
    return refused(notMeasurable(name, 'the catalogue declares no bounds of a number for it'));
  const column = canonical.name;
  if (asked.kind !== 'quantile') {
    const { low, high } = bounds;
    const { kind, clipAt } = asked;
    if (clipAt === undefined) return resolved({ kind, column, low, high });
    if (clipAt > high) return refused(notMeasurable(name, `clipAt ${clipAt} is above its bound ${high}`));
    return resolved({ kind, column, low: Math.max(low, -clipAt), high: clipAt });
  }
  if (!bounds.grid) return refused(notMeasurable(name, 'the catalogue declares no grid for its quantiles'));
  return resolved({ kind: 'quantile', column, rank: rankOf(asked.rank!), grid: bounds.grid });
};

const same = (a: Measure, b: Measure): boolean =>
  a.kind === b.kind && a.attribute === b.attribute && a.rank === b.rank && a.clipAt === b.clipAt;

const fitsSampler = (measure: PlanMeasure, plan: QueryPlan): boolean => {
  if (measure.kind === 'quantile') return true;
  try {
    return digitsOf(measureScale(measure, plan)) > 0;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
};

/** Rejects measures that are valid one by one but can't be combined. */
export const measuresRejection = (plan: QueryPlan, asked: readonly Measure[]): Rejection | undefined => {
  const [first] = asked;
  if (!first) return undefined;
  const twice = asked.find((measure, i) => asked.findIndex((other) => same(measure, other)) !== i);
  if (twice) return notMeasurable(twice.attribute, `its ${twice.kind} is asked for twice`);
  if (epsilonShare(plan) < 1n)
    return notMeasurable(first.attribute, 'epsilon is too small to be shared among count and measures');
  const place = plan.measures!.findIndex((measure) => !fitsSampler(measure, plan));
  if (place >= 0)
    return notMeasurable(asked[place]!.attribute, "epsilon is too small for the attribute's bounds; raise it");
  const numbers = outputLength(plan);
  return numbers <= MAX_NUMBERS
    ? undefined
    : notMeasurable(
        first.attribute,
        `the answer would have ${numbers} numbers, above ${MAX_NUMBERS}; ask for fewer cells or measures`,
      );
};
