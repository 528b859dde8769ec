/**
 * Lets a submitter disclose one false result to the masters, and nothing else (rules H3, M5;
 * docs/design/lifecycle.md, "Challenges"). The submitter seals that message's HPKE secret to each master. It keeps its
 * result key, and the log holds only ciphertexts.
 */
import { fromHex, hex, unlessMalformed } from '@scs/protocol/core';
import { cellLabels } from '@scs/protocol/plan';
import {
  decodeTaskResult,
  envelopeAad,
  joinedCommitment,
  releasedSum,
  verifyResultOpening,
  type DispatchedTask,
  type proofFindings,
} from '@scs/protocol/task';
import {
  open,
  openBySecret,
  packSealed,
  seal,
  SealError,
  sealKeyOf,
  sealPrivateKeyOf,
  unpackSealed,
} from './sealing.ts';

export type ProofFinding = (typeof proofFindings)[number];

/** `secret` is the `messageSecret` of the sealed result, and `master` a durable public key. */
export const discloseTo = async (master: string, { envelope }: DispatchedTask, secret: Uint8Array): Promise<string> =>
  hex(packSealed(await seal(sealKeyOf(master), 'disclosure', secret, envelopeAad(envelope))));

const ignoreSealError = (error: unknown): undefined => {
  if (!(error instanceof SealError)) throw error;
};

/**
 * Opens the sealed result with its disclosed secret, and checks it:
 * - the result of a join must match the commitment of the enclave that joined the rows;
 * - any other result must have the plan's labels, and match the sum of the Vaults' commitments.
 *
 * Returns 'DisclosureUnfit' if the secret does not open the result.
 */
export const checkResult = async (
  task: DispatchedTask,
  sealed: Uint8Array,
  secret: Uint8Array,
): Promise<ProofFinding> => {
  const plain = await openBySecret(secret, 'task-result', unpackSealed(sealed), envelopeAad(task.envelope)).catch(
    ignoreSealError,
  );
  if (!plain) return 'DisclosureUnfit';
  const result = unlessMalformed(() => decodeTaskResult(plain));
  const commitment = releasedSum(task);
  const labels = cellLabels(task.plan);
  if (task.plan.kind === 'join')
    return result && joinedCommitment(result) === task.joined ? 'ProofHolds' : 'ProofFails';
  const isLabelled =
    result?.cells.length === labels.length && labels.every((label, i) => result.cells[i]?.label === label);
  return isLabelled && commitment && verifyResultOpening(result, task.plan, commitment) ? 'ProofHolds' : 'ProofFails';
};

/** Opens a disclosure with the master's durable seed and checks the result. */
export const checkDisclosed = async (
  task: DispatchedTask,
  sealed: Uint8Array,
  disclosure: string,
  seed: string,
): Promise<ProofFinding> => {
  const secret = await open(
    sealPrivateKeyOf(seed),
    'disclosure',
    unpackSealed(fromHex(disclosure)),
    envelopeAad(task.envelope),
  ).catch(ignoreSealError);
  return secret ? checkResult(task, sealed, secret) : 'DisclosureUnfit';
};
