/** K3, H5: who gets a price of 1,000, of which 40 % are for operators and 25 % for executors. */
import { expect, test } from 'vitest';
import type { TaskRecord } from '../../task/task-record.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { feeSplitOf, hasForfeited, sharesOfEnterprises } from './fee-split.ts';

const world = World.ready();
const resolved = world.task(world.submit(aTask()));
const genesis = { ...world.genesis, masters: [{ ...world.genesis.masters[0]!, rewardAddress: 'master' }] };
const { shares } = genesis.policy.fees;
const parts = ['ann', 'bob'].map((enterprise) => ({ ...resolved.parts[0]!, enterprise, state: 'released' as const }));
const taskWith = (change: object): TaskRecord => ({ ...resolved, parts, charge: 1_000n, ...change });
const forfeit = { charge: 675n, reviews: [{ enterprise: 'ann' }, { enterprise: 'bob', forfeitedShare: 325n }] };

test.each([
  ['two Vaults', {}, { ann: 325n, bob: 325n, master: 150n }, 150n, 50n],
  ['no output', { parts: [] }, { master: 150n }, 0n, 850n],
  ['credits', { creditUsed: 800n }, { ann: 65n, bob: 65n, master: 30n }, 30n, 10n],
  ['credits for all but one unit', { creditUsed: 999n }, { ann: 1n }, 0n, 0n],
  ['credits for all but four units', { creditUsed: 996n }, { ann: 2n, bob: 1n }, 1n, 0n],
  ['a forfeit', forfeit, { ann: 325n, master: 150n }, 150n, 50n],
  ['a forfeit and credits', { ...forfeit, creditUsed: 540n }, { ann: 65n, master: 30n }, 30n, 10n],
  ['a forfeit and credits for all', { ...forfeit, creditUsed: 675n }, {}, 0n, 0n],
])('a task with %s', (_, change, paid, dividends, treasury) => {
  const credits = Object.entries(paid).map(([account, amount]) => ({ account, amount }));
  expect(feeSplitOf(taskWith(change), shares, genesis)).toEqual({ credits, dividends, treasury });
});

test("a forfeit is one enterprise's, and does not shrink what another could forfeit", () => {
  const task = taskWith(forfeit);
  expect(['ann', 'bob'].map((enterprise) => hasForfeited(task, enterprise))).toEqual([false, true]);
  expect(['ann', 'master'].map(sharesOfEnterprises(task, shares, genesis))).toEqual([325n, 0n]);
});
