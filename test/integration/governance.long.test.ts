/**
 * G1, G2, G5, X4: a group of version 2 votes its way to new images, version 11 and other fees. The
 * plugin, an API server, three masters, and Vaults whose enclaves the genesis does not allow.
 * It then forgets the tasks that it ran before (T9).
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import { enterprises, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { anOffer } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { generateSealKey } from '@scs/proto';
import { decodeBundle } from '@scs/client/internal/verify/bundle.ts';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { openWithFolder } from '@scs/client/internal/result/open-result.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { failedChecks } from '@scs/client/internal/verify/check.ts';
import type { VerifyInput } from '@scs/client/internal/verify/context.ts';
import { verifyTask } from '@scs/client/internal/verify/verify-task.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { forgettingScenarios } from './masters/forgetting-scenarios.ts';
import { InProcessGroup, until } from './masters/group.ts';
import { serveEnterprise } from '../group/enterprise.ts';

const NEXT_IMAGE = 'ab'.repeat(48);
const COMMIT = 'c'.repeat(40);

let group: InProcessGroup;
let folder: string;
let kubeconfig: string;
const stores: VaultStore[] = [];
const stops: (() => unknown)[] = [];
const fault = Promise.withResolvers<never>();
const at = (name: string): string => join(folder, name);

const plugin = async (...args: string[]): Promise<string> => {
  const around = { environment: { SCS_GENESIS: at('genesis.bin') }, now: new Date() };
  const { code, out, err } = await symphony([...args, '-n', 'roastery', '--kubeconfig', kubeconfig], around);
  if (code !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const untilSaid = (words: string, ...args: string[]): Promise<string> =>
  until(words, () => plugin(...args).then((out) => (out.includes(words) ? out : undefined)));
const propose = (name: string, ...change: string[]) =>
  plugin('group', 'propose', name, '--reason', 'It is time', '--keys', at('m0'), ...change);
const vote = (name: string, verdict: string, master: number, ...more: string[]) =>
  plugin('group', 'vote', name, verdict, '--keys', at(`m${master}`), ...more);
const accept = (name: string, ...change: string[]) => propose(name, ...change).then(() => vote(name, 'yes', 2));

const submit = (name: string): Promise<string> =>
  until('the task is created', () => plugin('submit', '-f', at('task.yaml'), '--name', name, '--keys', at('keys')));
const proofOf = async (name: string): Promise<VerifyInput> => {
  await Promise.race([
    until('a result', () => plugin('result', `task/${name}`, '--save', at(`${name}.json`))),
    fault.promise,
  ]);
  const { task, files } = await readSavedResult(at(`${name}.json`));
  const bundle = decodeBundle(files);
  return {
    task,
    bundle,
    genesis: group.genesis,
    chain: 'not asked',
    opening: await openWithFolder(bundle.sealed, at('keys'), task),
  };
};

beforeAll(async () => {
  const made = await aFolder();
  folder = made.folder;
  group = await InProcessGroup.start('governance', undefined, 2);
  stops.push(made.remove, () => group.stop());
  const masters = await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  kubeconfig = group.plane.user('roastery', ['system:masters']);
  const { seed, publicKey, address } = actorKey('roastery');
  const result = await generateSealKey();
  await writeKeyFolder(at('keys'), {
    public: { kind: 'submitter', name: 'roastery', publicKey, address, resultKey: result.publicKey },
    secrets: { 'actor.key': seed, 'result.key': result.privateKey },
  });
  for (const master of [0, 1, 2, 7]) {
    await mkdir(at(`m${master}`));
    await writeFile(at(`m${master}/durable.key`), masterKey(master).seed);
  }
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
  const { resultKey: _, ...spec } = aTask().asking().spec();
  await writeFile(
    at('task.yaml'),
    JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'coffee' }, spec }),
  );
  for (const name of enterprises) {
    const store = await openStore(at(name), { vault: `${name}/shoppers` });
    await fill(store, [bought('h1')], [granted('h1')]);
    stores.push(store);
    stops.push(
      () => store.close(),
      await serveEnterprise(group, store, anOffer(store.vault).domains, fault.reject, { measurement: NEXT_IMAGE }),
    );
  }
  await until('all have announced', () =>
    masters.every(({ log }) => ['0', '1', '2'].every((i) => log.state().get('version', i))),
  );
});
afterAll(async () => {
  for (const stop of stops.toReversed()) await stop();
});

test('G5: a proposal shows its difference and its votes, and comes back when it is deleted', async () => {
  const opened = await propose('images', '--allow', `${NEXT_IMAGE}=${COMMIT}`);
  expect(opened).toContain(`allows measurement ${NEXT_IMAGE}, built from commit ${COMMIT}`);
  await group.admin.delete({ kind: scpKind('Proposal'), name: 'images' });
  await untilSaid('master 0', 'group', 'proposals', 'images');
  await expect(vote('images', 'yes', 2, '--digest', '00')).rejects.toThrow('nothing was signed');
  await Promise.all([vote('images', 'no', 1), vote('images', 'yes', 2, '--digest', opened.slice(-64))]);
  expect(await plugin('group', 'proposals')).toMatch(/images +policy +accepted +0,2 +1 +It is time/);
  await expect(vote('images', 'yes', 1)).rejects.toThrow('master 1 has voted no, and that stands');
  await expect(vote('images', 'yes', 7)).rejects.toThrow("that key is no master's");
});

test.each([
  [['--set', 'fees.query.bse=1'], 'the nearest is fees.query.base'],
  [['--retire', NEXT_IMAGE], 'proposal images is accepted and decides'],
])('G5: propose %j is refused, and its name stays free', (change, sentence) =>
  expect(propose('wrong', ...change)).rejects.toThrow(sentence),
);

test('G7: a manifest with a change that is none gets its reason', async () => {
  const manifest = { apiVersion: API_VERSION, kind: 'Proposal', metadata: { name: 'by-hand' } };
  await group.admin.apply({
    ...manifest,
    spec: { reason: 'Why not', change: { kind: 'policy', set: { 'fees.query.base': 0.5 } } },
  });
  expect(await untilSaid('refused', 'group', 'proposals', 'by-hand')).toContain(
    'must be a whole number, or stand in quotes',
  );
});

test('X4, G2: from the next epoch on the new image is allowed, and a Task waits for the step up', async () => {
  await accept('close-0', '--close-epoch');
  const words = await untilSaid('Version 2 of the policy', 'group', 'policy');
  expect(words).toMatch(
    new RegExp(`commit ${COMMIT}[^]*images got a yes from master 0 .* and master 2 .* a no from master 1`),
  );
  await submit('second');
  await untilSaid('group propose step-up --reason Upgrade --protocol 11', 'status', 'task/second');
});

test('X4: one vote steps the group up, and the new image answers the Task that waited', async () => {
  await accept('step-up', '--protocol', '11');
  await accept('close-1', '--close-epoch');
  const proof = await proofOf('second');
  expect([proof.task.status?.policyVersion, failedChecks(verifyTask(proof))]).toEqual([2, []]);
});

test('G1: fees and thresholds change, and resolve, Vaults and verify follow', async () => {
  await accept(
    'costlier',
    '--set',
    'fees.query.base=3',
    '--set',
    'privacy.leastMicroRhoPerTask=200000',
    '--retire',
    MEASUREMENT,
  );
  await accept('close-2', '--close-epoch');
  await untilSaid('fees.query.base=3', 'group', 'policy', '--parameters');
  expect(await plugin('resolve', '-f', at('task.yaml'))).toMatch(/policy version +3/);
  await submit('third');
  const proof = await proofOf('third');
  expect(proof.task.status).toMatchObject({ policyVersion: 3, fee: { charged: '7.25' } });
  expect(failedChecks(verifyTask(proof))).toEqual([]);
  const { policy } = proof.bundle;
  for (const wrong of [undefined, { ...policy!, value: policy!.value.replace('33', '34') }])
    expect(failedChecks(verifyTask({ ...proof, bundle: { ...proof.bundle, policy: wrong } }))[0]).toMatchObject({
      name: 'policy',
    });
});

const ADD_DOMAIN = join(import.meta.dirname, 'masters/add-domain.yaml');

test('S1: all faults of a change of the catalogue are reported at once, with their lines', async () => {
  const unsound = (await readFile(ADD_DOMAIN, 'utf8'))
    .replace('from: loyalty.day', 'from: loyalty.date')
    .replace('name: basic', 'name: premium');
  const faults =
    /visit_day derives from loyalty.date.*\n +→ line \d+\n.*card_tier: two of its groups are named premium/;
  await writeFile(at('unsound.yaml'), unsound);
  await expect(propose('loyalty', '-f', at('unsound.yaml'))).rejects.toThrow(faults);
  await expect(propose('loyalty', '-f', at('unsound.yaml'), '--dry-run')).rejects.toThrow(faults);
  await writeFile(at('unsound.yaml'), unsound.replace('type: integer', 'type: number'));
  await expect(propose('loyalty', '-f', at('unsound.yaml'))).rejects.toThrow(
    new RegExp(`attribute.type, line \\d+[^]*${faults.source}`),
  );
});

test('S6: a change adds a domain, and new, resolve and table check use it once it is in force', async () => {
  const starter = ['new', 'count', '--table', 'retail.loyalty'];
  await writeFile(at('visits.csv'), 'subject,day,tier,points\nh1,2026-01-02,GOLD,12\n');
  const check = ['table', 'check', at('visits.csv'), '--table', 'retail.loyalty'];
  await writeFile(at('loyalty.yaml'), await plugin(...starter, '--catalogue', ADD_DOMAIN));
  await expect(plugin('resolve', '-f', at('loyalty.yaml'))).rejects.toThrow('There is no table retail.loyalty');
  await expect(plugin(...check)).rejects.toThrow('DomainUnknown');
  const tried = await plugin('resolve', '-f', at('loyalty.yaml'), '--catalogue', ADD_DOMAIN, '--vaults', '1,1,1');

  await accept('loyalty', '-f', ADD_DOMAIN);
  await accept('close-3', '--close-epoch');
  const [digests] = /^plan .*\nsemantic version .*/m.exec(tried)!;
  await untilSaid(digests, 'resolve', '-f', at('loyalty.yaml'), '--vaults', '1,1,1');
  expect(await plugin(...starter)).toContain('card_tier');
  expect(await plugin(...check)).toContain('loyalty.tier');
});

forgettingScenarios({
  group: () => group,
  store: () => stores[0]!,
  tasks: ['second', 'third'],
  plugin,
  keys: () => at('keys'),
  enact: async (name, ...change) => {
    await accept(name, ...change);
    await accept(`close-${name}`, '--close-epoch');
    await untilSaid('it holds since epoch', 'group', 'proposals', name);
  },
});
