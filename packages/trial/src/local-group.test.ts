import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Policy } from '@scs/protocol/governance';
import { readAnswers } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { BRAND, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { snapshotOfRows, type TestRecord } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { writeQuery } from '@scs/executor/internal/testing/parquet.ts';
import { LocalGroup, LocalSnapshot, privateFolder, type LocalVault, type RunnerOptions } from './index.ts';

const catalogue = joinCatalogue();
const ending = new DisposableStack();
const aVault = async (vault: string, domain: string, records: readonly TestRecord[]): Promise<LocalVault> => ({
  vault,
  domain,
  snapshot: ending.use(await snapshotOfRows(catalogue, records)),
});
const buyers = (count: number, name: string, commodity: string, cents: number): TestRecord[] =>
  Array.from({ length: count }, (_, i) => ({
    subject: `${name} ${i}`,
    'person.email': `${name}${i}@example.org`,
    'purchase.commodity': commodity,
    'purchase.cents': cents,
  }));

const HEAVY_CENTS = 2 ** 30;
let postgres: Postgres;
let vaults: LocalVault[];
beforeAll(async () => {
  postgres = await loadPostgres();
  const south = [...buyers(1, 'heavy', 'COFFEE', HEAVY_CENTS), ...buyers(5, 'rare', 'TEA', 7)];
  vaults = [
    await aVault('north/main', DOMAIN, buyers(100, 'usual', 'COFFEE', 256)),
    await aVault('south/main', DOMAIN, south),
    await aVault('club/main', BRAND, [...buyers(40, 'usual', '', 0), ...buyers(1, 'heavy', '', 0)]),
  ];
});
afterAll(() => ending.dispose());

const groupOf = (members = vaults, privacy: Partial<Policy['privacy']> = {}): LocalGroup =>
  new LocalGroup({
    catalogue,
    policy: { ...aPolicy(), privacy: { ...aPolicy().privacy, ...privacy } },
    vaults: members,
  });
const reportOf = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
const asked = async (group: LocalGroup, text: string, options: RunnerOptions, rho = 0.1): Promise<StatementResult> => {
  const report = reportOf(text);
  const runner = group.runner(options);
  const bounds = new Map(text.includes('cents') ? [['cents', 1024]] : []);
  const preparation = await prepare(
    report,
    { rho, maxRho: rho, fresh: false, bounds },
    group.settingOf(report),
    runner,
  );
  return (await ask(preparation, runner, postgres)).statements[0]!.result;
};
const textsOf = ({ rows }: StatementResult) => rows.map((row) => row.map(({ text }) => text));
const truthOf = async (text: string) => (await groupOf().truth(reportOf(text), postgres)).map(textsOf);

const PEOPLE = 'SELECT count(DISTINCT subject) FROM purchase';
const SALES = 'SELECT category, sum(spend) AS cents FROM purchase GROUP BY 1 ORDER BY 1';
const MEMBERS = `SELECT count(DISTINCT email), sum(spend) AS cents FROM purchase
  WHERE email IN (SELECT email FROM contact)`;

describe('the truth', () => {
  test('adds up all Vaults, bounds nobody and hides no small cell', async () => {
    expect(await truthOf(`${SALES}; ${PEOPLE}; SELECT 1 + 1`)).toEqual([
      [
        ['COFFEE', String(100 * 256 + HEAVY_CENTS)],
        ['TEA', '35'],
      ],
      [['106']],
      [['2']],
    ]);
  });

  test('of a join bounds nobody either', async () => {
    expect(await truthOf(MEMBERS)).toEqual([[['41', String(40 * 256 + HEAVY_CENTS)]]]);
  });
});

test('the truth of an answer is not read again', async () => {
  using folder = privateFolder();
  const records = `SELECT 1 + i % 701 AS subject, ['COFFEE', 'TEA'][1 + i % 2] AS "purchase.commodity",
    i % 900 AS "purchase.cents" FROM range(1500) t(i)`;
  const snapshot = await writeQuery(join(folder.path, 'records.parquet'), records);
  using fresh = await LocalSnapshot.open(snapshot);
  using used = await LocalSnapshot.open(snapshot);
  const groupWith = (one: LocalSnapshot): LocalGroup => groupOf([{ vault: 'a/main', domain: DOMAIN, snapshot: one }]);
  const truthWith = async (one: LocalSnapshot) => (await groupWith(one).truth(reportOf(SALES), postgres)).map(textsOf);
  // Each run asks this between its steps.
  const reads = vi.spyOn(used.database, 'throwIfInterrupted');

  await asked(groupWith(used), SALES, { noise: false });
  expect(reads).toHaveBeenCalled();
  reads.mockClear();
  expect(await truthWith(used)).toEqual(await truthWith(fresh));
  expect(reads).not.toHaveBeenCalled();
});

describe('without noise', () => {
  test('people are scaled down to the bound, and a small cell is suppressed', async () => {
    const result = await asked(groupOf(), SALES, { noise: false });
    const [category, cents] = textsOf(result)[0]!;
    expect(category).toBe('COFFEE');
    expect(Number(cents)).toBeCloseTo(100 * 256 + 1024, -1);
    expect(result.rows).toHaveLength(1);
    expect(result.suppressed).toContainEqual(['TEA']);
  });

  test('a join counts the people of both sides', async () => {
    expect(textsOf(await asked(groupOf(), MEMBERS, { noise: false }))[0]![0]).toBe('41');
  });
});

describe('noise', () => {
  const drawn = async (group: LocalGroup, options: RunnerOptions): Promise<number> =>
    Number(textsOf(await asked(group, SALES, options))[0]![1]);

  test('follows from the seed, and is new without one', async () => {
    const group = groupOf();
    expect(await drawn(group, { seed: 1 })).toBe(await drawn(groupOf(), { seed: 1 }));
    expect(await drawn(group, { seed: 1 })).not.toBe(await drawn(group, { seed: 2 }));
    const unseeded = await Promise.all(Array.from({ length: 5 }, () => drawn(group, {})));
    expect(new Set(unseeded).size).toBeGreaterThan(1);
  });

  const sharing = (): LocalVault[] =>
    [vaults[0]!, ...['a', 'b', 'c', 'd'].map((name) => ({ vault: `${name}/main`, domain: DOMAIN }))].map((one) => ({
      ...one,
      sharedNoise: { minimumColluding: 1 },
    }));

  if (LONG_RUN)
    test.each([
      { privacy: {}, setting: { draws: 5, threshold: 30 } },
      { privacy: { vaultsPerPerson: 1, colludingEnterprises: 1 }, setting: { draws: 1.25, threshold: 10 } },
    ])('has the variance of $setting.draws Vaults under $privacy', async ({ privacy, setting }) => {
      const group = groupOf(sharing(), privacy);
      expect(group.settingOf(reportOf(PEOPLE))).toMatchObject(setting);
      const rho = 0.02;
      const seeds = 400;
      const runner = group.runner();
      await ask(await prepare(reportOf(PEOPLE), { rho, maxRho: rho, fresh: false }, setting, runner), runner, postgres);
      for (const noise of [true, 'normal'] as const) {
        let squares = 0;
        for (let seed = 0; seed < seeds; seed++) {
          const release = await group.runner({ seed, noise }).run(runner.requests[0]!);
          squares += (readAnswers(release.plan, release)[0]!.sums[0]!.values[0]! - 100) ** 2;
        }
        const ratio = squares / seeds / (setting.draws / (2 * rho));
        expect(ratio).toBeGreaterThan(0.8);
        expect(ratio).toBeLessThan(1.25);
      }
    });

  test('is drawn again without reading the records, also for another budget', async () => {
    const snapshot = await snapshotOfRows(catalogue, buyers(100, 'usual', 'COFFEE', 256));
    const group = groupOf([{ vault: 'north/main', domain: DOMAIN, snapshot }]);
    await asked(group, PEOPLE, { seed: 1 });
    snapshot[Symbol.dispose]();
    expect((await asked(group, PEOPLE, { seed: 2 }, 0.3)).rows).toHaveLength(1);
    await expect(asked(group, SALES, {})).rejects.toMatchObject({ code: 'SnapshotUnreadable' });
  });
});

describe('a refusal', () => {
  test('names a table without a Vault', () =>
    expect(asked(groupOf(vaults.slice(0, 2)), MEMBERS, {})).rejects.toThrow('No Vault has records of brand.contact.'));

  test("is the masters' own for a plan that the catalogue does not allow", async () => {
    const queryAttributes = catalogue.queryAttributes.filter(({ name }) => name !== 'spend');
    const group = new LocalGroup({ catalogue: { ...catalogue, queryAttributes }, policy: aPolicy(), vaults });
    await expect(asked(group, SALES, {})).rejects.toMatchObject({ code: 'UnknownAttribute' });
  });
});
