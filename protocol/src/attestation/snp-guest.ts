/** A guest whose report has AMD's layout: SEV-SNP, or the simulated enclave (rules A2, A4, A5). */
import type { Attestation } from './attestation.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { isPublicKey, verifySignature } from '../core/keys.ts';
import { formatAmdProcessor } from '../governance/policy-parameters.ts';
import type { AmdProcessor } from '../governance/policy.ts';
import { chipStatement, SIMULATED_ALGORITHM } from './simulated-enclave.ts';
import { cloudOf, isByVlek, isTurin, snpCertificateProblem } from './snp-certificates.ts';
import {
  cpuidOf,
  GUEST_POLICY,
  isVenice,
  parseSnpReport,
  SNP_SIGNED_BYTES,
  meetsMinimumTcb,
  unsupportedSnpReport,
  VENICE_REFUSED,
  type SnpReport,
} from './snp-report.ts';
import { cloudAsChip, type Guest, type ValidityPeriod } from './guest.ts';
import { readCertificate, serialOf } from './x509.ts';

/** The problem of a revoked key begins with this, which selects its remedy. */
export const KEY_REVOKED = 'AMD has revoked its signing key';

const isolationProblem = ({ vmpl, policy }: SnpReport): string | undefined => {
  // At any other level, more privileged software runs beneath the requester.
  if (vmpl !== 0) return `the report is from VMPL ${vmpl}, not 0`;
  if ((policy & GUEST_POLICY.reservedOne) === 0n || policy > GUEST_POLICY.defined)
    return 'the guest policy has reserved bits set wrongly';
  if ((policy & GUEST_POLICY.debug) !== 0n) return 'the guest policy allows debugging';
  return (policy & GUEST_POLICY.migration) === 0n ? undefined : 'the guest policy allows migration';
};

/** Lists the report's four TCBs. A TCB holds the firmware components' versions, one byte each. */
const tcbsOf = (report: SnpReport): bigint[] => [
  report.reportedTcb,
  report.currentTcb,
  report.committedTcb,
  report.launchTcb,
];

const tcbProblem = (report: SnpReport, minimum: bigint): string | undefined => {
  const low = tcbsOf(report).find((tcb) => !meetsMinimumTcb(tcb, minimum));
  return low === undefined ? undefined : `TCB ${low.toString(16)} is below the policy's ${minimum.toString(16)}`;
};

const bitsProblem = (field: string, shown: bigint, demanded: bigint): string | undefined => {
  const lacking = demanded & ~shown;
  return lacking === 0n ? undefined : `${field} lacks the bits 0x${lacking.toString(16)} of the policy's amdProcessors`;
};

/**
 * Checks the report against its processor's entry in the policy. The mitigations at launch count
 * too, because a guest that was launched before one may already have been attacked.
 */
const processorProblem = (report: SnpReport, listed: readonly AmdProcessor[] | undefined): string | undefined => {
  if (!listed) return undefined;
  const cpuid = cpuidOf(report);
  if (cpuid === undefined) return "the report names no processor for the policy's amdProcessors; update the firmware";
  const demanded = listed.find((one) => one.cpuid === cpuid);
  if (!demanded) return `processor ${cpuid} is not in the policy's amdProcessors`;
  return (
    tcbProblem(report, demanded.minimumTcb) ??
    bitsProblem('LAUNCH_MIT_VECTOR', report.launchMitigations, demanded.mitigations) ??
    bitsProblem('CURRENT_MIT_VECTOR', report.currentMitigations, demanded.mitigations) ??
    bitsProblem('PLATFORM_INFO', report.platformInfo, demanded.platformInfo)
  );
};

/** Bits 5 and 6 of PLATFORM_INFO show fixes. The others show settings, such as SMT. */
const PLATFORM_FIXES = 0x60n;

/** The strictest entry of `amdProcessors` that this report meets. */
const processorOf = (report: SnpReport): string | undefined => {
  const cpuid = cpuidOf(report);
  if (cpuid === undefined) return undefined;
  // Each byte is the lowest version of that component among the four TCBs.
  let minimumTcb = 0n;
  for (let shift = 0n; shift < 64n; shift += 8n)
    minimumTcb |= BigInt(Math.min(...tcbsOf(report).map((tcb) => Number((tcb >> shift) & 0xffn)))) << shift;
  const mitigations = report.launchMitigations & report.currentMitigations;
  return formatAmdProcessor({ cpuid, minimumTcb, mitigations, platformInfo: report.platformInfo & PLATFORM_FIXES });
};

/**
 * Checks the collateral's second certificate: AMD's intermediate key, which certifies the keys of
 * chips (VCEK) or clouds (VLEK). AMD revokes only these keys, and every VCEK has serial number 0.
 */
const revocationProblem = ([, pem = '']: readonly string[], revoked: readonly string[] = []): string | undefined => {
  const signer = revoked.length > 0 ? readCertificate(pem) : undefined;
  return signer && revoked.includes(serialOf(signer))
    ? `${KEY_REVOKED} ${serialOf(signer)}; fetch the machine's certificates anew`
    : undefined;
};

const simulatedProblem = (
  raw: Uint8Array,
  report: SnpReport,
  collateral: readonly string[],
  root: string,
): string | undefined => {
  const [chipKey, certificate, ...more] = collateral;
  if (!chipKey || !certificate || more.length > 0 || !isPublicKey(chipKey))
    return 'collateral is not the chip key and its certificate';
  if (report.signatureAlgorithm !== SIMULATED_ALGORITHM)
    return `signature algorithm ${report.signatureAlgorithm} is not the simulated one`;
  if (!verifySignature(root, chipStatement(report.chipId, chipKey), certificate))
    return "the chip's certificate is not signed by the simulated root of genesis";
  const padding = report.signature.slice(128);
  if (
    !/^0*$/.test(padding) ||
    !verifySignature(chipKey, raw.subarray(0, SNP_SIGNED_BYTES), report.signature.slice(0, 128))
  )
    return "the report's signature does not fit the chip's key";
  return undefined;
};

/** The chip's ID, or undefined if it is zero or the flag for a masked chip key is set. */
const chipOf = ({ chipId, keyFlags }: SnpReport): string | undefined =>
  /^0*$/.test(chipId) || (keyFlags & 2) !== 0 ? undefined : chipId;

/**
 * Returns the guest, or a sentence if the report can't be read. Versions 1 and 2 of the protocol
 * pass no `period`, and recognize neither Turin processors nor cloud keys (VLEK). Never throws.
 */
export const snpGuest = (
  { kind, report: digits, collateral }: Attestation,
  period: ValidityPeriod | undefined,
  isStrict: boolean,
): Guest | string => {
  if (!/^[0-9a-f]{2368}$/.test(digits)) return 'the report is not 1184 bytes of lowercase hex';
  const raw = fromHex(digits);
  const report = parseSnpReport(raw);
  if (!report)
    return `the report is ${unsupportedSnpReport(raw) ?? 'not in the SEV-SNP layout (versions 2 to 6, reserved bytes zero)'}`;
  if (isStrict && isVenice(report)) return `the report is ${VENICE_REFUSED}`;
  const turin = period !== undefined && isTurin(report);
  const cloud = period && isByVlek(report) ? cloudOf(collateral[0] ?? '') : undefined;
  return {
    technology: turin ? `SEV-SNP, ${isVenice(report) ? 'Venice' : 'Turin'}` : 'SEV-SNP',
    reportData: report.reportData,
    measurement: report.measurement,
    hostData: report.hostData,
    ...(cloud === undefined ? { chip: chipOf(report) } : { chip: cloudAsChip(cloud), cloud }),
    tcb: `0x${report.reportedTcb.toString(16).padStart(16, '0')}`,
    processor: processorOf(report),
    isolated: () => isolationProblem(report),
    upToDate: ({ minimumTcb, minimumTurinTcb = minimumTcb, amdRevoked, amdProcessors }) =>
      revocationProblem(collateral, amdRevoked) ??
      tcbProblem(report, turin ? minimumTurinTcb : minimumTcb) ??
      (kind === 'simulated' ? undefined : processorProblem(report, amdProcessors)),
    genuine: (enclave) =>
      enclave.kind === 'simulated'
        ? simulatedProblem(raw, report, collateral, enclave.root)
        : snpCertificateProblem(raw, report, collateral, enclave.roots, period),
  };
};
