/**
 * Fakes the masters' rules, so that each block adds `BATCH` settled tasks to the state. The tasks
 * are copies of `original`, which went through the real rules in a `World`, a group in memory.
 */
import { hex } from '@scs/protocol/core';
import { batchKey, decodeBatch, encodeBatch, encodeSettlementLeaf, listRoot } from '@scs/protocol/economy';
import type { Block } from '@scs/protocol/log';
import { addDue, Draft, settlementLeafOf, SLOT_MS } from '@scs/protocol/rules';
import { envelopeKey } from '@scs/protocol/task';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import type { Rules } from '@scs/operator/internal/master/log/rules-port.ts';
import { rulesOf } from '@scs/operator/internal/master/rules.ts';

export const BATCH = 100;
export const world = World.ready();
export const original = world.runTo(world.submit(aTask()), 'completed');

/** The uids of the tasks that the block at `height` settles. Each is its task's name, too. */
export const uidsAt = (height: bigint): string[] =>
  Array.from({ length: BATCH }, (_, i) => `${height}-${i}`.padStart(36, '0'));

const evidence = world.blocks
  .flatMap(({ commands }) => commands)
  .find((command) => command.type === 'aggregate.evidence')!;
/** Fakes the block at `height`, with a copy of the aggregator's evidence for each of its tasks. */
export const evidenceAt = (height: bigint): Block => ({
  ...world.blocks[0]!,
  commands: uidsAt(height).map((task) => ({ ...evidence, task })),
});

const leaf = encodeSettlementLeaf(settlementLeafOf(original));
const batch = {
  ...decodeBatch(world.state.map.get(batchKey(1n))!),
  tasksRoot: hex(listRoot(uidsAt(0n).map(() => leaf))),
};

/**
 * These rules ignore a block's commands. They write what settled tasks leave behind: each task's
 * record, envelope and nonce, and one settlement batch, whose number is the block's height.
 */
export const copyingRules: Rules = {
  ...rulesOf(world.genesis, world.genesisDigest),
  applyBlock: (state, { height }) => {
    const draft = new Draft(state);
    const tasks = uidsAt(height);
    const history = original.history.map((entry) => ({ ...entry, height }));
    for (const [i, uid] of tasks.entries()) {
      draft.put('task', uid, { ...original, uid, name: uid, history, batch: height });
      draft.putRaw(envelopeKey(uid), Uint8Array.from(world.state.map.get(envelopeKey(original.uid))!));
      const nonce = `${original.spec.submitter}/${uid}`;
      const expiry = original.finalDeadline + (Number(height) * BATCH + i) * SLOT_MS;
      draft.put('nonce', nonce, { expiry });
      addDue(draft, expiry, `nonce/${nonce}`);
    }
    draft.putRaw(batchKey(height), encodeBatch({ ...batch, number: height }));
    draft.put('settlement', String(height), { ...world.state.must('settlement', '1'), number: height, tasks });
    return { ok: true, state: draft.state };
  },
};
