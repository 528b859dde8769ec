/** Attests a master's trusted counter (rules N2, N8), which only logs of the first release have. */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import { hex, concat } from '../../core/encoding/bytes.ts';
import { FIRST_PROTOCOL } from '../../core/protocol-version.ts';
import type { Attestation } from '../attestation.ts';
import type { Genesis } from '../../governance/genesis.ts';
import type { ValidityPeriod } from '../guest.ts';
import type { Policy } from '../../governance/policy.ts';
import { type AttestationFault, claimFault } from '../verify-attestation.ts';

/**
 * For a trusted counter, report_data binds its key to the group, the master and the current log
 * head (N2, N8).
 */
export interface CounterIdentity {
  readonly genesis: string;
  readonly master: number;
  /** Ed25519 key of the counter, hex. */
  readonly key: string;
  /**
   * A certified head that the master knew, which proves that the attestation is no older. At the
   * start, it is height 0 and the genesis digest.
   */
  readonly height: bigint;
  readonly block: string;
}
/** Returns report_data in hex. Its tag differs from that of slices and aggregators. */
export const counterReportData = ({ genesis, master, key, height, block }: CounterIdentity): string =>
  hex(concat(taggedHash('SCS::counter', encodeCanonical({ genesis, master, key, height, block })), new Uint8Array(32)));

/** Verifies a counter's attestation under the policy in force. Never throws. */
export const counterAttestationFault = (
  attestation: Attestation,
  identity: CounterIdentity,
  genesis: Genesis,
  policy: Policy,
  period?: ValidityPeriod,
): AttestationFault | undefined => {
  const expected = counterReportData(identity);
  const claim = { attestation, expected, period, genesis, policy, protocolVersion: FIRST_PROTOCOL };
  return claimFault(claim, `master ${identity.master}`);
};
