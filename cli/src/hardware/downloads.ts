/**
 * Builds commands that fetch a machine's collateral from AMD's Key Distribution Service or Intel's
 * Provisioning Certification Service.
 *
 * Collateral is the certificates, revocation lists and firmware ratings against which an
 * attestation is checked. Milan, Genoa, Turin and Venice are generations of AMD's processors.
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
  type TdxPlatform,
} from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';

const AMD = 'https://kdsintf.amd.com';
const INTEL = 'https://api.trustedservices.intel.com';
const curl = (file: string, url: string): string => `curl -fsS -o ${file} '${url}'`;

/** Family 0x19 with a model from 0x00 to 0x0f. */
const MILAN_CPUID_PREFIX = '190';
const TURIN_CHIP_DIGITS = 16;

/** Each component's security patch level (SPL) is one byte of the TCB version, at these offsets. */
const SPL_OFFSETS = { bl: 0n, tee: 1n, snp: 6n, ucode: 7n };
const TURIN_SPL_OFFSETS = { fmc: 0n, bl: 1n, tee: 2n, snp: 3n, ucode: 7n };

/**
 * Returns AMD's product names that may fit a report. A report of version 2 does not distinguish
 * Milan from Genoa.
 */
const productsOf = (report: SnpReport): readonly string[] => {
  if (isTurin(report)) return [isVenice(report) ? 'Venice' : 'Turin'];
  if (report.version === 2) return ['Milan', 'Genoa'];
  return [report.cpuid.startsWith(MILAN_CPUID_PREFIX) ? 'Milan' : 'Genoa'];
};

/** Returns a query such as `blSPL=3&teeSPL=0&snpSPL=8&ucodeSPL=115`. */
const patchLevelQuery = (report: SnpReport): string => {
  const offsets = isTurin(report) ? TURIN_SPL_OFFSETS : SPL_OFFSETS;
  const parameters = Object.entries(offsets).map(([component, offset]) => {
    const level = (report.reportedTcb >> (8n * offset)) & 0xffn;
    return `${component}SPL=${level}`;
  });
  return parameters.join('&');
};

/** A report is signed by a cloud provider's key (VLEK), or by the chip's own key (VCEK). */
const fromAmd = (report: SnpReport, product: string): readonly string[] => {
  if (isByVlek(report))
    return [
      curl(`${product}-vlek.pem`, `${AMD}/vlek/v1/${product}/cert_chain`),
      curl(`${product}-vlek.crl`, `${AMD}/vlek/v1/${product}/crl`),
    ];
  const { chipId, reportedTcb } = report;
  const id = isTurin(report) ? chipId.slice(0, TURIN_CHIP_DIGITS) : chipId;
  return [
    curl(`${product}.pem`, `${AMD}/vcek/v1/${product}/cert_chain`),
    curl(`${product}.crl`, `${AMD}/vcek/v1/${product}/crl`),
    curl(
      `${product}-${id.slice(0, 16)}-${reportedTcb.toString(16)}.der`,
      `${AMD}/vcek/v1/${product}/${id}?${patchLevelQuery(report)}`,
    ),
  ];
};

/** The FMSPC is Intel's code for a processor's model and platform. */
const fromIntel = ({ fmspc, authority }: TdxPlatform): readonly string[] => {
  const ca = authority.subject.includes('Processor') ? 'processor' : 'platform';
  const fetchTcbInfo = curl(`tcb-${fmspc}.json`, `${INTEL}/tdx/certification/v4/tcb?fmspc=${fmspc}`);
  return [
    `${fetchTcbInfo} -D intel.headers`,
    curl('qe.json', `${INTEL}/tdx/certification/v4/qe/identity`),
    curl(`${ca}.crl`, `${INTEL}/sgx/certification/v4/pckcrl?ca=${ca}&encoding=der`),
    curl('root.crl', 'https://certificates.trustedservices.intel.com/IntelSGXRootCA.der'),
    curl('intel.pem', 'https://certificates.trustedservices.intel.com/Intel_SGX_Provisioning_Certification_RootCA.pem'),
  ];
};

export const downloadsFor = (attestation: Attestation): readonly string[] => {
  const raw = fromHex(attestation.report);
  const report = parseSnpReport(raw);
  const quote = parseTdxQuote(raw);
  if (report) return productsOf(report).flatMap((product) => fromAmd(report, product));
  const platform = quote && platformOf(quote);
  return platform ? fromIntel(platform) : [];
};
