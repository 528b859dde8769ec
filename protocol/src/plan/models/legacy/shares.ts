/** The rounds' parts of the budget in the removed trainings. A saved result's privacy loss follows from them. */
import { range } from '../fixed-point.ts';
import type { PlanTraining } from '../plan.ts';

/** The middle rounds share `between`. */
const thirds = (rounds: number, first: number, between: number, last: number): number[] => {
  const middleRounds = Math.max(rounds - 2, 1);
  return range(rounds).map((round) => {
    if (round === 0) return first * middleRounds;
    return round === rounds - 1 ? last * middleRounds : between;
  });
};

/** The `steps` early steps share `early`, and each gets more than the one before. */
const rising = (first: number, steps: number, early: number, ...last: number[]): number[] => {
  const weights = range(steps).map((i) => i + 2);
  const unit = weights.reduce((sum, weight) => sum + weight, 0);
  return [first * unit, ...weights.map((weight) => early * weight), ...last.map((share) => share * unit)];
};

export const removedShares = ({ kind, rounds }: PlanTraining): readonly number[] => {
  if (kind === 'logistic') return thirds(rounds, 11, 4, 5);
  if (kind === 'trees') return thirds(rounds, 4, 12, 4);
  if (kind === 'cox') return rising(10, rounds - 2, 35, 55);
  return rounds === 3 ? [5, 89, 6] : rising(6, rounds - 3, 28, 59, 7);
};
