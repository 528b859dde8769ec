/**
 * Finds what earlier Tasks tell about the size of a sum (ADR 0097). An earlier result asked the
 * same sum with the same conditions and cells, perhaps for another period of the same length.
 */
import { isJoin, parseDay, type ReportPlan } from '@scs/protocol/sql';
import { ScsError } from '../../../errors.ts';
import { total, type NormHistogram } from '../../answer/clipping/histogram.ts';
import type { AggregateAnswer } from '../../answer/sums.ts';
import { noiseKept, weightAt } from '../../cell-weights.ts';
import { assemble, sumPlan } from '../../planner/assemble/assemble.ts';
import { isMeasured, overOf, sizedAs } from '../../planner/assemble/sums-statements.ts';
import type { PrivateAggregate, Report } from '../../planner/model.ts';
import { answersByIndex, histogramsByIndex } from './reuse.ts';
import type { ReleasedTask, StoredTask } from '../runner.ts';

export interface EarlierResult {
  /** The size of the answer's typical cell. Absent if only a histogram was bought. */
  readonly cellSize?: number | undefined;
  readonly histogram?: NormHistogram | undefined;
}

/** By the key of a sum. */
export type EarlierResults = ReadonlyMap<string, EarlierResult>;

/** The root mean square of the cells that are shown, without the part that noise adds to it. */
export const typicalCell = ({ sums, weights }: AggregateAnswer, index: number): number => {
  const { values, deviation: ofWeighted } = sums[index]!;
  const shown = values.flatMap((value, cell) => (value === null ? [] : [value / weightAt(weights?.[index], cell)]));
  const deviation = ofWeighted * noiseKept(weights?.[index]);
  const meanSquare = total(shown.map((value) => value ** 2)) / Math.max(1, shown.length);
  // An answer that is all noise shows only that its cells are no larger than the noise.
  return Math.sqrt(Math.max(meanSquare - deviation ** 2, deviation ** 2));
};

const DAY = /"(\d{4}-\d\d-\d\d)"/g;

const withSortedKeys = (_: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    : value;

/** Days count in whole weeks from the plan's first, so that all months are equally long. */
const shapeOf = (plan: ReportPlan): string => {
  const text = JSON.stringify(plan, withSortedKeys);
  const dayOf = (day = ''): number => parseDay(day) ?? 0;
  const first = Math.min(...text.matchAll(DAY).map(([, day]) => dayOf(day)));
  return text.replaceAll(DAY, (_, day: string) => `"week ${Math.round((dayOf(day) - first) / 7)}"`);
};

const knownShapes = new WeakMap<ReportPlan, string[][]>();

/** For each statement of the plan, the shape of each of its sums or histograms. */
const shapesIn = (plan: ReportPlan): string[][] => {
  const shapes =
    knownShapes.get(plan) ??
    plan.statements.map((statement) =>
      (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) =>
        shapeOf(sumPlan(plan, statement, of)),
      ),
    );
  knownShapes.set(plan, shapes);
  return shapes;
};

const wantedShapes = (report: Report, aggregate: PrivateAggregate): { key: string; shape: string }[] => {
  const { relation, dimensions, sums, sumKeys } = aggregate;
  const histograms = sums.map((sum) => ({ of: sizedAs(sum).of, edges: [], weight: 1 }));
  const statement = { kind: 'lengths' as const, dimensions: [...dimensions], histograms };
  const [shapes = []] = shapesIn(assemble(overOf(report), [{ relation, statement }]));
  return shapes.flatMap((shape, i) => (isMeasured(aggregate, i) ? [{ key: sumKeys[i]!, shape }] : []));
};

/** The earlier results in a result, in the order of `shapesIn(plan).flat()`. */
const resultsOf = (release: ReleasedTask): EarlierResult[] => {
  const histograms = histogramsByIndex(release);
  const answers = answersByIndex(release);
  return release.plan.statements.flatMap((statement, i): EarlierResult[] =>
    statement.kind === 'lengths'
      ? histograms.splice(0, statement.histograms.length).map((histogram) => ({ histogram }))
      : answers[i]!.sums.map((_, j) => ({
          cellSize: typicalCell(answers[i]!, j),
          histogram: answers[i]!.histograms?.[j] ?? undefined,
        })),
  );
};

/** Another question's Task only saves budget, so no question waits for one or fails by one. */
const openIfAtHand = async ({ isRunning, open }: StoredTask): Promise<ReleasedTask | undefined> => {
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

/** For each sum the newest answer among `tasks`, or else the newest histogram. */
export const earlierResultsIn = async (
  tasks: readonly StoredTask[],
  report: Report,
  aggregates: readonly PrivateAggregate[],
): Promise<EarlierResults> => {
  const wanted = tasks.length > 0 ? aggregates.flatMap((aggregate) => wantedShapes(report, aggregate)) : [];
  const found = new Map<string, EarlierResult>();
  const unanswered = new Set(wanted.map(({ shape }) => shape));
  for (const task of tasks) {
    if (unanswered.size === 0) break;
    const shapes = shapesIn(task.plan).flat();
    const isAnswer = task.plan.statements.some(({ kind }) => kind === 'sums');
    const isNews = (shape: string): boolean => unanswered.has(shape) && (isAnswer || !found.has(shape));
    const release = shapes.some(isNews) ? await openIfAtHand(task) : undefined;
    for (const [i, result] of (release ? resultsOf(release) : []).entries()) {
      const shape = shapes[i]!;
      if (!isNews(shape)) continue;
      found.set(shape, result);
      if (result.cellSize !== undefined) unanswered.delete(shape);
    }
  }
  return new Map(wanted.flatMap(({ key, shape }) => (found.has(shape) ? [[key, found.get(shape)!] as const] : [])));
};
