/** A pilot through the plugin, with real masters and three Vaults of 300 households each. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PlainAnswer, PlainFit } from '@scs/client';
import { PILOT_CAVEAT } from '@scs/protocol/governance';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { HOUSEHOLDS } from './sql/fit.ts';

const numberIn = (text: string, place: RegExp): number => Number(place.exec(text)?.[1]?.replaceAll(',', ''));

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending, { bundlesPlugin: false, isPilot: true });
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

test('A4: an answer is free and names the pilot, and verify counts no attestation as proof', async () => {
  const { command, settled } = system;
  const count = 'SELECT count(DISTINCT subject) AS people FROM retail.purchase';
  const text = await command(['sql', count, '--usage', 'marketing', '--budget', '20%', '--name', 'people']);
  expect(text).toContain(PILOT_CAVEAT);
  expect(Math.abs(numberIn(text, /^ *(\d+) +±/m) - 900)).toBeLessThan(80);
  const { tasks } = JSON.parse(await command(['result', 'people', '-o', 'json'])) as PlainAnswer;
  expect(tasks).toMatchObject([{ profile: 'pilot', price: '0', provisional: false }]);
  await settled('people');
  const proof = await command(['verify', 'people']);
  expect(proof).toMatch(/^- +slice alder\/shoppers +attestation +not proven in a pilot[^]*^This group is a pilot/m);
  expect(proof).not.toMatch(/^ok .* attestation {2}/m);
});

test('A4, I1: a regression runs its rounds, settles and verifies', async () => {
  const { command, settled } = system;
  const fit = ['fit', 'linear', '--label', 'cents', '--usage', 'training', '--budget', '50%', '--name', 'cents'];
  const { coefficients, tasks } = JSON.parse(await command([...fit, '-o', 'json', HOUSEHOLDS])) as PlainFit;
  const young = coefficients[1]!;
  expect(Math.abs(young.value + 600)).toBeLessThan(5 * young.standardError);
  expect(tasks).toMatchObject([{ profile: 'pilot' }]);
  await settled('cents');
  expect(JSON.parse(await command(['verify', 'cents', '-o', 'json']))).toMatchObject({ profile: 'pilot' });
});

test("A4: a study's search for a bound and its survival curve run, and name the pilot", async () => {
  const { command } = system;
  const survival = ['fit', 'survival', '--time', 'cents', '--event', 'young', '--until', '1800'];
  const [mean, curve] = await Promise.all([
    command(['sql', 'SELECT avg(spend) FROM retail.purchase', '--usage', 'marketing', '--budget', '50%', '--notes']),
    command([...survival, HOUSEHOLDS, '--usage', 'training', '--budget', '45%']),
  ]);
  expect(mean).toContain('found the bounds in 3 of 3 Vaults');
  expect(Math.abs(numberIn(mean, /^ *([\d,]+) /m) - 1198)).toBeLessThan(300);
  expect(Math.abs(numberIn(curve, /over ([\d,]+) ±/) - 900)).toBeLessThan(250);
  expect(curve).toContain(PILOT_CAVEAT);
});
