/** G7: a member compares the code on a chain that passes for Aptos with a build of her own. */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { loadGenesis } from '@scs/client/cluster';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { chainOf } from '@scs/protocol/governance';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { Gateway } from '../../../contracts/devnet/testing/gateway.ts';
import { PACKAGES, PLACEHOLDER_ADDRESS } from '../../../contracts/packages.ts';
import { compileForRelease, payloadOf } from '../../../contracts/publish.ts';
import { buildPackage, type CompiledPackage } from '../../../contracts/toolchain/move.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { FAKE_CLI } from './fake-aptos-cli.ts';

const devnet = await startDevnet({ chainId: 2 });
afterAll(devnet.stop);
const gateway = await new Gateway(devnet).listen();
afterAll(() => gateway[Symbol.dispose]());
gateway.gitHash = 'aptos';
const released = { scs: await compileForRelease('scs'), order: await compileForRelease('order') };

/** A user with a copy of the release, whose compiler gives `scs` for the contracts. */
const aUser = (scs = released.scs) => {
  const home = mkdtempDisposableSync(join(tmpdir(), 'scs-check-code-'));
  onTestFinished(() => home.remove());
  const at = (...path: string[]): string => join(home.path, ...path);
  writeFileSync(at('aptos'), FAKE_CLI, { mode: 0o755 });
  for (const { name } of PACKAGES) {
    cpSync(join(repository, 'contracts', name), at('kit/contracts', name), { recursive: true });
    writeFileSync(at(`kit/contracts/${name}.devnet.json`), payloadOf({ ...released, scs }[name]));
  }
  const environment = { HOME: home.path, PATH: `${home.path}:/usr/bin:/bin`, SCS_CHAIN_URL: gateway.url };
  return { at, run: (...args: string[]) => symphony(args, { environment, now: new Date('2027-03-01') }) };
};

/** Its master reports what masters on Aptos do: the terms fit, and the code was not compared. */
const aMastersCluster = (genesis: string) => {
  const master = {
    metadata: { name: 'scs-master-0-0', uid: 'pod', labels: { 'app.kubernetes.io/name': 'scs-master' } },
    spec: { containers: [{ name: 'master', image: 'scs-master' }] },
    status: { phase: 'Running' },
  };
  const bodies: Readonly<Record<string, object | string>> = {
    serviceaccounts: { items: [{ metadata: { name: 'scs-master-0' } }] },
    pods: { items: [master] },
    'scs-genesis': { data: { 'genesis.bin': genesis } },
    metrics: 'scs_contracts_edition 2\nscs_contracts_code_compared 0\n',
  };
  return testApiServer((path) => ({ body: bodies[path.split('/').at(-1)!] ?? { items: [] } }));
};

/** Founds a group and publishes `scs`. Returns the commands of a member who has the true release. */
const aMemberOf = async (scs: CompiledPackage) => {
  const founder = aUser(scs);
  const group = {
    name: 'partners',
    profile: 'simulation',
    catalogue: join(repository, 'examples/hospitals/tables.yaml'),
    policy: { privacy: 'production' },
    chain: { network: 'testnet', urls: [gateway.url, gateway.url, gateway.url] },
    submitters: [{ name: 'mill', allocation: 5 }],
  };
  writeFileSync(founder.at('group.yaml'), JSON.stringify(group));
  await founder.run(
    'group',
    'new',
    '-f',
    founder.at('group.yaml'),
    '--out',
    founder.at('partners'),
    '--allow',
    'ab'.repeat(48),
  );
  const file = founder.at('partners/genesis.bin');
  const genesis = await loadGenesis(file);
  const { contract } = chainOf(genesis);
  for (const accountAddress of [contract, genesis.actors[0]!.address])
    await devnet.aptos.fundAccount({ accountAddress, amount: 16e8, options: { waitForIndexer: false } });
  expect(await founder.run('group', 'publish', '--release', founder.at(), '--chain-url', gateway.url)).toMatchObject({
    code: 0,
  });

  const { at, run } = aUser();
  return {
    at,
    contract,
    check: (...args: string[]) => run('group', 'check-code', '--genesis', file, '--release', at(), ...args),
    deposit: () =>
      run('account', 'deposit', '1', '--genesis', file, '--keys', founder.at('partners/keys/submitter-mill')),
    doctor: async () => {
      await using cluster = await aMastersCluster(readFileSync(file, 'utf8'));
      writeFileSync(at('kubeconfig'), cluster.kubeconfig);
      const { out } = await run('doctor', '--kubeconfig', at('kubeconfig'), '-o', 'json');
      return (JSON.parse(out) as { findings: { name: string }[] }).findings.filter(({ name }) => name === 'contracts');
    },
  };
};

test("the release's code passes, and only then takes a deposit", async () => {
  const { check, deposit, doctor } = await aMemberOf(released.scs);
  expect(await doctor()).toMatchObject([{ verdict: 'note', message: expect.stringContaining('group check-code') }]);
  expect(await deposit()).toMatchObject({ code: 1, err: expect.stringContaining('group check-code') });
  expect(await check()).toMatchObject({
    code: 0,
    out: `scs: 17 of 17 modules are equal.
order: 1 of 1 modules are equal.
The contracts' code equals your own build, as compared on 2027-03-01.`,
  });
  expect(await doctor()).toMatchObject([{ verdict: 'ok', message: expect.stringContaining('compared on 2027-03-01') }]);
  expect(await deposit()).toMatchObject({ code: 0, err: '' });
});

test('one changed function is found by its module, though all names and terms fit', async () => {
  const sources = aUser().at('kit/contracts');
  cpSync(join(repository, 'contracts/framework-dev'), join(sources, 'framework-dev'), { recursive: true });
  const file = join(sources, 'scs/sources/recovery.move');
  const honest = readFileSync(file, 'utf8');
  writeFileSync(file, honest.replace('timestamp::now_seconds() + recovery.delay_seconds', 'timestamp::now_seconds()'));
  const forged = await buildPackage(join(sources, 'scs'), { namedAddresses: { scs: PLACEHOLDER_ADDRESS } });

  const { check, deposit, doctor } = await aMemberOf(forged);
  expect(await doctor()).toMatchObject([{ verdict: 'note' }]);
  const found = expect.stringContaining('In the package scs, these modules differ: recovery.') as unknown;
  expect(await check()).toMatchObject({ code: 1, err: found, out: 'order: 1 of 1 modules are equal.' });
  expect(await doctor()).toMatchObject([{ verdict: 'wrong', reason: 'OwnBuildDiffers', message: found }]);
  expect(await deposit()).toMatchObject({ code: 1, err: found });
});

test("a folder in the layout of the Aptos CLI's build serves without that CLI", async () => {
  const { at, contract, check } = await aMemberOf(released.scs);
  rmSync(at('aptos'));
  const compare = () => check('--build', at('built'));
  expect((await compare()).err).toContain('Run "aptos move compile"');
  const write = (folder: string, { modules }: CompiledPackage, address = contract): void => {
    mkdirSync(at('built', folder), { recursive: true });
    for (const { name, bytecode } of modules) {
      const code = Buffer.from(bytecode).toString('hex').replaceAll(PLACEHOLDER_ADDRESS.slice(2), address.slice(2));
      writeFileSync(at('built', folder, `${name}.mv`), code, 'hex');
    }
  };
  write('scs/build/Scs/bytecode_modules', released.scs, PLACEHOLDER_ADDRESS);
  write('order/build/ScsOrder/bytecode_modules', released.order);
  write('order/build/ScsOrder/bytecode_modules/dependencies/Scs', released.scs);
  expect((await compare()).err).toContain('In the package scs, every module differs.');
  write('scs/build/Scs/bytecode_modules', released.scs);
  expect(await compare()).toMatchObject({ code: 0, err: '' });
  write('scs/build/Scs/bytecode_modules', released.order);
  expect((await compare()).err).toContain('has 17 modules, and yours has 18');
});
