/**
 * Reads the records that a task refers to, such as its module, from the masters' state. The state
 * is a Merkle tree, so a record with its proof is called a leaf.
 */
import type { CertifiedLeaf } from '@scs/protocol/core';
import { decodeRecord, taskOfLeaf, type TaskReading } from '@scs/protocol/log';
import { computeOf, type Plan } from '@scs/protocol/plan';
import { moduleBytes, moduleDigest } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import type { MastersPort } from '@scs/proto';
import { AGAIN, errorCode, retry, type Clock, type Logger } from '@scs/runtime';
import { withBackoff } from './back-off.ts';

export interface LeafReader {
  readonly masters: Pick<MastersPort, 'getLeaf'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Polls the masters until `take` accepts a leaf. Returns undefined if the signal aborts. */
export const readLeaf = <T>(
  session: LeafReader,
  key: string,
  take: (valueHex: string, leaf: CertifiedLeaf) => T | undefined,
  reading: TaskReading = {},
): Promise<T | undefined> =>
  retry<T | undefined>(withBackoff(session), async () => {
    if (session.signal.aborted) return undefined;
    let code = 'LeafMissing';
    try {
      const leaf = await session.masters.getLeaf(key, { signal: session.signal, reading });
      const taken = leaf && take(leaf.value, leaf);
      if (taken !== undefined) return taken;
    } catch (error) {
      code = errorCode(error);
    }
    if (!session.signal.aborted)
      session.log.warn({ code, key }, 'a leaf could not be read from the masters; trying again');
    return AGAIN;
  });

/**
 * Returns the task's record with the parts of the Vaults that `reading` names. A wide task asks
 * many Vaults, so an enclave does not follow their parts and fetches them here.
 *
 * The fetched record must have the same state and the same mask set (the slices that mask their
 * outputs together). So the session's signal must abort when that set is replaced. The result is
 * then undefined.
 */
export const withPartsOf = async <T extends TaskRecord>(
  session: LeafReader,
  record: T,
  reading: TaskReading,
): Promise<T | undefined> => {
  if (!record.wide) return record;
  const ofSameSet = (_: string, leaf: CertifiedLeaf): T | undefined => {
    const { state, maskSet, parts } = taskOfLeaf(leaf);
    return state === record.state && maskSet?.number === record.maskSet?.number ? { ...record, parts } : undefined;
  };
  return readLeaf(session, `task/${record.uid}`, ofSameSet, { ...reading, set: true });
};

/**
 * Asks the masters until one returns exactly the code that the actor signed (N5). The result is
 * empty if the plan names no module or if the signal aborts.
 */
export const fetchModule = async (session: LeafReader, plan: Plan): Promise<Uint8Array> => {
  const program = computeOf(plan)?.program;
  if (program?.kind !== 'module') return new Uint8Array();
  const matchingCode = (value: string): Uint8Array | undefined => {
    const bytes = moduleBytes(decodeRecord('module', value).code);
    return moduleDigest(bytes) === program.digest ? bytes : undefined;
  };
  return (await readLeaf(session, `module/${program.digest}`, matchingCode)) ?? new Uint8Array();
};
