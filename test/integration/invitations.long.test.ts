/** N3, N4: members join by invitation, with the chart's roles on a real API server. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import { writeKeyFolder } from '@scs/client/core';
import { witnessRegistration } from '@scs/operator/internal/master/registrations.ts';
import { addressOf } from '@scs/protocol/core';
import { encodeGenesis, type Amendment } from '@scs/protocol/governance';
import { API_VERSION, registrationName, SUBMITTED_BY, type RegistrationSpec } from '@scs/protocol/resources';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { ensureKubectl } from '../../tools/cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { aTask, minimalSpec } from './crds/objects.ts';
import { chartObjects } from './masters/chart-objects.ts';
import { InProcessGroup, until } from './masters/group.ts';

let group: InProcessGroup;
let kubectl: Kubectl;
const folder = mkdtempSync(join(tmpdir(), 'scs-invitations-'));
const at = (path: string): string => join(folder, path);
const read = (path: string): string => readFileSync(at(path), 'utf8');

/** Each party has a home of its own. */
const plugin = async (party: string, ...args: string[]): Promise<string> => {
  const environment = { HOME: at(party), PATH: dirname(await ensureKubectl()) };
  // The operator admits at a terminal, and confirms the addresses.
  const terminal = args[1] === 'admit' && { ask: () => Promise.resolve('y') };
  const { code, out, err } = await symphony(args, { environment, now: new Date(), ...terminal });
  if (code !== 0) throw new Error(err);
  return out;
};
const operator = (command: string, ...args: string[]) =>
  plugin(
    'operator',
    'group',
    command,
    `--genesis=${at('genesis.bin')}`,
    `--kubeconfig=${group.plane.kubeconfig}`,
    '--system-namespace=scs-system',
    ...args,
  );

const invite = (name: string, ...args: string[]) =>
  operator('invite', name, `--out=${at(`${name}.invitation`)}`, `--masters=${group.addresses.join(',')}`, ...args);
const accept = (name: string, home = name, ...flags: string[]) =>
  plugin(
    home,
    'join',
    `--invitation=${at(`${name}.invitation`)}`,
    `--out=${at(`${home}/group`)}`,
    `--digest=${group.genesisDigest}`,
    ...flags,
  );
const may = async (name: string, ...what: string[]): Promise<boolean> =>
  (await kubectl.attempt('auth', 'can-i', ...what, `--kubeconfig=${at(`${name}/group/kubeconfig`)}`)).code === 0;

beforeAll(async () => {
  group = await InProcessGroup.start('invitations');
  kubectl = await kubectlOf(group.plane.kubeconfig);
  writeFileSync(at('genesis.bin'), encodeGenesis(group.genesis));
  mkdirSync(at('keys'));
  await plugin('operator', 'keygen', 'simulated-root', `--out=${at('keys')}`);
  for (const seat of [0, 1, 2]) {
    const { seed, publicKey } = masterKey(seat);
    const identity = { kind: 'master', name: `master-${seat}`, publicKey, address: addressOf(publicKey) } as const;
    await writeKeyFolder(at(`keys/master-${seat}`), { public: identity, secrets: { 'durable.key': seed } });
  }
  await kubectl('config', 'set-context', '--current', '--namespace=scs-system');
  await kubectl.applyText(await chartObjects(at('genesis.bin')));
  await Promise.all([0, 1, 2].map((seat) => group.startMaster(seat)));
  await until('the actors are shown', async () => (await kubectl('get', 'actors')).includes('roastery'));
});
afterAll(async () => {
  await group.stop();
  rmSync(folder, { recursive: true });
});

test('a submitter joins by one command, and then needs no option', async () => {
  await invite('mill', '--submitter');
  expect(await accept('mill')).toContain('Its tasks may come from system:serviceaccount:scs-members:mill');
  expect(await plugin('mill', 'group', 'register')).toContain('mill is registered');
  expect([await may('mill', 'create', 'tasks'), await may('mill', 'list', 'secrets', '-n', 'scs-members')]).toEqual([
    true,
    false,
  ]);
});

test("a member's token lasts a year, and can't make another", async () => {
  const claims = /token: "?[\w-]+\.([\w-]+)/.exec(read('mill/group/kubeconfig'))![1]!;
  const { exp, iat } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as { exp: number; iat: number };
  expect(exp - iat).toBe(365 * 86_400);
  expect(await may('mill', 'create', 'serviceaccounts/mill', '--subresource=token', '-n', 'scs-members')).toBe(false);
});

test('an invitation works once, and a renewed one keeps the keys', async () => {
  await expect(accept('mill', 'finder')).rejects.toThrow('was used or withdrawn');
  const key = read('mill/group/keys/submitter-mill/actor.key');
  const access = read('mill/group/kubeconfig');
  await invite('mill', '--submitter', '--renew');
  await expect(accept('mill', 'finder')).rejects.toThrow('The name mill belongs to');
  expect(existsSync(at('finder'))).toBe(false);
  await accept('mill');
  expect(read('mill/group/keys/submitter-mill/actor.key')).toBe(key);
  expect(read('mill/group/kubeconfig')).not.toBe(access);
});

test('a refused invitation makes no account', async () => {
  writeFileSync(at('other.bin'), encodeGenesis({ ...group.genesis, name: 'other' }));
  await expect(invite('roastery')).rejects.toThrow('The name roastery belongs to submitter');
  await expect(invite('oak', '-n', 'roastery')).rejects.toThrow('The group itself uses namespace roastery');
  await expect(invite('oak', '--submitter', '-n', 'oak')).rejects.toThrow('The masters serve no Tasks in oak');
  await expect(invite('oak', '--days=0')).rejects.toThrow('--days takes');
  await expect(invite('oak', '--server=api.example')).rejects.toThrow('cluster.server');
  await expect(invite('oak', `--genesis=${at('other.bin')}`)).rejects.toThrow('has another group');
  expect((await kubectl('get', 'serviceaccounts', '-n', 'scs-members', '-o', 'name')).trim()).toBe(
    'serviceaccount/mill',
  );
});

test('an enterprise that reaches only one master makes nothing, and two are enough', async () => {
  await invite('elm', `--server=${group.plane.server.replace('127.0.0.1', 'localhost')}`);
  for (const master of [1, 2]) await group.stopMaster(master);
  await expect(accept('elm')).rejects.toThrow(`No master answers at ${group.addresses.slice(1).join(', ')},`);
  expect(existsSync(at('elm'))).toBe(false);
  await group.startMaster(1);
  expect(await accept('elm')).toContain('elm has applied');
  await group.startMaster(2);
  expect(parse(read('elm/group/values.yaml'))).toEqual({ masters: group.addresses, genesis: read('genesis.bin') });
  expect(await may('elm', 'create', 'tasks', '-n', 'roastery')).toBe(false);
});

test("a member can't join into another's folder", async () => {
  const access = read('mill/group/kubeconfig');
  await expect(accept('elm', 'mill')).rejects.toThrow("is another party's folder");
  expect(read('mill/group/kubeconfig')).toBe(access);
});

test('joining and admitting can be repeated', async () => {
  const secrets = read('elm/group/secrets.yaml');
  rmSync(at('elm/group/secrets.yaml'));
  await accept('elm');
  expect(read('elm/group/secrets.yaml')).toBe(secrets);
  await expect(operator('admit', 'elm', 'oak')).rejects.toThrow('oak has no open application');
  await expect(operator('admit', 'elm=0x1')).rejects.toThrow(/belongs to 0x.*nobody was admitted/);
  expect(await operator('admit', 'elm')).toMatch(/enterprise elm \(0x.*elm is a member/s);
  expect(await operator('admit', 'elm')).toBe('elm is a member.');
  expect(await accept('elm')).toContain('elm is a member');
});

const addressIn = (home: string): string =>
  (JSON.parse(read(`${home}/group/keys/submitter-mill/public.json`)) as { address: string }).address;
const stateOf = (home: string): Promise<string> =>
  kubectl('get', 'actors', `--field-selector=spec.address=${addressIn(home)}`, '-o=jsonpath={.items[0].status.state}');
const SYSTEM = '--system-namespace=scs-system';

test("N5: a removed user can't add itself again, under its own name or a colleague's", async () => {
  const asBob = `--kubeconfig=${group.plane.user('bob', [])}`;
  await kubectl('create', 'clusterrolebinding', 'bob', '--clusterrole=scs-applicant', '--user=bob');
  await plugin('mill', 'group', 'amend', '--add-user=bob');
  expect(await plugin('mill', 'group', 'amend', '--remove-user=bob')).toContain('it can still open results');
  await expect(plugin('mill', 'group', 'amend', '--add-user=bob', asBob)).rejects.toThrow(
    'user bob was removed from mill',
  );

  const amend = { number: 4, actor: addressIn('mill'), expiry: 0, kubernetesUsers: ['bob'], presenter: 'ann' };
  const spec = { amend, signature: '0'.repeat(128) };
  const createAsBob = (given: RegistrationSpec): Promise<string> => {
    const object = { apiVersion: API_VERSION, kind: 'Registration', metadata: { name: registrationName(given) } };
    writeFileSync(at('amend.json'), JSON.stringify({ ...object, spec: given }));
    return kubectl('create', '-f', at('amend.json'), asBob);
  };
  await expect(createAsBob(spec)).rejects.toThrow('must be your own user name, bob');

  // A lying master could pair bob's honest object with a command that names ann.
  const honest = { ...spec, amend: { ...amend, presenter: 'bob' } };
  await createAsBob(honest);
  const around = { cluster: group.admin, namespace: 'scs-system', namespaces: [] };
  const objectionTo = (statement: Amendment) =>
    witnessRegistration({ type: 'actor.amend', statement, signature: spec.signature }, around);
  expect([await objectionTo(honest.amend), (await objectionTo(amend))?.code]).toEqual([
    undefined,
    'RegistrationInvalid',
  ]);
  expect(await plugin('mill', 'group', 'amend', '--add-user=bob')).toMatch(/may come from .*, bob\./);
});

test('N4: an analyst who has lost its key gets a new one, which an owner accepts', async () => {
  const owner = (...args: string[]) =>
    plugin('elm', 'vault', ...args, '-n', 'roastery', SYSTEM, `--kubeconfig=${group.plane.kubeconfig}`);
  const manifest = (allowed: string) =>
    owner('new', 'main', `--table=${DOMAIN}`, `--allow=${allowed}`, '--enterprise=elm');
  await kubectl.applyText(await manifest(addressIn('mill')));

  await invite('mill', '--submitter', '--renew');
  await expect(accept('mill', 'laptop')).rejects.toThrow('add --new-key');
  await expect(accept('mill', 'mill', '--new-key')).rejects.toThrow('give --out with a new folder');
  await accept('mill', 'laptop', '--new-key');
  const named = `mill=${addressIn('laptop')}`;
  expect(await accept('mill', 'laptop', '--new-key')).toContain(`kubectl symphony group admit ${named}`);
  await expect(owner('accept-key', 'main', named)).rejects.toThrow('must admit it first');

  await operator('admit', 'mill');
  await expect(operator('admit', 'mill=0x1')).rejects.toThrow('Nobody was admitted');
  expect(await stateOf('mill')).toBe('active');
  expect(await operator('admit', named)).toContain('vault accept-key');
  expect([await stateOf('mill'), await stateOf('laptop')]).toEqual(['left', 'active']);
  expect(await accept('mill', 'laptop')).toContain('mill is a member already');

  expect(await owner('accept-key', 'main')).toContain('mill has a new key');
  await expect(owner('accept-key', 'main', 'mill=0x1')).rejects.toThrow('another address');
  const byAddress = `${addressIn('mill')}=${addressIn('laptop')}`;
  await expect(owner('accept-key', 'main', named)).rejects.toThrow(`give ${byAddress}`);
  const onlyPrinted = await owner('accept-key', 'main', byAddress, '--print');
  const printed = await owner('accept-key', 'main', byAddress);
  const keyChanges = [{ from: addressIn('mill'), to: addressIn('laptop') }];
  expect(parse(onlyPrinted)).toEqual({ keyChanges });
  expect(parse(printed.slice(printed.indexOf('\n')))).toEqual({ keyChanges });
  expect(parse(await kubectl('get', 'vault/main', '-n', 'roastery', '-o=json'))).toMatchObject({
    spec: { keyChanges },
  });
  expect(await owner('accept-key', 'main', named)).toContain('already');
  expect(parse(await manifest('mill'))).toMatchObject({ spec: { actors: [addressIn('laptop')], keyChanges } });
});

test('N4: a dismissed analyst loses its access, and its key does not come back with an invitation', async () => {
  await expect(operator('dismiss', 'elm', '--yes')).rejects.toThrow('use group propose --dismiss');
  await expect(operator('dismiss', 'mill')).rejects.toThrow('Add --yes');
  expect(await may('laptop', 'create', 'tasks')).toBe(true);
  await operator('dismiss', 'mill', '--yes');
  expect([await stateOf('laptop'), await may('laptop', 'create', 'tasks')]).toEqual(['left', false]);
  expect(await operator('dismiss', 'mill', '--yes')).toContain('mill is dismissed');
  await invite('mill', '--submitter', '--renew');
  await expect(accept('mill', 'laptop')).rejects.toThrow('mill was dismissed');
});

test('N10: an owner revokes a certificate, which ends its open streams too', async () => {
  const keys = 'elm/group/keys';
  const clientOf = (agent: string) =>
    group.clientsOf('elm', 0, { certificatePem: read(`${agent}/tls.crt`), keyPem: read(`${agent}/tls.key`) }).public;
  const stolen = clientOf(`${keys}/agent-elm`);
  const watching = Readable.from(stolen.watchTasks({})).toArray().catch(String);
  await stolen.status({});

  await plugin('elm', 'keygen', 'agent', `--enterprise=${at(`${keys}/enterprise-elm`)}`, `--out=${at('elm')}`);
  const flags = [`--agent=${at('elm/agent-elm')}`, `--revoke=${at(`${keys}/agent-elm/tls.crt`)}`, '--joined'];
  writeFileSync(at('agent.json'), await plugin('elm', 'group', 'appoint-agent', ...flags));
  const decideAs = (agent: string) =>
    plugin(
      'elm',
      'masters',
      'decide',
      '-f',
      at('agent.json'),
      `--keys=${at(agent)}`,
      `--masters=${group.addresses.join(',')}`,
    );
  await decideAs('elm/agent-elm');
  expect(await watching).toContain('has revoked this certificate');
  await expect(stolen.status({})).rejects.toThrow('has revoked this certificate');
  await expect(decideAs(`${keys}/agent-elm`)).rejects.toThrow('certificate is revoked');
  const renewed = clientOf('elm/agent-elm');
  expect((await renewed.status({})).genesis).toBe(group.genesisDigest);
  stolen.close();
  renewed.close();
});

const doctor = async (): Promise<string> =>
  (await symphony(['doctor', '-n', 'scs-system', `--kubeconfig=${group.plane.kubeconfig}`])).out;

test("a second submitter is refused the first one's namespace, and gets its own by the advice", async () => {
  await expect(invite('dairy', '--submitter')).rejects.toThrow(
    /Namespace roastery is used by mill.*create namespace dairy.*\[roastery, dairy\]/s,
  );
  await expect(invite('dairy', '--submitter', '-n', 'roastery')).rejects.toThrow('is used by mill');
  await kubectl('create', 'namespace', 'dairy');
  await kubectl.applyText(await chartObjects(at('genesis.bin'), 'roastery,dairy'));
  await invite('dairy', '--submitter');
  await accept('dairy');
  const reads = (...what: string[]) => may('dairy', 'list', ...what);
  expect([await reads('tasks'), await reads('tasks', '-n=roastery'), await reads('configmaps', '-n=roastery')]).toEqual(
    [true, false, false],
  );
});

test('doctor names a namespace that release 10 shared, a renewal keeps it, and the manual moves a submitter', async () => {
  await kubectl('create', 'serviceaccount', 'scs-master-0');
  await kubectl('label', 'serviceaccount', 'scs-master-0', 'app.kubernetes.io/part-of=symphony');
  await kubectl('delete', 'rolebinding', 'scs-member-dairy', '-n=dairy');
  const role = ['--clusterrole=scs-submitter', '--serviceaccount=scs-members:dairy'];
  await kubectl('create', 'rolebinding', 'scs-member-dairy', '-n=roastery', ...role);
  await kubectl('label', 'rolebinding', 'scs-member-dairy', '-n=roastery', 'scp.symphony.foundation/member=dairy');
  const readsShared = async (...flags: string[]): Promise<boolean> => {
    await invite('dairy', '--submitter', '--renew', ...flags);
    await accept('dairy');
    return may('dairy', 'list', 'tasks', '-n=roastery');
  };
  expect(await readsShared()).toBe(true);
  expect(await doctor()).toMatch(/^note +namespace\/roastery +dairy and mill can all read/m);
  expect(await readsShared('--namespace=dairy')).toBe(false);
  expect(await doctor()).not.toContain('can all read');
});

test("a namespace is not free while it has another submitter's Tasks", async () => {
  await kubectl('create', 'namespace', 'former');
  await kubectl.applyText(await chartObjects(at('genesis.bin'), 'roastery,dairy,former'));
  const annotations = { [SUBMITTED_BY]: await kubectl('auth', 'whoami', '-o=jsonpath={.status.userInfo.username}') };
  const task = aTask('left', { ...minimalSpec, submitter: addressIn('mill') });
  await kubectl.apply({ ...task, metadata: { name: 'left', namespace: 'former', annotations } });
  await expect(invite('bakery', '--submitter')).rejects.toThrow('Namespace former is used by mill');
  await kubectl('delete', 'task/left', '-n=former');
  await invite('bakery', '--submitter');
  expect(JSON.parse(read('bakery.invitation'))).toMatchObject({ namespace: 'former' });
});
