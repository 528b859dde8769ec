import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { attestOnAzure } from '@scs/protocol/testing/enclaves/azure.ts';
import { AN_HOUR } from '@scs/protocol/testing/enclaves/hardware.ts';
import { testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, TDX_ROOT } from '@scs/protocol/testing/enclaves/tdx.ts';
import { ofTurin, TURIN, TURINS_GENESIS as genesis } from '../testing/a-turin.ts';
import type { GroupRules } from './group-rules.ts';
import { judgeMachine, needsGroup, type Judgement, type Machine } from './judge-machine.ts';

const enterprises = genesis.actors.filter(({ enterprise }) => enterprise);
const group: GroupRules = { genesis, policy: genesis.policy, enterprises };
const chipless = enterprises.map((one) => ({ ...one, enterprise: { ...one.enterprise!, chips: [] } }));
const [DATA, ZEROS] = ['ab'.repeat(64), '00'.repeat(32)];
const milan = testChip('c5'.repeat(64), 0xde1b_0000_0000_0004n, { bits: 1536, root: 'ARK-Milan' });
const cloud = testChip('', 0xd31b_0000_0000_0204n, { bits: 1536, cloud: 'CN=cloud.example' });
const ofMilan = ofTurin({ cpuid: '190101', platformInfo: 0x25n, launchMitigations: 3n, currentMitigations: 3n }, milan);
const ofVersion6 = ofTurin({ version: 6 });
const onAzure = attestOnAzure('ff01', attestTdx, {});

const MACHINE: Machine = {
  attestation: ofTurin({ reportData: DATA }),
  time: AN_HOUR.from,
  folder: 'files',
  files: [utf8(TURIN.root)],
  group: undefined,
};
const judge = (more: Partial<Machine>): Judgement => judgeMachine({ ...MACHINE, ...more }) as Judgement;
const findingOf = (name: string, more: Partial<Machine>) => judge(more).findings.find(({ check }) => check === name);
const containing = (text: string): unknown => expect.stringContaining(text);

test.each<[Partial<Machine>, string]>([
  [{}, 'genuine,up to date,isolated'],
  [{ expected: DATA, hostData: 'aa'.repeat(32) }, 'fresh,genuine,up to date,isolated,initdata'],
  [{ files: [utf8(TURIN.root), utf8(milan.root), TURIN.emptyRevocation] }, 'genuine,up to date,isolated,not revoked'],
  [
    { attestation: onAzure, files: [utf8(TDX_ROOT), utf8(TURIN.root), TURIN.revocation] },
    'genuine,up to date,isolated',
  ],
  [{ group, files: [] }, 'genuine,up to date,isolated,measured,initdata,registered'],
  [{ group, namespace: 'alder', attestation: ofVersion6 }, 'genuine,up to date,isolated,measured,initdata,registered'],
])('A2: a good machine passes the checks that apply: %#', (more, checks) => {
  expect(judge(more)).toEqual({
    guest: expect.anything(),
    findings: checks.split(',').map((check) => ({ check })),
    revocationLists: checks.includes('revoked') ? [expect.anything()] : [],
    needsCollateral: false,
  });
});

const OLD = ofTurin({ launchMitigations: 0n });
const RAISED = { ...genesis.policy, enclave: { ...genesis.policy.enclave, minimumTurinTcb: 0x52n << 56n } };
const OF_CLOUD = ofTurin({ cpuid: '191101', keyFlags: 4 }, cloud);

test.each<[string, Partial<Machine>, string, string | undefined]>([
  ['fresh', { expected: 'cd'.repeat(64) }, 'report_data does not bind', 'did not attest the nonce'],
  ['genuine', { files: TURIN.collateral.map((part) => utf8(part)) }, 'files holds no root certificate', undefined],
  ['genuine', { files: [utf8(milan.root)] }, 'root', 'enclave.roots'],
  ['genuine', { attestation: ofMilan, files: [utf8(TURIN.root), utf8(milan.root)] }, 'Milan', 'enclave.allowMilan'],
  ['genuine', { attestation: { ...MACHINE.attestation, collateral: [] } }, 'collateral', undefined],
  ['up to date', { attestation: OLD }, 'LAUNCH_MIT_VECTOR', 'give the genesis other minimums'],
  ['up to date', { group: { ...group, policy: RAISED } }, 'below', "have the policy's minimums changed"],
  ['isolated', { attestation: ofTurin({ vmpl: 1 }) }, 'VMPL 1', "Kata's configuration"],
  ['initdata', { hostData: ZEROS }, 'is not in the policy', 'cc_init_data'],
  ['initdata', { group, attestation: ofTurin({ hostData: ZEROS }) }, 'is not in the policy', '--allow HOST_DATA'],
  ['paravisor', { group, attestation: onAzure }, 'azure.paravisors', 'Azure'],
  ['registered', { attestation: ofTurin({ keyFlags: 2 }) }, 'mask', 'Turn off the masking'],
  ['registered', { group, namespace: 'larch' }, 'no enterprise with the namespace larch', 'group admit'],
  ['registered', { group: { ...group, enterprises: chipless }, namespace: 'alder' }, 'not registered', '--add-chip'],
  ['registered', { group: { ...group, enterprises: chipless } }, 'lists it in chips', 'A new member gives it to join'],
  ['registered', { group, attestation: OF_CLOUD }, 'lists it in clouds', '--add-chip cloud:'],
  ['not revoked', { files: [utf8(TURIN.root), TURIN.revocation] }, 'AMD has revoked', undefined],
])('A2: the check "%s" fails with its remedy: %#', (check, more, problem, remedy) => {
  expect(findingOf(check, more)).toEqual({ check, problem: containing(problem), remedy: remedy && containing(remedy) });
});

test('the rules of a genesis refuse nothing that a vote may have allowed', () => {
  const stale = { ...group, enterprises: [], fallback: '' };
  expect(judge({ group: stale, attestation: ofVersion6 }).findings.slice(-1)).toEqual([
    { check: 'registered', unchecked: containing('only the founders') },
  ]);
});

test("a group that trusts Milan's root accepts a Milan", () => {
  const trusting = { ...group, genesis: { ...genesis, enclave: { kind: 'hardware' as const, roots: [milan.root] } } };
  expect(findingOf('genuine', { group: trusting, attestation: ofMilan })).toEqual({ check: 'genuine' });
});

test('only a missing root or certificate calls for collateral', () => {
  const machines = [{ files: [] }, { attestation: { ...OLD, collateral: [] } }, { attestation: OLD }];
  expect(machines.map((more) => judge(more).needsCollateral)).toEqual([true, true, false]);
});

test.each([
  [{ ...OLD, report: '00' }, 'not 1184 bytes'],
  [ofTurin({ cpuid: '1a5000' }), 'Venice'],
])('an unreadable report gives a sentence: %#', (attestation, words) => {
  expect(judgeMachine({ ...MACHINE, attestation })).toContain(words);
});

test("only a group can object to a chip, to AMD's firmware or to a Milan", () => {
  const checks = ['registered', 'up to date', 'genuine'];
  expect([OLD, onAzure].map((one) => checks.filter((check) => needsGroup({ check }, one)))).toEqual([
    ['registered', 'up to date'],
    ['registered'],
  ]);
  expect(needsGroup(findingOf('genuine', { attestation: ofMilan, files: [utf8(milan.root)] })!, ofMilan)).toBe(true);
});
