/**
 * Names the files that verify a machine's reports, and their places at AMD's Key Distribution
 * Service and Intel's Provisioning Certification Service. Milan, Genoa and Turin are generations of
 * AMD's processors.
 */
import {
  isByVlek,
  isTurin,
  isVenice,
  parseSnpReport,
  parseTdxQuote,
  platformOf,
  type Attestation,
  type SnpReport,
} from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import { documentIn, LIST_OF, QE_IDENTITY, TCB_INFO } from './collateral-expiry.ts';

const ORIGINS = {
  amd: 'https://kdsintf.amd.com',
  intel: 'https://api.trustedservices.intel.com',
  intelRoot: 'https://certificates.trustedservices.intel.com',
};

export interface CollateralSource {
  readonly file: string;
  readonly service: keyof typeof ORIGINS;
  readonly path: string;
  /** The path to ask if the service lacks the first, as Intel does for a withdrawn evaluation. */
  readonly fallback?: string;
  /** A document expires, and is fetched again. A certificate is fetched once. */
  readonly kind: 'document' | 'certificate' | 'vcek';
  /** The reply's header that has the signer's certificates, and the file for them. */
  readonly signer?: { readonly header: string; readonly file: string };
}

/** A mirror serves the paths of all three services, which don't collide. */
export const urlOf = ({ service, path }: CollateralSource, mirror?: string): string =>
  (mirror?.replace(/\/+$/, '') || ORIGINS[service]) + path;

/** Family 0x19 with a model from 0x00 to 0x0f. */
const MILAN_CPUID_PREFIX = '190';
const TURIN_CHIP_DIGITS = 16;

/** Each component's security patch level (SPL) is one byte of the TCB version, at these offsets. */
const SPL_OFFSETS = { bl: 0n, tee: 1n, snp: 6n, ucode: 7n };
const TURIN_SPL_OFFSETS = { fmc: 0n, bl: 1n, tee: 2n, snp: 3n, ucode: 7n };

/**
 * Returns AMD's product names that may fit a report. A report of version 2 does not distinguish
 * Milan from Genoa. Bergamo and Siena count as Genoa.
 */
const productsOf = (report: SnpReport): readonly string[] => {
  if (isVenice(report)) return [];
  if (isTurin(report)) return ['Turin'];
  if (report.version === 2) return ['Milan', 'Genoa'];
  return [report.cpuid.startsWith(MILAN_CPUID_PREFIX) ? 'Milan' : 'Genoa'];
};

/** Returns a query such as `blSPL=3&teeSPL=0&snpSPL=8&ucodeSPL=115`. */
const patchLevelQuery = (product: string, tcb: bigint): string =>
  Object.entries(product === 'Turin' ? TURIN_SPL_OFFSETS : SPL_OFFSETS)
    .map(([component, offset]) => `${component}SPL=${(tcb >> (8n * offset)) & 0xffn}`)
    .join('&');

/** A report is signed by a cloud provider's key (VLEK), or by the chip's own key (VCEK). */
const fromAmd = (product: string, id: string, tcb: string): readonly CollateralSource[] => {
  const [name, folder] = id === 'vlek' ? [`${product}-vlek`, `/vlek/v1/${product}`] : [product, `/vcek/v1/${product}`];
  const shared: CollateralSource[] = [
    { file: `${name}.pem`, service: 'amd', path: `${folder}/cert_chain`, kind: 'certificate' },
    { file: `${name}.crl`, service: 'amd', path: `${folder}/crl`, kind: 'document' },
  ];
  // AMD gives a VLEK only to its provider, whose hosts hand it to their guests.
  if (id === 'vlek') return shared;
  const path = `${folder}/${id}?${patchLevelQuery(product, BigInt(`0x${tcb}`))}`;
  return [...shared, { file: `${product}-${id.slice(0, 16)}-${tcb}.der`, service: 'amd', path, kind: 'vcek' }];
};

/**
 * Intel's default is the evaluation of a year ago. So a document is fetched in the evaluation that the policy demands
 * at least, and also in the newest, which Intel calls early.
 */
const evaluationsOf = (name: string, path: string, minimum: number | undefined): readonly CollateralSource[] => {
  const withQuery = (query: string): string => `${path}${path.includes('?') ? '&' : '?'}${query}`;
  const demanded = minimum ? { path: withQuery(`tcbEvaluationDataNumber=${minimum}`), fallback: path } : { path };
  return [
    { file: `${name}.json`, service: 'intel', kind: 'document', ...demanded },
    { file: `${name}-early.json`, service: 'intel', kind: 'document', path: withQuery('update=early') },
  ];
};
/** The FMSPC is Intel's code for a processor's model and platform. */
const tcbInfoOf = (fmspc: string, minimum: number | undefined): readonly CollateralSource[] =>
  evaluationsOf(`tcb-${fmspc}`, `/tdx/certification/v4/tcb?fmspc=${fmspc}`, minimum).map((source) => ({
    ...source,
    signer: { header: 'TCB-Info-Issuer-Chain', file: 'intel-signer.pem' },
  }));
const caOf = (authority: string): string => (authority.includes('Processor') ? 'processor' : 'platform');
const pckListOf = (ca: string): CollateralSource => {
  const path = `/sgx/certification/v4/pckcrl?ca=${ca}&encoding=der`;
  const signer = { header: 'SGX-PCK-CRL-Issuer-Chain', file: `${ca}-signer.pem` };
  return { file: `${ca}.crl`, service: 'intel', path, kind: 'document', signer };
};
const forAllOfIntel = (minimum: number | undefined): readonly CollateralSource[] => [
  ...evaluationsOf('qe', '/tdx/certification/v4/qe/identity', minimum),
  { file: 'root.crl', service: 'intelRoot', path: '/IntelSGXRootCA.der', kind: 'document' },
];
const INTEL_ROOT: CollateralSource = {
  file: 'intel.pem',
  service: 'intelRoot',
  path: '/Intel_SGX_Provisioning_Certification_RootCA.pem',
  kind: 'certificate',
};

/**
 * A machine's name has all that its collateral depends on, and fits into an error's message:
 * `Turin/CHIP/TCB`, `Genoa/vlek/TCB` or `TDX/FMSPC/platform`.
 */
const MACHINE =
  /\b(?:(?:Milan|Genoa|Turin)\/(?:vlek|[0-9a-f]{16}|[0-9a-f]{128})\/[0-9a-f]{1,16}|TDX\/[0-9a-f]{12}\/(?:platform|processor))\b/g;
export const machinesNamedIn = (message: string): readonly string[] => message.match(MACHINE) ?? [];

const machinesOf = (attestation: Pick<Attestation, 'report'>): readonly string[] => {
  const raw = fromHex(attestation.report);
  const report = parseSnpReport(raw);
  if (report) {
    const chip = isTurin(report) ? report.chipId.slice(0, TURIN_CHIP_DIGITS) : report.chipId;
    const key = `${isByVlek(report) ? 'vlek' : chip}/${report.reportedTcb.toString(16)}`;
    return productsOf(report).map((product) => `${product}/${key}`);
  }
  const quote = parseTdxQuote(raw);
  const platform = quote && platformOf(quote);
  return platform ? [`TDX/${platform.fmspc}/${caOf(platform.authority.subject)}`] : [];
};

/** Names the attesting machine if a part of its collateral is missing. */
export const machinesLacking = (attestation: Attestation): readonly string[] => {
  const { kind, collateral } = attestation;
  return kind !== 'simulated' && (collateral.length < 2 || collateral.includes('')) ? machinesOf(attestation) : [];
};

/** Returns the files that a machine of this name needs, with its maker's root. `minimum` is the policy's evaluation. */
export const sourcesOfMachine = (machine: string, minimum?: number): readonly CollateralSource[] => {
  const [product = '', id = '', detail = ''] = machine.split('/');
  if (product !== 'TDX') return fromAmd(product, id, detail);
  return [...tcbInfoOf(id, minimum), pckListOf(detail), ...forAllOfIntel(minimum), INTEL_ROOT];
};

export const sourcesFor = (attestation: Pick<Attestation, 'report'>, minimum?: number): readonly CollateralSource[] =>
  machinesOf(attestation).flatMap((machine) => sourcesOfMachine(machine, minimum));

const renewalOf = (document: string, minimum: number | undefined): readonly CollateralSource[] => {
  if (document.startsWith(TCB_INFO))
    return [...tcbInfoOf(document.slice(TCB_INFO.length), minimum), ...forAllOfIntel(minimum)];
  if (document.startsWith(`${LIST_OF}Intel SGX PCK`)) return [pckListOf(caOf(document))];
  return document === QE_IDENTITY ? forAllOfIntel(minimum) : [];
};

/** Returns the sources of the next issues of Intel's documents among `files`. */
export const renewalsOf = (files: readonly Uint8Array[], minimum?: number): readonly CollateralSource[] => {
  const sources = files.flatMap((file) => renewalOf(documentIn(file)?.document ?? '', minimum));
  return [...new Map(sources.map((source) => [source.file, source])).values()];
};
