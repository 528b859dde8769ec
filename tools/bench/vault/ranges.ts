/** The Vault's checks while a slice reads a snapshot of many ranges, beside the last release's. */
import * as dealing from '@scs/vault/internal/tasks/ranges/range-dealer.ts';
import * as reading from '@scs/vault/internal/tasks/ranges/read-range.ts';
import * as stores from '@scs/vault/testing/a-store.ts';
import { repeatSegment } from '@scs/vault/testing/many-ranges.ts';
import { LEFT_OUT, median, seconds, times } from '../figures.ts';
import { importReleased, LAST_RELEASE } from '../last-release.ts';
import { processorMs } from '../machine.ts';
import type { BenchReport } from '../report.ts';

type Release = typeof dealing & typeof reading & typeof stores;

const SEGMENTS = 6;

const lastRelease = async (): Promise<Release | undefined> => {
  const dealer = await importReleased<typeof dealing>('vault/src/tasks/ranges/range-dealer.ts');
  const reader = await importReleased<typeof reading>('vault/src/tasks/ranges/read-range.ts');
  const store = await importReleased<typeof stores>('vault/src/testing/a-store.ts');
  return dealer && reader && store && { ...dealer, ...reader, ...store };
};

/** Returns the CPU time for all ranges. */
const checkingMs = async (release: Release, ranges: number): Promise<number> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder } = cleanup.adopt(await release.aFolder(), ({ remove }) => remove());
  let store = await release.openStore(folder);
  cleanup.defer(() => store.close());
  const snapshotFor = async (task: string): ReturnType<typeof store.snapshotOf> => {
    await store.reserve({
      task,
      nonce: task,
      submitter: 'x',
      domain: release.DOMAIN,
      usage: 'marketing',
      ask: 1n,
      limit: 9n,
    });
    return store.snapshotOf((await store.reservation(task))!);
  };
  await release.fill(store, ['ann'].map(release.bought), ['ann'].map(release.granted));
  await repeatSegment(store, (await snapshotFor('first')).ranges[0]!.segments[0]!, ranges, SEGMENTS);
  await store.close();
  store = await release.openStore(folder);
  const request = { task: 'timed', snapshot: (await snapshotFor('timed')).commitment, lead: 'lead' };
  const dealer = new release.RangeDealer();

  const began = processorMs();
  for (let range = 0; range < ranges; range++) {
    const listed = await release.rangesOfTask(store, request);
    const dealt = await dealer.claim({ ...request, sealKey: 'lead', counted: [], waitMs: 0 }, listed!.length);
    const read = await release.readRange(store, { ...request, range });
    if (dealt.range !== range || 'code' in read) throw new Error(`range ${range} was not served`);
    if (await release.rangesOfTask(store, request)) dealer.handIn({ ...request, sum: new Uint8Array(1) });
  }
  return processorMs() - began;
};

export const checkingRanges = async (
  counts: readonly number[],
  runs: number,
  hasPeers: boolean,
): Promise<BenchReport> => {
  const released = hasPeers ? await lastRelease() : undefined;
  const rows: string[][] = [];
  for (const ranges of counts) {
    const now: number[] = [];
    const before: number[] = [];
    for (let run = 0; run < runs; run++) {
      now.push(await checkingMs({ ...dealing, ...reading, ...stores }, ranges));
      if (released) before.push(await checkingMs(released, ranges));
    }
    const compared = released ? [seconds(median(before)), times(median(now), median(before))] : [LEFT_OUT, LEFT_OUT];
    rows.push([ranges.toLocaleString('en'), seconds(median(now)), ...compared]);
  }
  return {
    name: 'ranges',
    work: [
      `A real store checks the claim, the read and the sum of each range, without the network or the files' bytes. A range has ${SEGMENTS} segments. ` +
        `CPU time, the median of ${runs} turns.`,
    ],
    tables: [{ head: ['ranges', 'this release', LAST_RELEASE.name, 'ratio'], rows }],
  };
};
