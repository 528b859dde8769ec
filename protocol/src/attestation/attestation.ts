/**
 * Attestation is an enclave's proof of its identity (rules A1, A2, A4, A5). The simulated enclave
 * also uses AMD's SEV-SNP layout (1,184 bytes, SEV-SNP ABI 1.55, table 22), so it runs the real
 * parsing and binding checks.
 */
import * as z from 'zod';
import { Hex } from '../core/schemas.ts';
import type { SignedChips } from '../governance/membership.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { taggedHash } from '../core/encoding/hash.ts';
import { hex, concat } from '../core/encoding/bytes.ts';

const digits = (most: number) =>
  z
    .string()
    .regex(/^([0-9a-f]{2})+$/)
    .max(most);
/** The evidence of the virtual TPM in a confidential VM of Azure. */
const VirtualTpm = z.strictObject({
  /** The paravisor's runtime claims in JSON, which hold the TPM's attestation key. */
  claims: z.string().regex(/^[ -~]{1,2048}$/),
  quote: digits(512),
  signature: digits(1024),
  /** All 24 PCRs of SHA-256. */
  pcrs: digits(1536).length(1536),
});
export type VirtualTpm = z.infer<typeof VirtualTpm>;

export const Attestation = z.strictObject({
  kind: z.enum(['simulated', 'sev-snp', 'tdx']),
  /** The raw report, in hex. */
  report: Hex(16_384),
  /**
   * The collateral travels in the command (A5). Its parts depend on the kind:
   * - simulated: the chip's Ed25519 public key, and the simulated root's signature over
   *   SCS::chip || chip id || key, both in hex.
   * - sev-snp: VCEK and ASK, or VLEK and ASVK, in PEM.
   * - tdx: the TCB signing certificate in PEM, TCB info and QE identity as Intel serves them,
   *   and the revocation lists of the root and the PCK authority in base64.
   */
  collateral: z.array(z.string().max(32_768)).max(8),
  tpm: VirtualTpm.exactOptional(),
});
export type Attestation = z.infer<typeof Attestation>;

export const enclaveRoles = ['slice', 'aggregator', 'review'] as const;
/** report_data binds the enclave's keys to the task, role and group that it serves. */
export interface EnclaveIdentity {
  readonly genesis: string;
  readonly task: string;
  readonly role: (typeof enclaveRoles)[number] | 'parse';
  /** The Vault's `namespace/name` for a slice, or the enterprise's address for an aggregator. */
  readonly subject: string;
  /** The Ed25519 key that signs evidence, and the X25519 key for sealed outputs, in hex. */
  readonly signKey: string;
  readonly sealKey: string;
  /** The amended chips of its enterprise. The masters add them, so no report binds them. */
  readonly signedChips?: SignedChips | undefined;
}

/** Returns the 64 bytes of report_data in hex: the identity's SHA3-256, then 32 zero bytes. */
export const reportData = ({ signedChips: _chips, ...identity }: EnclaveIdentity): string =>
  hex(concat(taggedHash('SCS::enclave', encodeCanonical(identity)), new Uint8Array(32)));
