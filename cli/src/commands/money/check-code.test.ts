/** G7, on a node that only answers. `test/integration/network/check-code.long.test.ts` builds and publishes real code. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Ledger } from '@scs/client/cluster';
import type { ScsError } from '@scs/client/core';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import { aPackage, genesis, HONEST, MASTERS, MODULES, registry } from '@scs/proto/testing/published-contracts.ts';
import { chainOf, encodeGenesis } from '@scs/protocol/governance';
import { contractFindings, ownContractFindings } from '../../doctor/contracts.ts';
import { checkBeforePaying, comparisonFile } from '../../money/code-comparison.ts';
import { anInvocation } from '../../testing/an-invocation.ts';
import { symphony } from '../../testing/cli.ts';

const SCS = `${MODULES} backing`.split(' ');
const EQUAL = "The contracts' code equals your own build, as compared on 2026-01-01.";
const hexOf = (text: string): string => Buffer.from(text).toString('hex');
const build = (folder: string, modules: readonly string[]) =>
  modules.map((name) => [`${folder}/bytecode_modules/${name}.mv`, name] as const);

/** Each module's code is its name. `scs` are the modules of the user's own build. */
const aMember = async (scs = SCS, changes: typeof HONEST = {}, ledger: object = {}) => {
  const resources = { ...HONEST, ...changes };
  const node = await testApiServer((path) => {
    const info = { chain_id: chainOf(genesis).chainId, ledger_version: '1', ledger_timestamp: '1', ...ledger };
    if (path.includes('/tables/')) return { body: MASTERS };
    const [, module] = path.split('/module/');
    if (module) return { body: { bytecode: `0x${hexOf(module).toUpperCase()}` } };
    const type = Object.keys(resources).find((name) => path.endsWith(`::${name}`));
    return { body: type ? { data: resources[type] } : info };
  });
  onTestFinished(async () => node[Symbol.asyncDispose]());
  const home = aFolder({
    genesis: encodeGenesis(genesis),
    'scs/build/Scs/bytecode_modules/notes.txt': '',
    ...Object.fromEntries([...build('scs/build/Scs', scs), ...build('order/build/ScsOrder', ['order'])]),
  });
  const environment = { HOME: home, SCS_CHAIN_URL: `${node.url}/v1` };
  const check = (args = ['--build', home], HOME = home) =>
    symphony(['group', 'check-code', '--genesis', join(home, 'genesis'), ...args], {
      environment: { ...environment, HOME },
    });
  /** Returns what `doctor` finds, and the refusal of a payment. */
  const known = async () => {
    const invocation = anInvocation(environment);
    const refusal = await checkBeforePaying(invocation, new Ledger(environment.SCS_CHAIN_URL, genesis), genesis).then(
      () => [],
      ({ code, message }: ScsError) => [code, message],
    );
    return [await ownContractFindings(invocation, genesis), refusal];
  };
  return { home, check, known, note: comparisonFile(anInvocation(environment), genesis)! };
};
const containing = (text: string): unknown => expect.stringContaining(text);

test('nobody pays in until the code is found equal, or after the note of it is damaged', async () => {
  const { home, check, known, note } = await aMember();
  const doubt = containing('was not compared');
  const uncompared = [[{ name: 'contracts', mood: 'waiting', message: doubt }], ['CodeNotCompared', doubt]];
  expect(await known()).toEqual(uncompared);
  const out = `scs: 17 of 17 modules are equal.\norder: 1 of 1 modules are equal.\n${EQUAL}`;
  expect(await check()).toEqual({ code: 0, out, err: '' });
  expect(await known()).toEqual([[{ name: 'contracts', mood: 'good', message: containing(`genesis. ${EQUAL}`) }], []]);
  expect(note.slice(home.length)).toMatch(/^\/.config\/symphony-scs\/compared-code\/[0-9a-f]{64}.json$/);
  writeFileSync(note, '{}');
  expect(await known()).toEqual(uncompared);
});

test.each([
  [['other'], 'In the package scs, every module differs.'],
  [SCS.slice(2), 'In the package scs, these modules differ: sym, treasury.'],
  [[...SCS, 'mint'], 'The package scs has 17 modules, and yours has 18.'],
])('other code is named, also later: %#', async (scs, difference) => {
  const { check, known } = await aMember(scs);
  const message = containing(`as compared on 2026-01-01. ${difference} Other code`);
  expect(await check()).toEqual({ code: 1, out: 'order: 1 of 1 modules are equal.', err: message });
  expect(await known()).toEqual([
    [{ name: 'contracts', mood: 'bad', reason: 'OwnBuildDiffers', message }],
    ['OwnBuildDiffers', message],
  ]);
});

test('nobody pays in during a recovery, or to masters that the genesis file does not know', async () => {
  const changed = async (type: string, change: object) => {
    const { check, known } = await aMember(SCS, { [type]: { ...HONEST[type], ...change } });
    await check();
    return (await known())[1];
  };
  const pending = [{ generation: '1', height: '50', ripens_at: '9' }];
  expect(await changed('recovery::Recovery', { pending })).toEqual(['RecoveryOpen', containing('withdraw')]);
  expect(await changed('committee::Committee', { generation: '1' })).toEqual([
    'ContractsUnsafe',
    containing('newest file'),
  ]);
});

test('a further published module is found, and a register elsewhere is only mentioned', async () => {
  const { check } = await aMember(SCS, registry(aPackage(`${SCS.join(' ')} mint`)));
  const { code, err } = await check();
  expect([code, err]).toEqual([1, expect.stringMatching(/order is not beside.*modules differ: mint\./s)]);
});

test.each<[string, Parameters<typeof aMember>]>([
  ['has no modules', [[]]],
  ['The node serves chain 99', [SCS, {}, { chain_id: 99 }]],
  ['can change their code', [SCS, registry(aPackage(SCS.join(' '), 1))]],
])('nothing is compared if the error is "%s"', async (words, member) => {
  expect(await (await aMember(...member)).check()).toEqual({ code: 1, out: '', err: containing(words) });
});

test('without a home, the outcome is only printed', async () => {
  const { check, home } = await aMember();
  expect(await check(['--build', home], '')).toEqual({ code: 0, out: containing(EQUAL), err: containing('$HOME') });
});

test('without --build, the release is in the present folder or in the named one', async () => {
  const { check, home } = await aMember();
  expect((await check([])).err).toMatch(/(^|\s)kit\/contracts lacks the contracts/);
  expect((await check(['--release', home])).err).toContain(`${home}/kit/contracts lacks`);
});

test("code that is a release's needs no comparison", () => {
  expect(contractFindings({ edition: 2, faults: [], isCodeCompared: true }, { date: '', differences: ['x'] })).toEqual([
    { name: 'contracts', mood: 'good', message: containing("Their code is a release's.") },
  ]);
});
