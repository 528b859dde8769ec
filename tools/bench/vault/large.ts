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
const ask = (task: string) => ({
  task,
  submitter: 'x',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing' as const,
  ask: 10n,
  limit: 1_000_000n,
});
const quiet = (): void => undefined;
const note = (line: string): void => void process.stderr.write(`${line}\n`);
const pairs: TimingPair[] = [];
const peak = (): number => process.resourceUsage().maxRSS * 1024;
let importPeakBytes = 0;

const measure = async (): Promise<void> => {
  const files = await writeData(folder, records, subjects);
  note('data written');
  let store = await open();
  const parquet = (path: string): { readonly path: string; readonly format: 'parquet' } => ({
    path,
    format: 'parquet',
  });
  const imported = await measureTiming(() => importRecords(store, DOMAIN, parquet(files.records), quiet));
  note('records imported');
  const consentsImported = await measureTiming(() => importConsents(store, parquet(files.consents), Date.now(), quiet));
  note('consents imported');
  importPeakBytes = peak();
  const bare = await BareDuckDb.open(join(folder, 'bare.db'), THREADS);
  const copied = await measureTiming(() => bare.run(`CREATE TABLE records AS FROM '${files.records}'`, 'CHECKPOINT'));
  pairs.push({ what: 'import records', count: records, vault: imported, bare: copied });
  const consentsCopied = await measureTiming(() =>
    bare.run(`CREATE TABLE consents AS FROM '${files.consents}'`, 'CHECKPOINT'),
  );
  pairs.push({ what: 'import consents', count: subjects, vault: consentsImported, bare: consentsCopied });

  await bare.run(
    'CREATE TABLE reserved (task VARCHAR, subject VARCHAR)',
    'CREATE TABLE ledger AS SELECT subject, 0::BIGINT AS reserved, 0::BIGINT AS spent FROM consents',
  );
  const bareReserve = (task: string): Promise<void> =>
    bare.run(
      'BEGIN',
      `INSERT INTO reserved SELECT '${task}', subject FROM ledger WHERE reserved + spent + 10 <= 1000000`,
      `UPDATE ledger SET reserved = reserved + 10 WHERE subject IN (SELECT subject FROM reserved WHERE task = '${task}')`,
      'COMMIT',
    );
  const cold = await measureTiming(() => store.reserve(ask('cold')));
  const snapshotBare = join(folder, 'bare.parquet');
  const coldBare = await measureTiming(() =>
    bare.run(`COPY records TO '${snapshotBare}' (FORMAT parquet, COMPRESSION zstd)`),
  );
  pairs.push({
    what: 'first reservation, which cuts the snapshot; beside the snapshot’s COPY',
    count: 1,
    vault: cold,
    bare: coldBare,
  });
  note('snapshot cut');
  const warm = await measureTiming(() => store.reserve(ask('warm')));
  pairs.push({
    what: 'reserve all subjects, snapshot there',
    count: subjects,
    vault: warm,
    bare: await measureTiming(() => bareReserve('warm')),
  });
  const commit = await measureTiming(() => store.commit('warm', 10n, 1n));
  const bareCommit = await measureTiming(() =>
    bare.run(
      "UPDATE ledger SET reserved = reserved - 10, spent = spent + 10 WHERE subject IN (SELECT subject FROM reserved WHERE task = 'warm')",
    ),
  );
  pairs.push({ what: 'commit all subjects', count: subjects, vault: commit, bare: bareCommit });

  const revoked = await bestOf(3, () =>
    store.consent({ subject: 'household-1', usage: 'marketing', state: 'revoked', time: Date.now() }),
  );
  const bareRevoked = await bestOf(3, () =>
    bare.run("INSERT INTO consents VALUES ('household-1', 'marketing', 'revoked', now())"),
  );
  pairs.push({ what: 'revoke, durably', count: 1, vault: revoked, bare: bareRevoked });
  const refreshed = await measureTiming(() => store.refresh('cold'));
  pairs.push({ what: 'the running task without them: a shorter list', count: 1, vault: refreshed });
  const erased = await measureTiming(() => store.erase('household-2'));
  const bareErased = await measureTiming(() => bare.run("DELETE FROM records WHERE subject = 'household-2'"));
  pairs.push({ what: 'erase a subject', count: 1, vault: erased, bare: bareErased });

  await store.close();
  bare.close();
  const started = await measureTiming(async () => {
    store = await open();
    await store.unfinished();
  });
  const reopened = await measureTiming(async () => {
    const again = await BareDuckDb.open(join(folder, 'bare.db'), THREADS);
    await again.run('SELECT count(*) FROM ledger');
    again.close();
  });
  pairs.push({ what: 'cold start', count: 1, vault: started, bare: reopened });
  await store.close();
};
try {
  await measure();
  console.log(JSON.stringify({ pairs, importPeakBytes, peakBytes: peak() }));
} finally {
  await rm(folder, { recursive: true, force: true });
}
