/**
 * Verifies the chain from an SEV-SNP report to the vendor's root, which the genesis pins (rule A5):
 *
 *   report <- VCEK (P-384, one chip at one TCB) <- ASK  <- ARK
 *   report <- VLEK (one cloud provider at one TCB) <- ASVK <- ARK
 *
 * A VCEK's dates are ignored, because AMD reissues it to anybody who asks. A platform is withdrawn
 * by raising the policy's minimum TCB (the versions of its firmware).
 *
 * Versions 1 and 2 of the protocol pass no `period`. Their frozen rules accept only a VCEK of
 * Milan's layout, with either the low or the high s in the signature.
 */
import { concat, equalBytes, fromHex, hex } from '../core/encoding/bytes.ts';
import { certificateExtensions, derNodes, derOctets, derSmallInteger } from '../core/encoding/der.ts';
import { asChip, datesProblem, type ValidityPeriod } from './guest.ts';
import {
  verifyEcdsa,
  issuedBy,
  keyOf,
  P384,
  readCertificate,
  validityOf,
  withLowS,
  type ParsedCertificate,
} from './x509.ts';
import { SNP_SIGNED_BYTES, type SnpReport } from './snp-report.ts';

/** ECDSA P-384 with SHA-384, the only algorithm that the ABI defines. */
const ECDSA_P384 = 1;
/**
 * Extensions of AMD's certificates (VCEK Certificate and KDS Interface Specification; VLEK
 * Certificate Definition).
 */
const TCB = '1.3.6.1.4.1.3704.1.3';
const HARDWARE_ID = '1.3.6.1.4.1.3704.1.4';
const PROVIDER = '1.3.6.1.4.1.3704.1.5';
const BOOT_LOADER = `${TCB}.1`;
const TEE = `${TCB}.2`;
const SNP = `${TCB}.3`;
const MICROCODE = `${TCB}.8`;
const FMC = `${TCB}.9`;

/** The layout of a generation of processors. Genoa uses Milan's. */
interface Layout {
  /** The length of a chip's ID. */
  readonly idBytes: number;
  /** The byte of TCB_VERSION that each extension certifies. */
  readonly components: Readonly<Record<string, number>>;
}
const MILAN: Layout = { idBytes: 64, components: { [BOOT_LOADER]: 0, [TEE]: 1, [SNP]: 6, [MICROCODE]: 7 } };
const TURIN: Layout = { idBytes: 8, components: { [FMC]: 0, [BOOT_LOADER]: 1, [TEE]: 2, [SNP]: 3, [MICROCODE]: 7 } };

/** An ID of 8 bytes that are not all zero, padded with zeros. */
const SHORT_CHIP_ID = /^(?!0{16}).{16}0+$/;

/**
 * Family 1Ah counts as Turin. Up to protocol version 9, that includes Venice. A report of version 2
 * has no family, but its short chip ID shows it.
 */
export const isTurin = ({ version, cpuid, chipId }: SnpReport): boolean =>
  version > 2 ? cpuid.startsWith('1a') : SHORT_CHIP_ID.test(chipId);

const SIGNER = { vcek: 0, vlek: 1 };
/** The flags name the signing key from bit 2 on. */
const signerOf = ({ keyFlags }: SnpReport): number => keyFlags >> 2;
export const isByVlek = (report: SnpReport): boolean => signerOf(report) === SIGNER.vlek;

const PRINTABLE_NAME = /^[ -~]{1,128}$/;

/** Returns the cloud provider in a VLEK's certificate (CSP_ID). */
export const cloudOf = (pem: string): string | undefined => {
  const vlek = readCertificate(pem);
  const extension = vlek && certificateExtensions(vlek.raw)?.get(PROVIDER);
  if (!extension) return undefined;
  const name = Buffer.from(derNodes(extension)?.[0]?.value ?? []).toString('latin1');
  return PRINTABLE_NAME.test(name) ? name : undefined;
};

/** AMD's signature field has r and then s, each little-endian in a slot. All else is zero. */
const SCALAR_BYTES = 48;
const SLOT_BYTES = 72;
const FIELD_BYTES = 512;

/** Converts AMD's signature field to big-endian r || s. Undefined unless all padding is zero. */
const rawSignature = (field: Uint8Array): Uint8Array | undefined => {
  const padding = [field.subarray(SCALAR_BYTES, SLOT_BYTES), field.subarray(SLOT_BYTES + SCALAR_BYTES)];
  if (padding.some((part) => part.some((byte) => byte !== 0))) return undefined;
  const r = field.subarray(0, SCALAR_BYTES);
  const s = field.subarray(SLOT_BYTES, SLOT_BYTES + SCALAR_BYTES);
  return Uint8Array.from([...r.toReversed(), ...s.toReversed()]);
};

/** Converts big-endian r || s to AMD's signature field. Both are hex. */
export const snpSignatureField = (signature: string): string => {
  const scalars = fromHex(signature);
  const slot = (from: number): string =>
    hex(scalars.slice(from, from + SCALAR_BYTES).toReversed()) + '00'.repeat(SLOT_BYTES - SCALAR_BYTES);
  return slot(0) + slot(SCALAR_BYTES) + '00'.repeat(FIELD_BYTES - 2 * SLOT_BYTES);
};

/** Returns the firmware's report with its signature in canonical (low-s) form. */
export const canonicalSnpReport = (raw: Uint8Array): Uint8Array => {
  const signature = rawSignature(raw.subarray(SNP_SIGNED_BYTES));
  if (!signature) return raw;
  const field = snpSignatureField(hex(withLowS(P384, signature)));
  return concat(raw.subarray(0, SNP_SIGNED_BYTES), fromHex(field));
};

export const verifyReportSignature = (certificate: ParsedCertificate, raw: Uint8Array): boolean => {
  const signature = rawSignature(raw.subarray(SNP_SIGNED_BYTES));
  return signature !== undefined && verifyEcdsa(P384, keyOf(certificate), raw.subarray(0, SNP_SIGNED_BYTES), signature);
};

/** The names of the key that has signed the report, and of its issuer's key. */
const namesOf = (report: SnpReport): { key: 'VCEK' | 'VLEK'; issuerKey: 'ASK' | 'ASVK' } =>
  isByVlek(report) ? { key: 'VLEK', issuerKey: 'ASVK' } : { key: 'VCEK', issuerKey: 'ASK' };

const certifiesTcb = (extensions: ReadonlyMap<string, Uint8Array>, { components }: Layout, tcb: bigint): boolean =>
  Object.entries(components).every(([name, byteIndex]) => {
    const certified = derSmallInteger(extensions.get(name) ?? new Uint8Array());
    const reported = Number((tcb >> BigInt(8 * byteIndex)) & 0xffn);
    return certified === reported;
  });

/** Checks that the key was derived for the report's TCB, and for its chip or cloud provider. */
export const endorsementProblem = (
  certificate: ParsedCertificate,
  report: SnpReport,
  period: ValidityPeriod | undefined,
): string | undefined => {
  const { key } = namesOf(report);
  const extensions = certificateExtensions(certificate.raw);
  if (!extensions) return `the ${key}'s extensions can't be read`;
  if (period && extensions.has(FMC) !== isTurin(report))
    return `the ${key} is of another generation of processors than the report`;
  const layout = period && isTurin(report) ? TURIN : MILAN;
  const hardwareId = derOctets(extensions.get(HARDWARE_ID) ?? new Uint8Array(), layout.idBytes);
  if (key === 'VCEK' && (!hardwareId || asChip(hex(hardwareId)) !== report.chipId))
    return "the VCEK is not this chip's";
  if (key === 'VLEK' && cloudOf(certificate.toString()) === undefined) return 'the VLEK names no cloud provider';
  if (!certifiesTcb(extensions, layout, report.reportedTcb)) return `the ${key}'s TCB is not the report's`;
  return period && key === 'VLEK' ? datesProblem('the VLEK', validityOf(certificate), period) : undefined;
};

/**
 * Returns undefined if `raw` is signed by the first key of `collateral` under one of the pinned
 * `roots`. Both are in PEM. Never throws.
 */
export const snpCertificateProblem = (
  raw: Uint8Array,
  report: SnpReport,
  collateral: readonly string[],
  roots: readonly string[],
  period: ValidityPeriod | undefined,
): string | undefined => {
  if (report.signatureAlgorithm !== ECDSA_P384)
    return `signature algorithm ${report.signatureAlgorithm} is not ECDSA P-384`;
  const hasKnownSigner = signerOf(report) === SIGNER.vcek || (period !== undefined && isByVlek(report));
  if (!hasKnownSigner) return 'the report is not signed by a VCEK';
  if (period && !equalBytes(canonicalSnpReport(raw), raw))
    return "the report's signature is not in its one spelling (the lower s)";
  const { key, issuerKey } = namesOf(report);
  const [leaf, issuer] = collateral.map(readCertificate);
  if (collateral.length !== 2 || !leaf || !issuer)
    return `collateral is not the ${key} and ${issuerKey} certificates in PEM`;
  const trusted = roots.map(readCertificate).some((ark) => ark && issuedBy(ark, ark) && issuedBy(issuer, ark));
  if (!trusted) return `the ${issuerKey} is not signed by a root that genesis pins`;
  if (!issuedBy(leaf, issuer)) return `the ${key} is not signed by the ${issuerKey}`;
  if (keyOf(leaf)?.asymmetricKeyDetails?.namedCurve !== P384.name) return `the ${key}'s key is not P-384`;
  return (
    endorsementProblem(leaf, report, period) ??
    (verifyReportSignature(leaf, raw) ? undefined : `the report's signature does not fit the ${key}`)
  );
};
