/**
 * G3, H4: a falsified slice costs its maker stake in the contracts. Masters, Vaults, enclaves, the
 * plugin and the Move VM are real, and the stakes are those of the presets.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { STAKES } from '@scs/cli/internal/founding/group-file.ts';
import type { AccountOutput } from '@scs/cli/internal/money/account-view.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { Ledger } from '@scs/client/cluster';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { readConfig } from '@scs/operator/internal/master/startup/config.ts';
import { orderingOnAptos } from '@scs/operator/internal/master/startup/ordering.ts';
import { generateSealKey } from '@scs/proto';
import { NEWEST_PROTOCOL, parseSym } from '@scs/protocol/core';
import { DEFAULT_ECONOMY } from '@scs/protocol/economy';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import { bondedBy } from '@scs/protocol/rules';
import { aGenesis, aPolicy, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey, testKey } from '@scs/protocol/testing/keys.ts';
import { FOR_TRAINING } from '@scs/protocol/testing/rounds.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { setUp } from '../../../contracts/set-up.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { runSlice as lyingSlice } from '../../e2e/challenges/liar-slice.ts';
import { serveEnterprise } from '../../group/enterprise.ts';
import { chartObjects } from '../masters/chart-objects.ts';
import { InProcessGroup, until } from '../masters/group.ts';

const HOUSEHOLDS = Array.from({ length: 200 }, (_, i) => `h${i}`);

const aGroup = async () => {
  const policy = aPolicy();
  const [group, devnet, { folder, remove }] = await Promise.all([
    InProcessGroup.start('stakes', undefined, NEWEST_PROTOCOL, {
      actors: aGenesis().actors.map((actor) => ({ ...actor, allocation: parseSym('1000') })),
      policy: {
        ...policy,
        windows: { ...policy.windows, challengeMs: 300_000, graceMs: policy.windows.executionMs },
        economy: {
          ...DEFAULT_ECONOMY,
          stakes: { enterprise: parseSym(`${STAKES.enterprise}`), master: parseSym(`${STAKES.master}`), producer: 0n },
        },
      },
    }),
    startDevnet(),
    aFolder(),
  ]);
  for (const stop of [remove, devnet.stop, () => group.stop()]) onTestFinished(stop);
  const chainUrl = `${devnet.url}/v1`;
  await setUp({ chainUrl, genesis: group.genesis, publisherKey: testKey('publisher').seed, devnet: true });
  for (const seat of [0, 1, 2]) {
    const config = readConfig(group.environmentOf(seat, chainUrl));
    await group.startMaster(seat, orderingOnAptos(group.genesis, config, testKey(`reward ${seat}`).seed));
  }
  const at = (name: string): string => join(folder, name);
  writeFileSync(at('genesis.bin'), encodeGenesis(group.genesis));
  const { seed, publicKey, address } = actorKey('roastery');
  const result = await generateSealKey();
  await writeKeyFolder(at('keys'), {
    public: { kind: 'submitter', name: 'roastery', publicKey, address, resultKey: result.publicKey },
    secrets: { 'actor.key': seed, 'result.key': result.privateKey },
  });
  const kubeconfig = group.plane.user('roastery', ['system:masters']);
  const fault = Promise.withResolvers<never>();
  const run = async (more: Record<string, string>, args: string[]): Promise<string> => {
    const environment = { SCS_GENESIS: at('genesis.bin'), SCS_CHAIN_URL: chainUrl, ...more };
    const ran = symphony([...args, '--kubeconfig', kubeconfig], { environment, now: new Date() });
    const { code, out, err } = await Promise.race([ran, fault.promise]);
    if (code !== 0) throw new Error(`${out}\n${err}`);
    return out;
  };
  return {
    group,
    at,
    devnet,
    chainUrl,
    failed: fault.reject,
    asRoastery: (...args: string[]) => run({ SCS_KEYS: at('keys') }, [...args, '-n', 'roastery']),
    account: (name: string, ...args: string[]) => run({ SCS_WALLET_KEY: actorKey(name).seed }, ['account', ...args]),
  };
};

test('a slice that counts one too many costs what group policy has said', { timeout: 900_000 }, async () => {
  const { group, at, failed, asRoastery, account } = await aGroup();
  const shown = async (name: string) => JSON.parse(await account(name, '-o', 'json')) as AccountOutput;
  const untilMastersSee = (name: string, sym: string) =>
    until(
      `the stake of ${name}`,
      () =>
        bondedBy(group.masters[0]!.log.state(), 'enterprise', actorKey(name).address) === parseSym(sym) || undefined,
    );
  const submit = async (name: string): Promise<void> => {
    const { resultKey: _, ...spec } = aTask().asking().usage('training').epsilon('0.1').spec();
    const task = {
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name },
      spec: { ...spec, coordination: { quorum: 2 } },
    };
    writeFileSync(at('task.yaml'), JSON.stringify(task));
    await until('the Task is created', () => asRoastery('submit', '-f', at('task.yaml')));
  };

  for (const name of enterprises) {
    await account(name, 'stake', '500', '--role', 'enterprise');
    const store = await openStore(at(name), { vault: `${name}/shoppers` });
    onTestFinished(() => store.close());
    const consents = HOUSEHOLDS.map((subject) => ({ ...granted(subject), usage: 'training' as const }));
    await fill(
      store,
      HOUSEHOLDS.map((subject) => bought(subject)),
      consents,
    );
    onTestFinished(await serveEnterprise(group, store, FOR_TRAINING, failed, { slice: lyingSlice }));
  }
  await account('roastery', 'deposit', '100');
  for (const name of enterprises) await untilMastersSee(name, '500');
  expect(await asRoastery('group', 'policy')).toMatch(/A falsified result costs it 150 SYM[^]*gets 30 SYM/);

  await submit('lie-by-birch');
  const steps = await asRoastery('challenge', 'task/lie-by-birch', '--reason', 'It looks wrong.');
  expect(steps).toMatch(/The replay of birch\/shoppers gives another output[^]*The chain has taken penalty 1/);
  expect(await Promise.all(enterprises.map(async (name) => (await shown(name)).stakes))).toMatchObject([
    [{ bonded: '500', offences: 0 }],
    [{ bonded: '350', offences: 1 }],
    [{ bonded: '500', offences: 0 }],
  ]);
  expect(await shown('roastery')).toMatchObject({ escrow: '100', claimable: '30' });

  // Birch is now below its stake.
  await untilMastersSee('birch', '350');
  await submit('next');
  const asked = await until('the next Task is dispatched', async () => {
    const printed = await asRoastery('status', 'task/next');
    return printed.includes('alder/shoppers') ? printed : undefined;
  });
  expect(asked).not.toContain('birch/shoppers');
});

test('an invited enterprise bonds its stake as the manual says', { timeout: 900_000 }, async () => {
  const { group, at, devnet, chainUrl } = await aGroup();
  const kubectl = await kubectlOf(group.plane.kubeconfig);
  await kubectl('config', 'set-context', '--current', '--namespace=scs-system');
  await kubectl.applyText(await chartObjects(at('genesis.bin')));
  await until('the actors are shown', async () => (await kubectl('get', 'actors')).includes('roastery') || undefined);
  const path = dirname(await ensureKubectl());
  const as = (party: string, ...args: string[]) =>
    symphony(args, { environment: { HOME: at(party), PATH: path }, now: new Date() });
  const { seed, publicKey, address: masterAddress } = masterKey(0);
  await writeKeyFolder(at('keys/master-0'), {
    public: { kind: 'master', name: 'master-0', publicKey, address: masterAddress },
    secrets: { 'durable.key': seed },
  });
  await as('operator', 'keygen', 'simulated-root', `--out=${at('keys')}`);
  const invited = await as(
    'operator',
    'group',
    'invite',
    'elm',
    `--genesis=${at('genesis.bin')}`,
    `--kubeconfig=${group.plane.kubeconfig}`,
    '--system-namespace=scs-system',
    `--masters=${group.addresses.join()}`,
    `--chain-url=${chainUrl}`,
    `--out=${at('elm.invitation')}`,
  );
  expect(invited).toMatchObject({ code: 0 });

  const joinGroup = () =>
    as(
      'elm',
      'join',
      '--invitation',
      at('elm.invitation'),
      '--out',
      at('elm/group'),
      '--stake',
      '800',
      `--digest=${group.genesisDigest}`,
    );
  const first = await joinGroup();
  const address = /has applied, with the address (0x\w{64})/.exec(first.out)![1]!;
  expect(first).toMatchObject({ code: 1, err: expect.stringContaining(`${address} cannot pay`) });
  expect(existsSync(at('elm/group/genesis.bin'))).toBe(true);

  await devnet.aptos.fundAccount({ accountAddress: address, amount: 1e8, options: { waitForIndexer: false } });
  const ledger = new Ledger(chainUrl, group.genesis);
  const [asset] = await ledger.view('sym::metadata_address', []);
  await ledger.call(actorKey('roastery').seed, {
    address: '0x1',
    name: 'primary_fungible_store::transfer',
    typeArguments: ['0x1::fungible_asset::Metadata'],
    args: [String(asset), address, parseSym('800')],
  });
  expect(await joinGroup()).toMatchObject({ code: 0, out: expect.stringContaining('bonded 800 SYM') });
});
