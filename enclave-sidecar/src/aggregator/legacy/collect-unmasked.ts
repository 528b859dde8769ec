/**
 * Collects the slice outputs of an unmasked task (rules A5, B3, M2, X4). An output is accepted only
 * if it opens the released commitment and comes with the released evidence.
 */
import { attestationFault } from '@scs/protocol/attestation';
import { verifyStatement } from '@scs/protocol/core';
import { outputLength, type Plan } from '@scs/protocol/plan';
import {
  decodeSlicePayload,
  outputCommitment,
  sliceBlobName,
  sliceEvidenceDigest,
  sliceOutputAad,
  type SlicePayload,
  type VaultPart,
} from '@scs/protocol/task';
import { open, unpackSealed } from '@scs/proto';
import { AGAIN, errorCode, retry } from '@scs/runtime';
import { withBackoff } from '../../back-off.ts';
import { EnclaveFault } from '../../fault.ts';
import { identityOf, taskPolicy, type EnclaveSession } from '../../session.ts';

export interface CollectContext {
  readonly session: EnclaveSession;
  readonly envelope: string;
  readonly plan: Plan;
}
/**
 * An invalid blob is fetched again, because its Vault may replace it. After this many, the
 * aggregator fails and names the Vault.
 */
const MAX_INVALID_BLOBS = 6;

/** Returns undefined if the payload matches the release that the masters decided for this part. */
const payloadProblem = (
  { output, evidence: signed }: SlicePayload,
  part: VaultPart,
  { session, envelope, plan }: CollectContext,
): string | undefined => {
  const { evidence, signature } = signed;
  if (!part.release) return 'an output that was not released';
  if (outputCommitment(output) !== part.release.outputCommitment)
    return 'an output that does not open its released commitment';
  if (sliceEvidenceDigest(signed) !== part.release.evidence) return 'other evidence than its receipt names';
  if (evidence.vault !== part.vault || evidence.envelope !== envelope) return 'evidence of another slice';
  if (output.cells.length !== outputLength(plan)) return 'another number of cells than the plan has';
  if (!verifyStatement(evidence.signKey, 'slice.evidence', session.genesisDigest, evidence, signature))
    return 'evidence with a wrong signature';
  const { signKey, sealKey } = evidence;
  const identity = { ...identityOf(session), role: 'slice', subject: part.vault, signKey, sealKey } as const;
  return attestationFault(evidence.attestation, identity, session.genesis, taskPolicy(session))?.problem;
};

const openBlob = async (blob: Uint8Array, part: VaultPart, collecting: CollectContext): Promise<SlicePayload> => {
  const { session, envelope } = collecting;
  const aad = sliceOutputAad(envelope, part.vault);
  const payload = decodeSlicePayload(
    await open(session.keys.sealPrivateKey(), 'slice-output', unpackSealed(blob), aad),
  );
  const problem = payloadProblem(payload, part, collecting);
  if (problem) throw new EnclaveFault('EvidenceInvalid', `Vault ${part.vault} delivered ${problem}.`);
  return payload;
};

const unreadable = (vault: string, error: unknown): EnclaveFault =>
  error instanceof EnclaveFault
    ? error
    : new EnclaveFault('EvidenceInvalid', `Vault ${vault} delivered what does not open (${errorCode(error)}).`);

/**
 * Waits for the part's blob. Returns undefined if the session ends, and throws EvidenceInvalid if
 * the Vault keeps sending invalid blobs.
 */
export const collectPart = async (part: VaultPart, collecting: CollectContext): Promise<SlicePayload | undefined> => {
  const { session } = collecting;
  const name = sliceBlobName(part.vault, session.keys.sealKey);
  let wrong = 0;
  return retry(withBackoff(session, 2_000), async () => {
    if (session.signal.aborted) return undefined;
    try {
      const blob = await session.masters.getBlob(session.task, name, { signal: session.signal });
      if (blob) return await openBlob(blob, part, collecting);
    } catch (error) {
      if (session.signal.aborted) return undefined;
      session.log.warn(
        { code: errorCode(error), vault: part.vault },
        "a slice's output could not be taken; asking again",
      );
      if (errorCode(error) !== 'MastersUnavailable' && ++wrong >= MAX_INVALID_BLOBS)
        throw unreadable(part.vault, error);
    }
    return AGAIN;
  });
};
