/**
 * The chain keeps a record of each closed epoch (rules G1, G2, X4). The record is created when the
 * epoch closes, and lands in order like any other leaf.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digest, type Digest } from '../../core/encoding/hash.ts';
import { encodeGovernanceLeaf } from '../../governance/governance-leaf.ts';
import type { Policy } from '../../governance/policy.ts';
import type { EpochRecord } from '../../log/state.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { decideLeaf } from '../settlement/chain-leaves.ts';

export const policyDigest = (policy: Policy): Digest<'policy'> => digest('policy', encodeCanonical(policy));

/** Names a policy in a Vault's `spec.acceptedPolicy`. The version finds it, and the digest proves it. */
export const policyPin = (policy: Policy): string => `${policy.version}-${policyDigest(policy)}`;
export const epochDigest = (closed: EpochRecord): Digest<'epoch'> => digest('epoch', encodeCanonical(closed));

/**
 * Runs after the next epoch has begun, so the leaf names that epoch's policy and protocol version.
 */
export const recordEpoch = (draft: Draft, epoch: number, { genesis }: Pick<RuleContext, 'genesis'>): void => {
  const { policyVersion, protocolVersion } = draft.must('meta');
  const closed = draft.must('epoch', String(epoch));
  const policy = policyDigest(policyOf({ genesis, state: draft }, policyVersion));
  decideLeaf(draft, 'governance', epoch, (number) =>
    encodeGovernanceLeaf({
      number,
      digest: epochDigest(closed),
      policyVersion: BigInt(policyVersion),
      policy,
      protocolVersion: BigInt(protocolVersion),
    }),
  );
};
