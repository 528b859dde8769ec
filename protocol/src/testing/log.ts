/** Converts a world's blocks to the log that masters exchange, for tests. */
import { headOf, type Block } from '../log/block.ts';
import { decideMessage, type Certificate, type CertifiedLeaf, type Head } from '../core/certificate.ts';
import { hex } from '../core/encoding/bytes.ts';
import { sign } from '../core/keys.ts';
import { applyBlock } from '../rules/apply.ts';
import { initialState } from '../rules/genesis-state.ts';
import type { LoggedBlock } from '../rules/replay.ts';
import { masterKey } from './keys.ts';
import type { World } from './world.ts';

/** Masters 0 and 2 certify each block. */
export const logOf = (world: World): LoggedBlock[] => {
  let state = initialState(world.genesis);
  return world.blocks.map((block) => {
    const applied = applyBlock(state, block, world);
    if (!applied.ok) throw new Error(applied.fault.message);
    state = applied.state;
    return { block, certificate: certified(world, block, hex(state.root())) };
  });
};

export const certificateOf = (head: Head): Certificate => ({
  head,
  votes: [0, 2].map((master) => ({ master, signature: sign(masterKey(master).seed, decideMessage(head)) })),
});
export const certified = (world: World, block: Block, stateRoot: string): Certificate =>
  certificateOf(headOf(block, world.genesisDigest, stateRoot));

/** A leaf of the state as it is certified at the world's height. The leaf must exist. */
export const certifiedLeaf = ({ state, genesisDigest: genesis }: World, key: string): CertifiedLeaf => {
  const { height, block } = state.must('meta');
  return {
    key,
    value: hex(state.map.get(key)!),
    siblings: state.map.prove(key)!.siblings.map(hex),
    certificate: certificateOf({ genesis, generation: 0n, height, stateRoot: hex(state.root()), block }),
  };
};
