/** Reads the noise of a lift's arms from the plan that will answer it, so that the forecast follows every plan. */
import { epsilonFor } from '@scs/protocol/core';
import { readAnswers, type Estimate, type SumsStatement } from '@scs/protocol/sql';
import { overOf } from '@scs/planner';
import { centringOf } from '@scs/planner/formats';
import { centringAt, scaledNoise, type Design, type Noise } from '@scs/statistics/answer';
import { rhoOf, sumsPlan, type AggregateBudget } from '../budget/split.ts';
import type { Preparation } from '../preparation.ts';
import type { Arm, Lift } from './comparisons.ts';

interface PlannedAnswer {
  readonly budget: AggregateBudget;
  readonly planned: SumsStatement;
  /** They have only their deviations. */
  readonly sums: readonly Estimate[];
}

/** By the key of their aggregate. */
export type PlannedAnswers = ReadonlyMap<string, PlannedAnswer>;

export const plannedAnswers = (
  budgets: readonly AggregateBudget[],
  { report, setting }: Preparation,
): PlannedAnswers => {
  const plan = sumsPlan(overOf(report), budgets);
  const answers = readAnswers(plan, { epsilon: epsilonFor(rhoOf(budgets)), vaults: setting.draws });
  return new Map(
    plan.statements.flatMap((planned, i) =>
      planned.kind === 'sums'
        ? [[budgets[i]!.aggregate.key, { budget: budgets[i]!, planned, sums: answers[i]!.sums }]]
        : [],
    ),
  );
};

const cellName = ({ aggregate, cell }: Arm): string => `${aggregate.key} ${cell}`;

/** A centred part holds some noise of its whole. */
const noiseOfSum = (arm: Arm, answer: PlannedAnswer, index: number): Noise => {
  const centring = centringAt(answer, index);
  const ofWhole = centring ? scaledNoise(noiseOfSum(arm, answer, centring.whole), centring.middle) : [];
  return [[`${cellName(arm)} ${index}`, answer.sums[index]!.deviation], ...ofWhole];
};

const noiseOfArm = (arm: Arm, answer: PlannedAnswer): { count: Noise; sum: Noise } => {
  const { sums, ranges, divisor = 1 } = arm.measure;
  const [countIndex = 0, sumIndex = 0] = sums;
  const count = noiseOfSum(arm, answer, countIndex);
  const range = ranges && (answer.budget.sums[sumIndex]!.range ?? ranges[0]);
  const ofMiddle = range ? scaledNoise(count, centringOf(range).middle) : [];
  return { count, sum: scaledNoise([...noiseOfSum(arm, answer, sumIndex), ...ofMiddle], 1 / divisor) };
};

/**
 * Whether the plan's bounds clip nobody. A bound that is still to be found can then only lower the noise. Any other
 * bound changes the effect itself, and widens the interval by an amount that only the answer shows.
 */
const clipsNobody = ({ measure }: Arm, { budget }: PlannedAnswer): boolean =>
  measure.sums.slice(0, 2).every((index) => {
    const { sum, bound, source } = budget.sums[index]!;
    return source === 'statement' || bound >= sum.maxNorm;
  });

/** One design for each row of the lift. Undefined if the statement does not limit a person's value. */
export const designsOf = ({ comparisons }: Lift, answers: PlannedAnswers, threshold: number): Design[] | undefined => {
  const answerTo = ({ aggregate }: Arm): PlannedAnswer => answers.get(aggregate.key)!;
  const noisedArm = (role: 'treated' | 'holdout', arm: Arm) => ({
    ...noiseOfArm(arm, answerTo(arm)),
    share: 1 / new Set(comparisons.map((comparison) => comparison[role])).size,
  });
  const designs: Design[] = [];
  for (const { treated, holdout } of comparisons) {
    const range = holdout.measure.possible;
    if (!range || !Number.isFinite(range.high - range.low)) return undefined;
    if (![treated, holdout].every((arm) => clipsNobody(arm, answerTo(arm)))) return undefined;
    const arms = { treated: noisedArm('treated', treated), holdout: noisedArm('holdout', holdout) };
    designs.push({ ...arms, range, threshold, maySharePeople: treated.measure !== holdout.measure });
  }
  return designs;
};
