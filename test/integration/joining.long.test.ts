/**
 * N3, N4: three masters begin alone. The plugin brings a submitter, a producer and an enterprise,
 * which serves and leaves.
 */
import { X509Certificate } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import { chipOf } from '@scs/protocol/testing/genesis.ts';
import { aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { anOffer } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { generateSealKey } from '@scs/proto';
import { decodeBundle } from '@scs/client/internal/verify/bundle.ts';
import { writeKeyFolder, type PublicFile } from '@scs/client/internal/keys/key-folder.ts';
import { openWithFolder } from '@scs/client/internal/result/open-result.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { failedChecks } from '@scs/client/internal/verify/check.ts';
import { verifyTask } from '@scs/client/internal/verify/verify-task.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import { witnessRegistration } from '@scs/operator/internal/master/registrations.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { InProcessGroup, until } from './masters/group.ts';
import { serveEnterprise } from '../group/enterprise.ts';

let group: InProcessGroup;
let folder: string;
let kubeconfig: string;
const stops: (() => unknown)[] = [];
const at = (name: string): string => join(folder, name);

const plugin = async (...args: string[]): Promise<string> => {
  const around = { environment: { SCS_GENESIS: at('genesis.bin') }, now: new Date() };
  const { code, out, err } = await symphony([...args, '--kubeconfig', kubeconfig], around);
  if (code !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const apply = (who: string, namespace = who) =>
  plugin('join', '--keys', at(who), '--agent', at('agent'), '-n', namespace, '--compute');
const accept = async (name: string): Promise<void> => {
  for (const master of [0, 2]) await plugin('group', 'vote', name, 'yes', '--keys', at(`m${master}`));
};
const isLetIn = async (who: string, master: number): Promise<boolean> => {
  const clients = group.clientsOf(who, master);
  const [answer] = await Promise.allSettled([clients.public.status({}, { timeoutMs: 5_000 })]);
  for (const client of Object.values(clients)) client.close();
  return answer.status === 'fulfilled';
};
const keyFolder = (
  kind: PublicFile['kind'],
  name: string,
  more: Partial<PublicFile> = {},
  secrets = {},
): Promise<void> => {
  const { seed, publicKey, address } = actorKey(name);
  return writeKeyFolder(at(name), {
    public: { kind, name, publicKey, address, ...more },
    secrets: { 'actor.key': seed, ...secrets },
  });
};

beforeAll(async () => {
  const made = await aFolder();
  folder = made.folder;
  group = await InProcessGroup.start('joining', undefined, undefined, { actors: [] });
  stops.push(made.remove, () => group.stop());
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  kubeconfig = group.plane.user('roastery', ['system:masters']);
  const result = await generateSealKey();
  const chain = group.tlsOf('alder').certificatePem;
  const tlsAuthority = new X509Certificate(chain.slice(chain.lastIndexOf('-----BEGIN'))).toString();
  await keyFolder('submitter', 'roastery', { resultKey: result.publicKey }, { 'result.key': result.privateKey });
  for (const name of ['alder', 'birch']) await keyFolder('enterprise', name, { tlsAuthority });
  await keyFolder('producer', 'ann');
  await keyFolder('agent', 'agent');
  for (const master of [0, 2]) {
    await mkdir(at(`m${master}`));
    await writeFile(at(`m${master}/durable.key`), masterKey(master).seed);
  }
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
});
afterAll(async () => {
  for (const stop of stops.toReversed()) await stop();
});

test('N4: a submitter and a producer register themselves, once', async () => {
  const said = await plugin('group', 'register', '--keys', at('roastery'));
  expect(said).toContain('Its tasks may come from roastery');
  expect(await plugin('group', 'register', '--keys', at('roastery'))).toBe(said);
  await expect(plugin('group', 'register', '--keys', at('ann'), '--name', 'roastery')).rejects.toThrow(
    'the name roastery belongs to',
  );
  expect(await plugin('group', 'register', '--keys', at('ann'))).toContain('ann is registered as a producer');
});

test('N4: a master speaks against a registration that has no object', async () => {
  const { log } = group.masters[0]!;
  const command = aRegistration({ state: log.state(), genesisDigest: group.genesisDigest }, 'nobody');
  const finding = await witnessRegistration(command, { cluster: group.admin, namespace: 'scs-system', namespaces: [] });
  expect(finding?.message).toContain('there is no Registration nobody-');
});

test.each([
  ["a submitters' namespace", 'alder', 'roastery', 'the masters have rights in namespace roastery'],
  ['a namespace that is none', 'alder', 'Alder', 'lowercase letters'],
  ["another key's TLS authority", 'birch', 'birch', 'tlsAuthority is not the certificate'],
  ["a submitter's key", 'roastery', 'elsewhere', 'this needs an enterprise'],
])('N3: an application with %s is refused', async (_, who, namespace, sentence) => {
  await expect(apply(who, namespace)).rejects.toThrow(sentence);
});

test('N3: the masters let an enterprise in once it is voted in, and after a restart', async () => {
  const said = await apply('alder');
  expect(said).toContain('kubectl symphony group vote admit-alder-1 yes');
  expect(await apply('alder')).toBe(said);
  await accept('admit-alder-1');
  expect(await isLetIn('alder', 0)).toBe(false);
  await plugin('group', 'propose', 'now', '--reason', 'It is time', '--close-epoch');
  await accept('now');
  for (const master of [0, 1, 2]) await until('alder is let in', () => isLetIn('alder', master));
  await group.stopMaster(1);
  await group.startMaster(1);
  expect([await isLetIn('alder', 1), await isLetIn('birch', 1)]).toEqual([true, false]);
});

test('A2: it changes its chips by vote', async () => {
  const { chipId } = chipOf('alder');
  const amend = (...flags: string[]) => plugin('group', 'amend', '--keys', at('alder'), ...flags);
  const propose = async () => /vote (\S+) yes/.exec(await amend('--add-chip', chipId))![1]!;
  const declined = await propose();
  expect(await propose()).toBe(declined);
  for (const master of [0, 2]) await plugin('group', 'vote', declined, 'no', '--keys', at(`m${master}`));
  await accept(await propose());
  expect(await amend()).not.toContain(chipId);
  await plugin('group', 'propose', 'again', '--reason', 'It is time', '--close-epoch');
  await accept('again');
  await until('the chip is listed', async () => (await amend()).includes(chipId));
});

test('N3: it answers the submitter with a result that verifies, and leaves', async () => {
  const fault = Promise.withResolvers<never>();
  const store = await openStore(at('vault'), { vault: 'alder/shoppers' });
  await fill(store, [bought('h1')], [granted('h1')]);
  stops.push(() => store.close(), await serveEnterprise(group, store, anOffer(store.vault).domains, fault.reject));
  const { resultKey: _, ...spec } = aTask().asking().quorum(1).spec();
  await writeFile(
    at('task.yaml'),
    JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'coffee' }, spec }),
  );
  await until('the task is created', () =>
    plugin('submit', '-f', at('task.yaml'), '-n', 'roastery', '--keys', at('roastery')),
  );
  await Promise.race([
    until('a result', () => plugin('result', 'task/coffee', '-n', 'roastery', '--save', at('saved'))),
    fault.promise,
  ]);
  const { task, files } = await readSavedResult(at('saved'));
  const bundle = decodeBundle(files);
  const opening = await openWithFolder(bundle.sealed, at('roastery'), task);
  expect(failedChecks(verifyTask({ task, bundle, genesis: group.genesis, chain: 'not asked', opening }))).toEqual([]);

  expect(await plugin('group', 'leave', '--keys', at('alder'))).toContain('is leaving');
  await expect(apply('alder')).rejects.toThrow('its actor is leaving');
});

test('N5: a submitter moves to a role of EKS, whose sessions submit, and its old user does not', async () => {
  const role = 'arn:aws:sts::1:assumed-role/a';
  const amend = (...flags: string[]) => plugin('group', 'amend', '--keys', at('roastery'), ...flags);
  const rejectionOf = async (name: string) => {
    await plugin('submit', '-f', at('task.yaml'), '--name', name, '-n', 'roastery', '--keys', at('roastery'));
    const task = await group.admin.get({ kind: scpKind('Task'), namespace: 'roastery', name });
    return until('its end', () => group.masters[0]!.log.state().get('task', task!.metadata.uid!)?.rejection?.code);
  };
  await expect(amend('--remove-user', 'rostery')).rejects.toThrow('rostery is not listed');
  expect(await amend('--add-user', `${role}/*`, '--remove-user', 'roastery')).toContain(`may come from ${role}/*.`);
  expect(await rejectionOf('removed')).toBe('PresenterNotAllowed');

  kubeconfig = group.plane.user(`${role}/botocore-session-1800000000`, ['system:masters']);
  // The Task is admitted, but the only enterprise is leaving.
  expect(await rejectionOf('added')).toBe('EnterpriseNotActive');
  await keyFolder('submitter', 'mill', { resultKey: (await generateSealKey()).publicKey });
  expect(await plugin('group', 'register', '--keys', at('mill'))).toContain(`may come from ${role}/*.`);
});
