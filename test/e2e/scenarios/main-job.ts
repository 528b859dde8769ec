import { expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { enterprises } from '../../../tools/demo/data.ts';
import { campaign, followToEnd } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { coffeeBuyers, trueCountsByAge } from '../examples/purchases.ts';
import { countsOf, exact } from '../installation/exact.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';
import { ask } from '../installation/tasks.ts';

const TASK = 'main-job';
const FORWARD = ['accepted', 'resolving', 'dispatched', 'verifying', 'awaiting_settlement', 'completed'];

/** Runs the bundled plugin in a process of its own, as users do. */
const plugin = (submitter: 'roastery' | 'stranger', ...args: readonly string[]) =>
  system.group.trySymphony([...args, '--keys', system.group.keys(`submitter-${submitter}`), '-n', 'roastery'], {
    KUBECONFIG: system.as.roastery,
  });

export const mainJob = scenario('one query across three Vaults', () => {
  let done: Task;

  test('T2: it goes through every state to completed, settled on chain', async () => {
    await ask(TASK, exact(campaign()));
    done = await followToEnd(system, TASK, PATIENCE_MS);
    expect(done.status?.message).toBeUndefined();
    expect(done.status?.history?.map(({ state }) => state)).toEqual(FORWARD);
    expect(done.status?.settlement?.transaction).toMatch(/^0x[0-9a-f]{64}$/);
  });

  test('its counts are those of the files', async () => {
    expect(await countsOf(TASK)).toEqual(await trueCountsByAge(system.data, coffeeBuyers));
  });

  test('kubectl wait, describe and get show it', async () => {
    const { kubectl } = system;
    await kubectl('wait', '-n', 'roastery', `task/${TASK}`, '--for=condition=Completed', '--timeout=300s');
    expect(await kubectl('get', 'task', '-n', 'roastery', TASK)).toMatch(/completed/);
    expect(await kubectl('describe', 'task', '-n', 'roastery', TASK)).toMatch(/Completed/);
    await until(
      'a finalized settlement',
      PATIENCE_MS,
      async () => (await kubectl('get', 'settlements')).includes('finalized') || undefined,
    );
  });

  test('kubectl get shows the Vaults as ready, and the members', async () => {
    const vaults = await system.kubectl('get', 'vaults', '-A', '--no-headers');
    expect(vaults.match(/^\w+(?= +shoppers .*\bReady\b)/gm)).toEqual(enterprises);
    const actors = await system.kubectl('get', 'actors', '-o', 'jsonpath={.items[*].spec.address}');
    expect(actors.split(' ')).toEqual(
      expect.arrayContaining(system.group.genesis.actors.map(({ address }) => address)),
    );
  });

  test("M5: the result opens with the submitter's key", async () => {
    const { stdout, stderr } = await plugin('roastery', 'result', `task/${TASK}`, '-o', 'json');
    expect(stderr).toBe('');
    expect(JSON.parse(stdout)).toMatchObject({ vaults: 3 });
    expect((await plugin('roastery', 'result', `task/${TASK}`)).stdout).toMatch(/95 %/);
  });

  test('M5: nobody else opens it', async () => {
    const { code, stderr } = await plugin('stranger', 'result', `task/${TASK}`);
    expect(code).toBe(1);
    expect(stderr).toMatch(/ResultKeyWrong/);
  });

  test('N6, P3: verify holds, from manifest to transaction', async () => {
    const { code, stdout, stderr } = await plugin(
      'roastery',
      'verify',
      `task/${TASK}`,
      '--chain-url',
      `${system.chainUrl}/v1`,
    );
    expect(stderr).toBe('');
    expect(code).toBe(0);
    expect(stdout).not.toMatch(/FAIL/);
    expect(stdout).toMatch(/^ok +chain /m);
  });

  test('K2, K10: charged the quote, never more; the rest is free again', () => {
    const fee = done.status?.fee;
    expect(fee?.charged).toBe(fee?.quoted);
    expect(Number(fee?.charged)).toBeLessThanOrEqual(Number(fee?.maximum));
    expect(Number(fee?.freed)).toBeCloseTo(Number(fee?.maximum) - Number(fee?.charged), 8);
  });
});
