/** G7: each term of published contracts is compared by itself. `contracts/check.test.ts` publishes real ones. */
import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import {
  aPackage,
  genesis,
  HONEST,
  MASTERS,
  MODULES,
  prefixed,
  registry,
  type Resources,
} from '../testing/published-contracts.ts';
import { buildDigest } from './contract-builds.ts';
import { checkPublishedContracts, type ContractsToCheck } from './contract-check.ts';
import { ContractsMissing, readRecovery, readRecoveryActivity } from './contract-state.ts';
import { anAptosWith, failure } from './testing/scripted-node.ts';

const contract = `0x${'c'.repeat(64)}`;
const register = `0x${'d'.repeat(64)}`;
const OTHERS = prefixed(['aa', 'bb', 'cc']);
const FIRST_EDITION = { ...registry(aPackage(MODULES)), 'recovery::Recovery': { rotations: undefined } };

interface Chain {
  readonly firstMasters?: readonly string[];
  readonly gitHash?: string;
  readonly atRegister?: object;
}
/** `changes` replace single fields of the honest resources. */
const published = (changes: Resources, { firstMasters = MASTERS, gitHash, atRegister }: Chain = {}) => {
  const aptos = anAptosWith(({ path, body }) => {
    if (path === '') return { data: { git_hash: gitHash } };
    if (path.startsWith(`accounts/${contract}/module/`)) return { data: { bytecode: '0x00' } };
    const firstEntry = JSON.stringify({ key_type: 'u64', value_type: 'vector<vector<u8>>', key: '0' });
    if (path === 'tables/0x7/item' && JSON.stringify(body) === firstEntry) return { data: firstMasters };
    if (path === `accounts/${register}/resource/0x1::code::PackageRegistry` && atRegister)
      return { data: { data: { packages: [atRegister] } } };
    const pathOf = (name: string) =>
      `accounts/${contract}/resource/${name.startsWith('code') ? '0x1' : contract}::${name}`;
    const type = Object.keys(HONEST).find((name) => path === pathOf(name));
    return type ? { data: { data: { ...HONEST[type], ...changes[type] } } } : failure(404);
  });
  return { aptos, contract };
};
const check = (changes: Resources, chain?: Chain, more: Partial<ContractsToCheck> = {}) =>
  checkPublishedContracts({ ...published(changes, chain), genesis, ...more });

describe('the check', () => {
  test.each<[Resources, string[]]>([
    [{}, []],
    [registry(aPackage(MODULES, 1)), ['upgrades']],
    [registry(aPackage(MODULES, 2, '1')), ['upgrades']],
    [registry(aPackage(MODULES), aPackage('order', 1)), ['upgrades']],
    [registry(aPackage(`${MODULES} mint`)), ['code']],
    [registry(aPackage(MODULES.replace('purse ', '')), aPackage('purse')), ['code']],
    [{ 'committee::Committee': { genesis: '0x00' } }, ['genesis']],
    [{ 'committee::Committee': { simulated: false } }, ['genesis']],
    [{ 'committee::Committee': { keys: MASTERS.toReversed() } }, ['committee']],
    [{ 'recovery::Recovery': { keys: OTHERS } }, ['recoveryKeys']],
    [{ 'recovery::Recovery': { rotations: [{ keys: OTHERS, signers: '0x', signatures: [] }] } }, ['recoveryKeys']],
    [{ 'escrow::Escrows': { delay_seconds: '1' } }, ['delays']],
    [{ 'escrow::Escrows': { window_seconds: '1' } }, ['delays']],
    [{ 'staking::Stakes': { unbond_seconds: '1' } }, ['delays']],
    [{ 'recovery::Recovery': { delay_seconds: '1' } }, ['delays']],
    [{ 'inflation::Schedule': { genesis_supply: '1' } }, ['supply']],
    [{ 'genesis::Allocations': { digest: '0x00' } }, ['supply']],
  ])('case %# finds its faults', async (changes, faults) => expect((await check(changes)).faults).toEqual(faults));

  test('tells the editions apart, and asks the first for no holders', async () => {
    const report = { faults: [], isCodeCompared: false };
    expect(await check({})).toEqual({ ...report, edition: 2 });
    expect(await check({ ...FIRST_EDITION, 'genesis::Allocations': { digest: 0 } })).toEqual({ ...report, edition: 1 });
  });

  test.each([
    [MASTERS, []],
    [OTHERS, ['committee']],
  ])('compares only the first masters if the chain has later ones than the file (%#)', async (firstMasters, faults) => {
    const report = await check({ 'committee::Committee': { generation: '1', keys: OTHERS } }, { firstMasters });
    expect(report).toMatchObject({ faults, uncheckedGeneration: 1n });
  });

  test('reads no terms from unknown code', async () => {
    const unreadable = { 'committee::Committee': { keys: 0 } };
    expect(await check(unreadable, { gitHash: 'devnet-not-aptos' })).toEqual({
      edition: 2,
      faults: ['code'],
      isCodeCompared: true,
    });
  });

  test('follows a register into an account of its own', async () => {
    const faultsWith = async (atRegister: object) => (await check({}, { atRegister }, { register })).faults;
    expect([await faultsWith(aPackage('order')), await faultsWith(aPackage('order', 1))]).toEqual([[], ['upgrades']]);
    await expect(faultsWith(aPackage('other'))).rejects.toThrow(ContractsMissing);
  });

  test("reads the contracts' code at their own address, beside a register elsewhere", async () => {
    const chain = { gitHash: 'devnet-not-aptos', atRegister: aPackage('order') };
    expect((await check({}, chain, { register })).faults).toEqual(['code']);
  });

  test('tells missing contracts from a failing node', async () => {
    await expect(check(registry(aPackage('order')))).rejects.toThrow(ContractsMissing);
    const by = (status: number) =>
      checkPublishedContracts({ aptos: anAptosWith(() => failure(status)), contract, genesis });
    await expect(by(404)).rejects.toMatchObject({ code: 'ContractMissing', cause: { status: 404 } });
    await expect(by(500)).rejects.toHaveProperty('status', 500);
  });

  test("hashes a build's modules in any order, with names for its addresses", () => {
    expect(buildDigest(['0x2bb', '0x1aa'], '0xaa', '0xbb')).toBe(hash('sha256', '0x1scs0x2scs_order'));
    expect(buildDigest(['0x1aa'], '0xaa')).toBe(hash('sha256', '0x1scs'));
  });
});

describe('a recovery', () => {
  test.each([
    [2, '5', '1', { ripensAt: 99, stopsMasters: true }],
    [1, '1', '50', { ripensAt: 99, stopsMasters: false }],
    [1, '1', '49', undefined],
    [1, '0', '50', undefined],
    [1, '2', '50', undefined],
  ])(
    'in edition %i, for generation %s from height %s of 50, is open as %j',
    async (edition, generation, height, open) => {
      const recovery = {
        pending: [{ generation, height, ripens_at: '99' }],
        rotations: edition === 2 ? [] : undefined,
      };
      expect(await readRecoveryActivity(published({ 'recovery::Recovery': recovery }))).toEqual({ open, rotations: 0 });
    },
  );

  test("has each rotation's signatures by the number of their key", async () => {
    const rotation = { keys: ['0xaa'], signers: '0x0002', signatures: ['0x11', '0x22'] };
    const at = published({ 'recovery::Recovery': { rotations: [rotation] } });
    const signatures = [
      { key: 0, signature: '11' },
      { key: 2, signature: '22' },
    ];
    expect((await readRecovery(at)).rotations).toEqual([{ keys: ['aa'], signatures }]);
    expect(await readRecoveryActivity(at)).toEqual({ open: undefined, rotations: 1 });
  });

  test.each([
    ...['aa', '0xa', '0xaaz', 'z0xaa'].map((key) => ({ keys: [key] })),
    ...['', '-1', '0x1', '1 ', '1'.repeat(40)].map((delay_seconds) => ({ delay_seconds })),
  ])('with %j is not read', (change) =>
    expect(readRecovery(published({ 'recovery::Recovery': change }))).rejects.toHaveProperty('name', 'ZodError'),
  );
});
