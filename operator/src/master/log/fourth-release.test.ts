/** A master opens the volume that the fourth release left in `testing/fourth-release` (X1, T9). */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { hex, leafFault, utf8 } from '@scs/protocol/core';
import { committeeOf, decodeBlock, decodeGenesisFile } from '@scs/protocol/log';
import { encodeLogged, replayNext, replayStart } from '@scs/protocol/rules';
import { aggregateCommand, readyCommand } from '@scs/protocol/testing/statements.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { viewNow } from '../forgetting/archive-batches.ts';
import { loneMaster } from '../forgetting/testing/lone-master.ts';
import { memoryCluster } from '../forgetting/testing/memory-cluster.ts';
import { openStorage } from '../storage.ts';

const ROOT = '0995e6df2569e0aba454ced978eff843a41555bb3a8068169caa6e812126a96f';
const FILED = '2b0208da837911c49151e97c3ffb3c15';
const UNFILED = '1a72c87b6fcd242988eb37951a12c517';
const KEPT = 'dfb73396eb602f0355600e2e12b2e822';
const RUNNING = '013cae443851f938cd951c4f376324a8';

const folder = mkdtempSync(join(tmpdir(), 'scs-fourth-release-'));
cpSync(join(import.meta.dirname, 'testing', 'fourth-release'), folder, { recursive: true });
writeFileSync(join(folder, 'log.db'), zstdDecompressSync(readFileSync(join(folder, 'log.db.zst'))));
const world = new World(decodeGenesisFile(readFileSync(join(folder, 'genesis.bin'))));
const committee = committeeOf(world.genesis);
const storage = openStorage({ folder, genesis: world.genesisDigest, committee, master: 0 });
const clock = fakeClock(decodeBlock(storage.disk.last()!.bytes).time + 1_000);
const { log } = loneMaster({ world, ...storage, cluster: memoryCluster(new Map()), clock });
afterAll(() => {
  storage.disk.close();
  rmSync(folder, { recursive: true });
});

test('X1: the stored state is the one that the archived and the live blocks give', async () => {
  expect([log.height(), hex(log.state().root())]).toEqual([295n, ROOT]);
  expect(await storage.archive.reconcile()).toEqual({ adopted: [], dropped: [], missing: [] });
  let at = replayStart(world.genesis);
  for await (const { bytes, certificate } of storage.archive.blocks(1n)) {
    const step = replayNext(at, encodeLogged({ block: decodeBlock(bytes), certificate }), world);
    if (!step.ok) throw new Error(`block ${at.blocks + 1n}: ${step.fault.message}`);
    at = step.replayed;
  }
  expect([at.blocks, hex(at.state.root())]).toEqual([295n, ROOT]);
});

test('T9: forgotten tasks come back with their proofs, before and after their file is written', async () => {
  const keys = [FILED, UNFILED].map((uid) => `task/${uid}`);
  const expectRecalled = async (): Promise<void> => {
    const view = await storage.archiveBatches.recall(viewNow(log), keys);
    expect(keys.map((key) => leafFault(view.leaf(key)!, world.genesisDigest, committee))).toEqual([
      undefined,
      undefined,
    ]);
    const tasks = [FILED, UNFILED].map((uid) => view.state().must('task', uid));
    expect(tasks.map(({ name, state, parts }) => [name, state, parts.length])).toEqual([
      ['filed', 'completed', 9],
      ['unfiled', 'completed', 2],
    ]);
  };
  expect(keys.filter((key) => log.state().map.has(key))).toEqual([]);
  await expectRecalled();
  expect(await storage.archiveBatches.fileNext()).toBe(true);
  expect(readdirSync(join(folder, 'folds'))).toHaveLength(2);
  await expectRecalled();
});

test('the sealed results are there', async () => {
  expect(hex((await storage.results.get(`${FILED}.sealed`))!)).toBe(hex(utf8(`sealed result of ${FILED}`)));
  expect(storage.disk.blobTasks().toSorted()).toEqual([UNFILED, KEPT]);
});

test('a task that was under way gets its result', () => {
  const task = () => log.state().must('task', RUNNING);
  const host = task().aggregators![task().aggregator!]!;
  const { namespace } = log.state().must('actor', host).enterprise!;
  log.decideNext(readyCommand(world, task(), 'aggregator', host, namespace));
  log.decideNext(aggregateCommand(world, task(), host));
  expect(task().state).toBe('verifying');
});
