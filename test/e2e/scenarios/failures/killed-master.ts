import { afterAll, expect, test } from 'vitest';
import { asRoastery } from '../../../../tools/demo/report.ts';
import { campaign, followTo, followToEnd } from '../../../../tools/demo/scenario.ts';
import { SYSTEM } from '../../../../tools/demo/system.ts';
import { indexes, MastersUnderTest } from '../../agreement/masters.ts';
import { coffeeBuyers, trueCountsByAge } from '../../examples/purchases.ts';
import { countsOf, exact } from '../../installation/exact.ts';
import { scenario } from '../../installation/scenario.ts';
import { PATIENCE_MS, system } from '../../installation/system.ts';
import { ask, wholeResultOf } from '../../installation/tasks.ts';

const TASK = 'master-killed';

export const killedMaster = scenario('N1: the primary is killed in the middle of a task', () => {
  afterAll(async () => {
    await Promise.all(indexes.map((index) => new MastersUnderTest(system).scale(index, 1)));
  });

  test('the other two complete the task, and the third catches up', async () => {
    const masters = new MastersUnderTest(system);
    const primary = await masters.primary();
    await ask(TASK, exact(campaign()));
    await followTo(system, TASK, 'accepted', PATIENCE_MS);
    // The kubelet restarts a killed container unless its pod is being deleted. So the master is
    // frozen until then.
    await masters.signal(primary, 'SIGSTOP');
    await masters.scale(primary, 0);
    const isEnding = '--for=jsonpath={.metadata.deletionTimestamp}';
    await system.kubectl('wait', '-n', SYSTEM, `pod/${masters.podOf(primary)}`, isEnding, '--timeout=300s');
    await masters.signal(primary, 'SIGKILL');
    await masters.gone(primary);

    await wholeResultOf(TASK);
    expect((await followToEnd(system, TASK, PATIENCE_MS)).status?.state).toBe('completed');
    expect((await masters.table()).rows.filter(({ answers }) => answers)).toHaveLength(2);
    await masters.scale(primary, 1);
    expect(await countsOf(TASK)).toEqual(await trueCountsByAge(system.data, coffeeBuyers));
    const verified = await asRoastery(system, 'verify', `task/${TASK}`, '--chain-url', `${system.chainUrl}/v1`);
    expect(verified).toMatch(/^ok +chain /m);
    expect((await masters.untilHealthy()).rows).toHaveLength(3);
  });
});
