/** The addresses are those of AMD's specification 57230, and of version 4 of Intel's certification API. */
import type { Attestation, SnpReport } from '@scs/protocol/attestation';
import { utf8 } from '@scs/protocol/core';
import { A_SLICE } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, intel, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { certificate } from '@scs/protocol/testing/enclaves/x509.ts';
import { expect, test } from 'vitest';
import { expiriesIn } from './collateral-expiry.ts';
import { machinesLacking, machinesNamedIn, renewalsOf, sourcesOfMachine, urlOf } from './collateral-sources.ts';
import { signedByIntel, supersedes } from './collateral-trust.ts';

const ID = 'c1'.repeat(64);
const TCB = '7308000000000203';
const chip = testChip(ID, BigInt(`0x${TCB}`), { bits: 1536 });
const bare = (fields: Partial<SnpReport>): Attestation => ({
  ...attestSnp(chip, A_SLICE, '00'.repeat(48), { version: 3, ...fields }),
  collateral: [],
});
const quote = attestTdx('');
const AMD = 'https://kdsintf.amd.com';
const [INTEL, ROOT] = ['api', 'certificates'].map((host) => `https://${host}.trustedservices.intel.com`);

test.each<[Attestation, string[]]>([
  [bare({ cpuid: '190101' }), [`Milan/${ID}/${TCB}`]],
  [bare({ cpuid: '19a001' }), [`Genoa/${ID}/${TCB}`]],
  [bare({ cpuid: '191101', keyFlags: 4 }), [`Genoa/vlek/${TCB}`]],
  [bare({ cpuid: '1a0201' }), [`Turin/${'c1'.repeat(8)}/${TCB}`]],
  [bare({ cpuid: '1a5000' }), []],
  [bare({ version: 2, cpuid: '000000' }), [`Milan/${ID}/${TCB}`, `Genoa/${ID}/${TCB}`]],
  [{ ...bare({ cpuid: '190101' }), collateral: ['one'] }, [`Milan/${ID}/${TCB}`]],
  [{ ...bare({ cpuid: '190101' }), collateral: ['one', 'two'] }, []],
  [{ ...bare({ cpuid: '190101' }), kind: 'simulated' }, []],
  [{ ...quote, collateral: ['one', 'two', ''] }, ['TDX/90c06f000000/platform']],
  [{ ...quote, report: '00', collateral: [] }, []],
])('a machine without its collateral has a name that a message can carry: %#', (attestation, names) => {
  expect(machinesLacking(attestation)).toEqual(names);
  expect(machinesNamedIn(`It lacks ${names.join(' or ')}.`)).toEqual(names);
});

test('no other text passes for the name of a machine', () => {
  expect(machinesNamedIn('Venice/vlek/1 Genoa/c1/1 Genoa/vlek/x TDX/90c0/platform TDX/90c06f000000/root')).toEqual([]);
});

test.each([
  [
    `Genoa/${ID}/${TCB}`,
    [
      `certificate Genoa.pem ${AMD}/vcek/v1/Genoa/cert_chain`,
      `document Genoa.crl ${AMD}/vcek/v1/Genoa/crl`,
      `vcek Genoa-c1c1c1c1c1c1c1c1-${TCB}.der ${AMD}/vcek/v1/Genoa/${ID}?blSPL=3&teeSPL=2&snpSPL=8&ucodeSPL=115`,
    ],
  ],
  [
    'Milan/vlek/1',
    [`certificate Milan-vlek.pem ${AMD}/vlek/v1/Milan/cert_chain`, `document Milan-vlek.crl ${AMD}/vlek/v1/Milan/crl`],
  ],
  [
    'TDX/00806f050000/processor',
    [
      `document tcb-00806f050000.json ${INTEL}/tdx/certification/v4/tcb?fmspc=00806f050000 intel-signer.pem`,
      `document tcb-00806f050000-early.json ${INTEL}/tdx/certification/v4/tcb?fmspc=00806f050000&update=early intel-signer.pem`,
      `document processor.crl ${INTEL}/sgx/certification/v4/pckcrl?ca=processor&encoding=der processor-signer.pem`,
      `document qe.json ${INTEL}/tdx/certification/v4/qe/identity`,
      `document qe-early.json ${INTEL}/tdx/certification/v4/qe/identity?update=early`,
      `document root.crl ${ROOT}/IntelSGXRootCA.der`,
      `certificate intel.pem ${ROOT}/Intel_SGX_Provisioning_Certification_RootCA.pem`,
    ],
  ],
])('the files of machine %#', (machine, lines) => {
  const sources = sourcesOfMachine(machine);
  expect(sources.map((one) => [one.kind, one.file, urlOf(one), one.signer?.file].join(' ').trim())).toEqual(lines);
});

test.each([
  ['http://mirror.invalid/all//', 'http://mirror.invalid/all'],
  ['', AMD],
])('the mirror "%s" serves the same paths', (mirror, origin) => {
  expect(urlOf(sourcesOfMachine('Milan/vlek/1')[1]!, mirror)).toBe(`${origin}/vlek/v1/Milan/crl`);
});

const [signer, tcb, qe] = quote.collateral.map((part) => utf8(part)) as [Uint8Array, Uint8Array, Uint8Array];

test('each document brings the renewal of those that it needs', () => {
  expect([tcb, qe, signer].map((file) => renewalsOf([file]).map((one) => one.file))).toEqual([
    ['tcb-90c06f000000.json', 'tcb-90c06f000000-early.json', 'qe.json', 'qe-early.json', 'root.crl'],
    ['qe.json', 'qe-early.json', 'root.crl'],
    [],
  ]);
});

test("a cloud's key expires, and Intel's capitals name the same document", () => {
  const cloud = testChip('', 1n, { bits: 1536, cloud: 'CN=cloud.example' });
  const capitals = JSON.stringify({
    tcbInfo: { id: 'TDX', fmspc: '90C06F000000', nextUpdate: '2020-01-01T00:00:00Z', tcbEvaluationDataNumber: 1 },
  });
  const files = [...cloud.collateral, capitals, capitals.replace('TDX', 'SGX').replace('90C', '91C')];
  expect(expiriesIn(files.map((file) => utf8(file))).map(({ document }) => document)).toEqual([
    'TCB info 90c06f000000',
    'VLEK of CN=cloud.example',
  ]);
});

test("A5: a file counts only if all of it is signed under Intel's root", () => {
  const stranger = certificate(intel.stranger, intel.stranger, []);
  const files = tdxFiles(quote);
  const isSigned = signedByIntel([chip.root, TDX_ROOT], files);
  expect([tcb, qe, signer, utf8(TDX_ROOT + stranger)].map(isSigned)).toEqual([true, true, true, false]);
  expect([signedByIntel([TDX_ROOT], [])(tcb), signedByIntel([chip.root], [])(tcb)]).toEqual([false, true]);
});

test('A5: a file takes the place of another only with all its contents, for at least as long', () => {
  const earlier = utf8(attestTdx('', { valid: { tcb: { from: 0, until: Date.UTC(2027, 0) } } }).collateral[1]!);
  const chain = utf8(quote.collateral[0] + TDX_ROOT);
  const pairs = [
    [tcb, tcb],
    [tcb, earlier],
    [chain, signer],
    [earlier, tcb],
    [qe, tcb],
    [signer, chain],
  ] as const;
  expect(pairs.map(([fetched, held]) => supersedes(fetched, held))).toEqual([true, true, true, false, false, false]);
});
