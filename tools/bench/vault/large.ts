/**
 * Measures one large Vault in its own process, with ten records per subject. `node large.ts
 * <records>` prints JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { genesisFor, OURS } from '@scs/vault/testing/a-group.ts';
import { openStore } from '@scs/vault/testing/a-store.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { BareDuckDb, DOMAIN, MEMORY_MIB, writeData } from './data.ts';
import { bestOf, measureTiming, type TimingPair } from './measure.ts';

const records = Number(process.argv[2]);
const subjects = records / 10;
const THREADS = 2;
const folder = await mkdtemp(join(tmpdir(), 'scs-vault-bench-'));
const genesis = genesisFor(4);
const open = (): Promise<VaultStore> =>
  openStore(folder, {
    vault: OURS,
    catalogue: genesis.catalogue,
    importFolder: folder,
    threads: THREADS,
    memoryLimitBytes: MEMORY_MIB * 1024 ** 2,
  });
const requestOf = (task: string): Parameters<VaultStore['reserve']>[0] => ({
  task,
  submitter: 'x',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing',
  ask: 10n,
  limit: 1_000_000n,
});
const quiet = (): void => undefined;
const note = (line: string): void => void process.stderr.write(`${line}\n`);
const peakBytes = (): number => process.resourceUsage().maxRSS * 1024;
const parquet = (path: string): { readonly path: string; readonly format: 'parquet' } => ({ path, format: 'parquet' });

const timeFirstReservation = async (store: VaultStore, bare: BareDuckDb): Promise<TimingPair> => {
  const bareSnapshot = join(folder, 'bare.parquet');
  return {
    what: 'first reservation, which cuts the snapshot; beside the snapshot’s COPY',
    count: 1,
    vault: await measureTiming(() => store.reserve(requestOf('cold'))),
    bare: await measureTiming(() => bare.run(`COPY records TO '${bareSnapshot}' (FORMAT parquet, COMPRESSION zstd)`)),
  };
};

const BARE_LEDGER = [
  'CREATE TABLE reserved (task VARCHAR, subject VARCHAR)',
  'CREATE TABLE ledger AS SELECT subject, 0::BIGINT AS reserved, 0::BIGINT AS spent FROM consents',
];
const BARE_RESERVATION = [
  'BEGIN',
  "INSERT INTO reserved SELECT 'warm', subject FROM ledger WHERE reserved + spent + 10 <= 1000000",
  "UPDATE ledger SET reserved = reserved + 10 WHERE subject IN (SELECT subject FROM reserved WHERE task = 'warm')",
  'COMMIT',
];
const BARE_COMMIT =
  "UPDATE ledger SET reserved = reserved - 10, spent = spent + 10 WHERE subject IN (SELECT subject FROM reserved WHERE task = 'warm')";

/** Reserves privacy budget of all subjects for a second task, and spends it. */
const timeSpending = async (store: VaultStore, bare: BareDuckDb): Promise<TimingPair[]> => [
  {
    what: 'reserve all subjects, snapshot there',
    count: subjects,
    vault: await measureTiming(() => store.reserve(requestOf('warm'))),
    bare: await measureTiming(() => bare.run(...BARE_RESERVATION)),
  },
  {
    what: 'commit all subjects',
    count: subjects,
    vault: await measureTiming(() => store.commit('warm', 10n, 1n)),
    bare: await measureTiming(() => bare.run(BARE_COMMIT)),
  },
];

/** One subject revokes while the first task still runs, and another is erased. */
const timeSubjectRights = async (store: VaultStore, bare: BareDuckDb): Promise<TimingPair[]> => [
  {
    what: 'revoke, durably',
    count: 1,
    vault: await bestOf(3, () =>
      store.consent({ subject: 'household-1', usage: 'marketing', state: 'revoked', time: Date.now() }),
    ),
    bare: await bestOf(3, () => bare.run("INSERT INTO consents VALUES ('household-1', 'marketing', 'revoked', now())")),
  },
  {
    what: 'the running task without them: a shorter list',
    count: 1,
    vault: await measureTiming(() => store.refresh('cold')),
  },
  {
    what: 'erase a subject',
    count: 1,
    vault: await measureTiming(() => store.erase('household-2')),
    bare: await measureTiming(() => bare.run("DELETE FROM records WHERE subject = 'household-2'")),
  },
];

/** Both databases must be closed before. */
const timeColdStart = async (): Promise<TimingPair> => {
  let store: VaultStore;
  const started = await measureTiming(async () => {
    store = await open();
    await store.unfinished();
  });
  const reopened = await measureTiming(async () => {
    const again = await BareDuckDb.open(join(folder, 'bare.db'), THREADS);
    await again.run('SELECT count(*) FROM ledger');
    again.close();
  });
  await store!.close();
  return { what: 'cold start', count: 1, vault: started, bare: reopened };
};

const measure = async (): Promise<{ pairs: TimingPair[]; importPeakBytes: number; peakBytes: number }> => {
  const files = await writeData(folder, records, subjects);
  note('data written');
  const store = await open();
  const imported = await measureTiming(() => importRecords(store, DOMAIN, parquet(files.records), quiet));
  note('records imported');
  const consentsImported = await measureTiming(() => importConsents(store, parquet(files.consents), Date.now(), quiet));
  note('consents imported');
  // Bare DuckDB opens after this reading, so that its memory does not count as the Vault's.
  const importPeakBytes = peakBytes();

  const bare = await BareDuckDb.open(join(folder, 'bare.db'), THREADS);
  const copied = await measureTiming(() => bare.run(`CREATE TABLE records AS FROM '${files.records}'`, 'CHECKPOINT'));
  const consentsCopied = await measureTiming(() =>
    bare.run(`CREATE TABLE consents AS FROM '${files.consents}'`, 'CHECKPOINT'),
  );
  const pairs: TimingPair[] = [
    { what: 'import records', count: records, vault: imported, bare: copied },
    { what: 'import consents', count: subjects, vault: consentsImported, bare: consentsCopied },
  ];

  await bare.run(...BARE_LEDGER);
  pairs.push(await timeFirstReservation(store, bare));
  note('snapshot cut');
  pairs.push(...(await timeSpending(store, bare)));
  pairs.push(...(await timeSubjectRights(store, bare)));
  await store.close();
  bare.close();
  pairs.push(await timeColdStart());
  return { pairs, importPeakBytes, peakBytes: peakBytes() };
};

try {
  console.log(JSON.stringify(await measure()));
} finally {
  await rm(folder, { recursive: true, force: true });
}
