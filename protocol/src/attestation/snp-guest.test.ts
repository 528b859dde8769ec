import { expect, test } from 'vitest';
import { attestationFault, guestOf, STRICT } from './verify-attestation.ts';
import { type Attestation } from './attestation.ts';
import { encodeSnpReport, snpReport, type SnpReport } from './snp-report.ts';
import { hex } from '../core/encoding/bytes.ts';
import { MEASUREMENT } from '../testing/genesis.ts';
import { A_SLICE, AN_HOUR, onHardware } from '../testing/enclaves/hardware.ts';
import { attestSnp, testChip, withOtherS, type TestChip } from '../testing/enclaves/snp-certificates.ts';
import { FOR_YEARS } from '../testing/enclaves/x509.ts';
import { cloudAsChip } from './guest.ts';

const milan = testChip('c1'.repeat(64), 0xd318_0000_0000_0204n);
const turin = testChip('c2'.repeat(8), 0x4700_0000_0403_0201n);
const cloud = testChip('', milan.tcb, { cloud: 'CN=cloud.example' });
const roots = [milan.root, turin.root, cloud.root];
const chips = [milan.chipId, turin.chipId, 'c3'.repeat(8), cloudAsChip('CN=cloud.example')];
const group = onHardware(roots, chips);
const TURIN = { version: 3, cpuid: '1a0201' };
const VLEK = { keyFlags: 1 << 2 };

const by = (chip: TestChip, fields: Partial<SnpReport> = {}) => attestSnp(chip, A_SLICE, MEASUREMENT, fields);
const problem = (attestation: Attestation, genesis = group, period = AN_HOUR) =>
  attestationFault(attestation, A_SLICE, genesis, genesis.policy, period)?.problem;
const lower = by(milan);

test.each<[string, Attestation, string | undefined, string | undefined]>([
  ['Milan', lower, undefined, undefined],
  [
    '(r, n - s)',
    { ...lower, report: withOtherS(lower.report) },
    undefined,
    "the report's signature is not in its one spelling (the lower s)",
  ],
  ['Turin', by(turin, TURIN), "the VCEK is not this chip's", undefined],
  ['Turin that names no family', by(turin), "the VCEK is not this chip's", undefined],
  ['a VLEK', by(cloud, VLEK), 'the chip is masked', undefined],
])('A5, X4: %s, before the third version and from it on', (_, attestation, before, since) => {
  expect([attestationFault(attestation, A_SLICE, group, group.policy)?.problem, problem(attestation)]).toEqual([
    before,
    since,
  ]);
});

test.each<[string, Attestation, RegExp]>([
  [
    "a Turin with its neighbour's id",
    by(turin, { ...TURIN, chipId: 'c3'.repeat(8).padEnd(128, '0') }),
    /not this chip's/,
  ],
  ['a Milan that calls itself Turin', by(milan, TURIN), /another generation/],
  ['a Turin that calls itself Milan', by(turin, { version: 3, cpuid: '190101' }), /another generation/],
  ['a VLEK that calls itself a VCEK', by(cloud, { chipId: milan.chipId }), /not this chip's/],
  ['a VCEK that calls itself a VLEK', by(milan, VLEK), /names no cloud provider/],
  ['a VLEK of another TCB', by(cloud, { ...VLEK, reportedTcb: milan.tcb + 1n }), /VLEK's TCB/],
  ['a report that names no key', by(milan, { keyFlags: 7 << 2 }), /not signed by a VCEK/],
])('A5: %s is refused', (_, attestation, expected) => expect(problem(attestation)).toMatch(expected));

test.each([0n, 1n, 2n, 3n, 7n])("A5: byte %s of Turin's TCB is the VCEK's, and has a minimum of its own", (byte) => {
  const higher = turin.tcb + (1n << (8n * byte));
  const mixed = (minimumTurinTcb: bigint) => onHardware(roots, chips, { minimumTcb: milan.tcb, minimumTurinTcb });
  expect(problem(by(turin, { ...TURIN, reportedTcb: higher }))).toMatch(/TCB is not the report's/);
  expect(problem(by(turin, TURIN), mixed(higher))).toMatch(/is below the policy/);
  expect([problem(by(turin, TURIN), mixed(turin.tcb)), problem(lower, mixed(higher))]).toEqual([undefined, undefined]);
});

test('A2: a VLEK counts only for an enterprise that registered its provider, and while it is valid', () => {
  const elsewhere = onHardware(roots, [milan.chipId, cloudAsChip('CN=other.example')]);
  expect(problem(by(cloud, { ...VLEK, chipId: milan.chipId }), elsewhere)).toMatch(
    /provider CN=cloud.example is not registered/,
  );
  expect(problem(by(cloud, VLEK), group, { from: FOR_YEARS.until, until: FOR_YEARS.until })).toMatch(/VLEK expired/);
});

const patched = { version: 5, cpuid: '191101', launchMitigations: 0xbn, currentMitigations: 0xfn, platformInfo: 0x25n };
const demands = { minimumTcb: milan.tcb, mitigations: 0xan, platformInfo: 0x20n };
const listing = onHardware(roots, chips, {
  amdProcessors: [
    { ...demands, cpuid: '00aa0f02', minimumTcb: milan.tcb - 1n },
    { ...demands, cpuid: '00a10f11' },
  ],
});

test.each<[string, Partial<SnpReport>, string | undefined]>([
  ['a patched Genoa', {}, undefined],
  ['a Bergamo at its lower minimum', { cpuid: '19a002', committedTcb: milan.tcb - 1n }, undefined],
  ["a Genoa at Bergamo's minimum", { committedTcb: milan.tcb - 1n }, 'is below the policy'],
  ['a launch before a mitigation', { launchMitigations: 0x9n }, 'LAUNCH_MIT_VECTOR lacks the bits 0x2 '],
  ['a mitigation that was undone', { currentMitigations: 0x3n }, 'CURRENT_MIT_VECTOR lacks the bits 0x8 '],
  ['no alias check', { platformInfo: 0x5fn }, 'PLATFORM_INFO lacks the bits 0x20 '],
  ['another stepping', { cpuid: '191102' }, 'processor 00a10f12 is not'],
  ['a dense Turin', { cpuid: '1a1100' }, 'processor 00b10f10 is not'],
  ['version 2', { version: 2, cpuid: '000000', launchMitigations: 0n, currentMitigations: 0n }, 'names no processor'],
])('A5: a policy that lists processors judges %s', (_, fields, expected) => {
  expect(problem(by(milan, { ...patched, ...fields }), listing)).toEqual(expected && expect.stringContaining(expected));
});

test('a machine is shown with the lowest of each component and the fixes that it proves', () => {
  const fields = { ...patched, cpuid: '1a5000', launchTcb: 0x4800_0000_0303_0201n };
  expect(guestOf(by(turin, fields), AN_HOUR)).toMatchObject({
    technology: 'SEV-SNP, Venice',
    processor: '00b50f00:0x4700000003030201:0xb:0x20',
  });
});

const under = (isStrict: boolean, attestation: Attestation, genesis = group) =>
  attestationFault(attestation, A_SLICE, genesis, genesis.policy, AN_HOUR, undefined, isStrict)?.problem;

test.each([
  ['Milan', milan, '190101'],
  ['Genoa', milan, '191101'],
  ['Bergamo', milan, '19a002'],
  ['Turin', turin, '1a0201'],
  ['Turin Dense', turin, '1a1100'],
])('A5: a report of version 6 from %s holds', (_, chip, cpuid) => {
  const report = by(chip, { version: 6, cpuid, currentMitigations: 3n });
  expect(under(STRICT, report)).toBeUndefined();
});

test('A5: a new enclave on a Venice is refused by name, also where the policy lists it', () => {
  const amdProcessors = [{ cpuid: '00b50f00', minimumTcb: 0n, mitigations: 0n, platformInfo: 0n }];
  const naming = onHardware(roots, chips, { amdProcessors });
  const report = by(turin, { version: 5, cpuid: '1a5000' });
  // Vaults, enclaves and clients also check what the masters accepted under protocol version 9.
  expect(under(!STRICT, report, naming)).toBeUndefined();
  expect(under(STRICT, report, naming)).toContain('EPYC Venice, which is not supported');
});

test.each([
  [6, '1a5f00', 0x220, 'EPYC Venice'],
  [6, '1ac800', 0x220, 'EPYC Venice'],
  [6, '1a2000', undefined, 'family 1ah, model 20h, whose layout is not published'],
  [6, '1a0201', 0x220, 'reserved bytes zero'],
  [7, '1a0201', undefined, 'of version 7'],
])('A5: a report of version %i from %s is refused, with the reason', (version, cpuid, extendedTcbAt, reason) => {
  const raw = encodeSnpReport(snpReport({ version, cpuid }));
  if (extendedTcbAt) raw[extendedTcbAt] = 1;
  expect(under(STRICT, { ...lower, report: hex(raw) })).toContain(reason);
});
