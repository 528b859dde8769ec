/** Lets one Vault grow, and asks it at each size. `node size.ts <records>...` prints JSON. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { measureTiming } from '../vault/measure.ts';
import { startRealGroup, type Asked } from './real-group.ts';
import { bytesBelow, Shop } from './shop.ts';
import { check, groupBare } from './truth.ts';

/**
 * All times are CPU times. `recordsMs` and `consentsMs` measure imports, and `cutMs` the writing of
 * the sealed files (segments) that tasks read. These three are totals since the Vault was empty.
 */
export interface SizeFigures {
  readonly records: number;
  readonly households: number;
  readonly recordsMs: number;
  readonly consentsMs: number;
  readonly cutMs: number;
  readonly questionMs: number;
  readonly bareMs: number;
  readonly volumeBytes: number;
  readonly peaks: Readonly<Record<'vault' | 'sidecar' | 'executor', number>>;
}
type Step = Omit<SizeFigures, 'bareMs'> & { readonly asked: Asked };

await using cleanup = new AsyncDisposableStack();
const folder = await mkdtemp(join(tmpdir(), 'scs-size-bench-'));
cleanup.defer(() => rm(folder, { recursive: true, force: true }));
const shop = await Shop.open(folder, Date.now);
cleanup.defer(() => shop.close());
const group = cleanup.use(await startRealGroup(shop.store, folder));

const growTo = async (records: number, before: Step | undefined): Promise<Step> => {
  const { ofRecords, ofConsents } = await shop.fill(records);
  const cut = await measureTiming(() => shop.store.compact());
  // The first question also lists who consents.
  if (!before) await group.ask();
  const asked = await group.ask();
  const questionMs = asked.vaultMs + asked.enclaveMs;
  await check(shop.store, asked);
  return {
    records,
    households: shop.households,
    recordsMs: (before?.recordsMs ?? 0) + ofRecords.processorMs,
    consentsMs: (before?.consentsMs ?? 0) + ofConsents.processorMs,
    cutMs: (before?.cutMs ?? 0) + cut.processorMs,
    questionMs,
    volumeBytes: await bytesBelow(join(folder, 'data')),
    peaks: {
      vault: process.resourceUsage().maxRSS * 1024,
      sidecar: asked.sidecarPeakBytes,
      executor: asked.executorPeakBytes,
    },
    asked,
  };
};

const steps: Step[] = [];
for (const records of process.argv.slice(2).map(Number)) {
  steps.push(await growTo(records, steps.at(-1)));
  process.stderr.write(
    `asked ${records} records, with at most ${Math.round(steps.at(-1)!.peaks.vault / 2 ** 20)} MiB\n`,
  );
}
// The bare engine comes last, so that its memory does not count as the Vault's.
const figures: SizeFigures[] = [];
for (const { asked, ...step } of steps)
  figures.push({ ...step, bareMs: (await groupBare(shop, asked, 1)).processorMs });
console.log(JSON.stringify(figures));
