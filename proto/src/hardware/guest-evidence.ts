/**
 * Parses evidence from the attestation agent of Confidential Containers (guest-components,
 * `attester/src/snp` and `tdx`). A TDX quote comes as bytes. An SEV-SNP report comes as the fields
 * of the Rust crate `sev` 6 and is reassembled here. Its signature confirms the reassembly.
 * On Azure either comes with the evidence of a virtual TPM (`az_snp_vtpm` and `az_tdx_vtpm`).
 */
import { hex, parseJsonAs } from '@scs/protocol/core';
import * as z from 'zod';
import { Attestation, encodeSnpReport } from '@scs/protocol/attestation';
import type { RawHardwareEvidence } from './assemble.ts';

const byte = z.int().min(0).max(255);
const byteOrNull = byte.nullable().transform((value) => value ?? 0);
const hexOf = (values: readonly number[]): string => hex(Uint8Array.from(values));
const bytes = (length: number) => z.array(byte).length(length).transform(hexOf);
const u64 = z.int().min(0).transform(BigInt);
const version = z
  .object({ major: byte, minor: byte, build: byte })
  .transform(({ major, minor, build }) => hexOf([build, minor, major]));
/**
 * Packs the firmware versions (TCB) into 64 bits. Only AMD's Turin layout has `fmc`.
 * Venice's lacks two components, and is read only so that its refusal can name it.
 */
const tcb = z
  .object({ fmc: byte.nullish(), bootloader: byteOrNull, tee: byte, snp: byte, microcode: byteOrNull })
  .transform(({ fmc, bootloader, tee, snp, microcode }) =>
    Buffer.from(
      typeof fmc === 'number'
        ? [fmc, bootloader, tee, snp, 0, 0, 0, microcode]
        : [bootloader, tee, 0, 0, 0, 0, snp, microcode],
    ).readBigUInt64LE(),
  );

const Report = z.object({
  version: z.uint32(),
  guest_svn: z.uint32(),
  policy: u64,
  family_id: bytes(16),
  image_id: bytes(16),
  vmpl: z.uint32(),
  sig_algo: z.uint32(),
  current_tcb: tcb,
  plat_info: u64,
  key_info: z.uint32(),
  report_data: bytes(64),
  measurement: bytes(48),
  host_data: bytes(32),
  id_key_digest: bytes(48),
  author_key_digest: bytes(48),
  report_id: bytes(32),
  report_id_ma: bytes(32),
  reported_tcb: tcb,
  cpuid_fam_id: byte.nullish(),
  cpuid_mod_id: byte.nullish(),
  cpuid_step: byte.nullish(),
  chip_id: bytes(64),
  committed_tcb: tcb,
  current: version,
  committed: version,
  launch_tcb: tcb,
  launch_mit_vector: u64.nullish(),
  current_mit_vector: u64.nullish(),
  signature: z.object({ r: bytes(72), s: bytes(72) }),
});
const rawOf = (report: z.infer<typeof Report>): Uint8Array =>
  encodeSnpReport({
    version: report.version,
    guestSvn: report.guest_svn,
    policy: report.policy,
    familyId: report.family_id,
    imageId: report.image_id,
    vmpl: report.vmpl,
    signatureAlgorithm: report.sig_algo,
    currentTcb: report.current_tcb,
    platformInfo: report.plat_info,
    keyFlags: report.key_info,
    reportData: report.report_data,
    measurement: report.measurement,
    hostData: report.host_data,
    idKeyDigest: report.id_key_digest,
    authorKeyDigest: report.author_key_digest,
    reportId: report.report_id,
    reportIdMa: report.report_id_ma,
    reportedTcb: report.reported_tcb,
    cpuid: hexOf([report.cpuid_fam_id ?? 0, report.cpuid_mod_id ?? 0, report.cpuid_step ?? 0]),
    chipId: report.chip_id,
    committedTcb: report.committed_tcb,
    currentVersion: report.current,
    committedVersion: report.committed,
    launchTcb: report.launch_tcb,
    launchMitigations: report.launch_mit_vector ?? 0n,
    currentMitigations: report.current_mit_vector ?? 0n,
    signature: (report.signature.r + report.signature.s).padEnd(1024, '0'),
  });

/** The attestation agent pads its base64url. */
const encoded = z.string().transform((text) => Buffer.from(text, 'base64url'));
const OnAzure = z.object({
  tpm_quote: z.object({ message: z.string(), signature: z.string(), pcrs: z.array(z.string()) }),
  hcl_report: encoded,
  vcek: encoded.optional(),
  td_quote: encoded.optional(),
});
/** Offsets in the paravisor's report (Azure, "Confidential VM Guest Attestation Design Detail"). */
const REPORT = 32;
const REPORT_END = 1216;
const CLAIMS_LENGTH = 1232;
const CLAIMS = 1236;
const ofAzure = ({
  tpm_quote: quote,
  hcl_report: report,
  vcek,
  td_quote,
}: z.infer<typeof OnAzure>): RawHardwareEvidence | undefined => {
  if (report.length < CLAIMS) return undefined;
  const tpm = Attestation.shape.tpm.safeParse({
    claims: report.toString('latin1', CLAIMS, CLAIMS + report.readUInt32LE(CLAIMS_LENGTH)),
    quote: quote.message,
    signature: quote.signature,
    pcrs: quote.pcrs.join(''),
  }).data;
  return tpm && { raw: td_quote ?? report.subarray(REPORT, REPORT_END), certificates: vcek ? [vcek] : [], tpm };
};

const Answer = z.union([
  OnAzure,
  z.object({ quote: z.base64() }),
  z.object({ attestation_report: Report, cert_chain: z.array(z.object({ data: z.array(byte) })).nullish() }),
]);

/** Returns undefined for text in any other format. It never throws. */
export const parseGuestEvidence = (text: string): RawHardwareEvidence | undefined => {
  const answer = parseJsonAs(Answer, text);
  if (!answer) return undefined;
  if ('tpm_quote' in answer) return ofAzure(answer);
  if ('quote' in answer) return { raw: Buffer.from(answer.quote, 'base64'), certificates: [] };
  return {
    raw: rawOf(answer.attestation_report),
    certificates: (answer.cert_chain ?? []).map(({ data }) => Uint8Array.from(data)),
  };
};
