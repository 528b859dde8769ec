/** Tests that a master comes back from its bucket alone (X1). */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { hex } from '@scs/protocol/core';
import { committeeOf, encodeBlock } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { logOf } from '@scs/protocol/testing/log.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { CloudError } from '@scs/runtime/cloud';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { Bucket } from '../log/archive/bucket-store.ts';
import { LogBackup } from '../log/archive/log-backup.ts';
import type { StoredBlock } from '../log/storage/disk.ts';
import { loadState } from '../log/storage/load-state.ts';
import { openStorage } from '../storage.ts';
import { restoreFromBackup } from './restore.ts';

type Objects = Map<string, Uint8Array<ArrayBuffer>>;
const { signal } = new AbortController();
let world: World;
let log: readonly StoredBlock[];

const blocksOf = (group: World): StoredBlock[] =>
  logOf(group).map(({ block, certificate }) => ({ height: block.height, bytes: encodeBlock(block), certificate }));

beforeAll(() => {
  world = World.ready();
  world.runTo(world.submit(aTask()), 'completed');
  while (world.blocks.length < 270) world.observe();
  log = blocksOf(world);
});

const bucketIn =
  (objects: Objects) =>
  (prefix: string): Bucket => ({
    get: async (name) => objects.get(prefix + name) ?? Promise.reject(new CloudError('CloudMissing', name)),
    put: async (name, chunks) => void objects.set(prefix + name, Uint8Array.from(await buffer(Readable.from(chunks)))),
    remove: async (name) => void objects.delete(prefix + name),
    async *list() {
      for (const name of [...objects.keys()].toSorted())
        if (name.startsWith(prefix)) yield { name: name.slice(prefix.length), bytes: 0, etag: '' };
    },
  });

const aMaster = (objects: Objects, blocks: readonly StoredBlock[] = [], { genesis, genesisDigest } = world) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-restore-'));
  const place = { folder, genesis: genesisDigest, committee: committeeOf(genesis), master: 0 };
  const storage = openStorage({ ...place, bucketAt: bucketIn(objects) });
  onTestFinished(() => {
    storage.disk.close();
    rmSync(folder, { recursive: true });
  });
  const append = (more: readonly StoredBlock[]) => more.forEach((block) => storage.disk.append(block, []));
  append(blocks);
  const restore = () => restoreFromBackup({ ...storage, genesis, genesisDigest, liveBlocks: 10, logger: silent });
  return { ...storage, backup: storage.backup!, append, restore };
};
const heightIn = async (backup: LogBackup): Promise<bigint | undefined> =>
  (await Array.fromAsync(backup.blocksAbove(0n))).flat().at(-1)?.height;

test('X1: a master that has lost its volume gets the certified state and every block from its bucket', async () => {
  const objects: Objects = new Map();
  const lost = aMaster(objects);
  for (const [from, until] of [
    [0, 3],
    [3, 260],
    [260, log.length],
  ]) {
    lost.append(log.slice(from, until));
    await lost.backup.send(signal);
  }
  expect(objects.size).toBe(2);

  const restored = aMaster(objects);
  await restored.restore();
  await restored.restore();
  expect(hex(loadState(restored.disk)!.root())).toBe(log.at(-1)!.certificate.head.stateRoot);
  expect(await Array.fromAsync(restored.archive.blocks(1n))).toEqual(log);
  expect(restored.archive.live()).toBe(257n);
});

test('X1: a master on an older volume does not shorten its backup, and a gap counts as unsent', async () => {
  const objects: Objects = new Map();
  await aMaster(objects, log.slice(0, 20)).backup.send(signal);
  const older = aMaster(objects, log.slice(0, 5));
  await older.backup.send(signal);
  expect([await heightIn(older.backup), older.backup.unsent()]).toEqual([20n, 0]);
  older.append(log.slice(30, 32));
  await older.backup.send(signal);
  expect([await heightIn(older.backup), older.backup.unsent()]).toEqual([20n, 1]);
  older.append(log.slice(5, 30));
  await older.backup.send(signal);
  expect([await heightIn(older.backup), older.backup.unsent()]).toEqual([32n, 0]);
});

test('X1: two groups in one bucket each keep a whole backup', async () => {
  const objects: Objects = new Map();
  await aMaster(objects, log).backup.send(signal);
  const later = World.ready(aGenesis({ name: 'later' }));
  await aMaster(objects, blocksOf(later), later).backup.send(signal);
  for (const group of [world, later])
    expect(await heightIn(aMaster(objects, [], group).backup)).toBe(blocksOf(group).at(-1)!.height);
});

test('X1: masters that began anew without a restore say so, and leave the backup alone', async () => {
  const objects: Objects = new Map();
  await aMaster(objects, log.slice(0, 20)).backup.send(signal);
  const before = new Map(objects);
  const anew = new World(world.genesis);
  anew.time += 1_000;
  anew.observe();
  const { backup } = aMaster(objects, blocksOf(anew));
  await expect(backup.send(signal)).rejects.toThrow('masters.restore');
  expect([backup.unsent(), objects]).toEqual([1, before]);
});

test('X1: after a recovery, the abandoned blocks are not restored', async () => {
  const objects: Objects = new Map();
  const { backup, archive } = aMaster(objects, log.slice(0, 20));
  await backup.send(signal);
  const first = committeeOf(world.genesis);
  const committee = { ...first, generation: 1n, former: [{ ...first, last: 12n }] };
  const later = new LogBackup({ archive, bucketAt: bucketIn(objects), genesis: world.genesisDigest, committee });
  expect(await heightIn(later)).toBe(12n);
});

test('X1: a restore takes no block without its certificate, and no empty bucket for a backup', async () => {
  const objects: Objects = new Map();
  await expect(aMaster(objects).restore()).rejects.toThrow('no backup of this master');
  const forged = { ...log[0]!, certificate: { ...log[0]!.certificate, votes: [] } };
  await aMaster(objects, [forged]).backup.send(signal);
  await expect(aMaster(objects).restore()).rejects.toMatchObject({ code: 'CertificateInvalid' });
});
