/** Kills a Vault at every step of a compaction. Nothing is lost, and nothing is left (A2, H5). */
import { execFile } from 'node:child_process';
import { cp, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { aFolder, bought, DOMAIN, fill, granted, openStore } from '../../testing/a-store.ts';
import { snapshotRows } from '../../testing/store-contents.ts';
import { allSegments } from './segment-rows.ts';

const rangeLimits = { rows: 8, bytes: 2 ** 20 };
const child = new URL('../../testing/children/compaction-child.ts', import.meta.url).pathname;
const ask = (task: string) => ({
  task,
  submitter: 'x',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing' as const,
  ask: 1n,
  limit: 100n,
});

test('A2, H5: a released task keeps its snapshot, and the next one gets all records', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const template = await openStore(join(folder, 'template'), { rangeLimits });
  const people = ['ann', 'bob', 'cem', 'dan', 'eve', 'fay'];
  await fill(template, people.map(bought), people.map(granted));
  await template.reserve(ask('released'));
  await template.commit('released', 1n, 1n);
  const released = (await template.reservation('released'))!;
  const inputs = [await snapshotRows(template, released.snapshot), await template.eligible(released)];
  // The compaction must cut these changes, and then merge them into two ranges.
  await template.erase('ann');
  await fill(
    template,
    people.slice(1).map((name) => ({ ...bought(name), commodity: 'tea' })),
    [],
  );
  await template.close();

  const compact = async (killAt: number): Promise<string> => {
    await cp(join(folder, 'template'), join(folder, String(killAt)), { recursive: true });
    return (await promisify(execFile)(process.execPath, [child, join(folder, String(killAt)), String(killAt)])).stdout;
  };
  const steps = JSON.parse(await compact(0)) as string[];
  const twoSegments = ['segment:sealed', 'segment:sealed', 'segments:uncommitted', 'segments:after'];
  expect(steps).toEqual([...twoSegments, ...twoSegments]);
  for (let killAt = 1; killAt <= steps.length; killAt++) {
    await expect(compact(killAt)).rejects.toMatchObject({ signal: 'SIGKILL' });
    const store = await openStore(join(folder, String(killAt)), { rangeLimits });
    expect(await store.reservation('released')).toEqual(released);
    expect([await snapshotRows(store, released.snapshot), await store.eligible(released)]).toEqual(inputs);
    expect(await readdir(store.folders.sealed)).toHaveLength((await store.database.read(allSegments)).length);
    expect(await readdir(store.folders.scratch)).toEqual([]);
    await store.reserve(ask('next'));
    expect(await snapshotRows(store, (await store.reservation('next'))!.snapshot)).toHaveLength(10);
    await store.close();
  }
});
