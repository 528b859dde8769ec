/**
 * A vendor-independent view of the guest, the confidential VM that an attestation report describes
 * (rules A2, A5).
 */
import { fromHex, utf8 } from '../core/encoding/bytes.ts';
import { digest, sha256Hex } from '../core/encoding/hash.ts';
import type { Genesis } from '../governance/genesis.ts';
import type { Policy } from '../governance/policy.ts';

/** Log times in milliseconds. Collateral counts if it is valid at some time between the two. */
export interface ValidityPeriod {
  readonly from: number;
  readonly until: number;
}

/** Values are hex. A check that fails returns a sentence. Nothing is proven until all pass. */
export interface Guest {
  readonly technology: string;
  readonly reportData: string;
  readonly measurement: string;
  /** The digest of the initdata, or under a paravisor the PCR that was extended with it. */
  readonly hostData: string;
  /** The 64-byte chip ID that an enterprise registers, or undefined if the host masks it. */
  readonly chip: string | undefined;
  /** The cloud provider, if it chooses the chip. */
  readonly cloud?: string;
  /** On Azure, the software between the processor and the guest. */
  readonly paravisor?: { readonly measurement: string; readonly isStateless: boolean };
  /** The firmware versions, for display. */
  readonly tcb: string;
  /** The strictest entry of `amdProcessors` that an AMD machine meets, for display. */
  readonly processor?: string | undefined;
  /** Checks that the host can neither debug nor migrate the guest. */
  isolated(policy: FirmwarePolicy): string | undefined;
  /** Checks that the firmware and keys are still trusted. */
  upToDate(policy: FirmwarePolicy): string | undefined;
  /** Checks that the signatures lead to a root that the genesis pins. */
  genuine(enclave: Genesis['enclave']): string | undefined;
}
export type FirmwarePolicy = Pick<
  Policy['enclave'],
  'minimumTcb' | 'minimumTurinTcb' | 'amdProcessors' | 'amdRevoked' | 'tdx'
>;

/** Pads an ID with zeros, as Turin's reports do. Turin's IDs have 8 bytes, and Intel's 16. */
export const asChip = (id: string): string => id.padEnd(128, '0');

/** The zeros that `asChip` adds. */
const CHIP_PADDING = /(0{16})+$/;
/** Returns the chip's ID as an enterprise writes it. */
export const chipLabel = ({ chip }: Pick<Guest, 'chip'>): string =>
  chip?.replace(CHIP_PADDING, '') ?? 'masked by the host';

/** An enterprise that runs in a cloud registers this value as one of its chips. */
export const cloudAsChip = (provider: string): string => asChip(digest('cloud-provider', utf8(provider)));

/**
 * Finds in `listed` the digest of the initdata, the configuration with which the guest started.
 * Under a paravisor, `hostData` is a TPM register (PCR) that was extended once with that digest, so
 * it equals SHA-256(32 zero bytes || digest).
 */
export const listedHostData = ({ hostData, paravisor }: Guest, listed: readonly string[] = []): string | undefined =>
  listed.find((one) => hostData === (paravisor ? sha256Hex(fromHex(one.padStart(128, '0'))) : one));

export const datesProblem = (what: string, valid: ValidityPeriod, period: ValidityPeriod): string | undefined => {
  if (valid.until <= period.from) return `${what} expired at ${new Date(valid.until).toISOString()}`;
  if (valid.from > period.until) return `${what} is not valid before ${new Date(valid.from).toISOString()}`;
  return Number.isNaN(valid.from + valid.until) ? `the dates of ${what} can't be read` : undefined;
};
