/**
 * Verifies the chain from an SEV-SNP report to the vendor's root, which the genesis pins (rule A5):
 *
 *   report <- VCEK (P-384, one chip at one TCB) <- ASK  <- ARK
 *   report <- VLEK (one cloud provider at one TCB) <- ASVK <- ARK
 *
 * A VCEK's dates are ignored, because AMD reissues it to anybody who asks. A platform is withdrawn
 * by raising the policy's minimum TCB.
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
/**
 * The length of a chip's ID, and each extension's byte in TCB_VERSION. Genoa uses Milan's layout.
 */
const MILAN = { idBytes: 64, components: { [BOOT_LOADER]: 0, [TEE]: 1, [SNP]: 6, [MICROCODE]: 7 } };
const TURIN = { idBytes: 8, components: { [FMC]: 0, [BOOT_LOADER]: 1, [TEE]: 2, [SNP]: 3, [MICROCODE]: 7 } };

/** Models 50h to 57h, 90h to AFh and C0h to C7h of family 1Ah, as the library virtee/sev has it. */
export const isVenice = ({ cpuid }: SnpReport): boolean => /^1a([5c][0-7]|[9a])/.test(cpuid);
/**
 * Family 1Ah has Turin's layout, so this includes Venice. A report of version 2 has no family, but
 * its short chip ID shows it.
 */
export const isTurin = ({ version, cpuid, chipId }: SnpReport): boolean =>
  version > 2 ? cpuid.startsWith('1a') : /^(?!0{16}).{16}0+$/.test(chipId);
export const isByVlek = ({ keyFlags }: SnpReport): boolean => keyFlags >> 2 === 1;

/** Returns the cloud provider in a VLEK's certificate (CSP_ID). */
export const cloudOf = (pem: string): string | undefined => {
  const vlek = readCertificate(pem);
  const extension = vlek && certificateExtensions(vlek.raw)?.get(PROVIDER);
  const name = Buffer.from((extension && derNodes(extension)?.[0]?.value) ?? []).toString('latin1');
  return /^[ -~]{1,128}$/.test(name) ? name : undefined;
};

/**
 * Converts AMD's signature field to big-endian r || s. In the field, r and s are little-endian and
 * padded from 48 to 72 bytes. All padding must be zero.
 */
const rawSignature = (field: Uint8Array): Uint8Array | undefined => {
  const unused = [field.subarray(48, 72), field.subarray(120, 144), field.subarray(144)];
  if (unused.some((part) => part.some((byte) => byte !== 0))) return undefined;
  return Uint8Array.from([...field.subarray(0, 48).toReversed(), ...field.subarray(72, 120).toReversed()]);
};
/** Converts big-endian r || s (96 bytes) to AMD's signature field (512 bytes). Both are hex. */
export const snpSignatureField = (signature: string): string => {
  const both = fromHex(signature);
  const part = (from: number): string => hex(both.slice(from, from + 48).toReversed()) + '0'.repeat(48);
  return part(0) + part(48) + '0'.repeat(368 * 2);
};
/** Returns the firmware's report with its signature in canonical (low-s) form. */
export const canonicalSnpReport = (raw: Uint8Array): Uint8Array => {
  const signature = rawSignature(raw.subarray(SNP_SIGNED_BYTES));
  return signature
    ? concat(raw.subarray(0, SNP_SIGNED_BYTES), fromHex(snpSignatureField(hex(withLowS(P384, signature)))))
    : raw;
};

export const verifyReportSignature = (certificate: ParsedCertificate, raw: Uint8Array): boolean => {
  const signature = rawSignature(raw.subarray(SNP_SIGNED_BYTES));
  return signature !== undefined && verifyEcdsa(P384, keyOf(certificate), raw.subarray(0, SNP_SIGNED_BYTES), signature);
};

const namesOf = (report: SnpReport) => (isByVlek(report) ? (['VLEK', 'ASVK'] as const) : (['VCEK', 'ASK'] as const));

/** Checks that the key was derived for the report's TCB, and for its chip or cloud provider. */
export const endorsementProblem = (
  certificate: ParsedCertificate,
  report: SnpReport,
  period: ValidityPeriod | undefined,
): string | undefined => {
  const [key] = namesOf(report);
  const extensions = certificateExtensions(certificate.raw);
  if (!extensions) return `the ${key}'s extensions can't be read`;
  if (period && extensions.has(FMC) !== isTurin(report))
    return `the ${key} is of another generation of processors than the report`;
  const { idBytes, components } = period && isTurin(report) ? TURIN : MILAN;
  const hardwareId = derOctets(extensions.get(HARDWARE_ID) ?? new Uint8Array(), idBytes);
  if (key === 'VCEK' && (!hardwareId || asChip(hex(hardwareId)) !== report.chipId))
    return "the VCEK is not this chip's";
  if (key === 'VLEK' && cloudOf(certificate.toString()) === undefined) return 'the VLEK names no cloud provider';
  const differs = Object.entries(components).some(
    ([name, index]) =>
      derSmallInteger(extensions.get(name) ?? new Uint8Array()) !==
      Number((report.reportedTcb >> BigInt(8 * index)) & 0xffn),
  );
  if (differs) return `the ${key}'s TCB is not the report's`;
  return period && key === 'VLEK' ? datesProblem('the VLEK', validityOf(certificate), period) : undefined;
};

/**
 * Returns undefined if `raw` is signed by the first key of `collateral` under one of the pinned
 * `roots`. Both are in PEM. Without a period, the rules of versions 1 and 2 apply: only a VCEK of
 * Milan's layout is accepted, with either the low or the high s in the signature. Never throws.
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
  if (report.keyFlags >> 2 !== 0 && !(period && isByVlek(report))) return 'the report is not signed by a VCEK';
  if (period && !equalBytes(canonicalSnpReport(raw), raw))
    return "the report's signature is not in its one spelling (the lower s)";
  const [key, above] = namesOf(report);
  const [leaf, issuer] = collateral.map(readCertificate);
  if (collateral.length !== 2 || !leaf || !issuer)
    return `collateral is not the ${key} and ${above} certificates in PEM`;
  const trusted = roots.map(readCertificate).some((ark) => ark && issuedBy(ark, ark) && issuedBy(issuer, ark));
  if (!trusted) return `the ${above} is not signed by a root that genesis pins`;
  if (!issuedBy(leaf, issuer)) return `the ${key} is not signed by the ${above}`;
  if (keyOf(leaf)?.asymmetricKeyDetails?.namedCurve !== P384.name) return `the ${key}'s key is not P-384`;
  return (
    endorsementProblem(leaf, report, period) ??
    (verifyReportSignature(leaf, raw) ? undefined : `the report's signature does not fit the ${key}`)
  );
};
