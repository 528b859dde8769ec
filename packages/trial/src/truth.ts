/**
 * A statement's answer with no noise, no bound on a person, and a minimum of one person.
 *
 * An aggregate is one GROUP BY across people, and has several sums. The index `a` is an
 * aggregate's, and `s` a sum's. A plan must give each sum a bound on one person's contribution.
 * Vaults can ignore it here, but the joiner, which matches people across Vaults, can't.
 */
import { readAnswers, type Estimate, type ReportPlan, type StatementAnswer } from '@scs/protocol/sql';
import { statementResult, type StatementResult } from '@scs/client/sql';
import {
  assemble,
  dimensionsAt,
  isBySite,
  overOf,
  sumsStatement,
  type PlannedStatement,
  type PrivateAggregate,
  type PrivateSum,
  type Report,
} from '@scs/client/planner';
import type { Postgres } from '@scs/client/postgres';
import { reportOf } from '@scs/protocol/plan';
import { addedUp, valueOf, vaultResults, zerosOf, type VaultResult } from './exact.ts';
import { resolveTask, type LocalTask, type LocalTerms } from './resolve.ts';

type Totals = Pick<StatementAnswer, 'sums' | 'clipped'>;

/** Resolving needs a budget, and nothing here depends on it. */
const EPSILON = 1_000_000n;
/** A sum's fixed-point unit follows from its bound. With this bound, the unit is exactly 1. */
const BOUND_OF_WHOLE_UNITS = 2 ** 24;
const BOUND_GROWTH = 4;

const untied = ({ limitedBy: _count, sharedBound: _shared, ...sum }: PrivateSum): PrivateSum => sum;

/** A centred sum has fractions, which whole units would cut off. */
const firstBoundOf = ({ isCentred, maxNorm }: PrivateSum): number =>
  isCentred ? Math.ceil(maxNorm) : BOUND_OF_WHOLE_UNITS;

/** `bounds` has one for each sum of each aggregate. Each sum counts the people it scales down. */
const planWith = (report: Report, aggregates: readonly PrivateAggregate[], bounds: readonly number[][]): ReportPlan =>
  assemble(
    overOf(report),
    aggregates.map((aggregate, a) =>
      sumsStatement(
        { ...aggregate, sums: aggregate.sums.map(untied), factors: [] },
        bounds[a]!.map((bound) => ({ length: BigInt(bound).toString(), weight: 1 })),
        aggregate.sums.map((_, s) => ({ sums: [s], weight: 1 })),
      ),
    ),
  );

/** A Task for these aggregates. Without `bounds`, its sums are in whole units. */
export const taskFor = (
  report: Report,
  aggregates: readonly PrivateAggregate[],
  terms: LocalTerms,
  bounds = aggregates.map(({ sums }) => sums.map(() => BOUND_OF_WHOLE_UNITS)),
): LocalTask =>
  resolveTask({ text: report.source.text, plan: planWith(report, aggregates, bounds), epsilon: EPSILON }, terms);

const answersOf = ({ plan }: LocalTask, numbers: readonly bigint[]): readonly StatementAnswer[] =>
  readAnswers(reportOf(plan)!, { epsilon: EPSILON, vaults: 0, numbers });

const totalsOfVaults = async (task: LocalTask): Promise<readonly Totals[]> => {
  let totals: readonly Totals[] = answersOf(task, zerosOf(task.plan));
  for (const { vault, snapshot } of task.vaults) {
    if (!snapshot) continue;
    const vaultSums = valueOf(await snapshot.unboundedSums(task.plan), vault);
    totals = totals.map(({ sums }, a) => ({
      sums: sums.map((sum, s) => ({ ...sum, values: sum.values.map((value, i) => value! + vaultSums[a]![s]![i]!) })),
    }));
  }
  return totals;
};

/**
 * The joiner bounds every person, so each sum's bound grows until it scales nobody down. The sum is
 * exact unless somebody adds more than 2^24. Then each person's part is rounded toward zero, by
 * less than a millionth of the largest part.
 */
const totalsOfJoin = async (
  taskWith: (bounds: number[][]) => LocalTask,
  bounds: number[][],
  earlier?: readonly VaultResult[],
): Promise<readonly Totals[]> => {
  const task = taskWith(bounds);
  const results = earlier ?? (await vaultResults(task));
  const answers = answersOf(task, await addedUp(task.plan, results));
  const clipsSomebody = ({ values }: Estimate): boolean => values[0] !== 0;
  if (!answers.some(({ scaledDown }) => scaledDown.some(clipsSomebody))) return answers;
  const wider = answers.map(({ scaledDown }, a) =>
    scaledDown.map((count, s) => bounds[a]![s]! * (clipsSomebody(count) ? BOUND_GROWTH : 1)),
  );
  return totalsOfJoin(taskWith, wider, results);
};

type Aggregates = PlannedStatement['aggregates'];

/** The aggregates in the order of an answer, each with the Vaults that it adds up. */
const partsOf = (report: Report, all: Aggregates, terms: LocalTerms): [Aggregates, LocalTerms][] => {
  const bySite = all.filter(isBySite);
  if (bySite.length === 0) return [[all, terms]];
  const ofSites = taskFor(report, bySite, terms).vaults.map((one): [Aggregates, LocalTerms] => [
    bySite,
    { ...terms, vaults: [one] },
  ]);
  return [...ofSites, [all.filter((aggregate) => !isBySite(aggregate)), terms]];
};

const totalsOf = async (report: Report, aggregates: Aggregates, terms: LocalTerms) => {
  if (aggregates.length === 0) return [];
  if (!report.join) return totalsOfVaults(taskFor(report, aggregates, terms));
  const first = aggregates.map(({ sums }) => sums.map(firstBoundOf));
  return totalsOfJoin((bounds) => taskFor(report, aggregates, terms, bounds), first);
};

/** The first sum counts the people. A cell without any is no row of the result, as in SQL. */
export const withoutEmptyCells = (sums: readonly Estimate[]): Estimate[] =>
  sums.map((sum, s) => (s === 0 ? { ...sum, values: sum.values.map((people) => people || null) } : sum));

export const truthOf = async (report: Report, terms: LocalTerms, postgres: Postgres): Promise<StatementResult[]> => {
  const results: StatementResult[] = [];
  // Statements that differ only in their post-processing read the records once.
  const known = new Map<string, Totals[]>();
  for (const statement of report.statements) {
    const key = statement.aggregates.map((aggregate) => aggregate.key).join();
    const parts = partsOf(report, statement.aggregates, terms);
    const totals = known.get(key) ?? [];
    if (!known.has(key)) for (const part of parts) totals.push(...(await totalsOf(report, ...part)));
    known.set(key, totals);
    const answers = totals.map(({ sums, clipped }) => ({
      sums: withoutEmptyCells(sums),
      scaledDown: undefined,
      clipped,
    }));
    const aggregates = parts.flatMap(([some, { vaults }]) =>
      some.map((one) => ({ ...one, dimensions: dimensionsAt(one.dimensions, vaults[0]?.vault ?? '') })),
    );
    results.push(statementResult({ ...statement, aggregates }, answers, postgres));
  }
  return results;
};
