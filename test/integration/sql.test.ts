/**
 * SQL through the plugin, a real API server, three masters, and three Vaults with their enclaves.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { API_VERSION } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { parseSym } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { runSlice } from '../e2e/challenges/liar-slice.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { fitScenario } from './sql/fit.ts';
import { libraryScenarios } from './sql/library.ts';
import { lookupScenario } from './sql/lookup.ts';
import { serveScenarios } from './sql/serve-scenarios.ts';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
let environment: Record<string, string>;
const scs = (args: readonly string[], input = '') =>
  symphony([...args, '-n', 'roastery', '--kubeconfig', system.kubeconfig], { environment, input, now: new Date() });
const json = async (...args: string[]) => JSON.parse(await system.command([...args, '-o', 'json']));
const taskCount = async (): Promise<number> => (await system.tasks()).length;

beforeAll(async () => {
  // No test waits for a window to end, so it is long enough for a challenge on a slow machine.
  system = await startSystem(ending, { challengeMs: 60_000, slice: runSlice });
  system.group.chain.deposit(actorKey('roastery').address, parseSym('200'));
  environment = { SCS_GENESIS: system.at('genesis.bin'), SCS_KEYS: system.at('roastery') };
  await until('the Vaults are shown', async () => (await json('describe', 'purchase')).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

const BY_AGE = 'SELECT age_group, sum(spend) AS cents FROM retail.purchase GROUP BY 1 ORDER BY 1';
const REPORT = `-- Spend by age
${BY_AGE};
-- Coffee and cheese
SELECT count(DISTINCT subject) AS households FROM purchase
WHERE product_group = 'coffee' AND subject IN (SELECT subject FROM purchase WHERE product_group = 'cheese');`;
/** Each of the three Vaults holds twelve purchases of 600 + 4h cents for each household h. */
const spendOf = (from: number, until_: number): number => 3 * 12 * (until_ - from) * (600 + 2 * (from + until_ - 1));

/**
 * The noise is real, so this allows three times the interval. Noise in the histogram can push the
 * upper end far out, so only the lower one must be near.
 */
const expectNear = ({ value, low, high }: { value: number; low: number; high: number }, truth: number): void => {
  expect(Math.abs(value - truth)).toBeLessThan(1.5 * (high - low));
  expect(value - low).toBeLessThan(0.25 * truth);
};

test('a report is explained for free, answered by two Tasks, and then stored', async () => {
  writeFileSync(system.at('report.sql'), REPORT);
  const ask = ['sql', '-f', system.at('report.sql'), '--budget', '40%'];
  const explained = await json(...ask, '--explain');
  expect(await system.command([...ask, '--explain'])).toMatch(/^cents +±[\d.]+ times the most that one person adds$/m);
  expect(await taskCount()).toBe(0);

  // The bundled plugin asks, so that its PostgreSQL is tried too.
  const args = [
    system.at('kubectl-symphony'),
    ...ask,
    '-o',
    'json',
    '-n',
    'roastery',
    '--kubeconfig',
    system.kubeconfig,
  ];
  const { statements, tasks } = JSON.parse(
    (await promisify(execFile)(process.execPath, args, { env: environment })).stdout,
  );
  const [spend, coffee] = statements;
  expect([spend.title, spend.suppressed.length + spend.rows.length]).toEqual(['Spend by age', 3]);
  expectNear(spend.rows[0].cents, spendOf(120, 300));
  expectNear(spend.rows[1].cents, spendOf(0, 120));
  expectNear(coffee.rows[0].households, 600);
  expect(tasks).toMatchObject(explained.tasks);
  expect(Number(tasks[0].price) + Number(tasks[1].price)).toBeCloseTo(Number(explained.price), 7);

  expect(await system.command(ask)).toContain(`Stored result of task/${tasks[1].name}, `);
  expect((await json('result', tasks[1].name)).statements).toEqual(statements);
  expect(await system.command(['result', tasks[0].name])).toContain('sum(spend) up to');
  expect(await taskCount()).toBe(2);
});

lookupScenario(() => system);

test('what would fail is refused before anything is paid', async () => {
  const before = await taskCount();
  const count = 'SELECT count(*) FROM purchase';
  for (const [args, refusal] of [
    [[count, '--budget', '100%'], /Ask with --budget [\d.]+% or less.*\(BudgetExhausted\)$/],
    [[count, '--max-fee', '1'], /with the Task that finds the bounds.*\(FeeAboveMaximum\)$/],
    [[count, '--usage', 'personal', '--quorum', '3'], /cedar\/shoppers.*\(QuorumUnreachable\)$/],
    [['SELECT * FROM purchase'], /\(SqlShowsRows\)$/],
  ] as const)
    expect(await scs(['sql', ...args])).toEqual({ code: 1, out: '', err: expect.stringMatching(refusal) });
  expect(await taskCount()).toBe(before);
});

if (LONG_RUN)
  test("the manual's manifest is resolved, signed after its bounds are found, applied, and read", async () => {
    const guide = readFileSync(join(import.meta.dirname, '../../docs/reference/sql.md'), 'utf8');
    const task = parse(/```yaml\n([^]+?)```/.exec(guide)![1]!);
    // The default budget depends on noised counts, so only a stated one has a known split.
    const manifest = JSON.stringify({ ...task, spec: { ...task.spec, privacy: { epsilon: 0.5 } } });
    const before = await taskCount();
    expect(await system.command(['resolve', '-f', '-'], manifest)).toContain('a small one finds the bounds');
    expect(await system.command(['submit', '-f', '-', '--dry-run'], manifest)).toContain('would be submitted');
    expect(await taskCount()).toBe(before);
    const signed = parse(await system.command(['sign', '-f', '-', '--find-bounds'], manifest));
    // The Task that found the bounds took a fifth of the manifest's budget.
    expect(Number(signed.spec.privacy.epsilon) ** 2 / 2).toBeCloseTo(0.8 * 0.125, 5);
    await system.group.clusterAs(system.kubeconfig, 'kubectl').apply(signed as KubeObject);
    const { statements } = await until('it has a result', () => json('result', 'spend-by-age'), 60_000);
    expectNear(
      statements[0].rows.find((row: { age_band: string }) => row.age_band === '55_to_64').sum,
      spendOf(120, 300),
    );
    expect(await taskCount()).toBe(before + 2);
  });

if (LONG_RUN)
  test('a challenged slice replays byte for byte', async () => {
    const spec = {
      class: 'query',
      usage: 'marketing',
      sql: BY_AGE,
      privacy: { epsilon: '0.2', minimumResultCardinality: 10 },
      maxFee: '20',
    };
    const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'doubted' }, spec });
    await system.command(['submit', '-f', '-', '--bound', 'cents=20000'], manifest);
    expect(
      await system.command(['challenge', 'task/doubted', '--vault', 'alder/shoppers', '--reason', 'It looks wrong.']),
    ).toMatch(/^not_confirmed .* byte for byte/m);
  });

test('verify holds the plans of both kinds of Task against their text', async () => {
  const tasks = (await system.tasks()).map(({ metadata }) => metadata).filter(({ name }) => name.startsWith('sql-'));
  expect(tasks).toHaveLength(2);
  for (const { name } of tasks) {
    await system.settled(name);
    expect(await system.command(['verify', name])).toMatch(/^ok +sql +recomputation/m);
  }
});

test("an audience by a model's score is kept, replays byte for byte, and verifies", async () => {
  const model = { kind: 'logistic', label: 'bought', terms: [{ column: 'spent', range: [0, 30_000] }], intercept: -3 };
  writeFileSync(system.at('model.json'), JSON.stringify({ ...model, coefficients: [0.0002] }));
  const guide = readFileSync(join(import.meta.dirname, '../../docs/guides/audiences.md'), 'utf8');
  const manifest = /```yaml\n([^]+?)```/.exec(guide)![1]!;
  writeFileSync(system.at('audience.yaml'), manifest);
  expect(await system.command(['submit', '-f', system.at('audience.yaml'), '--dry-run'])).toContain('would be');
  const ask = ['audience', parse(manifest).spec.sql, '--model', `buys=${system.at('model.json')}`, '--best', '50%'];
  expect(await system.command([...ask, '--explain'])).toContain('kept by each Vault for 604800 s');
  const { cells } = await json(...ask, '--epsilon', '0.3', '--name', 'likely');
  expect(Math.abs(Number(cells[0].count) - 450)).toBeLessThan(150);
  expect(
    await system.command(['challenge', 'task/likely', '--vault', 'birch/shoppers', '--reason', 'Too few.']),
  ).toMatch(/^not_confirmed .* byte for byte/m);
  await system.settled('likely');
  expect(await system.command(['verify', 'likely'])).toMatch(/^ok +sql +recomputation/m);
});

libraryScenarios(() => system);
if (LONG_RUN) serveScenarios(() => system);
fitScenario(() => system);

// Birch loses stake, so this comes last.
test('H1, T8: a slice that lies by one is found, and the result is invalid', async () => {
  const plugin = (...args: string[]) => system.command(args);
  const challenge = (task: string) => plugin('challenge', `task/${task}`, '--reason', 'It looks wrong.');
  await system.submit('lie-by-birch', aTask().asking().usage('training').epsilon('0.1'));
  expect(await challenge('lie-by-birch')).toMatch(
    /opened .*\nreviewing .*\nconfirmed +The replay of birch\/shoppers gives another .*\napproved +Enterprise birch loses 30% of its stake. The bond .*\npenalty_recorded /,
  );
  await until('the Task shows it', async () => (await plugin('status', 'task/lie-by-birch')).includes(', invalid'));
  await expect(plugin('result', 'task/lie-by-birch')).rejects.toThrow('ChallengeConfirmed');
  expect(await scs(['verify', 'task/lie-by-birch'])).toMatchObject({
    code: 1,
    out: expect.stringContaining('no valid result'),
  });
  await expect(challenge('lie-by-birch')).rejects.toThrow('AlreadyChallenged');
});
