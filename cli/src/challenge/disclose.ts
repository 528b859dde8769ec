/**
 * Discloses a challenged result to the masters. The submitter checks the proof of the sum first.
 * Only a wrong result is disclosed, and only on request.
 *
 * A result is sealed (encrypted) for its submitter. A disclosure gives each master a secret that
 * opens only this result, so that the masters can repeat the check.
 */
import type { Genesis } from '@scs/protocol/governance';
import { wasDispatched } from '@scs/protocol/task';
import { checkResult, discloseTo, messageSecret, SealError, unpackSealed } from '@scs/proto';
import { readSeed, ScsError } from '@scs/client/core';
import { tryDecodeTaskRecord, type TaskProof } from '@scs/client/tasks';

/**
 * Returns the result's secret, encrypted once for each master, or undefined if the proof holds.
 * `keys` is the submitter's key folder, and `isAllowed` is the flag --disclose. Throws ScsError.
 */
export const disclosureOf = async (
  { bundle }: TaskProof,
  keys: string,
  genesis: Genesis,
  isAllowed: boolean,
): Promise<string[] | undefined> => {
  const task = tryDecodeTaskRecord(bundle.task);
  if (!task?.masked || !wasDispatched(task))
    throw new ScsError('NotReplayable', 'The task ran before version 3 of the protocol, and its sum has no proof.');
  const secret = await messageSecret(await readSeed(keys, 'result.key'), unpackSealed(bundle.sealed)).catch(
    (cause: unknown) => {
      // An empty secret opens nothing, so `checkResult` reports DisclosureUnfit.
      if (cause instanceof SealError) return new Uint8Array();
      throw cause;
    },
  );
  const finding = await checkResult(task, bundle.sealed, secret);
  if (finding === 'ProofHolds') return undefined;
  if (finding === 'DisclosureUnfit')
    throw new ScsError(
      'ResultKeyWrong',
      'The result does not open with this key, so it can not be shown to the masters.',
    );
  if (!isAllowed)
    throw new ScsError(
      'DisclosureMissing',
      "The aggregator's proof fails. The masters must read this one result to confirm that: allow it with --disclose.",
    );
  return Promise.all(genesis.masters.map(({ publicKey }) => discloseTo(publicKey, task, secret)));
};
