/** An API server's answers about what an escrow paid for. Their proofs prove nothing. */
import { encodeCanonical, hex } from '@scs/protocol/core';

const DIGEST = '0'.repeat(64);

export const listOf = (...items: readonly object[]) => ({ body: { items } });

export const aSettlement = (record: Readonly<Record<string, readonly string[]>>) => {
  const head = { genesis: DIGEST, generation: '0', height: '1', stateRoot: DIGEST, block: DIGEST };
  const votes = [0, 1].map((master) => ({ master, signature: DIGEST.repeat(2) }));
  const proof = { key: 'batch/1', value: hex(encodeCanonical(record)), siblings: [], head, votes };
  return { body: { spec: { number: 1, epoch: 0, taskCount: 1 }, status: { proof } } };
};
