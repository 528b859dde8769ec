/**
 * Checks that Intel still trusts a TDX machine (rule A5). Its keys must not be revoked, and its
 * firmware, TDX module and quoting enclave must be at levels that the policy accepts. The steps
 * follow "Get TDX TCB Info" in Intel's PCS API.
 *
 * Collateral is the set of documents that Intel signs for a model of machine (FMSPC). A TCB level
 * gives a status to a set of security version numbers (SVN). The PCK is the machine's own key, and
 * the QE is the quoting enclave.
 */
import { hex } from '../core/encoding/bytes.ts';
import { datesProblem, type FirmwarePolicy, type ValidityPeriod } from './guest.ts';
import { readQeIdentity, readTcbInfo, type QeIdentity, type TcbInfo } from './tdx-documents.ts';
import type { TdxPlatform } from './tdx-platform.ts';
import { bodyField, littleEndian, qeField, type TdxQuote } from './tdx-quote.ts';
import {
  issuedBy,
  readCertificate,
  revocationList,
  validityOf,
  type ParsedCertificate,
  type RevocationList,
} from './x509.ts';

interface Collateral {
  readonly signer: ParsedCertificate;
  readonly tcb: TcbInfo;
  readonly qe: QeIdentity;
  readonly rootList: RevocationList;
  readonly pckList: RevocationList;
}
interface CollateralCheckInput extends Collateral, TdxPlatform {
  readonly quote: TdxQuote;
  readonly period: ValidityPeriod;
  readonly policy: FirmwarePolicy['tdx'];
  /** Whether the present TCB counts too, as for a new enclave. */
  readonly isStrict: boolean;
}
type Check = (given: CollateralCheckInput) => string | undefined;

export const isTcbSigner = (certificate: ParsedCertificate, root: ParsedCertificate): boolean =>
  issuedBy(certificate, root) && certificate.subject.split('\n').includes('CN=Intel SGX TCB Signing');

const readRevocationList = (base64: string, issuer: ParsedCertificate): RevocationList | undefined => {
  const der = Buffer.from(base64, 'base64');
  return der.toString('base64') === base64 ? revocationList(der, issuer) : undefined;
};

/** Returns the five documents with their signatures verified, or a sentence about the problem. */
const readCollateral = (
  texts: readonly string[],
  { root, authority, fmspc, pceId }: TdxPlatform,
): Collateral | string => {
  const [pem = '', tcbText = '', qeText = '', rootListText = '', pckListText = '', ...more] = texts;
  if (more.length > 0) return 'collateral has more than five parts';
  const signer = readCertificate(pem);
  if (!signer || !isTcbSigner(signer, root)) return "collateral lacks Intel's TCB signing certificate";
  const tcb = readTcbInfo(tcbText, signer);
  if (tcb?.fmspc !== fmspc || tcb.pceId !== pceId) return `collateral lacks Intel's signed TCB info for FMSPC ${fmspc}`;
  const qe = readQeIdentity(qeText, signer);
  if (!qe) return "collateral lacks Intel's signed QE identity";
  const rootList = readRevocationList(rootListText, root);
  const pckList = readRevocationList(pckListText, authority);
  if (!rootList) return "collateral lacks the root's signed revocation list";
  if (!pckList) return "collateral lacks the PCK authority's signed revocation list";
  return { signer, tcb, qe, rootList, pckList };
};

const notRevoked: Check = ({ pck, authority, signer, rootList, pckList }) => {
  if (pckList.revokes(pck)) return 'the PCK certificate is revoked';
  if (rootList.revokes(authority)) return 'the PCK authority is revoked';
  return rootList.revokes(signer) ? 'the TCB signing certificate is revoked' : undefined;
};

const withinValidity: Check = ({ tcb, qe, rootList, pckList, pck, authority, signer, root, period }) =>
  Object.entries({
    'the TCB info': { from: tcb.issueDate, until: tcb.nextUpdate },
    'the QE identity': { from: qe.issueDate, until: qe.nextUpdate },
    "the root's revocation list": rootList.valid,
    "the PCK authority's revocation list": pckList.valid,
    'the PCK certificate': validityOf(pck),
    'the PCK authority': validityOf(authority),
    'the TCB signing certificate': validityOf(signer),
    'the root': validityOf(root),
  })
    .map(([what, valid]) => datesProblem(what, valid, period))
    .find((problem) => problem !== undefined);

/**
 * Intel keeps signing older evaluations after it publishes a vulnerability, and the host chooses
 * which one to present.
 */
const recentlyEvaluated: Check = ({ tcb, qe, policy }) => {
  const shown = Math.min(tcb.tcbEvaluationDataNumber, qe.tcbEvaluationDataNumber);
  const least = policy?.minimumEvaluation ?? 0;
  return shown >= least ? undefined : `TCB evaluation ${shown} is below the policy's ${least}`;
};

type Level = { readonly tcbStatus: string } | undefined;
/** Returns the problem with a part that is at this level. */
type Rating = (what: string, level: Level) => string | undefined;

const statusProblem = (what: string, level: Level, policy: CollateralCheckInput['policy']): string | undefined => {
  if (!level) return `${what} is below every TCB level that Intel lists`;
  const accepted: readonly string[] = ['UpToDate', ...(policy?.tolerate ?? [])];
  return accepted.includes(level.tcbStatus)
    ? undefined
    : `Intel rates ${what} ${level.tcbStatus}, which the policy does not accept`;
};
const matchesMasked = (value: Uint8Array, mask: string, expected: string): boolean =>
  (BigInt(`0x${hex(value)}`) & BigInt(`0x${mask}`)) === BigInt(`0x${expected}`);

const quotingEnclaveTrusted: Check = ({ quote, qe, policy }) => {
  const isIntels =
    hex(qeField(quote, 'mrSigner')) === qe.mrsigner &&
    littleEndian(qeField(quote, 'product')) === qe.isvprodid &&
    matchesMasked(qeField(quote, 'miscSelect'), qe.miscselectMask, qe.miscselect) &&
    matchesMasked(qeField(quote, 'attributes'), qe.attributesMask, qe.attributes);
  if (!isIntels) return "the quoting enclave is not the one of Intel's QE identity";
  const level = qe.tcbLevels.find(({ tcb }) => littleEndian(qeField(quote, 'svn')) >= tcb.isvsvn);
  return statusProblem('the quoting enclave', level, policy);
};

/** A module with a major version above 0 has its own TCB levels. Version 0 uses the platform's. */
const moduleProblem = (
  { quote, tcb }: CollateralCheckInput,
  tdxVersions: Uint8Array,
  rate: Rating,
): string | undefined => {
  const [svn = 0, major = 0] = tdxVersions;
  const moduleId = `tdx_${hex(Uint8Array.of(major))}`;
  const versioned = tcb.tdxModuleIdentities.find(({ id }) => id === moduleId);
  const identity = major === 0 ? tcb.tdxModule : versioned;
  const isIntels =
    identity !== undefined &&
    identity.mrsigner === hex(bodyField(quote, 'mrSignerSeam')) &&
    matchesMasked(bodyField(quote, 'seamAttributes'), identity.attributesMask, identity.attributes);
  if (!isIntels) return "the TDX module is not one of Intel's TCB info";
  if (major === 0) return undefined;
  const level = versioned?.tcbLevels.find((one) => svn >= one.tcb.isvsvn);
  return rate('the TDX module', level);
};

/** Rates the platform by the first TCB level that it meets. Intel lists the highest level first. */
const firmwareProblem = (
  { tcb: { tcbLevels }, versions: sgxVersions }: CollateralCheckInput,
  tdxVersions: Uint8Array,
  rate: Rating,
): string | undefined => {
  const moduleMajor = tdxVersions[1];
  // From major version 1 on, the first two components are the module's (see `moduleProblem`).
  const moduleComponents = moduleMajor === 0 ? 0 : 2;
  const level = tcbLevels.find(
    ({ tcb }) =>
      [...tcb.sgxtcbcomponents, tcb.pcesvn].every((least, i) => sgxVersions[i]! >= least) &&
      tcb.tdxtcbcomponents.every((least, i) => i < moduleComponents || tdxVersions[i]! >= least),
  );
  return rate('the platform', level);
};

const tcbProblem = (given: CollateralCheckInput, tdxVersions: Uint8Array, rate: Rating): string | undefined =>
  moduleProblem(given, tdxVersions, rate) ?? firmwareProblem(given, tdxVersions, rate);

const launchTrusted: Check = (given) =>
  tcbProblem(given, bodyField(given.quote, 'teeTcbSvn'), (what, level) => statusProblem(what, level, given.policy));

/** A host can replace the TDX module under a running guest. As in Intel's library, the launch gives the rating. */
const presentKnown: Check = (given) => {
  const present = bodyField(given.quote, 'teeTcbSvn2');
  if (!given.isStrict || present.length === 0) return undefined;
  return tcbProblem(given, present, (what, level) =>
    level && level.tcbStatus !== 'Revoked' ? undefined : statusProblem(`${what} at present`, level, undefined),
  );
};

const checks: readonly Check[] = [
  notRevoked,
  quotingEnclaveTrusted,
  launchTrusted,
  presentKnown,
  recentlyEvaluated,
  withinValidity,
];

/** Uses the quote's own root, which the caller must compare with the genesis. Never throws. */
export const collateralProblem = (
  texts: readonly string[],
  given: Omit<CollateralCheckInput, keyof Collateral>,
): string | undefined => {
  const collateral = readCollateral(texts, given);
  if (typeof collateral === 'string') return collateral;
  const input = { ...given, ...collateral };
  return checks.map((check) => check(input)).find((problem) => problem !== undefined);
};
