/** The tests that the volume of a master of each release passes (X1, T9). */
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
import { MemoryCluster } from '../../../kube/testing/memory-cluster.ts';
import { viewNow } from '../../forgetting/archive-batches.ts';
import { loneMaster, type LoneLog } from '../../forgetting/testing/lone-master.ts';
import { openStorage } from '../../storage.ts';

export interface ReleasedVolume {
  /** The folder beside this file. Its README says what the tasks are. */
  readonly name: string;
  readonly height: bigint;
  readonly root: string;
  readonly uids: Readonly<Record<'filed' | 'unfiled' | 'kept' | 'running', string>>;
}

/** Opens a copy of the volume, and registers its tests. The caller may add more. */
export const testReleasedVolume = ({ name, height, root, uids }: ReleasedVolume): { world: World; log: LoneLog } => {
  const folder = mkdtempSync(join(tmpdir(), `scs-${name}-`));
  cpSync(join(import.meta.dirname, name), folder, { recursive: true });
  writeFileSync(join(folder, 'log.db'), zstdDecompressSync(readFileSync(join(folder, 'log.db.zst'))));
  const world = new World(decodeGenesisFile(readFileSync(join(folder, 'genesis.bin'))));
  const committee = committeeOf(world.genesis);
  const storage = openStorage({ folder, genesis: world.genesisDigest, committee, master: 0 });
  const clock = fakeClock(decodeBlock(storage.disk.last()!.bytes).time + 1_000);
  const { log } = loneMaster({ world, ...storage, cluster: new MemoryCluster(), clock });
  afterAll(() => {
    storage.disk.close();
    rmSync(folder, { recursive: true });
  });

  test('X1: the stored state is the one that the archived and the live blocks give', async () => {
    expect([log.height(), hex(log.state().root())]).toEqual([height, root]);
    expect(await storage.archive.reconcile()).toEqual({ adopted: [], dropped: [], missing: [] });
    let at = replayStart(world.genesis);
    for await (const { bytes, certificate } of storage.archive.blocks(1n)) {
      const step = replayNext(at, encodeLogged({ block: decodeBlock(bytes), certificate }), world);
      if (!step.ok) throw new Error(`block ${at.blocks + 1n}: ${step.fault.message}`);
      at = step.replayed;
    }
    expect([at.blocks, hex(at.state.root())]).toEqual([height, root]);
  });

  test('T9: forgotten tasks come back with their proofs, before and after their file is written', async () => {
    const keys = [uids.filed, uids.unfiled].map((uid) => `task/${uid}`);
    const expectRecalled = async (): Promise<void> => {
      const view = await storage.archiveBatches.recall(viewNow(log), keys);
      expect(keys.map((key) => leafFault(view.leaf(key)!, world.genesisDigest, committee))).toEqual([
        undefined,
        undefined,
      ]);
      const tasks = [uids.filed, uids.unfiled].map((uid) => view.state().must('task', uid));
      expect(tasks.map((task) => [task.name, task.state, task.parts.length])).toEqual([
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
    expect(hex((await storage.results.get(`${uids.filed}.sealed`))!)).toBe(hex(utf8(`sealed result of ${uids.filed}`)));
    expect(storage.disk.blobTasks().toSorted()).toEqual([uids.unfiled, uids.kept].toSorted());
  });

  test('a task that was under way gets its result', () => {
    const task = () => log.state().must('task', uids.running);
    const host = task().aggregators![task().aggregator!]!;
    const { namespace } = log.state().must('actor', host).enterprise!;
    log.decideNext(readyCommand(world, task(), 'aggregator', host, namespace));
    log.decideNext(aggregateCommand(world, task(), host));
    expect(task().state).toBe('verifying');
  });

  return { world, log };
};
