/**
 * Generates test quotes and collateral like Intel's, under a fresh root. The offsets are copied
 * from Intel's tables.
 */
import { generateKeyPairSync, hash, sign } from 'node:crypto';
import type { Attestation } from '../../attestation/attestation.ts';
import { concat, fromHex, hex, utf8 } from '../../core/encoding/bytes.ts';
import type { ValidityPeriod } from '../../attestation/guest.ts';
import { encodeTdxQuote, type TdxQuote } from '../../attestation/tdx-quote.ts';
import {
  AUTHORITY,
  certificate,
  der,
  extension,
  FOR_YEARS,
  integer,
  oid,
  revocations,
  sequence,
  type Party,
} from './x509.ts';

const party = (name: string, serial: number): Party => ({
  name,
  serial,
  ...generateKeyPairSync('ec', { namedCurve: 'prime256v1' }),
});
export const intel = {
  root: party('Intel SGX Root CA', 1),
  authority: party('Intel SGX PCK Platform CA', 2),
  signer: party('Intel SGX TCB Signing', 3),
  pck: party('Intel SGX PCK Certificate', 200),
  quoting: party('attestation key', 0),
  stranger: party('Intel SGX Root CA', 9),
};
const signature = ({ privateKey }: Party, message: Uint8Array) =>
  sign('sha256', message, { key: privateKey, dsaEncoding: 'ieee-p1363' });

export const TDX_ROOT = certificate(intel.root, intel.root, [AUTHORITY]);
export const PPID = 'b7'.repeat(16);
const MRTD = '11'.repeat(48);
const RTMRS = '22'.repeat(3 * 48);
export const TDX_MEASUREMENT = hash('sha384', fromHex(MRTD + RTMRS), 'hex');

const SGX = '1.2.840.113741.1.13.1';
const pair = (name: string, value: Uint8Array) => sequence(oid(`${SGX}.${name}`), value);
const octets = (digits: string) => der(0x04, fromHex(digits));
const platform = (svn: number, pceSvn: number) => {
  const tcb = [...Array<number>(16).fill(svn), pceSvn].map((value, i) => pair(`2.${i + 1}`, integer(value)));
  return extension(
    SGX,
    false,
    sequence(
      pair('1', octets(PPID)),
      // The last pair is the CPUSVN, which has the same 16 components as bytes.
      pair('2', sequence(...tcb, pair('2.18', der(0x04, new Uint8Array(16).fill(svn))))),
      pair('3', octets('0000')),
      pair('4', octets('90c06f000000')),
    ),
  );
};

/** Field values in hex, by offset. */
type Fields = Readonly<Record<number, string>>;
const laidOut = (length: number, fields: Fields): Buffer => {
  const bytes = Buffer.alloc(length);
  for (const [at, digits] of Object.entries(fields)) bytes.write(digits, Number(at), 'hex');
  return bytes;
};

/** The differences from a machine that is up to date. */
export interface TdxChanges {
  readonly version?: 4 | 5;
  /** With version 5, the body has type 4 in place of 3. */
  readonly isExtended?: boolean;
  readonly body?: Fields;
  readonly qeReport?: Fields;
  readonly quote?: Partial<TdxQuote>;
  readonly svn?: number;
  readonly pceSvn?: number;
  readonly tcbInfo?: object;
  readonly qeIdentity?: object;
  readonly revoked?: readonly Party[];
  readonly valid?: Partial<
    Record<'tcb' | 'qe' | 'rootList' | 'pckList' | 'pck' | 'authority' | 'signer', ValidityPeriod>
  >;
  readonly issuerOf?: Partial<Record<'pck' | 'authority' | 'signer', Party>>;
  readonly signer?: Party;
}

/** For every component, version 5 is up to date and version 3 is out of date. */
const levels = (tcb: (svn: number) => object) => [
  { tcb: tcb(5), tcbStatus: 'UpToDate' },
  { tcb: tcb(3), tcbStatus: 'OutOfDate' },
  { tcb: tcb(2), tcbStatus: 'Revoked' },
];
const components = (...first: readonly number[]) => Array.from({ length: 16 }, (_, i) => ({ svn: first[i] ?? 0 }));
const MODULE = { mrsigner: '00'.repeat(48), attributes: '00'.repeat(8), attributesMask: 'FF'.repeat(8) };
const TCB_INFO = {
  id: 'TDX',
  version: 3,
  fmspc: '90C06F000000',
  pceId: '0000',
  tcbType: 0,
  tdxModule: MODULE,
  tdxModuleIdentities: [{ id: 'TDX_01', ...MODULE, tcbLevels: levels((isvsvn) => ({ isvsvn })) }],
  tcbLevels: levels((svn) => ({
    sgxtcbcomponents: components(svn, svn),
    pcesvn: svn,
    tdxtcbcomponents: components(svn + 1, 0, svn),
  })),
};
const QE_IDENTITY = {
  id: 'TD_QE',
  version: 2,
  miscselect: '00000000',
  miscselectMask: 'FFFFFFFF',
  attributes: '11'.padEnd(32, '0'),
  attributesMask: 'FBFFFFFFFFFFFFFF'.padEnd(32, '0'),
  mrsigner: 'DC'.repeat(32),
  isvprodid: 2,
  tcbLevels: levels((isvsvn) => ({ isvsvn })),
};

const collateralOf = ({
  tcbInfo,
  qeIdentity,
  revoked = [],
  valid = {},
  issuerOf = {},
  signer = intel.signer,
}: TdxChanges): string[] => {
  const document = (name: string, fields: object, { from, until } = FOR_YEARS): string => {
    const body = { issueDate: new Date(from), nextUpdate: new Date(until), tcbEvaluationDataNumber: 18, ...fields };
    return JSON.stringify({ [name]: body, signature: hex(signature(signer, utf8(JSON.stringify(body)))) });
  };
  const list = (issuer: Party, dates = FOR_YEARS) =>
    Buffer.from(revocations(issuer, revoked, dates)).toString('base64');
  return [
    certificate(signer, issuerOf.signer ?? intel.root, [extension('2.5.29.19', true, sequence())], valid.signer),
    document('tcbInfo', { ...TCB_INFO, ...tcbInfo }, valid.tcb),
    document('enclaveIdentity', { ...QE_IDENTITY, ...qeIdentity }, valid.qe),
    list(intel.root, valid.rootList),
    list(intel.authority, valid.pckList),
  ];
};

/** `data` is the report_data, 64 bytes in hex. */
export const attestTdx = (data: string, changes: TdxChanges = {}): Attestation => {
  const { version = 4, svn = 5, pceSvn = 5, valid = {}, issuerOf = {} } = changes;
  const [typeAndSize, size] = changes.isExtended ? ['040075030000', 885] : ['030088020000', 648];
  const header = laidOut(48, { 0: `0${version}00020081`, 12: '939a7233f79c4ca9940a0db3957f0607' });
  const body = {
    0: '050105',
    120: '00000010',
    136: MRTD,
    184: 'aa'.repeat(32),
    328: RTMRS,
    520: data,
    584: changes.body?.[0] ?? '050105',
    ...changes.body,
  };
  const signed =
    version === 4 ? concat(header, laidOut(584, body)) : concat(header, fromHex(typeAndSize), laidOut(size, body));
  const attestationKey = intel.quoting.publicKey.export({ format: 'der', type: 'spki' }).subarray(-64);
  const qeData = Uint8Array.from({ length: 32 }, (_, i) => i);
  const bound = hash('sha256', concat(attestationKey, qeData), 'hex');
  const qeReport = laidOut(384, {
    48: '15',
    56: 'e7',
    128: 'dc'.repeat(32),
    256: '02',
    258: '05',
    320: bound,
    ...changes.qeReport,
  });
  const chain = [
    certificate(intel.pck, issuerOf.pck ?? intel.authority, [platform(svn, pceSvn)], valid.pck),
    certificate(intel.authority, issuerOf.authority ?? intel.root, [AUTHORITY], valid.authority),
    TDX_ROOT,
  ];
  const signatures = { signature: signature(intel.quoting, signed), qeSignature: signature(intel.pck, qeReport) };
  const quote = encodeTdxQuote({ signed, attestationKey, qeReport, qeData, chain, ...signatures, ...changes.quote });
  return { kind: 'tdx', report: hex(quote), collateral: collateralOf(changes) };
};

/** Returns the collateral files as `curl` saves them from Intel's service. */
export const tdxFiles = ({
  collateral: [signer = '', tcb = '', qe = '', rootList = '', pckList = ''],
}: Attestation): Uint8Array[] => [
  utf8(`HTTP/1.1 200 OK\r\nTCB-Info-Issuer-Chain: ${encodeURIComponent(signer + TDX_ROOT)}\r\n\r\n`),
  utf8(`${tcb}\n`),
  utf8(qe),
  Buffer.from(rootList, 'base64'),
  utf8(`-----BEGIN X509 CRL-----\n${pckList}\n-----END X509 CRL-----\n`),
];

/** The collateral of this evaluation, which gives the platform that status. */
export const evaluated = (tcbEvaluationDataNumber: number, tcbStatus = 'UpToDate'): TdxChanges => ({
  tcbInfo: { tcbEvaluationDataNumber, tcbLevels: TCB_INFO.tcbLevels.map((level) => ({ ...level, tcbStatus })) },
  qeIdentity: { tcbEvaluationDataNumber },
});
