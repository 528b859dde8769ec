/**
 * Holds SCS's verdicts on TDX quotes against those of `@phala/dcap-qvl`, an independent verifier.
 * A verdict is Intel's rating of the machine, or `refused`.
 */
import { X509Certificate } from 'node:crypto';
import { QuoteVerifier, type Collateral } from '@phala/dcap-qvl';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { guestOf, STRICT, parseTdxQuote, type Attestation } from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import { AN_HOUR } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestTdx, intel, TDX_ROOT, type TdxChanges } from '@scs/protocol/testing/enclaves/tdx.ts';
import { FOR_YEARS } from '@scs/protocol/testing/enclaves/x509.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';

type Verdict = 'UpToDate' | 'OutOfDate' | 'refused';
const NOW = AN_HOUR.from;

const verdictOfScs = (attestation: Attestation, isStrict: boolean): Verdict => {
  const guest = guestOf(attestation, { from: NOW, until: NOW }, isStrict);
  if (typeof guest === 'string') return 'refused';
  const holds = (tolerate: 'OutOfDate'[]): boolean => {
    const policy = { minimumTcb: 0n, tdx: { tolerate } };
    return !(
      guest.genuine({ kind: 'hardware', roots: [TDX_ROOT] }) ??
      guest.isolated(policy) ??
      guest.upToDate(policy)
    );
  };
  if (holds([])) return 'UpToDate';
  return holds(['OutOfDate']) ? 'OutOfDate' : 'refused';
};

/** The library takes a document's signed text apart from its signature. */
const split = (document: string): readonly [body: string, signature: string] => {
  const [, body = '', signature = ''] = /^\{"\w+":(.*),"signature":"(\w+)"\}$/.exec(document) ?? [];
  return [body, signature];
};

const collateralOf = ({ report, collateral }: Attestation): Collateral => {
  const [signer = '', tcb = '', qe = '', rootList = '', pckList = ''] = collateral;
  const [tcb_info, tcb_info_signature] = split(tcb);
  const [qe_identity, qe_identity_signature] = split(qe);
  return {
    pck_crl_issuer_chain: parseTdxQuote(fromHex(report))!.chain.slice(1).join(''),
    root_ca_crl: [...Buffer.from(rootList, 'base64')],
    pck_crl: [...Buffer.from(pckList, 'base64')],
    tcb_info_issuer_chain: signer + TDX_ROOT,
    qe_identity_issuer_chain: signer + TDX_ROOT,
    tcb_info,
    tcb_info_signature,
    qe_identity,
    qe_identity_signature,
  };
};

const library = QuoteVerifier.newWithRootCa(new X509Certificate(TDX_ROOT).raw);
const verdictOfLibrary = (attestation: Attestation): string => {
  const collateral = collateralOf(attestation);
  try {
    return library.verify(fromHex(attestation.report), collateral, NOW / 1000).status;
  } catch {
    return 'refused';
  }
};

/** Returns the verdicts of SCS and of the library. */
const verdicts = (changes: TdxChanges): readonly string[] => {
  const attestation = attestTdx('00', changes);
  return [verdictOfScs(attestation, STRICT), verdictOfLibrary(attestation)];
};

/** A body of version 5 has the TDX module's versions twice: at the guest's launch, and at present. */
const VERSION_5 = { version: 5, body: { 584: '050105' } } as const;
const expired = { ...FOR_YEARS, until: NOW - 1000 };
const DATED = ['tcb', 'qe', 'rootList', 'pckList', 'pck', 'authority', 'signer'];

test.each<[string, TdxChanges, Verdict]>([
  ['version 4', {}, 'UpToDate'],
  ['version 5', VERSION_5, 'UpToDate'],
  ['a body of type 4', { ...VERSION_5, isExtended: true }, 'UpToDate'],
  ['the first TDX module', { body: { 0: '060005' } }, 'UpToDate'],
  ['a revoked neighbour', { revoked: [intel.stranger] }, 'UpToDate'],
  ['an attribute that Intel lets verifiers allow', { body: { 120: '00000410' } }, 'UpToDate'],
  ['an old module at present', { version: 5, body: { 584: '040105' } }, 'UpToDate'],
  ['old microcode', { svn: 4 }, 'OutOfDate'],
  ['an old provisioning enclave', { pceSvn: 4 }, 'OutOfDate'],
  ['an old module', { body: { 0: '040105' } }, 'OutOfDate'],
  ['an old quoting enclave', { qeReport: { 258: '04' } }, 'OutOfDate'],
  ['revoked microcode', { svn: 2 }, 'refused'],
  ['unlisted microcode', { svn: 1 }, 'refused'],
  ['an unknown module', { body: { 0: '050205' } }, 'refused'],
  ["somebody else's module", { body: { 64: '01' } }, 'refused'],
  ["somebody else's quoting enclave", { qeReport: { 129: '00' } }, 'refused'],
  ['a quoting enclave under debug', { qeReport: { 48: '17' } }, 'refused'],
  ['an attestation key of its own', { qeReport: { 320: '00'.repeat(32) } }, 'refused'],
  ['a wrong signature', { quote: { signature: new Uint8Array(64).fill(1) } }, 'refused'],
  ['debugging', { body: { 120: '01000010' } }, 'refused'],
  ['profiling', { body: { 120: '10000010' } }, 'refused'],
  ['migration', { body: { 120: '00000030' } }, 'refused'],
  ['no SEPT_VE_DISABLE', { body: { 120: '00000000' } }, 'refused'],
  ['a service TD', { version: 5, body: { ...VERSION_5.body, 647: '01' } }, 'refused'],
  ['a revoked PCK', { revoked: [intel.pck] }, 'refused'],
  ['a revoked authority', { revoked: [intel.authority] }, 'refused'],
  ['a revoked signer', { revoked: [intel.signer] }, 'refused'],
  ['a forged authority', { issuerOf: { authority: intel.stranger } }, 'refused'],
  ['a forged signer', { issuerOf: { signer: intel.stranger } }, 'refused'],
  ["another model's TCB info", { tcbInfo: { fmspc: '50806f000000' } }, 'refused'],
  ["SGX's QE identity", { qeIdentity: { id: 'QE' } }, 'refused'],
  ...DATED.map((part): [string, TdxChanges, Verdict] => [
    `an expired ${part}`,
    { valid: { [part]: expired } },
    'refused',
  ]),
])('A5: both verifiers agree on %s', (_, changes, verdict) => expect(verdicts(changes)).toEqual([verdict, verdict]));

test('A5: both verifiers rate any mix of versions alike', async () => {
  const svn = fc.integer({ min: 2, max: 7 });
  const versions = fc.record({ sgx: svn, pce: svn, module: svn, major: fc.nat(1), tdx: svn, qe: svn });
  await fc.assert(
    fc.property(versions, ({ sgx, pce, module, major, tdx, qe }) => {
      const body = { 0: `0${module}0${major}0${tdx}` };
      const [ours, theirs] = verdicts({ svn: sgx, pceSvn: pce, body, qeReport: { 258: `0${qe}` } });
      expect(ours).toBe(theirs);
    }),
    { numRuns: soak({ short: 25, long: 500 }) },
  );
});

test.each<[string, TdxChanges]>([
  ['the reserved TD attribute 8', { body: { 120: '00010010' } }],
  ['the reserved TD attribute 23', { body: { 120: '00008010' } }],
  ['the reserved TD attribute 61', { body: { 120: '0000001000000020' } }],
  ['an unlisted module at present', { version: 5, body: { 584: '010105' } }],
  ['a revoked module at present', { version: 5, body: { 584: '020105' } }],
  ['an unlisted platform at present', { version: 5, body: { 584: '050101' } }],
])('X4: both verifiers refuse %s, which a saved proof may hold', (_, changes) => {
  expect(verdicts(changes)).toEqual(['refused', 'refused']);
  expect(verdictOfScs(attestTdx('00', changes), !STRICT)).toBe('UpToDate');
});

/** Intel allows this attribute, and SCS checks the service TDs that it shows. */
test('only the library refuses SERVTD_EXT', () => {
  expect(verdicts({ body: { 120: '00000210' } })).toEqual(['UpToDate', 'refused']);
});
