import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LONG_RUN } from '../testing/long-run.ts';
import { STRICT, attestationFault, guestOf } from './verify-attestation.ts';
import { reportData, type Attestation } from './attestation.ts';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { A_SLICE, AN_HOUR, onHardware } from '../testing/enclaves/hardware.ts';
import { attestTdx, intel, PPID, TDX_ROOT, type TdxChanges } from '../testing/enclaves/tdx.ts';
import { AUTHORITY, certificate, FOR_YEARS, otherS } from '../testing/enclaves/x509.ts';
import { encodeTdxQuote, parseTdxQuote } from './tdx-quote.ts';
import { P256, readCertificate, revocationList } from './x509.ts';

const group = onHardware([TDX_ROOT], [PPID]);
const quoted = (changes: TdxChanges = {}) => attestTdx(reportData(A_SLICE), changes);
const problem = (attestation: Attestation, genesis = group, period = AN_HOUR) =>
  attestationFault(attestation, A_SLICE, genesis, genesis.policy, period)?.problem;
const good = quoted({ version: 5 });

test.each<[string, TdxChanges]>([
  ['version 4', {}],
  ['version 5', { version: 5 }],
  ['the first TDX module', { body: { 0: '060005' } }],
  ['a guest that has extended RTMR 3', { body: { 472: '33' } }],
  ['a machine whose neighbour is revoked', { revoked: [intel.stranger] }],
])('A5: a quote of %s holds', (_, changes) => expect(problem(quoted(changes))).toBeUndefined());

const extended = (body: TdxChanges['body'] = {}) => quoted({ version: 5, isExtended: true, body });

test('A5: a body of type 4 holds, whatever its ID and first platform', () => {
  const quote = extended({ 649: 'ff'.repeat(80), 785: 'ff'.repeat(44) });
  expect(attestationFault(quote, A_SLICE, group, group.policy, AN_HOUR, undefined, STRICT)).toBeUndefined();
});

test.each([
  [648, 648, /VM 1 of a partitioned TD/],
  [729, 776, /^INIT_SERVTD_HASH/],
  [777, 784, /SERVTD_ATTR/],
  [829, 876, /^CUR_SERVTD_HASH/],
  [877, 884, /SERVTD_ATTR/],
])('A5: bytes %i to %i of a body of type 4 are checked', (first, last, expected) => {
  for (const at of [first, last]) expect(problem(extended({ [at]: '01' }))).toMatch(expected);
});

test('A5: a service TD counts where the policy lists it', () => {
  const listing = onHardware([TDX_ROOT], [PPID], { tdx: { serviceTds: ['5d'.repeat(48)] } });
  const problems = ['00', '5d', '5e'].map((byte) =>
    problem(quoted({ version: 5, body: { 600: byte.repeat(48) } }), listing),
  );
  expect(problems).toEqual([undefined, undefined, expect.stringContaining('MRSERVICETD')]);
  expect(problem(extended({ 729: '5d'.repeat(48), 829: '5d'.repeat(48) }), listing)).toBeUndefined();
});

test.each<[string, TdxChanges, RegExp]>([
  ['debugging', { body: { 120: '01' } }, /allow debugging/],
  ['profiling', { body: { 120: '10' } }, /allow debugging/],
  ['migration', { body: { 120: '00000030' } }, /allow migration/],
  ['exceptions that the host can raise', { body: { 120: '00000040' } }, /lack SEPT_VE_DISABLE/],
  ['a service TD', { version: 5, body: { 647: '01' } }, /^MRSERVICETD 0{95}1 /],
  ['other report data', { body: { 583: '01' } }, /does not bind these keys/],
  ['other virtual firmware', { body: { 137: '00' } }, /^measurement/],
  ['another kernel', { body: { 376: '00' } }, /^measurement/],
  ['another command line', { body: { 471: '00' } }, /^measurement/],
  ['other initdata', { body: { 215: '00' } }, /^MRCONFIGID/],
  ['old microcode', { svn: 4 }, /the platform OutOfDate/],
  ['an old provisioning enclave', { pceSvn: 4 }, /the platform OutOfDate/],
  ['old microcode for TDX', { body: { 0: '050104' } }, /the platform OutOfDate/],
  ['firmware that Intel does not list', { svn: 1 }, /below every TCB level/],
  ['an old first module', { body: { 0: '050005' } }, /the platform OutOfDate/],
  ['an old module', { body: { 0: '040105' } }, /the TDX module OutOfDate/],
  ['an unknown module', { body: { 0: '050205' } }, /module is not one/],
  ["somebody else's module", { body: { 64: '01' } }, /module is not one/],
  ['a module with other attributes', { body: { 112: '01' } }, /module is not one/],
  ['an old quoting enclave', { qeReport: { 258: '04' } }, /the quoting enclave OutOfDate/],
  ["somebody else's quoting enclave", { qeReport: { 129: '00' } }, /enclave is not the one/],
  ["SGX's quoting enclave", { qeReport: { 256: '01' } }, /enclave is not the one/],
  ['a quoting enclave under debug', { qeReport: { 48: '17' } }, /enclave is not the one/],
  ['a quoting enclave with other features', { qeReport: { 16: '01' } }, /enclave is not the one/],
  ['an attestation key of its own', { qeReport: { 320: '00' } }, /does not bind the attestation key/],
  ['a signature of zeros', { quote: { signature: new Uint8Array(64) } }, /does not fit the attestation key/],
  ['a revoked PCK', { revoked: [intel.pck] }, /PCK certificate is revoked/],
  ['a revoked authority', { revoked: [intel.authority] }, /authority is revoked/],
  ['a revoked signer', { revoked: [intel.signer] }, /signing certificate is revoked/],
  [
    'a forged PCK',
    { issuerOf: { pck: { ...intel.stranger, name: intel.authority.name } } },
    /not signed by its authority/,
  ],
  ['a forged authority', { issuerOf: { authority: intel.stranger } }, /root that genesis pins/],
  ['a forged signer', { issuerOf: { signer: intel.stranger } }, /TCB signing certificate/],
  ['collateral signed by the PCK authority', { signer: intel.authority }, /TCB signing certificate/],
  ["another model's TCB info", { tcbInfo: { fmspc: '50806f000000' } }, /TCB info for FMSPC 90c06f000000/],
  ["SGX's TCB info", { tcbInfo: { id: 'SGX' } }, /TCB info for FMSPC/],
  ["SGX's QE identity", { qeIdentity: { id: 'QE' } }, /signed QE identity/],
])('A2, A5: a quote with %s is refused', (_, changes, expected) => expect(problem(quoted(changes))).toMatch(expected));

test.each(['tcb', 'qe', 'rootList', 'pckList', 'pck', 'authority', 'signer'])(
  'A5: the dates of %s are judged by log time',
  (part) => {
    const valid = (dates: object) => quoted({ valid: { [part]: { ...FOR_YEARS, ...dates } } });
    expect(problem(valid({ until: AN_HOUR.from }))).toMatch(/expired at 2026-06-01T12:00:00/);
    expect(problem(valid({ from: AN_HOUR.until + 1000 }))).toMatch(/not valid before 2026-06-01T13:00:01/);
    expect([problem(valid({ until: AN_HOUR.from + 1000 })), problem(valid({ from: AN_HOUR.until }))]).toEqual([
      undefined,
      undefined,
    ]);
  },
);

test('A5: a quote that held vouches for no other time, version, root or enterprise', () => {
  expect(problem(good)).toBeUndefined();
  expect(problem(good, group, { from: FOR_YEARS.until, until: FOR_YEARS.until })).toMatch(/expired/);
  expect(attestationFault(good, A_SLICE, group, group.policy)?.problem).toMatch(
    /not verified by this protocol version/,
  );
  expect(problem(good, onHardware([certificate(intel.stranger, intel.stranger, [AUTHORITY])], [PPID]))).toMatch(
    /root that genesis pins/,
  );
  expect(problem(good, onHardware([TDX_ROOT], ['b8'.repeat(16)]))).toMatch(/chip is not registered/);
});

test('A5: the policy says which ratings and evaluations count', () => {
  const lenient = onHardware([TDX_ROOT], [PPID], { tdx: { tolerate: ['OutOfDate'], minimumEvaluation: 18 } });
  expect(problem(quoted({ svn: 3 }), lenient)).toBeUndefined();
  expect(problem(quoted({ svn: 2 }), lenient)).toMatch(/Revoked/);
  for (const part of ['tcbInfo', 'qeIdentity'])
    expect(problem(quoted({ [part]: { tcbEvaluationDataNumber: 17 } }), lenient)).toMatch(
      /evaluation 17 is below the policy's 18/,
    );
});

test.each(['signature', 'qeSignature'] as const)(
  'A5: the other spelling of the %s is refused, and can be repaired',
  (name) => {
    const raw = fromHex(good.report);
    const s = parseTdxQuote(raw)![name].subarray(32);
    s.set(otherS(P256.order, s));
    expect(problem({ ...good, report: hex(raw) })).toMatch(/one spelling/);
    expect(hex(encodeTdxQuote(parseTdxQuote(raw)!))).toBe(good.report);
  },
);

test('A5: nothing may be added, and no part of the collateral may be missing', () => {
  expect(problem({ ...good, report: `${good.report}00` })).toMatch(/one spelling/);
  expect(problem({ ...good, collateral: [...good.collateral, ''] })).toMatch(/more than five/);
  for (const [i, text] of good.collateral.entries())
    for (const other of ['', `${text}\n`, good.collateral.at(i - 1)!])
      expect(problem({ ...good, collateral: good.collateral.with(i, other) })).toMatch(/collateral lacks/);
});

if (LONG_RUN)
  test('A5: every altered byte of a quote breaks its signatures', () => {
    const raw = fromHex(good.report);
    const accepted = [...raw.keys()].filter((i) => {
      const guest = guestOf({ ...good, report: hex(raw.with(i, raw[i]! ^ 1)) }, AN_HOUR);
      return typeof guest !== 'string' && guest.genuine(group.enclave) === undefined;
    });
    expect(accepted).toEqual([]);
  });

if (LONG_RUN)
  test.each([0, 1, 2, 3, 4])('A5: every altered character of collateral %i is refused', (part) => {
    const text = Buffer.from(good.collateral[part]!);
    const altered = (i: number) => good.collateral.with(part, Buffer.from(text.with(i, text[i]! ^ 1)).toString());
    expect([...text.keys()].filter((i) => problem({ ...good, collateral: altered(i) }) === undefined)).toEqual([]);
  });

test('A5: quotes and lists that are cut and spliced never throw', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(3000), fc.uint8Array({ minLength: 4, maxLength: 40 }), (at, cut, junk) => {
      const spliced = (raw: Uint8Array) => Uint8Array.from([...raw].toSpliced(at % raw.length, cut, ...junk));
      expect(problem({ ...good, report: hex(spliced(fromHex(good.report))) })).toBeDefined();
      expect(
        revocationList(spliced(Buffer.from(good.collateral[3]!, 'base64')), readCertificate(TDX_ROOT)!),
      ).toBeUndefined();
    }),
    { seed: 26, numRuns: 300 },
  );
});
