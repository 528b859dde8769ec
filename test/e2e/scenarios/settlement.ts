/** Holds the chain against all tasks that the scenarios have submitted, under all their faults. */
import { expect, test } from 'vitest';
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Challenge, Task } from '@scs/protocol/resources';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { ESCROW, followToEnd } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { indexes, MastersUnderTest, REPLAYED } from '../agreement/masters.ts';
import { scenario } from '../installation/scenario.ts';
import { MORE_ESCROW, onChain, PATIENCE_MS, system } from '../installation/system.ts';
import { answeredTasks } from '../installation/tasks.ts';

const allEnded = async (): Promise<Task[]> => {
  const names = await system.kubectl('get', 'tasks', '-n', 'roastery', '-o', 'jsonpath={.items[*].metadata.name}');
  const ended: Task[] = [];
  for (const name of names.split(' ').filter(Boolean)) ended.push(await followToEnd(system, name, PATIENCE_MS));
  return ended;
};

/** Adds up the bonds of a challenger's failed challenges, once the chain has taken them. */
const lostBonds = (challenger: string): Promise<bigint> =>
  until('forfeited bonds to be taken', PATIENCE_MS, async () => {
    const listed = await system.kubectl('get', 'challenges', '-n', 'roastery', '-o', 'json');
    const own = (JSON.parse(listed) as { items: Challenge[] }).items.filter(
      ({ spec }) => spec.challenger === challenger,
    );
    if (own.some(({ status }) => status?.bondState === 'forfeited')) return undefined;
    const taken = own.filter(({ status }) => status?.bondState === 'taken');
    return taken.reduce((sum, { status }) => sum + parseSym(status?.bond ?? '0'), 0n);
  });

export const settlement = scenario('settlement', () => {
  test('every task that got a result completes, and was charged its quote whatever failed', async () => {
    for (const name of answeredTasks) {
      const { status } = await followToEnd(system, name, PATIENCE_MS);
      expect(status?.state, name).toBe('completed');
      if (status?.vaults?.every(({ state }) => state === 'released'))
        expect(status.fee?.charged, name).toBe(status.fee?.quoted);
    }
  });

  test('K2: the escrow has paid each charge and lost bond once, and nothing else', async () => {
    const roastery = system.group.addressOf('submitter-roastery');
    const tasks = (await allEnded()).filter(({ spec }) => spec.submitter === roastery);
    // A training shows the sum of its rounds' charges, and each round is a Task too.
    const charged = tasks.filter(({ status }) => !status?.training?.rounds?.length);
    const paid = charged.reduce((sum, { status }) => sum + parseSym(status?.fee?.charged ?? '0'), 0n);
    const lost = await lostBonds(roastery);
    const { escrow } = JSON.parse(await onChain('submitter-roastery', 'account', '-o', 'json')) as { escrow: string };
    expect(escrow).toBe(formatSym(parseSym(ESCROW) + parseSym(MORE_ESCROW) - paid - lost));
  });

  for (const master of soak<readonly number[]>({ short: [1], long: indexes }))
    test(`X1: the log of master ${master} gives the certified state again`, async () => {
      expect(await new MastersUnderTest(system).replayed(master)).toMatch(REPLAYED);
    });
});
