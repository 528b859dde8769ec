/**
 * Follows the hardware guide: initdata, a machine's evidence, a genesis with its values, and a
 * check.
 */
import { hash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Attestation } from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import { attestOnAzure } from '@scs/protocol/testing/enclaves/azure.ts';
import { A_SLICE } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { hostDataOf } from '../../hardware/initdata.ts';
import { symphony } from '../../testing/cli.ts';
import { keyGroup, MEASUREMENT } from '../../testing/key-group.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-attest-'));
let demo: string;
beforeAll(async () => void (demo = readFileSync(await keyGroup(folder), 'utf8')));
afterAll(() => rmSync(folder, { recursive: true }));
const file = (name: string, content: string | Uint8Array, within = folder): string => {
  writeFileSync(join(within, name), content);
  return join(within, name);
};
const machine = (evidence: string | Uint8Array, collateral: readonly (string | Uint8Array)[] = []): string => {
  const own = mkdtempSync(join(folder, 'machine-'));
  collateral.forEach((content, i) => file(`file-${i}`, content, own));
  return file('evidence', evidence, own);
};

const POLICY = 'package agent_policy\ndefault ExecProcessRequest := false\n';
const IMAGE = `registry.example/scs-executor@sha256:${'ab'.repeat(32)}`;
const INITDATA = join(folder, 'initdata.toml');
const GENESIS = join(folder, 'hardware.bin');
const initdata = (policy = POLICY, image = IMAGE) =>
  symphony([
    'group',
    'attest',
    'initdata',
    '--policy',
    file('policy.rego', policy),
    '--image',
    image,
    '--out',
    INITDATA,
  ]);
const check = (...args: string[]) => symphony(['group', 'attest', 'check', ...args]);
const turin = testChip('c2'.repeat(8), 0x5100_0000_0403_0201n);
const PATCHED = { version: 5, platformInfo: 0x25n, launchMitigations: 3n, currentMitigations: 3n };
const cloud = testChip('', 0xd31b_0000_0000_0204n, { cloud: 'CN=cloud.example' });
const ofTurin = (hostData = 'aa'.repeat(32)) =>
  attestSnp(turin, A_SLICE, MEASUREMENT, { ...PATCHED, cpuid: '1a0201', hostData });

const buildGenesis = (root: string, where: string, enclave: string, measurement: string) => {
  const config = demo
    .replace(/^enclave: .*$/m, `enclave: { kind: hardware, roots: [${file('root.pem', root)}] }`)
    .replaceAll('contributesCompute: true', `contributesCompute: true, ${where}`)
    .replace('minimumTcb: 0', `initdata: [initdata.toml], ${enclave}`);
  return symphony([
    'group',
    'genesis',
    'build',
    '-f',
    file('hardware.yaml', config),
    '--out',
    GENESIS,
    '--measurement',
    measurement,
  ]);
};

test.each<[string, string, (hostData: string) => Attestation]>([
  ['Turin', turin.root, ofTurin],
  [
    'a cloud',
    cloud.root,
    (hostData) => attestSnp(cloud, A_SLICE, MEASUREMENT, { ...PATCHED, cpuid: '191101', keyFlags: 4, hostData }),
  ],
  ['TDX', TDX_ROOT, (hostData) => attestTdx('00', { body: { 184: hostData } })],
  ['TDX on Azure', TDX_ROOT, (hostData) => attestOnAzure('ff01', attestTdx, { hostData })],
])(
  'A2: what the check prints of %s makes a genesis that accepts it, with that initdata alone',
  async (name, root, attest) => {
    const made = await initdata();
    const hostData = hash('sha256', readFileSync(INITDATA), 'hex');
    expect([made.out, readFileSync(INITDATA, 'utf8')]).toEqual([
      expect.stringContaining(hostData),
      expect.stringContaining(IMAGE),
    ]);
    const evidence = (attestation: Attestation) =>
      machine(attestationAgentReply(attestation), root === TDX_ROOT ? tdxFiles(attestation) : [root]);
    const first = await check(evidence(attest(hostData)));
    expect(first.code).toBe(0);
    const printed = (what: string) => new RegExp(`^${what} +(.*)$`, 'm').exec(first.out)?.[1];
    const firmware =
      root === TDX_ROOT ? 'tdx: { minimumEvaluation: 18 }' : `amdProcessors: ["${printed('processor')}"]`;
    const azure = name.includes('Azure') ? `, azure: { paravisors: ["${printed('paravisor')}"] }` : '';
    const where = printed('cloud') ? `clouds: ["${printed('cloud')}"]` : `chips: ["${printed('chip')}"]`;
    const built = await buildGenesis(root, where, firmware + azure, printed('measurement')!);
    expect(built).toMatchObject({ code: 0, err: '', out: expect.stringContaining(hostData) as unknown });
    expect((await check(evidence(attest(hostData)), '--genesis', GENESIS)).out.match(/ yes$/gm)).toHaveLength(
      azure ? 7 : 6,
    );
    const other = await check(evidence(attest('00'.repeat(32))), '--genesis', GENESIS);
    expect([other.code, other.out.match(/^.* NO:/gm)]).toEqual([1, ['initdata     NO:']]);
  },
);

test("A5: a new group demands AMD's mitigations unasked", async () => {
  const genoa = testChip('c4'.repeat(64), 0x561b_0000_0000_000an);
  await initdata();
  await buildGenesis(genoa.root, `chips: ["${genoa.chipId}"]`, 'minimumTcb: 0', MEASUREMENT);
  const checked = async (launchMitigations: bigint) => {
    const fields = { version: 5, cpuid: '191101', platformInfo: 0x25n, currentMitigations: 0xbn, launchMitigations };
    const evidence = machine(attestationAgentReply(attestSnp(genoa, A_SLICE, MEASUREMENT, fields)));
    return (await check(evidence, '--genesis', GENESIS)).out;
  };
  expect(await checked(0xbn)).toMatch(/^up to date +yes/m);
  expect(await checked(0x9n)).toMatch(/^up to date +NO: LAUNCH_MIT_VECTOR/m);
});

const milan = testChip('c5'.repeat(64), 0xde1b_0000_0000_0004n, { root: 'ARK-Milan' });
test.each([
  ['a Milan', milan, { cpuid: '190101' }, /^genuine +NO: .*Milan.*allowMilan/ms],
  ['old firmware', turin, { cpuid: '1a0201', launchMitigations: 0n }, /^up to date +NO: LAUNCH_MIT_VECTOR/m],
])('A5: without a group, %s gets a warning, and the exit code of release 9', async (_, chip, fields, finding) => {
  const report = attestSnp(chip, A_SLICE, MEASUREMENT, { ...PATCHED, ...fields });
  const { code, out, err } = await check(machine(attestationAgentReply(report), [chip.root]));
  expect(out).toMatch(finding);
  expect([code, err]).toEqual([
    0,
    expect.stringContaining('Warning: A new group with the default policy would refuse'),
  ]);
});

test('a file is held against a group only with --genesis, so a new machine passes as it did in release 9', async () => {
  await initdata();
  await buildGenesis(turin.root, `chips: ["${'c3'.repeat(8)}"]`, 'minimumTcb: 0', MEASUREMENT);
  const evidence = machine(attestationAgentReply(ofTurin()), [turin.root]);
  expect((await symphony(['group', 'attest', 'check', evidence], { environment: { SCS_GENESIS: GENESIS } })).code).toBe(
    0,
  );
});

test('a file that is too large is not called an empty quote', async () => {
  expect((await check(machine(new Uint8Array(2 ** 20 + 1)))).err).toContain('is neither');
});

test("A5: AMD's revocation list is read, and a genesis with it refuses the revoked key", async () => {
  const evidence = machine(attestationAgentReply(ofTurin()), [turin.root, turin.revocation]);
  expect((await check(evidence)).out).toMatch(/^not revoked +NO: AMD has revoked its signing key 1;/m);
  const group = (lists: string) =>
    buildGenesis(
      turin.root,
      'chips: ["c2c2c2c2c2c2c2c2"]',
      `amdProcessors: [], minimumTcb: "0x1"${lists}`,
      MEASUREMENT,
    );
  await initdata();
  await group('');
  expect((await check(evidence, '--genesis', GENESIS)).out).toMatch(/^up to date +yes.*enclave.amdRevoked=1$/ms);
  await group(`, amdRevocationLists: [${file('Turin.crl', turin.revocation)}]`);
  expect((await check(evidence, '--genesis', GENESIS)).out).toMatch(/^up to date +NO: AMD has revoked/m);
  expect((await group(`, amdRevocationLists: [${file('other.crl', cloud.revocation)}]`)).err).toContain(
    'is no revocation list',
  );
});

test('collateral that is missing or old comes with the commands that fetch it', async () => {
  expect((await check(machine(fromHex(ofTurin().report)))).out).toContain(
    '/vcek/v1/Turin/c2c2c2c2c2c2c2c2?fmcSPL=1&blSPL=2&teeSPL=3&snpSPL=4&ucodeSPL=81',
  );
  const quoted = attestTdx('00');
  const { code, out } = await check(machine(fromHex(quoted.report), tdxFiles(quoted)), '--at', '2050-01-01');
  expect([code, out]).toEqual([1, expect.stringMatching(/TCB info expired at 2049.*tcb\?fmspc=90c06f000000/s)]);
});

test.each([
  [() => check(machine('BAD REQUEST')), 'neither an SEV-SNP report'],
  [() => check(join(folder, 'absent')), 'There is no'],
  [() => check(folder), 'is a folder'],
  [() => check(machine(''), '--at', '7'), '--at is written as'],
  [() => check(machine(''), '--memory', '6'), '--memory goes only with --node'],
  [() => initdata('hello'), 'holds no policy'],
  [() => initdata(POLICY.replace('false', 'true')), 'the host can read the enclave'],
  [() => initdata(`${POLICY}'''`), 'three apostrophes'],
  [() => initdata(POLICY, 'registry.example/scs-executor:0.1.0'), 'pins no image'],
])('wrong input is explained: %#', async (run, sentence) => expect((await run()).err).toContain(sentence));

test('A2: a longer digest of initdata is cut as Kata cuts it', async () => {
  const text = `algorithm = "sha384"\r\n[data]\r\n"policy.rego" = '''${POLICY}'''`;
  expect(await hostDataOf(file('own.toml', text))).toBe(hash('sha384', text, 'hex').slice(0, 64));
  await expect(hostDataOf(file('own.toml', POLICY))).rejects.toThrow('names no algorithm');
});
