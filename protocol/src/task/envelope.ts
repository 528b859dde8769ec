/**
 * The task envelope is immutable and encoded in BCS (rules E1, E2). All evidence, aggregates,
 * leaves and contract calls carry its SHA3-256 digest.
 */
import { bcs } from '@mysten/bcs';
import { Address, Bytes32, U64 } from '../core/encoding/bcs.ts';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { digest, type Digest } from '../core/encoding/hash.ts';
import type { Usage, TaskClass } from '../governance/policy.ts';

const Bytes = bcs
  .vector(bcs.u8())
  .transform({ input: (h: string) => [...fromHex(h)], output: (b) => hex(Uint8Array.from(b)) });

/**
 * One Vault's answer to the task (B2, C3), in the order of the plan's Vaults. The commitments are
 * hiding.
 */
const VaultBcs = bcs.struct('EnvelopeVault', {
  vault: bcs.string(),
  key: Bytes32,
  enterprise: Address,
  snapshotCommitment: Bytes32,
  consentCommitment: Bytes32,
  reservedMicroRho: U64,
});
export type EnvelopeVault = Readonly<typeof VaultBcs.$inferType>;

const EnvelopeBcs = bcs.struct('TaskEnvelope', {
  protocolVersion: U64,
  genesis: Bytes32,
  uid: bcs.string(),
  namespace: bcs.string(),
  name: bcs.string(),
  class: bcs.string(),
  usage: bcs.string(),
  submitter: Address,
  /** Digest of the signed terms (N5) and the nonce that made them unique. */
  terms: Bytes32,
  nonce: Bytes,
  policyVersion: U64,
  semanticVersion: Bytes32,
  epoch: U64,
  /** The canonical bytes of the plan, in hex. */
  plan: Bytes,
  resultKey: Bytes32,
  quote: U64,
  /** Log time in milliseconds. */
  deadline: U64,
  quorum: U64,
  vaults: bcs.vector(VaultBcs),
  /** Addresses of enterprises that may aggregate, in order (M4). */
  aggregators: bcs.vector(Address),
});
export interface TaskEnvelope extends Readonly<Omit<typeof EnvelopeBcs.$inferType, 'vaults' | 'aggregators'>> {
  readonly class: TaskClass;
  readonly usage: Usage;
  readonly vaults: readonly EnvelopeVault[];
  readonly aggregators: readonly string[];
}

export const encodeEnvelope = (envelope: TaskEnvelope): Uint8Array => EnvelopeBcs.serialize(envelope).toBytes();
export const decodeEnvelope = (bytes: Uint8Array): TaskEnvelope => EnvelopeBcs.parse(bytes) as TaskEnvelope;
export const envelopeDigest = (envelope: TaskEnvelope): Digest<'envelope'> =>
  digest('envelope', encodeEnvelope(envelope));
/** State key of the certified envelope. */
export const envelopeKey = (uid: string): string => `envelope/${uid}`;
