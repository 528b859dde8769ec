/** Compares many draws of a fit's noise with the fit without noise. */
import type { Estimate, PlainFit } from '@scs/client';
import type { FitNumbers } from '@scs/client/fit';

/** `neutral` is the value that means no effect. */
type NamedEstimate = readonly [name: string, estimate: Estimate | undefined, neutral?: number];

/**
 * Lists the estimates that runs are compared by. `truth` fixes the time of a curve's point, and the
 * group that ratios compare with.
 */
const numbersOf = ({ coefficients, curves, risks, auc }: FitNumbers, truth: FitNumbers): NamedEstimate[] => {
  const [reference, trueReference] = [curves, truth.curves].map((all) => all.find((one) => one.hazardRatio)?.group);
  const { points: times = [] } = truth.curves[0] ?? {};
  const middle = times.length >> 1;
  const ofCurves = curves.flatMap(({ group, points, median, hazardRatio }): NamedEstimate[] => {
    const prefix = group === null ? '' : `${group}: `;
    return [
      [`${prefix}survival at ${times[middle]?.time}`, points[middle]],
      [`${prefix}median`, median],
      [`${prefix}hazard ratio`, reference === trueReference && group !== reference ? hazardRatio : undefined, 1],
    ];
  });
  return [
    ...coefficients.map((one): NamedEstimate => [one.term, one, 0]),
    ['risk difference', risks?.difference, 0],
    ['risk ratio', risks?.ratio, 1],
    ...ofCurves,
    ['AUC', auc],
  ];
};

const covers = ({ low, high }: Estimate, value: number): boolean => low <= value && value <= high;

/** Returns each estimate's error and coverage, over the runs that gave it a finite interval. */
export const comparedRuns = (runs: readonly FitNumbers[], truth: FitNumbers): NonNullable<PlainFit['runs']> => {
  const drawn = Map.groupBy(
    runs.flatMap((run) => numbersOf(run, truth)),
    ([name]) => name,
  );
  return numbersOf(truth, truth).flatMap(([of, exact, neutral]) => {
    if (!exact || !Number.isFinite(exact.value)) return [];
    const bounded = (drawn.get(of) ?? []).flatMap(([, one]) => (one && one.high - one.low < Infinity ? one : []));
    const squares = bounded.reduce((sum, { value }) => sum + (value - exact.value) ** 2, 0);
    return {
      of,
      withoutNoise: exact.value,
      bounded: bounded.length / runs.length,
      ...(bounded.length > 0 && {
        typicalError: Math.sqrt(squares / bounded.length),
        coverage: bounded.filter((one) => covers(one, exact.value)).length / bounded.length,
      }),
      ...(neutral !== undefined && {
        significant: bounded.filter((one) => !covers(one, neutral)).length / runs.length,
      }),
    };
  });
};
