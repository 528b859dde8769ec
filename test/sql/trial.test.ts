/** `try` and a real group get the same files. Without noise, they give the same numbers. */
import { copyFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { VaultSpec } from '@scs/protocol/resources';
import type { SqlPlan } from '@scs/protocol/sql';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { loadPostgres } from '@scs/client/postgres';
import { ask, type PrintableAnswer, type TaskRequest } from '@scs/client/sql';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import {
  fileRecords,
  LocalGroup,
  productionPolicy,
  Trial,
  type LocalRunner,
  type LocalSnapshot,
  type LocalVault,
} from '@scs/trial';
import { grantForFile, importRecords } from '@scs/vault/internal/import/import.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { ENTERPRISE, genesisFor, manifestOf, mastersOf, OURS } from '@scs/vault/testing/a-group.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { ObserverView } from '@scs/vault/testing/observer-view.ts';
import { runRealSlice } from '../privacy/real-slice.ts';

const FILES = ['north.csv', 'south.csv'].map((name) => join(import.meta.dirname, '../../examples/try', name));
const TABLE = 'records';
const LIMITS = { memoryBytes: 256 * 1024 ** 2, threads: 1, timeoutMs: 60_000 };
const domains: VaultSpec['domains'] = [{ name: TABLE, usages: ['marketing'], classes: ['query'] }];

/** Imports the file as `vault import --subject id --grant marketing` does. */
const fill = async (store: VaultStore, path: string): Promise<void> => {
  const file = { path: join(store.folders.incoming, basename(path)), format: 'csv' } as const;
  const options = { preset: { subject: 'id' } };
  await copyFile(path, file.path);
  await importRecords(store, TABLE, file, () => undefined, options);
  await grantForFile(store, TABLE, file, { usages: ['marketing'], basis: 'a test', time: Date.now() }, options);
};

/** Returns the numbers of the Vault's slice before its noise. The masters resolve each Task. */
const slicesOf = (store: VaultStore, catalogue: Catalogue) => {
  const world = new World({ ...genesisFor(10), catalogue });
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, domains })));
  world.fund('roastery', '1000000');
  world.observe();
  const { genesis, genesisDigest } = world;
  const vault = { store, masters: mastersOf(world), genesis, genesisDigest, manifest: manifestOf({ domains }) };
  return async ({ plan, purpose }: TaskRequest): ReturnType<LocalSnapshot['run']> => {
    const privacy = { epsilon: '0.1', minimumResultCardinality: 20 };
    const uid = world.submit(
      aTask()
        .named(purpose)
        .sql(plan as SqlPlan)
        .quorum(1)
        .with({ privacy }),
    );
    await new TaskFollower({ ...vault, log: silent }).reconcile(world.task(uid));
    const outcomes: ReturnType<typeof runPlan>[] = [];
    const run: Parameters<typeof runRealSlice>[0]['run'] = (given, inputs) => {
      outcomes.push(runPlan(given, inputs, LIMITS));
      return outcomes.at(-1)!;
    };
    expect(await runRealSlice({ uid, world, vault, seen: new ObserverView(), run })).toBeDefined();
    return outcomes[0]!;
  };
};

const numbersOf = ({ tables }: PrintableAnswer) =>
  tables.map(({ result }) => result.rows.map((row) => row.map(({ text, interval }) => ({ text, interval }))));

test('a trial answers as Vaults that imported the same files', { timeout: 60_000 }, async () => {
  await using ending = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  ending.defer(remove);
  const records = ending.use(await fileRecords({ data: FILES }));
  const catalogue = await new Trial(records).catalogueFor(`TABLE ${TABLE}`);
  const vaults: LocalVault[] = [];
  for (const [i, path] of FILES.entries()) {
    const options = { vault: OURS, enterprise: ENTERPRISE, catalogue, domains: [TABLE] };
    const store = await openStore(join(folder, String(i)), options);
    ending.defer(() => store.close());
    await fill(store, path);
    const slice = slicesOf(store, catalogue);
    const snapshot = { run: () => slice(runner.requests.at(-1)!), unboundedSums: () => expect.unreachable() };
    vaults.push({ vault: `clinic-${i}/main`, domain: TABLE, snapshot });
  }
  const runner: LocalRunner = new LocalGroup({ catalogue, policy: productionPolicy(), vaults }).runner({
    noise: false,
  });

  const text = `SELECT sex, smoker, count(*), avg(creatinine), sum(age) FROM records GROUP BY 1, 2 ORDER BY 1, 2;
    SELECT date_trunc('quarter', enrolled), count(*) FROM records
      WHERE diagnosis = 'asthma' AND enrolled BETWEEN '2025-01-01' AND '2025-12-31' GROUP BY 1 ORDER BY 1`;
  const source = { text, name: 'report' };
  const trial = new Trial(records);
  const { preparation } = await trial.quote(source, { budget: 90 });
  const real = numbersOf(await ask(preparation, runner, await loadPostgres()));
  expect(real.map((rows) => rows.length)).toEqual([4, 4]);
  expect(numbersOf(await trial.ask(source, { budget: 90, noise: false }))).toEqual(real);
});
