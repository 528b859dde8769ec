/** The root and the chips of simulated enclaves (rule A4). */
import { chipStatement, type SimulatedChip } from '../../attestation/simulated-enclave.ts';
import { concat, fromHex, hex } from '../../core/encoding/bytes.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import { publicKeyOf, sign } from '../../core/keys.ts';

interface SimulatedRoot {
  readonly seed: string;
  /** The value of `genesis.enclave.root`. */
  readonly publicKey: string;
}

/** `seed` is 32 bytes in hex. */
export const simulatedRoot = (seed: string): SimulatedRoot => ({ seed, publicKey: publicKeyOf(seed) });

/** Derives one machine's chip key and ID from `seed`, which is 32 bytes in hex. */
export const makeChip = (root: SimulatedRoot, seed: string): SimulatedChip => {
  const chipId = hex(concat(taggedHash('SCS::chip-id/0', fromHex(seed)), taggedHash('SCS::chip-id/1', fromHex(seed))));
  return { chipId, seed, certificate: sign(root.seed, chipStatement(chipId, publicKeyOf(seed))) };
};
