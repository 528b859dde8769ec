/**
 * Masters that go on from an old backup find Tasks that were completed in blocks they have lost
 * (rule N9). The Vaults have spent budget on those results, so the masters leave such Tasks alone.
 */
import { committeeIn, digestFault } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskObject } from '../task-objects.ts';
import { leafOf, provedEntryDigest } from './compare-status.ts';

interface Group {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
}

/**
 * Whether a Task that the log lacks has a final status with a valid proof. One master can write a
 * status, but can't forge its proof.
 */
export const hasEndedInLostBlock = ({ metadata, status }: TaskObject, { genesis, genesisDigest }: Group): boolean => {
  const { state, proof } = status ?? {};
  if (genesis.chain || !state || !isTerminal(state) || proof?.key !== `task/${metadata.uid}`) return false;
  const entry = provedEntryDigest(proof);
  const signers = committeeIn(committeeOf(genesis), BigInt(proof.head.generation));
  return entry !== undefined && signers !== undefined && !digestFault(leafOf(proof, entry), genesisDigest, signers);
};
