/**
 * Fills a Vault, and asks it at rest and while it changes. `node question.ts <records>` prints
 * JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DOMAIN } from '@scs/vault/testing/a-store.ts';
import { median } from '../figures.ts';
import { startRealGroup, type Asked } from './real-group.ts';
import { bytesBelow, Shop } from './shop.ts';
import { check, groupBare } from './truth.ts';

const records = Number(process.argv[2]);
const RUNS = 3;
/** 600 a minute. */
const REVOCATION_EVERY_MS = 100;
const SALES_PER_MINUTE = Math.min(100_000, records / 1000);
const DAY_MS = 86_400_000;
const LARGE_IMPORT = Math.min(records, 1_000_000);

const folder = await mkdtemp(join(tmpdir(), 'scs-living-bench-'));
/** The Vault's clock runs so far ahead. */
let skippedMs = 0;
const shop = await Shop.open(folder, () => Date.now() + skippedMs);
const { store } = shop;
const note = (line: string): void => void process.stderr.write(`${line}\n`);

/** The waits of revocations in milliseconds, by the work that the Vault did meanwhile. */
const acknowledgements: Record<string, number[]> = {};

/**
 * Revokes consents during `work`, and adds each wait to `waits`. The wait of a revocation counts
 * from when it was due, even if a busy Vault gets it later.
 */
const timeRevocations = async <T>(waits: number[], work: () => Promise<T>): Promise<T> => {
  const done = new AbortController();
  const revokeUntilDone = async (): Promise<void> => {
    for (let due = performance.now(); !done.signal.aborted; due += REVOCATION_EVERY_MS) {
      await sleep(Math.max(0, due - performance.now()));
      await shop.revoke();
      waits.push(performance.now() - due);
    }
  };
  const revoking = revokeUntilDone();
  try {
    return await work();
  } finally {
    done.abort();
    await revoking;
  }
};

const whileRevoking = <T>(during: string, work: () => Promise<T>): Promise<T> => {
  const waits: number[] = [];
  acknowledgements[during] = waits;
  return timeRevocations(waits, work);
};

const reserveAll = (task: string): Promise<unknown> =>
  store.reserve({ task, submitter: 'x', nonce: task, domain: DOMAIN, usage: 'analytics', ask: 1n, limit: 100n });
const repeated = async (ask: () => Promise<Asked>): Promise<readonly Asked[]> => {
  const runs: Asked[] = [];
  while (runs.length < RUNS) runs.push(await ask());
  return runs;
};

const revokeDuringHeavyWrites = async (): Promise<void> => {
  await whileRevoking('a large import of new households', () => shop.sellToNewcomers(LARGE_IMPORT));
  await whileRevoking('an import of consents, and a first reservation over them', async () => {
    await shop.grant('analytics', 0, Math.min(shop.households, 1_000_000));
    await reserveAll('first of its usage');
  });
  await whileRevoking('erasures, and the compaction that purges them', async () => {
    for (let i = 0; i < 5; i++) await store.erase(shop.nextHousehold());
    await store.compact();
    skippedMs += DAY_MS;
    await store.compact();
    await store.cleanUp();
  });
};

type PeakBytes = Readonly<Record<'vault' | 'sidecar' | 'executor', number>>;

const peakMemory = (allRuns: readonly Asked[]): PeakBytes => ({
  vault: process.resourceUsage().maxRSS * 1024,
  sidecar: Math.max(...allRuns.map(({ sidecarPeakBytes }) => sidecarPeakBytes)),
  executor: Math.max(...allRuns.map(({ executorPeakBytes }) => executorPeakBytes)),
});

export interface QuestionFigures {
  readonly records: number;
  readonly households: number;
  readonly volumeBytes: number;
  readonly segmentBytes: number;
  readonly firstMs: number;
  readonly atRestMs: number;
  readonly changingMs: number;
  /** The CPU time of sidecar and executor. All other times are elapsed times. */
  readonly enclaveMs: number;
  readonly bareMs: number;
  readonly acknowledgements: Record<string, number[]>;
  readonly acknowledgedAtRest: number[];
  readonly peaks: PeakBytes;
}

const measure = async (): Promise<QuestionFigures> => {
  await shop.fill(records);
  await store.compact();
  const sizes = {
    volumeBytes: await bytesBelow(join(folder, 'data')),
    segmentBytes: await bytesBelow(store.folders.sealed),
  };
  note('segments cut');

  await using group = await startRealGroup(store, folder);
  const first = await group.ask();
  const atRest = await repeated(() => group.ask());
  await check(store, atRest.at(-1)!);
  note('asked at rest');

  const changing = await whileRevoking('questions, each after an import', () =>
    repeated(() => shop.sell(SALES_PER_MINUTE).then(() => group.ask())),
  );
  await check(store, changing.at(-1)!);
  note('asked under change');

  const acknowledgedAtRest: number[] = [];
  await timeRevocations(acknowledgedAtRest, () => sleep(2000));
  await revokeDuringHeavyWrites();
  const peaks = peakMemory([first, ...atRest, ...changing]);
  return {
    records,
    households: shop.households,
    ...sizes,
    firstMs: first.wallMs,
    atRestMs: median(atRest.map(({ wallMs }) => wallMs)),
    changingMs: median(changing.map(({ wallMs }) => wallMs)),
    enclaveMs: median(atRest.map(({ enclaveMs }) => enclaveMs)),
    bareMs: (await groupBare(shop, atRest[0]!, RUNS)).wallMs,
    acknowledgements,
    acknowledgedAtRest,
    peaks,
  };
};

try {
  console.log(JSON.stringify(await measure()));
} finally {
  await shop.close();
  await rm(folder, { recursive: true, force: true });
}
