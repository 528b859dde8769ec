/** A join of tables through the masters' rules, a real Vault, and a real sidecar and executor. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import type { VaultSpec } from '@scs/protocol/resources';
import { unitsOf, type SqlPlan } from '@scs/protocol/sql';
import { assemble, overOf, planReport, sumsStatement } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { contributionsTo } from '@scs/vault/internal/dividends/contributions.ts';
import { readAuditView } from '@scs/vault/internal/store/budget/audit-view.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { taskRefusal } from '@scs/vault/internal/permissions/task-checks.ts';
import { manifestOf, mastersOf, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { aFolder, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { ObserverView } from '@scs/vault/testing/observer-view.ts';
import { runRealSlice } from '../../privacy/real-slice.ts';
import { aHospitalCatalogue } from './hospital.ts';

const catalogue = aHospitalCatalogue();
const TABLES = ['study.diagnosis', 'study.patient'];
const LIMITS = { memoryBytes: 256 * 1024 ** 2, threads: 1, timeoutMs: 60_000 };
const offersOf = (tables: readonly string[]): VaultSpec['domains'] =>
  tables.map((name) => ({ name, usages: ['marketing'], classes: ['query'] }));

let store: VaultStore;
let remove: () => Promise<void>;
let world: World;
let plan: SqlPlan;
let files = 0;

const bring = async (table: string, lines: readonly string[]): Promise<void> => {
  const path = join(store.folders.incoming, `${files++}.csv`);
  const withProducer = lines.map((line, i) => `${line},${i === 0 ? 'producer' : PRODUCER}\n`);
  await writeFile(path, withProducer.join(''));
  await importRecords(store, table, { path, format: 'csv' }, () => undefined);
};
const say = (subject: string, state: 'granted' | 'revoked') =>
  store.consent({ subject, usage: 'marketing', state, time: Date.now() });

beforeAll(async () => {
  const made = await aFolder();
  remove = made.remove;
  store = await openStore(made.folder, { vault: OURS, catalogue, domains: TABLES });
  await bring('study.patient', ['subject,study.patient.sex', 'ann,F', 'bob,M', 'cem,M', 'eve,F']);
  await bring('study.diagnosis', [
    'subject,study.diagnosis.code',
    'ann,E11',
    'ann,I10',
    'bob,E11',
    'dan,E11',
    'eve,E11',
  ]);
  for (const subject of ['ann', 'bob', 'cem', 'dan']) await say(subject, 'granted');

  world = new World(aGenesis({ catalogue }));
  const { publicKey, noiseKeyCommitment } = store.keys;
  const offers = [
    anOffer(OURS, { publicKey, noiseKeyCommitment, domains: offersOf(TABLES) }),
    ...OTHERS.map((vault, i) => anOffer(vault, { domains: offersOf([TABLES[i]!]) })),
  ];
  world.block(...offers.map((offer) => registerCommand(world, offer)));
  world.fund('roastery', '1000000');
  world.observe();

  const text = 'SELECT count(*), count(sex), count(code) FROM patient FULL JOIN diagnosis USING (subject)';
  const report = planReport({ text, name: 'statement' }, catalogue, await loadPostgres());
  const aggregate = report.statements[0]!.aggregates[0]!;
  const bounds = aggregate.sums.map(() => ({ length: '8', weight: 1 }));
  plan = assemble(overOf(report), [sumsStatement(aggregate, bounds)]) as SqlPlan;
});
afterAll(async () => {
  await store.close();
  await remove();
});

const contextOf = (tables = TABLES) => ({
  store,
  masters: mastersOf(world),
  genesis: world.genesis,
  genesisDigest: world.genesisDigest,
  manifest: manifestOf({ domains: offersOf(tables) }),
});
const submit = (name: string): string =>
  world.submit(
    aTask()
      .named(name)
      .sql(plan)
      .quorum(1)
      .with({ privacy: { epsilon: '0.1', minimumResultCardinality: 20 } }),
  );

/** The exact numbers of people, rows, sexes and codes. `meanwhile` follows the count. */
const counted = async (uid: string, meanwhile?: () => Promise<unknown>): Promise<number[]> => {
  const vault = contextOf();
  await new TaskFollower({ ...vault, log: silent }).reconcile(world.task(uid));
  const runs: (readonly bigint[])[] = [];
  const run: Parameters<typeof runRealSlice>[0]['run'] = async (given, inputs) => {
    const outcome = await runPlan(given, inputs, LIMITS);
    if (outcome.ok && runs.push(outcome.value.cells) === 1) await meanwhile?.();
    return outcome;
  };
  expect(await runRealSlice({ uid, world, vault, seen: new ObserverView(), run })).toBeDefined();
  const [all = [], ...revoked] = runs;
  const unit = Number(unitsOf('8').bound) / 8;
  return all.slice(0, 4).map((cell, i) => Number(revoked.reduce((rest, cells) => rest - cells[i]!, cell)) / unit);
};

test('C1, B4: a Vault that offers both tables answers, and charges each person of either once', async () => {
  const uid = submit('first');
  expect(world.task(uid)).toMatchObject({
    parts: [{ vault: OURS }],
    leftOut: OTHERS.map((vault) => ({ vault, reason: 'NotOffered' })),
  });
  expect(taskRefusal(world.task(uid), contextOf(TABLES.slice(0, 1)))).toMatchObject({ code: 'UsageNotOffered' });
  expect(await counted(uid)).toEqual([4, 5, 4, 4]);
  const ask = world.task(uid).plan!.microRho;
  const ledger = await store.database.read((sql) =>
    sql.rows('SELECT subject, (reserved + spent)::BIGINT AS rho FROM ledger JOIN subjects USING (id) ORDER BY 1'),
  );
  expect(ledger).toEqual(['ann', 'bob', 'cem', 'dan'].map((subject) => ({ subject, rho: ask })));
  const { scopes } = await readAuditView(
    store,
    TABLES.map((domain) => ({ domain, usage: 'marketing', limit: 0n })),
    undefined,
  );
  expect(scopes.map(({ reserved, spent }) => reserved + spent)).toEqual([ask, ask]);
});

test('the producer of both tables earns a dividend once for each person who was charged', async () => {
  await store.database.write((sql) => sql.run('INSERT INTO dividend_tasks SELECT task, 0, 10 FROM reservations'));
  const producers: unknown[] = [];
  for await (const batch of contributionsTo(store.database, 0)) producers.push(...batch);
  expect(producers).toEqual([{ account: PRODUCER, brought: 5n, charged: 40n, again: 0n }]);
});

test('A2, C2: the snapshot follows each table, and a revocation takes a person out of both', async () => {
  await bring('study.diagnosis', ['subject,study.diagnosis.code', 'cem,J45', 'cem,I10']);
  await store.erase('bob');
  expect(await counted(submit('second'), () => say('ann', 'revoked'))).toEqual([2, 3, 2, 3]);
});
