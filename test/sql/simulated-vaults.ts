/**
 * Tasks without a cluster: the real checker, compiler, scaling, noise and suppression, on one
 * snapshot for all Vaults.
 */
import { hash } from 'node:crypto';
import { rhoOfEpsilon } from '@scs/protocol/core';
import {
  addSqlNoise,
  checkBudget,
  encodeSqlPlan,
  isJoin,
  noisedVectors,
  suppressCells,
  type ReportPlan,
} from '@scs/protocol/sql';
import type { Setting } from '@scs/client/internal/sql/asking/budget.ts';
import type { ReleasedTask, TaskRequest, TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';

export interface SimulatedVaults extends TaskRunner {
  /** Every Task that was run, oldest first. */
  readonly requests: readonly TaskRequest[];
}

/** One snapshot for all Vaults, or a function that gives the exact output of a join. */
export type Records = TestSnapshot | ((plan: ReportPlan) => Promise<readonly bigint[]>);

const exactOutputs = new WeakMap<Records, Map<string, readonly bigint[]>>();

const exactOutput = async (snapshot: Records, plan: ReportPlan): Promise<readonly bigint[]> => {
  const known = exactOutputs.get(snapshot) ?? new Map<string, readonly bigint[]>();
  exactOutputs.set(snapshot, known);
  const key = encodeSqlPlan(plan);
  if (!known.has(key) && typeof snapshot === 'function') known.set(key, await snapshot(plan));
  if (!known.has(key) && typeof snapshot !== 'function' && !isJoin(plan)) {
    const answers = await snapshot.answer(plan, { bounded: true });
    const estimates = answers.flatMap(({ sums, scaledDown, histograms }) => [...sums, ...scaledDown, ...histograms]);
    const vectors = noisedVectors(plan, 1n);
    known.set(
      key,
      estimates.flatMap(({ values }, i) => values.map((value) => BigInt(Math.round(value! * 2 ** vectors[i]!.shift)))),
    );
  }
  return known.get(key)!;
};

export const simulatedVaults = (
  snapshot: Records,
  { draws: vaults, threshold }: Setting,
  seed = 1,
): SimulatedVaults => {
  const requests: TaskRequest[] = [];
  const releases: ReleasedTask[] = [];
  return {
    requests,
    stored: async () => releases.toReversed().map((release) => ({ ...release, open: async () => release })),
    run: async (request) => {
      const { plan, epsilon } = request;
      const task = `sql-${requests.push(request)}`;
      checkBudget(plan, rhoOfEpsilon(epsilon));
      let noised = await exactOutput(snapshot, plan);
      for (let vault = 0; vault < vaults; vault++)
        noised = addSqlNoise(hash('sha256', `${seed} ${task} ${vault}`, 'buffer'), noised, plan, rhoOfEpsilon(epsilon));
      const numbers = suppressCells(plan, noised, BigInt(threshold));
      const release = { task, createdAt: new Date('2030-01-01T00:00:00Z'), plan, epsilon, vaults, threshold, numbers };
      releases.push(release);
      return release;
    },
  };
};
