/** Fits through the plugin and both libraries, against three Vaults of 300 households each. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PlainFit } from '@scs/client';
import { parseSym } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { HOUSEHOLDS } from './sql/fit.ts';
import { pythonFailure } from './sql/python.ts';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending);
  // Together, these fits cost more than the escrow that the system starts with.
  system.group.chain.deposit(actorKey('roastery').address, parseSym('100'));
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

test('H3: a Cox model finds who stops sooner, replays byte for byte, and verifies', async () => {
  const { command, tasks, settled } = system;
  // The times are spread evenly, and those of the young are half as long.
  const sql = `SELECT subject, young, cents / 4 % 30 / CASE WHEN young THEN 2 ELSE 1 END AS days, true AS gone
    FROM (${HOUSEHOLDS}) household`;
  const asking = ['fit', 'cox', '--time=days', '--event=gone', '--until=10', '--budget=40%', '--name=hazards'];
  const challenged = async (): Promise<string> => {
    const round = async () => (await tasks()).find(({ metadata }) => metadata.name === 'hazards-round-02');
    await until('its round has a result', async () => (await round())?.status?.result, 120_000);
    return command(['challenge', 'task/hazards-round-02', '--vault', 'birch/shoppers', '--reason', 'Too high.']);
  };
  const [printed, verdict] = await Promise.all([command([...asking, sql, '-o', 'json']), challenged()]);
  expect(verdict).toMatch(/^not_confirmed .* byte for byte/m);
  expect(Math.abs((JSON.parse(printed) as PlainFit).coefficients[0]!.value - 1)).toBeLessThan(0.8);
  await settled('hazards');
  expect(await command(['verify', 'hazards'])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
});

test('H3: a Poisson model with the Vault as a term replays byte for byte, and verifies', async () => {
  const { command, tasks, settled } = system;
  const asking = ['fit', 'poisson', '--formula=cents ~ young + vault', '--budget=35%', '--name=sites', HOUSEHOLDS];
  const challenged = async (): Promise<string> => {
    const round = async () => (await tasks()).find(({ metadata }) => metadata.name === 'sites-round-03');
    await until('its round has a result', async () => (await round())?.status?.result, 120_000);
    return command(['challenge', 'task/sites-round-03', '--vault', 'birch/shoppers', '--reason', 'Too high.']);
  };
  const [printed, verdict] = await Promise.all([command([...asking, '-o', 'json']), challenged()]);
  expect(verdict).toMatch(/^not_confirmed .* byte for byte/m);
  const [, ...slopes] = (JSON.parse(printed) as PlainFit).coefficients;
  expect(slopes.map(({ term }) => term)).toEqual(['young', 'vault[birch/shoppers]', 'vault[cedar/shoppers]']);
  for (const [i, truth] of [Math.log(838 / 1438), 0, 0].entries())
    expect(Math.abs(slopes[i]!.value - truth)).toBeLessThan(6 * slopes[i]!.standardError);
  await settled('sites');
  expect(await command(['verify', 'sites'])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
});

test('--clip finds the limit of a number without a range, and the same fit is then free', async () => {
  const sql = `SELECT subject, bool_or(age_group = 'under_45') AS young, max(spend) AS cents
    FROM retail.purchase GROUP BY subject`;
  const asking = ['fit', 'linear', '--label=cents', '--clip', '--usage=training', '--budget=40%', sql, '-o', 'json'];
  const { coefficients, warnings, tasks } = JSON.parse(await system.command([...asking, '--name=clipped'])) as PlainFit;
  expect(warnings.join()).toContain('clipped values: cents from');
  expect(tasks.map(({ name }) => name)).toEqual(['clipped', expect.stringMatching(/^clipped-.*bounds$/)]);
  expect(Math.abs(coefficients[1]!.value + 600)).toBeLessThan(6 * coefficients[1]!.standardError);
  expect(JSON.parse(await system.command(asking))).toMatchObject({ coefficients, tasks: [{ stored: true }] });
});

test('revision 2 keeps the effect on an amount that is mostly zero, and verifies', async () => {
  const { command, tasks, settled } = system;
  // Every sixth young household buys for 300, and nobody else does. So the means are 50 and 0.
  const sql = `SELECT subject, young, CASE WHEN young AND cents % 24 = 0 THEN 300 ELSE 0 END AS bought
    FROM (${HOUSEHOLDS}) household`;
  const asking = ['fit', 'linear', '--label=bought', '--usage=training', '--budget=30%', '--name=zeros', sql];
  const { trusted, coefficients } = JSON.parse(await command([...asking, '-o', 'json'])) as PlainFit;
  expect((await tasks()).find(({ metadata }) => metadata.name === 'zeros')?.spec?.fit?.revision).toBe(2);
  const { value, standardError } = coefficients[1]!;
  expect(trusted).toBe(true);
  expect(standardError).toBeLessThan(12);
  expect(Math.abs(value - 50)).toBeLessThan(3 * standardError);
  await settled('zeros');
  expect(await command(['verify', 'zeros'])).toMatch(/^ok +model +recomputation[^]*^ok +sql +recomputation/m);
});

test('Python explains, fits and verifies', async () =>
  expect(await pythonFailure(system, 'fit_with_group.py')).toBeUndefined());
