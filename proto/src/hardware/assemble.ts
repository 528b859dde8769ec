/**
 * Builds the log's attestation from a machine's evidence (rule A5): the canonical report and its
 * collateral, which is the vendor's certificates and signed documents that verify the report. Files
 * are identified by content, so one folder serves all machines of a cluster.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  anyCertificate,
  canonicalSnpReport,
  encodeTdxQuote,
  endorsementProblem,
  guestOf,
  issuedBy,
  isTcbSigner,
  parseSnpReport,
  parseTdxQuote,
  pemsIn,
  platformOf,
  readQeIdentity,
  readTcbInfo,
  revocationList,
  unsupportedSnpReport,
  validityOf,
  verifyReportSignature,
  type Attestation,
  type FirmwarePolicy,
  type ParsedCertificate,
  type SnpReport,
  type TdxPlatform,
  type VirtualTpm,
} from '@scs/protocol/attestation';
import { fromHex, hex } from '@scs/protocol/core';

type Files = readonly Uint8Array[];
/** A report or a quote, with the certificates that its host added. */
export interface RawHardwareEvidence {
  readonly raw: Uint8Array;
  readonly certificates: Files;
  readonly tpm?: VirtualTpm;
}

/** This is the size limit of a ConfigMap. */
export const MAX_FILE_BYTES = 1024 * 1024;
const readSmallFile = async (path: string): Promise<Files> => {
  const found = await stat(path);
  return found.isFile() && found.size <= MAX_FILE_BYTES ? [await readFile(path)] : [];
};
/**
 * Reads a folder's files, skipping those too large for collateral. A file that can't be read loses
 * only itself: Kata deletes nothing in a guest, so a key that left a ConfigMap stays as a dangling
 * link. Throws the file system's error if the folder can't be listed.
 */
export const filesIn = async (folder: string): Promise<Files> => {
  const files: Uint8Array[] = [];
  for (const name of (await readdir(folder)).toSorted())
    if (!name.startsWith('.')) files.push(...(await readSmallFile(join(folder, name)).catch(() => [])));
  return files;
};

export const textOf = (file: Uint8Array): string => new TextDecoder().decode(file).trim();
/** Parses DER, PEM, or the percent-encoded PEM that Intel sends in HTTP headers. */
export const certificatesIn = (file: Uint8Array): readonly ParsedCertificate[] => {
  const pems = pemsIn(
    textOf(file).replaceAll(/%([0-9a-f]{2})/gi, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 16))),
  );
  return (pems.length > 0 ? pems : [file]).flatMap((content) => anyCertificate(content) ?? []);
};
/** Intel serves revocation lists as DER or PEM, and its caching service serves hex. */
export const revocationListIn = (file: Uint8Array): Buffer => {
  const text = textOf(file);
  const pem = /-----BEGIN X509 CRL-----([^-]*)-/.exec(text)?.[1];
  if (pem !== undefined) return Buffer.from(pem, 'base64');
  return /^[0-9a-f]+$/i.test(text) ? Buffer.from(text, 'hex') : Buffer.from(file);
};

/** Returns the item that stays valid longest. `until` gives undefined for an unsuitable item. */
const longestValid = <T>(items: readonly T[], until: (one: T) => number | undefined): T | undefined =>
  items
    .map((one) => ({ one, end: until(one) ?? 0 }))
    .filter(({ end }) => end > 0)
    .toSorted((a, b) => b.end - a.end)[0]?.one;

/** A validity range for callers that leave the date checks to the masters. */
export const ANY_TIME = { from: 0, until: Infinity };
const snpCollateral = (raw: Uint8Array, report: SnpReport, files: Files): string[] => {
  const certificates = files.flatMap(certificatesIn);
  const fitting = certificates.filter((one) => endorsementProblem(one, report, ANY_TIME) === undefined);
  // A cloud provider's certificates (VLEKs) for two regions differ only in their keys, so the
  // report's signature must decide between them.
  const leaf =
    longestValid(fitting, (one) => (verifyReportSignature(one, raw) ? validityOf(one).until : undefined)) ?? fitting[0];
  const issuer = leaf && certificates.find((one) => issuedBy(leaf, one));
  return [leaf, issuer].flatMap((one) => one?.toString() ?? []);
};

/** One issue of Intel's TCB info or QE identity. */
interface Issue {
  readonly text: string;
  readonly tcbEvaluationDataNumber: number;
  readonly nextUpdate: number;
}
/** Keeps each evaluation's latest issue, the oldest evaluation first. Expired ones count only if all have expired. */
const latestIssues = (issues: readonly Issue[], time: number): readonly Issue[] => {
  const current = issues.filter(({ nextUpdate }) => nextUpdate > time);
  const sorted = (current.length > 0 ? current : issues).toSorted(
    (a, b) => a.tcbEvaluationDataNumber - b.tcbEvaluationDataNumber || a.nextUpdate - b.nextUpdate,
  );
  return [...new Map(sorted.map((issue) => [issue.tcbEvaluationDataNumber, issue])).values()];
};

/**
 * Returns a collateral for each of Intel's evaluations in the files, the oldest first. Each has Intel's signing
 * certificate, its firmware ratings (`tcb`) for this model of machine (`fmspc`), the identity of its quoting enclave
 * (`qe`), and two revocation lists.
 */
const tdxCollaterals = ({ root, authority, fmspc }: TdxPlatform, files: Files, time: number): string[][] => {
  const signer = longestValid(files.flatMap(certificatesIn), (one) =>
    isTcbSigner(one, root) ? validityOf(one).until : undefined,
  );
  if (!signer) return [];
  const tcbs: Issue[] = [];
  const qes: Issue[] = [];
  for (const text of files.map(textOf)) {
    const [tcb, qe] = [readTcbInfo(text, signer), readQeIdentity(text, signer)];
    if (tcb?.fmspc === fmspc) tcbs.push({ ...tcb, text });
    if (qe) qes.push({ ...qe, text });
  }
  const lists = files.map(revocationListIn);
  const listOf = (issuer: ParsedCertificate) =>
    longestValid(lists, (der) => revocationList(der, issuer)?.valid.until)?.toString('base64');
  const [rootList, pckList, identities] = [listOf(root), listOf(authority), latestIssues(qes, time)];
  return (tcbs.length > 0 ? latestIssues(tcbs, time) : [undefined]).map((tcb) => {
    const qe =
      identities.find((one) => one.tcbEvaluationDataNumber === tcb?.tcbEvaluationDataNumber) ?? identities.at(-1);
    return [signer.toString(), tcb?.text, qe?.text, rootList, pckList].map((part) => part ?? '');
  });
};

/** Returns a TDX attestation once for each evaluation in the files, the oldest first. */
const underEachEvaluation = (attestation: Attestation, files: Files, time: number): readonly Attestation[] => {
  const quote = parseTdxQuote(fromHex(attestation.report));
  const platform = quote && platformOf(quote);
  return (platform ? tdxCollaterals(platform, files, time) : []).map((collateral) => ({ ...attestation, collateral }));
};

const firmwareProblem = (attestation: Attestation, policy: FirmwarePolicy): string | undefined => {
  const guest = guestOf(attestation, ANY_TIME);
  return typeof guest === 'string' ? guest : guest.upToDate(policy);
};

/**
 * A guest does not know the policy. So it shows the newest evaluation that rates it no worse than the oldest does,
 * and a patched machine meets a raised minimum before the vote.
 */
const bestEvaluated = (candidates: readonly Attestation[]): Attestation | undefined => {
  if (candidates.length < 2) return candidates[0];
  const problems = candidates.map((one) => firmwareProblem(one, { minimumTcb: 0n }));
  return candidates.findLast((_, i) => problems[i] === undefined || problems[i] === problems[0]);
};

/** Warns about an accepted machine that Intel's newest evaluation in the files would make the policy refuse. */
export const comingRefusal = (
  attestation: Attestation,
  files: Files,
  policy: FirmwarePolicy,
  time: number,
): string | undefined => {
  const newest = underEachEvaluation(attestation, files, time).at(-1);
  if (!newest || newest.collateral.includes('') || firmwareProblem(attestation, policy)) return undefined;
  const problem = firmwareProblem(newest, policy);
  if (problem === undefined) return undefined;
  return `Under Intel's newest evaluation, the masters would refuse this machine: ${problem}. Update its firmware now. That evaluation counts once the policy demands it, and at the latest about a year after Intel published it.`;
};

/** Describes bytes from which `assembleAttestation` makes nothing, with the cause if it is known. */
export const unreadableEvidence = (raw: Uint8Array): string => {
  if (raw.length === 0)
    return "an empty TDX quote. Usually the host's quote generation service (qgsd) is not running, can't reach Intel's certificate cache (PCCS, see /etc/sgx_default_qcnl.conf), or the machine is not registered with Intel";
  const reason = unsupportedSnpReport(raw);
  return reason ? `a report ${reason}` : 'neither an SEV-SNP report (versions 2 to 6) nor a TDX quote (4 or 5)';
};

/**
 * Returns undefined unless given a report or a quote. Verification reports missing collateral. Intel's documents that
 * have expired by `time` are passed over.
 */
export const assembleAttestation = (
  { raw, certificates, tpm }: RawHardwareEvidence,
  files: Files,
  time = Date.now(),
): Attestation | undefined => {
  const report = parseSnpReport(raw);
  if (report)
    return {
      kind: 'sev-snp',
      report: hex(canonicalSnpReport(raw)),
      collateral: snpCollateral(raw, report, [...certificates, ...files]),
      ...(tpm && { tpm }),
    };
  const quote = parseTdxQuote(raw);
  if (!quote) return undefined;
  const bare: Attestation = { kind: 'tdx', report: hex(encodeTdxQuote(quote)), collateral: [], ...(tpm && { tpm }) };
  return bestEvaluated(underEachEvaluation(bare, files, time)) ?? bare;
};
