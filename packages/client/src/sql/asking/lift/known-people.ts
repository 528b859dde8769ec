/** Finds how many people a lift compares, from the submitter's stored answers or else from the Vaults' size bands. */
import { isDeepStrictEqual } from 'node:util';
import { bandSubjects } from '@scs/protocol/rules';
import { isJoin, type Dimension, type JoinPlan } from '@scs/protocol/sql';
import { assemble, overOf, sumsStatement, type PrivateAggregate, type Report } from '@scs/planner';
import { uncentredPart } from '@scs/planner/formats';
import { releasedSum } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import { peopleOf, type QuoteContext } from '../quote-context.ts';
import type { StoredTask } from '../runner.ts';
import { openIfAtHand } from '../stored/earlier-results.ts';
import { aggregateKeys, answersByIndex, type History } from '../stored/reuse.ts';
import type { Arm, Lift } from './comparisons.ts';
import { presenceIn, presenceWhere } from './presence.ts';

export interface CountedPeople {
  readonly task: string;
  readonly people: number;
  /** The share who are held out, if the Task counted the arms apart. */
  readonly holdout: number | undefined;
}

/** The tables in which each person of the aggregate is. Empty outside of a join. */
const tablesOfPeople = (report: Report, aggregate: PrivateAggregate): ReadonlySet<string> => {
  const plan = assemble(overOf(report), [sumsStatement(aggregate)]);
  return isJoin(plan) ? presenceIn(plan, plan.statements[0]!.input).tables : new Set();
};

/** A stored count that includes all people of the lift. */
interface StoredCount {
  readonly task: StoredTask;
  readonly place: number;
  /** The index of the sum that counts an arm's people. */
  readonly sumOf: (arm: Arm) => number;
  readonly isByArm: boolean;
  /** The more tables its people are in, the fewer others it counts. */
  readonly tables: number;
}

/** Texts tell that a key is the same in two plans, where booleans and numbers would not. */
const areSameCells = (a: readonly Dimension[], b: readonly Dimension[]): boolean =>
  a.length > 0 &&
  a.every(({ cells }) => cells.some((cell) => typeof cell === 'string' && /\p{L}/u.test(cell))) &&
  isDeepStrictEqual(
    a.map(({ cells }) => cells),
    b.map(({ cells }) => cells),
  );

/** Finds counts such as an overlap or the two of a match rate, which have no condition but the join. */
const matchCountsIn = (task: StoredTask, plan: JoinPlan, aggregate: PrivateAggregate, within: ReadonlySet<string>) =>
  plan.statements.flatMap((statement, place): StoredCount[] => {
    const isByArm = areSameCells(statement.dimensions, aggregate.dimensions);
    if (statement.kind !== 'sums' || (statement.dimensions.length > 0 && !isByArm)) return [];
    return statement.sums.flatMap((sum, index) => {
      const { fn, filter } = uncentredPart(sum.of, statement.sums);
      const { tables, isEverybody } = presenceWhere(presenceIn(plan, statement.input), filter);
      const fits = fn === 'people' && isEverybody && tables.isSubsetOf(within);
      return fits ? [{ task, place, sumOf: () => index, isByArm, tables: tables.size }] : [];
    });
  });

/** No other count has only the lift's own people. */
const MOST_TABLES = Number.MAX_SAFE_INTEGER;

const earlierAnswersIn = (task: StoredTask, { key }: PrivateAggregate): StoredCount[] => {
  const place = aggregateKeys(task.plan).lastIndexOf(key);
  return place < 0
    ? []
    : [{ task, place, sumOf: ({ measure }) => measure.sums[0]!, isByArm: true, tables: MOST_TABLES }];
};

/** Undefined if the result can't be read, or hides a cell. */
const readCount = async (count: StoredCount, { comparisons }: Lift): Promise<CountedPeople | undefined> => {
  const release = await openIfAtHand(count.task);
  const answer = release && answersByIndex(release)[count.place];
  if (!answer) return undefined;
  const peopleIn = (arm: Arm): number =>
    releasedSum(answer, count.sumOf(arm)).values[count.isByArm ? arm.cell : 0] ?? Number.NaN;
  const totalOf = (role: 'treated' | 'holdout'): number =>
    total([...new Set(comparisons.map((comparison) => comparison[role]))].map(peopleIn));
  const [treated, heldOut] = count.isByArm
    ? [totalOf('treated'), totalOf('holdout')]
    : [peopleIn(comparisons[0]!.treated)];
  if (!(Math.min(treated, heldOut ?? 1) > 0)) return undefined;
  const people = treated + (heldOut ?? 0);
  return { task: release.task, people, holdout: heldOut && heldOut / people };
};

/** Prefers an earlier answer to the lift itself, then the count over the most tables, and then the newest. */
export const countedPeople = async (lift: Lift, { report, tasks }: History): Promise<CountedPeople | undefined> => {
  const arms = lift.comparisons.flatMap(({ treated, holdout }) => [treated, holdout]);
  const { aggregate } = arms[0]!;
  const within = tablesOfPeople(report, aggregate);
  const isOneTable = arms.every((arm) => arm.aggregate === aggregate);
  const hasCellForEachArm =
    isOneTable && lift.comparisons.every(({ treated, holdout }) => treated.cell !== holdout.cell);
  const counts = tasks.flatMap((task) => {
    const matched = isJoin(task.plan) ? matchCountsIn(task, task.plan, aggregate, within) : [];
    return [
      ...(isOneTable ? earlierAnswersIn(task, aggregate) : []),
      ...matched.filter(({ isByArm }) => hasCellForEachArm || !isByArm),
    ];
  });
  for (const count of counts.toSorted((a, b) => b.tables - a.tables || Number(b.isByArm) - Number(a.isByArm))) {
    const counted = await readCount(count, lift);
    if (counted) return counted;
  }
  return undefined;
};

/** The most people that the size bands allow. A join has no more than any side in which all its people are. */
export const peopleByBands = ({ comparisons }: Lift, report: Report, context: QuoteContext): number | undefined => {
  const inAll = peopleOf(context)?.most;
  if (inAll === undefined) return undefined;
  const tables = tablesOfPeople(report, comparisons[0]!.treated.aggregate);
  const ofSides = (report.join?.sides ?? [])
    .filter(({ table, further }) => [table, ...further].some(({ name }) => tables.has(name)))
    .map(({ table }) =>
      context.vaults.filter(({ vault }) =>
        context.terms.joined?.some((member) => member.vault === vault && member.domain === table.name),
      ),
    )
    .map((vaults) => total(vaults.map(({ sizeBand }) => bandSubjects(context.policy, sizeBand))));
  return Math.min(inAll, ...ofSides);
};
