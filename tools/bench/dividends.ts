/** One epoch's dividends in a real store, where each subject is a producer, and their proofs. */
import { hash } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { encodeCanonical, hex, type CertifiedLeaf } from '@scs/protocol/core';
import { dividendLeaf, rootFromPath } from '@scs/protocol/economy';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { Dividends, type DividendsOptions } from '@scs/vault/internal/dividends/dividends.ts';
import { saveTaskShare } from '@scs/vault/internal/store/dividends/tables.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aFolder, copiedIn, DOMAIN, openStore, parquetOf } from '@scs/vault/testing/a-store.ts';
import { step } from '../scripts/host/progress.ts';
import { digits, mebibytes, median, milliseconds, quantile, seconds } from './figures.ts';
import type { BenchReport } from './report.ts';
import { measureTiming, type Timing } from './vault/measure.ts';

const TASKS = 10;
const SHARE = 10n ** 9n;
const PROOFS = 200;
/** The depth of the tree that the proofs are checked against. */
const TREE_DEPTH = 21;
/** An inner node of a tree hashes a tag and its two children. */
const TREE_NODE_BYTES = 65;
const NS_PER_MS = 1e6;

const accountOf = (i: number): string => `0x${hash('sha256', String(i), 'hex')}`;

/** Imports the producers' records, and charges all of them for each task. */
const fill = async (store: VaultStore, producers: number): Promise<void> => {
  const fileOf = async (columns: string) => ({
    path: await parquetOf(store, `SELECT 'person-' || i AS subject, ${columns} FROM range(${producers}) t(i)`),
    format: 'parquet' as const,
  });
  const records = await fileOf(`DATE '2017-11-01' AS "purchase.day", 'COFFEE' AS "purchase.commodity",
    '25-34' AS "household.age", '0x' || sha256(i::VARCHAR) AS producer`);
  await importRecords(store, DOMAIN, records, () => undefined);
  const consents = await fileOf("'marketing' AS usage, 'granted' AS state, TIMESTAMPTZ '2024-01-01 00:00:00Z' AS time");
  await importConsents(store, consents, Date.now(), () => undefined);
  for (let i = 0; i < TASKS; i++) {
    const task = `task-${i}`;
    await store.reserve({ task, submitter: 'x', nonce: task, domain: DOMAIN, usage: 'marketing', ask: 1n, limit: 99n });
    await store.commit(task, 1n, 1n);
    await store.database.write((sql) => saveTaskShare(sql, { task, epoch: 0, share: SHARE }));
  }
};

/** Stands in for the masters, with a fixed pot that takes the first root. */
const mastersWithPot = (vault: string): { masters: DividendsOptions['masters']; pot: Record<string, unknown> } => {
  const amount = SHARE * BigInt(TASKS);
  const pot: Record<string, unknown> = { epoch: 0, vault, amount, total: amount };
  const masters: DividendsOptions['masters'] = {
    getLeaf: async (key) => ({ key, value: hex(encodeCanonical(pot)) }) as CertifiedLeaf,
    submit: async (command) => {
      if (command.type === 'vault.dividends') Object.assign(pot, { root: command.statement.root, number: 1n });
      return { ok: true, height: 1n };
    },
  };
  return { masters, pot };
};

const timeProofs = async (vault: Dividends, producers: number, root: unknown): Promise<readonly Timing[]> => {
  const timings: Timing[] = [];
  for (let i = 0; i < PROOFS; i++) {
    // A prime stride spreads the proofs over the tree.
    const account = accountOf((i * 7919) % producers);
    const proves = async (): Promise<void> => {
      const { index, amount, path } = (await vault.earnedBy(account)).claims[0]!;
      const provenRoot = rootFromPath(index, 2 ** TREE_DEPTH, dividendLeaf({ account, amount }), path)!;
      if (hex(provenRoot) !== root) throw new Error(`the proof of ${account} does not give the root`);
    };
    timings.push(await measureTiming(proves));
  }
  return timings;
};

/** The baseline is the hashing that any tree needs: each leaf, and as many inner nodes. */
const bareHashes = async (producers: number): Promise<void> => {
  const node = new Uint8Array(TREE_NODE_BYTES);
  for (let i = 0; i < 2 * producers; i++) hash('sha3-256', node, 'binary');
};

const bytesIn = (folder: string): number =>
  readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);

const proofRow = (title: string, proofs: readonly Timing[], rank: number): string[] => {
  const cell = (values: readonly number[]): string => `${digits(quantile(values, rank))} ms`;
  return [title, cell(proofs.map(({ wallMs }) => wallMs)), cell(proofs.map(({ processorMs }) => processorMs))];
};

const timeEpoch = async (vault: Dividends): Promise<Timing & { readonly longestPauseMs: number }> => {
  const pauses = monitorEventLoopDelay();
  pauses.enable();
  const timing = await step('the epoch', () => measureTiming(() => vault.runOnce()));
  pauses.disable();
  return { ...timing, longestPauseMs: pauses.max / NS_PER_MS };
};

export const dividends = async (producers: number): Promise<BenchReport> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  cleanup.defer(remove);
  const writes: number[] = [];
  const onDuration = (name: string, ms: number): void => {
    if (name === 'accruals' || name === 'dividends') writes.push(ms);
  };
  const store = await openStore(folder, { ...copiedIn(folder), memoryLimitBytes: 1024 ** 3, threads: 2, onDuration });
  cleanup.defer(() => store.close());
  await step(`${digits(producers)} producers, charged ${TASKS} times`, () => fill(store, producers));
  const { masters, pot } = mastersWithPot(store.vault);
  const group = { masters, genesis: aGenesis(), genesisDigest: '00'.repeat(32) };
  const vault = new Dividends({ ...group, store, manifest: { sizeBand: 3 }, log: silent });

  const journalBefore = bytesIn(join(folder, 'copy'));
  const epoch = await timeEpoch(vault);
  const proofs = await step(`${PROOFS} proofs`, () => timeProofs(vault, producers, pot['root']));
  const bare = await measureTiming(() => bareHashes(producers));
  const journal = mebibytes(bytesIn(join(folder, 'copy')) - journalBefore);
  return {
    name: 'dividends',
    work: [
      `A real store with a copy of its journal, two threads and 1 GiB for DuckDB. Each subject is a producer with one record, and ${TASKS} tasks charged all of them. A stand-in for the masters fixes the pot. Each of ${PROOFS} proofs is signed, and checked against the root. The journal grew by ${journal}. The process took at most ${mebibytes(process.resourceUsage().maxRSS * 1024)}, the import included.`,
    ],
    tables: [
      {
        head: [`${producers.toLocaleString('en-US')} producers`, 'time', 'CPU time'],
        rows: [
          ['an epoch: amounts, tree, journal and root', seconds(epoch.wallMs), seconds(epoch.processorMs)],
          [`one of its ${writes.length} writes, median`, milliseconds(median(writes)), ''],
          ['the longest of them', milliseconds(Math.max(...writes)), ''],
          ['the longest pause of the event loop', milliseconds(epoch.longestPauseMs), ''],
          proofRow('a proof, median', proofs, 0.5),
          proofRow('a proof, 99 %', proofs, 0.99),
          ['bare SHA3 of a tree without blinding', seconds(bare.wallMs), seconds(bare.processorMs)],
        ],
      },
    ],
  };
};
