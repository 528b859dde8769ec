/**
 * Finds what earlier Tasks tell about the size of a sum (docs/design/intervals.md, "The target error"). An earlier
 * result asked the same sum with the same conditions and cells, perhaps for another period of the same length.
 */
import { encodeSqlPlan, isJoin, type ReportPlan } from '@scs/protocol/sql';
import { releasedSum, type AggregateAnswer, type NormHistogram } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import { noiseKept, uncentredPart, weightAt } from '@scs/planner/formats';
import { assemble, isMeasured, overOf, sizedAs, sumPlan, sumsStatement, type PrivateAggregate } from '@scs/planner';
import { ScsError } from '../../../errors.ts';
import type { AggregateBudget } from '../budget/split.ts';
import { shapeOf } from './periods.ts';
import { answersByIndex, histogramsByIndex, readOnce, type History } from './reuse.ts';
import type { ReleasedTask, StoredTask } from '../runner.ts';

export interface EarlierResult {
  /** The size of the answer's typical cell. Absent if only a histogram was bought. */
  readonly cellSize?: number | undefined;
  readonly histogram?: NormHistogram | undefined;
}

/** By the key of a sum. */
export type EarlierResults = ReadonlyMap<string, EarlierResult>;

/** The root mean square of the cells that are shown, without the part that noise adds to it. */
export const typicalCell = (answer: AggregateAnswer, index: number): number => {
  const { weights } = answer;
  const { values, deviation: ofWeighted } = releasedSum(answer, index);
  const shown = values.flatMap((value, cell) => (value === null ? [] : [value / weightAt(weights?.[index], cell)]));
  const deviation = ofWeighted * noiseKept(weights?.[index]);
  const meanSquare = total(shown.map((value) => value ** 2)) / Math.max(1, shown.length);
  // An answer that is all noise shows only that its cells are no larger than the noise.
  return Math.sqrt(Math.max(meanSquare - deviation ** 2, deviation ** 2));
};

/** For each sum and histogram of the plan, the text of a plan with that sum alone. */
const textsIn = readOnce((plan: ReportPlan): string[] =>
  plan.statements.flatMap((one) =>
    (one.kind === 'sums' ? one.sums : one.histograms).map(({ of }, _, sums) =>
      encodeSqlPlan(sumPlan(plan, one, uncentredPart(of, sums))),
    ),
  ),
);

/** The shape of each sum and histogram of the plan. */
export const shapesIn = readOnce((plan: ReportPlan): string[] => textsIn(plan).map(shapeOf));

/** Returns one entry for each sum and histogram of a Task's result, in the order of `shapesIn`. */
const resultsOf = readOnce((release: ReleasedTask): EarlierResult[] => {
  const histograms = histogramsByIndex(release).map((histogram) => ({ histogram }));
  return release.plan.statements.flatMap((statement, place): EarlierResult[] => {
    if (statement.kind === 'lengths') return histograms.splice(0, statement.histograms.length);
    const answer = answersByIndex(release)[place]!;
    return answer.sums.map((_, i) => ({
      cellSize: typicalCell(answer, i),
      histogram: answer.histograms?.[i] ?? undefined,
    }));
  });
});

/**
 * Opens a Task, unless it is running or can't be read. The result of another question only helps to
 * save budget, so this question neither waits for it nor fails because of it.
 */
export const openIfAtHand = async ({ isRunning, open }: StoredTask): Promise<ReleasedTask | undefined> => {
  try {
    return isRunning ? undefined : await open();
  } catch (error) {
    if (error instanceof ScsError && error.code !== 'Interrupted') return undefined;
    throw error;
  }
};

/** The tables that `tasks` hold outside of joins, newest first. */
export const storedTables = (tasks: readonly StoredTask[]) =>
  tasks.flatMap(({ plan }, at) =>
    plan.statements.flatMap((statement, place) => {
      const open = () => openIfAtHand(tasks[at]!).then((release) => release && answersByIndex(release)[place]);
      return statement.kind === 'sums' && !isJoin(plan) ? [{ plan, statement, open }] : [];
    }),
  );

type Learning<Fact> = (aggregate: PrivateAggregate, index: number, key: string) => Promise<Fact | undefined>;

/** Gathers what `learn` finds about each sum of the budgets. */
export const bySumKey = async <Fact>(budgets: AggregateBudget[], learn: Learning<Fact>): Promise<Map<string, Fact>> => {
  const facts = new Map<string, Fact>();
  for (const { aggregate } of budgets)
    for (const [index, key] of aggregate.sumKeys.entries()) {
      const fact = await learn(aggregate, index, key);
      if (fact) facts.set(key, fact);
    }
  return facts;
};

const isAnswer = ({ plan }: StoredTask): boolean => plan.statements.some(({ kind }) => kind === 'sums');

/** Yields one result of the sum with this text for each period: the newest answers, and then histograms. */
async function* resultsByPeriod(tasks: readonly StoredTask[], text: string) {
  const shape = shapeOf(text);
  const periods = new Set<string>();
  for (const task of [...tasks.filter(isAnswer), ...tasks.filter((one) => !isAnswer(one))]) {
    const index = shapesIn(task.plan).indexOf(shape);
    const period = textsIn(task.plan)[index];
    if (period === undefined || periods.has(period)) continue;
    const release = await openIfAtHand(task);
    if (!release) continue;
    periods.add(period);
    yield { result: resultsOf(release)[index]!, isOwnPeriod: period === text };
  }
}

/**
 * For each shown sum of the budgets the newest answer, or else the newest histogram. With
 * `passedOver`, the results of so many newest periods are passed over, as far as there are older
 * ones. A lone result of another period is then left out, because nothing confirms it.
 */
export const earlierResultsIn = (
  { report, tasks }: History,
  budgets: AggregateBudget[],
  passedOver = 0,
): Promise<EarlierResults> =>
  bySumKey(budgets, async (aggregate, i) => {
    if (tasks.length === 0 || !isMeasured(aggregate, i)) return undefined;
    const plan = assemble(overOf(report), [sumsStatement(aggregate)]);
    const text = encodeSqlPlan(sumPlan(plan, plan.statements[0]!, sizedAs(aggregate.sums[i]!).of));
    const newest = [];
    for await (const found of resultsByPeriod(tasks, text)) if (newest.push(found) > passedOver) return found.result;
    return newest.length > 1 || newest[0]?.isOwnPeriod ? newest.at(-1)!.result : undefined;
  });
