/** Fits through the plugin and both libraries, against three Vaults of 300 households each. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type PlainFit } from '@scs/client';
import { API_VERSION } from '@scs/protocol/resources';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { pythonFailure } from './sql/python.ts';

/** A household spends 600 + 4h cents on a line, and the first 120 are young. */
const HOUSEHOLDS = `SELECT subject, bool_or(age_group = 'under_45') AS young,
  least(greatest(max(spend), 600), 1800) AS cents FROM retail.purchase GROUP BY subject`;

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending);
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

test('I1: a regression costs what it was quoted, holds the truth, and is then stored', async () => {
  const { at, kubeconfig, command } = system;
  const settings = { kubeconfig, namespace: 'roastery', keys: at('roastery'), genesis: at('genesis.bin') };
  const client = await connect({ ...settings, cap: { budget: 60 }, onWarning: () => undefined });
  const options = { kind: 'linear', label: 'cents', usage: 'training', budget: 40, name: 'cents' } as const;
  const { price } = await client.explainFit(HOUSEHOLDS, options);
  const { coefficients, tasks } = await client.fit(HOUSEHOLDS, options);
  const young = coefficients[1]!;
  expect(young.standardError).toBeLessThan(50);
  expect(Math.abs(young.value + 600)).toBeLessThan(5 * young.standardError);
  expect([tasks[0]!.price, client.spent.fee]).toEqual([price, price]);
  await expect(client.fit(HOUSEHOLDS, { ...options, fresh: true })).rejects.toMatchObject({ code: 'CapReached' });
  const again = ['fit', 'linear', '--label', 'cents', '--usage', 'training', HOUSEHOLDS];
  expect(await command(again)).toContain('Stored result of task/cents');
  expect(JSON.parse(await command(['result', 'cents', '-o', 'model']))).toMatchObject({
    coefficients: [young.value],
  });
});

test('H3: a curve from a manifest replays byte for byte, and both fits verify', async () => {
  const { command, tasks } = system;
  const fit = { kind: 'survival', time: 'cents', event: 'young' };
  const privacy = { epsilon: '0.5', minimumResultCardinality: 10 };
  const spec = {
    class: 'train',
    usage: 'training',
    sql: HOUSEHOLDS,
    fit,
    privacy,
    coordination: { quorum: 'all' },
    maxFee: '30',
  };
  const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'curve' }, spec });
  expect(await command(['resolve', '-f', '-'], manifest)).toContain('survival');
  await command(['submit', '-f', '-'], manifest);
  const statusOf = async (name: string) => (await tasks()).find(({ metadata }) => metadata.name === name)?.status;
  await until('its round has a result', async () => (await statusOf('curve-round-01'))?.result, 60_000);
  const objection = ['challenge', 'task/curve-round-01', '--vault', 'birch/shoppers', '--reason', 'Too low.'];
  expect(await command(objection)).toMatch(/^not_confirmed .* byte for byte/m);
  for (const name of ['curve', 'cents']) {
    await until('it is settled', async () => (await statusOf(name))?.state === 'completed', 60_000);
    expect(await command(['verify', name])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
  }
  const { curves } = JSON.parse(await command(['result', 'curve', '-o', 'json'])) as PlainFit;
  expect(Math.abs(curves[0]!.points.find(({ time }) => time === 1200)!.value - 0.6)).toBeLessThan(0.1);
});

test('Python explains, fits and verifies', async () =>
  expect(await pythonFailure(system, 'fit_with_group.py')).toBeUndefined());
