/** Fits through the plugin and both libraries, against three Vaults of 300 households each. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PlainFit } from '@scs/client';
import { API_VERSION } from '@scs/protocol/resources';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { HOUSEHOLDS } from './sql/fit.ts';
import { pythonFailure } from './sql/python.ts';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending);
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

test('H3: a curve from a manifest replays byte for byte, and verifies', async () => {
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
  await system.settled('curve');
  expect(await command(['verify', 'curve'])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
  const { curves } = JSON.parse(await command(['result', 'curve', '-o', 'json'])) as PlainFit;
  expect(Math.abs(curves[0]!.points.find(({ time }) => time === 1200)!.value - 0.6)).toBeLessThan(0.1);
});

test('Python explains, fits and verifies', async () =>
  expect(await pythonFailure(system, 'fit_with_group.py')).toBeUndefined());
