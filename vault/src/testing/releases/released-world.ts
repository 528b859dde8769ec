/** For tests: the masters of a release's Vault, from the log that they decided. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { decodeCanonical } from '@scs/protocol/core';
import { decodeGenesis } from '@scs/protocol/governance';
import type { Block } from '@scs/protocol/log';
import { applyBlock } from '@scs/protocol/rules';
import { World } from '@scs/protocol/testing/world.ts';

const replay = (log: string): World => {
  const [genesis, ...lines] = gunzipSync(readFileSync(log)).toString('utf8').trimEnd().split('\n');
  const world = new World(decodeGenesis(Buffer.from(genesis!)));
  for (const line of lines) {
    const { block } = decodeCanonical(Buffer.from(line)) as { block: Block };
    const applied = applyBlock(world.state, block, world);
    if (!applied.ok) throw new Error(`block ${block.height}: ${applied.fault.message}`);
    world.state = applied.state;
    world.blocks.push(block);
  }
  return world;
};
const replays = new Map<string, World>();

/** Returns the masters as they stood at the end of the log in that file, with their clock set. */
export const worldAfter = (log: string, time: number): World => {
  const replayed = replays.get(log) ?? replay(log);
  replays.set(log, replayed);
  const world = new World(replayed.genesis);
  world.state = replayed.state;
  world.blocks.push(...replayed.blocks);
  world.time = time;
  return world;
};
