/**
 * Challenges from the plugin to the chain: an API server, three masters, three Vaults and their
 * enclaves (rules H1 to H5).
 */
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type Challenge } from '@scs/protocol/resources';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aCatalogueOfItems, aRecommendationTask, FOR_TRAINING } from '@scs/protocol/testing/rounds.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { generateSealKey } from '@scs/proto';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { InProcessGroup, until } from './masters/group.ts';
import { serveEnterprise } from '../group/enterprise.ts';

type Shown = KubeObject & Pick<Challenge, 'spec' | 'status'>;
const HOUSEHOLDS = Array.from({ length: 200 }, (_, i) => `h${i}`);

let group: InProcessGroup;
let folder: string;
let kubeconfig: string;
const stores = new Map<string, VaultStore>();
const stops: (() => unknown)[] = [];
const fault = Promise.withResolvers<never>();
const at = (name: string): string => join(folder, name);

const plugin = async (...args: string[]): Promise<string> => {
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
  const ran = symphony([...args, '-n', 'roastery', '--kubeconfig', kubeconfig], { environment, now: new Date() });
  const { code, out, err } = await Promise.race([ran, fault.promise]);
  if (code !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const submit = async (name: string, task = aTask().asking().usage('training').epsilon('0.1')): Promise<void> => {
  const { resultKey: _, ...spec } = task.spec();
  await writeFile(at('task.yaml'), JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec }));
  await until('the task is created', () => plugin('submit', '-f', at('task.yaml')), 30_000);
};
const challenge = (task: string, ...args: string[]) =>
  plugin('challenge', `task/${task}`, '--reason', 'It looks wrong.', ...args);
const signed = async (task: string, ...args: string[]) => parse(await challenge(task, '--dry-run', ...args)) as Shown;
const closed = async (manifest: Shown) => {
  const { metadata } = await group.admin.create(manifest);
  return until('the challenge has closed', async () => {
    const found = await group.admin.get<Shown>({
      kind: scpKind('Challenge'),
      namespace: 'roastery',
      name: metadata.name,
    });
    if (found?.status?.conditions?.[0]?.status === 'True') return found.status;
    throw new Error(`it is ${found?.status?.state}: ${found?.status?.message}`);
  });
};
const spent = (store: VaultStore) =>
  store.database.read((sql) => sql.rows('SELECT sum(reserved + spent)::BIGINT AS lost FROM ledger'));

beforeAll(async () => {
  const made = await aFolder();
  folder = made.folder;
  const catalogue = aCatalogueOfItems();
  group = await InProcessGroup.start('challenges', undefined, undefined, { catalogue });
  stops.push(made.remove, () => group.stop());
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  kubeconfig = group.plane.user('roastery', ['system:masters']);
  const { seed, publicKey, address } = actorKey('roastery');
  const result = await generateSealKey();
  await writeKeyFolder(at('keys'), {
    public: { kind: 'submitter', name: 'roastery', publicKey, address, resultKey: result.publicKey },
    secrets: { 'actor.key': seed, 'result.key': result.privateKey },
  });
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
  const purchases = HOUSEHOLDS.flatMap((subject, i) =>
    ['COFFEE', 'TEAS'].slice(0, 1 + (i % 2)).map((commodity) => ({ ...bought(subject), commodity })),
  );
  const consents = HOUSEHOLDS.map((subject) => ({ ...granted(subject), usage: 'training' as const }));
  for (const name of enterprises) {
    const store = await openStore(at(name), { vault: `${name}/shoppers`, catalogue });
    await fill(store, purchases, consents);
    stores.set(name, store);
    stops.push(() => store.close(), await serveEnterprise(group, store, FOR_TRAINING, fault.reject));
  }
});
afterAll(async () => {
  for (const stop of stops.toReversed()) await stop();
});

test('H3, H5: honest work replays after an erasure, at no cost in privacy, and the challenger loses the bond', async () => {
  await submit('honest');
  const manifest = await signed('honest');
  expect(manifest.spec).not.toHaveProperty('disclosure');
  const alder = stores.get('alder')!;
  await alder.erase('h0');
  const before = await spent(alder);
  expect(await closed(manifest)).toMatchObject({
    state: 'closed_without_penalty',
    reason: 'ReplayMatches',
    bondState: expect.stringMatching(/forfeited|taken/),
  });
  expect(await spent(alder)).toEqual(before);
  await expect(challenge('honest', '--target', 'aggregation', '--disclose')).rejects.toThrow('Nothing was sent');
  expect(await closed({ ...manifest, metadata: { ...manifest.metadata, name: 'copied' } })).toMatchObject({
    state: 'refused',
    reason: 'SignatureInvalid',
  });
});

test('H2: a round replays from the model that it started with', async () => {
  await submit('tea', aRecommendationTask().epsilon('0.9'));
  expect(await challenge('tea', '--round', '2')).toMatch(
    /not_confirmed +The replay of alder.*birch.*cedar.* byte for byte/,
  );
});

test('H5: a Vault whose inputs are gone loses its share, and the result stands with a warning', async () => {
  await submit('lost');
  const manifest = await signed('lost', '--vault', 'cedar/shoppers');
  const cedar = stores.get('cedar')!;
  for (const file of await readdir(cedar.folders.sealed)) await rm(join(cedar.folders.sealed, file));
  await cedar.cleanUp();
  expect(await closed(manifest)).toMatchObject({
    state: 'penalty_recorded',
    reason: 'InputsWithheld',
    bondState: 'returned',
  });
  await group.untilSettled('it has settled', async () => (await plugin('status', 'task/lost')).includes('completed'));
  for (const command of ['status', 'result', 'verify'])
    expect(await plugin(command, 'task/lost')).toContain('cedar/shoppers did not answer a challenge');
  expect(await plugin('verify', 'task/lost')).toMatch(/^ok +fee [^]*^ok +payout /m);
});

test('P1: the honest task settles, its proof holds, and its window is closed', async () => {
  await group.untilSettled('it has settled', async () => (await plugin('status', 'task/honest')).includes('completed'));
  expect(await plugin('verify', 'task/honest')).toMatch(/^ok +history /m);
  await expect(challenge('honest')).rejects.toThrow('WindowClosed');
});
