/**
 * Verifies a TDX guest (rules A2, A5) along this chain, whose root the genesis pins:
 *
 *   quote <- attestation key <- quoting enclave's report <- PCK <- PCK authority <- root
 *
 * The quote is the signed evidence about the guest, which Intel calls a trust domain (TD). The PCK
 * is the key that Intel certifies for one machine.
 */
import type { Attestation } from './attestation.ts';
import { concat, hex } from '../core/encoding/bytes.ts';
import { sha256Hex, sha384Hex } from '../core/encoding/hash.ts';
import { asChip, type Guest, type ValidityPeriod } from './guest.ts';
import { collateralProblem } from './tdx-collateral.ts';
import { platformOf, type TdxPlatform } from './tdx-platform.ts';
import { bodyField, encodeTdxQuote, littleEndian, parseTdxQuote, qeField, type TdxQuote } from './tdx-quote.ts';
import { verifyEcdsa, issuedBy, keyOf, P256, p256Key } from './x509.ts';

/**
 * Any bit in the first byte of the TD attributes lets the host debug or profile the guest (TDX
 * module ABI).
 */
const UNDER_DEBUG = 0xff;
/**
 * Without this bit, the host can remove a private page to raise an exception in the guest at any
 * instruction.
 */
const SEPT_VE_DISABLE = 1 << 28;
const MIGRATABLE = 1 << 29;
/**
 * Bits 8 to 15, 23 to 26 and 32 to 61 must be zero (TDX module ABI, table 3.23). A later module may
 * give them a meaning that opens the guest.
 */
const RESERVED = 0x3fff_ffff_0780_ff00n;

const reservedProblem = (quote: TdxQuote): string | undefined => {
  const reserved = Buffer.from(bodyField(quote, 'tdAttributes')).readBigUInt64LE() & RESERVED;
  return reserved === 0n ? undefined : `the TD attributes have the reserved bits 0x${reserved.toString(16)}`;
};

const SERVICE_TD_HASHES = [
  ['MRSERVICETD', 'mrServiceTd'],
  ['INIT_SERVTD_HASH', 'initialServiceTd'],
  ['CUR_SERVTD_HASH', 'currentServiceTd'],
] as const;

/** The host chooses a service TD, which may read and write some of the guest's control fields. */
const serviceTdProblem = (quote: TdxQuote, listed: readonly string[]): string | undefined => {
  for (const [name, field] of SERVICE_TD_HASHES) {
    const bound = hex(bodyField(quote, field));
    if (!/^0*$/.test(bound) && !listed.includes(bound)) return `${name} ${bound} is not in the policy's tdx.serviceTds`;
  }
  // The attributes say how a hash is computed, and Intel calls only zero safe.
  const attributes = concat(
    bodyField(quote, 'initialServiceTdAttributes'),
    bodyField(quote, 'currentServiceTdAttributes'),
  );
  return attributes.every((byte) => byte === 0)
    ? undefined
    : 'a service TD is bound with a SERVTD_ATTR other than zero';
};

const isolationProblem = (
  quote: TdxQuote,
  hasParavisor: boolean,
  serviceTds: readonly string[] = [],
): string | undefined => {
  const attributes = littleEndian(bodyField(quote, 'tdAttributes').subarray(0, 4));
  if ((attributes & UNDER_DEBUG) !== 0) return 'the TD attributes allow debugging';
  if ((attributes & MIGRATABLE) !== 0) return 'the TD attributes allow migration';
  // Azure's paravisor takes these exceptions itself, and its guests lack the bit.
  if ((attributes & SEPT_VE_DISABLE) === 0 && !hasParavisor)
    return 'the TD attributes lack SEPT_VE_DISABLE; start the guest with sept-ve-disable=on';
  // In a partitioned TD, more privileged software runs beneath every VM but the first.
  const vmId = littleEndian(bodyField(quote, 'vmId'));
  return vmId === 0 ? serviceTdProblem(quote, serviceTds) : `the quote is from VM ${vmId} of a partitioned TD, not 0`;
};

const signatureProblem = (
  quote: TdxQuote,
  { pck, authority, root }: TdxPlatform,
  roots: readonly string[],
): string | undefined => {
  if (!roots.includes(root.toString()) || !issuedBy(authority, root))
    return 'the PCK authority is not signed by a root that genesis pins';
  if (!issuedBy(pck, authority)) return 'the PCK certificate is not signed by its authority';
  if (!verifyEcdsa(P256, keyOf(pck), quote.qeReport, quote.qeSignature))
    return "the quoting enclave's report is not signed by the PCK";
  if (hex(qeField(quote, 'reportData')) !== sha256Hex(concat(quote.attestationKey, quote.qeData)).padEnd(128, '0'))
    return "the quoting enclave's report does not bind the attestation key";
  return verifyEcdsa(P256, p256Key(quote.attestationKey), quote.signed, quote.signature)
    ? undefined
    : "the quote's signature does not fit the attestation key";
};

/** Returns the guest, or a sentence if the quote can't be read. Never throws. */
export const tdxGuest = (
  { report, collateral, tpm }: Attestation,
  period: ValidityPeriod,
  isStrict: boolean,
): Guest | string => {
  const quote = parseTdxQuote(Buffer.from(report, 'hex'));
  if (!quote) return 'the report is no TDX quote of version 4 or 5 with its PCK chain';
  if (hex(encodeTdxQuote(quote)) !== report)
    return 'the quote is not in its one spelling (the lower s, nothing after the chain)';
  const platform = platformOf(quote);
  if (!platform) return "the quote's PCK chain can't be read";
  return {
    technology: `TDX, FMSPC ${platform.fmspc}`,
    reportData: hex(bodyField(quote, 'reportData')),
    // MRTD covers only the virtual firmware. The RTMRs cover kernel, command line and root disk.
    measurement: sha384Hex(concat(bodyField(quote, 'mrTd'), bodyField(quote, 'rtmr0To2'))),
    // Kata truncates or pads one digest to fit MRCONFIGID or HOST_DATA, so both begin alike.
    hostData: hex(bodyField(quote, 'mrConfigId').subarray(0, 32)),
    chip: asChip(platform.ppid),
    tcb: hex(bodyField(quote, 'teeTcbSvn')),
    isolated: ({ tdx }) =>
      isolationProblem(quote, tpm !== undefined, tdx?.serviceTds) ?? (isStrict ? reservedProblem(quote) : undefined),
    upToDate: ({ tdx }) => collateralProblem(collateral, { ...platform, quote, period, policy: tdx, isStrict }),
    genuine: (enclave) => signatureProblem(quote, platform, enclave.kind === 'hardware' ? enclave.roots : []),
  };
};
