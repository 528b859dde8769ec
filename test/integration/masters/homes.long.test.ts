/**
 * A group moves from one cluster to three, and then loses each in turn (rule N11). The plugin, API
 * servers, masters, Vaults and enclaves' programs are real, and the chain is simulated.
 */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis, type Change } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { aCatalogueOfItems, aRecommendationTask, FOR_TRAINING } from '@scs/protocol/testing/rounds.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { runSlice } from '@scs/enclave-sidecar/internal/slice/slice.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { serveEnterprise } from '../../group/enterprise.ts';
import { InProcessGroup, until } from './group.ts';
import { signalSite, startMasterAt, startSite, type Site } from './site.ts';

const HOUSEHOLDS = Array.from({ length: 200 }, (_, i) => `h${i}`);
const MASTERS = [0, 1, 2];

let group: InProcessGroup;
let folder: string;
const sites: Site[] = [];
const stops: (() => unknown)[] = [];
const fault = Promise.withResolvers<never>();
/** Slices start when this has resolved. */
let slicesMayRun = Promise.resolve();

const at = (name: string): string => join(folder, name);
const keysOf = (master: number): string => at(`operator-${master}`);
const start = (master: number): Promise<void> => startMasterAt(group, sites[master]!, master, keysOf(master));

const plugin = async (home: number, ...args: string[]): Promise<string> => {
  const { plane, namespace } = sites[home]!;
  const where = [
    '--kubeconfig',
    plane.user('roastery', ['system:masters']),
    ...(args[0] === 'group' ? [] : ['-n', namespace]),
  ];
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
  const ran = symphony([...args, ...where], { environment, now: new Date(group.clock.now()) });
  const { code, out, err } = await Promise.race([ran, fault.promise]);
  if (code !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const refOf = (home: number, name: string) => ({ kind: scpKind('Task'), namespace: sites[home]!.namespace, name });
const taskAt = (home: number, name: string) => sites[home]!.admin.get<TaskObject>(refOf(home, name));
const untilShown = (home: number, name: string, word: string): Promise<boolean> =>
  group.untilSettled(`${name} shows ${word}`, async () => {
    const { state, reason, message, conditions = [] } = (await taskAt(home, name))?.status ?? {};
    if ([state, reason, ...conditions.map((condition) => condition.reason)].includes(word)) return true;
    throw new Error(`it is ${state}: ${message}`);
  });
const recordOf = (name: string): TaskRecord | undefined => {
  const state = group.masters.find((master) => master?.log.isCurrent())!.log.state();
  const keys = [...state.map.keys()].filter((key) => key.startsWith('task/'));
  return keys.map((key) => state.must('task', key.slice('task/'.length))).find((task) => task.name === name);
};

const aCount = () =>
  aTask()
    .usage('training')
    .epsilon('0.2')
    .with({ query: { domain: 'retail.purchase', where: [] } });
const submit = async (home: number, name: string, task = aCount()): Promise<void> => {
  const { resultKey: _, ...spec } = task.spec();
  await writeFile(at('task.yaml'), JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec }));
  await until('the task is created', () => plugin(home, 'submit', '-f', at('task.yaml')), 30_000);
};
const expectSettled = async (home: number, name: string): Promise<void> => {
  await untilShown(home, name, 'completed');
  expect(await until('it verifies', () => plugin(home, 'verify', `task/${name}`), 30_000)).toMatch(/^ok /m);
};
const expectCounted = async (home: number, name: string): Promise<void> => {
  await expectSettled(home, name);
  const { cells } = JSON.parse(await plugin(home, 'result', `task/${name}`, '-o', 'json')) as {
    cells: { count: unknown }[];
  };
  expect(Math.abs(Number(cells[0]?.count) - enterprises.length * HOUSEHOLDS.length)).toBeLessThan(100);
};
/** Runs `meanwhile` while a new Task is dispatched, and none of its slices has started. */
const whileRunning = async (home: number, name: string, meanwhile: () => Promise<unknown>): Promise<void> => {
  const gate = Promise.withResolvers<void>();
  slicesMayRun = gate.promise;
  await submit(home, name);
  await untilShown(home, name, 'dispatched');
  await meanwhile().finally(gate.resolve);
};

/** Each voter is a master with the cluster in which its operator votes. */
const enact = async (name: string, change: Change, voters: readonly (readonly [number, number])[]): Promise<void> => {
  const proposal = {
    apiVersion: API_VERSION,
    kind: 'Proposal',
    metadata: { name },
    spec: { reason: 'It is time.', change },
  };
  await sites[voters[0]![1]]!.admin.create(proposal);
  for (const [master, home] of voters)
    await until('the vote is cast', () => plugin(home, 'group', 'vote', name, 'yes', '--keys', keysOf(master)));
  await until('it is enacted', () =>
    group.masters.every((master) => !master || master.log.state().get('proposal', name)?.state === 'enacted'),
  );
};
const homesChange = (...namespaces: string[][]): Change => ({
  kind: 'homes',
  homes: namespaces.map((names, master) => ({ masters: [master], namespaces: names })),
  closeEpoch: true,
});

beforeAll(async () => {
  const made = await aFolder();
  folder = made.folder;
  const catalogue = aCatalogueOfItems();
  group = await InProcessGroup.start('homes', undefined, undefined, { catalogue });
  stops.push(
    made.remove,
    () => Promise.all(sites.slice(1).map(({ plane }) => plane.stop())),
    () => group.stop(),
  );
  sites.push({ plane: group.plane, admin: group.admin, namespace: 'roastery' });
  sites.push(...(await Promise.all(['south', 'west'].map((namespace) => startSite(group, namespace)))));
  for (const master of MASTERS) {
    await mkdir(keysOf(master));
    await writeFile(join(keysOf(master), 'durable.key'), masterKey(master).seed, { mode: 0o600 });
    await group.startMaster(master);
  }
  const { publicKey, privateKey: seed } = await generateSealKey();
  await submitterFolder(at('keys'), 'roastery', { publicKey, seed });
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
  const purchases = HOUSEHOLDS.flatMap((subject, i) =>
    ['COFFEE', 'TEAS'].slice(0, 1 + (i % 2)).map((commodity) => ({ ...bought(subject), commodity })),
  );
  const consents = HOUSEHOLDS.map((subject) => ({ ...granted(subject), usage: 'training' as const }));
  const slice: typeof runSlice = (...args) => slicesMayRun.then(() => runSlice(...args));
  for (const name of enterprises) {
    const store = await openStore(at(name), { vault: `${name}/shoppers`, catalogue });
    await fill(store, purchases, consents);
    stops.push(() => store.close(), await serveEnterprise(group, store, FOR_TRAINING, fault.reject, { slice }));
  }
});
afterAll(async () => {
  for (const stop of stops.toReversed()) await stop();
});

test('N11: a Task keeps its ID while two masters move out, and the next has that of its namespace', async () => {
  await whileRunning(0, 'earlier', () =>
    enact('homes', homesChange(['roastery'], ['south'], []), [
      [0, 0],
      [1, 0],
    ]),
  );
  for (const master of [1, 2]) {
    await group.stopMaster(master);
    await start(master);
  }
  await submit(0, 'later');
  for (const name of ['earlier', 'later']) await expectCounted(0, name);
  expect(recordOf('earlier')?.uid).toBe((await taskAt(0, 'earlier'))?.metadata.uid);
  expect(recordOf('later')?.uid).toMatch(new RegExp(`^${(await taskAt(0, 'later'))?.metadata.uid}-[0-9a-f]{8}$`));
});

test('a key works in a second home once its owner has added that in the first', async () => {
  await submit(1, 'unchosen');
  await untilShown(1, 'unchosen', 'HomeNotChosen');
  await expect(plugin(1, 'group', 'amend', '--add-home', '1')).rejects.toThrow(
    'if the cluster of master 0 still works',
  );
  await expect(plugin(0, 'group', 'amend', '--remove-home', '0')).rejects.toThrow('your last home');
  expect(await plugin(0, 'group', 'amend', '--add-home', '1')).toContain('cluster of master 0 or 1.');
  await submit(1, 'tea', aRecommendationTask().epsilon('0.5'));
  await expectSettled(1, 'tea');
  expect((await taskAt(1, 'tea-round-02'))?.metadata.ownerReferences?.[0]?.uid).toBe(
    (await taskAt(1, 'tea'))?.metadata.uid,
  );
});

test('operators vote from their own clusters, and a Task that waited for its home is answered and challenged', async () => {
  await submit(2, 'waiting');
  await untilShown(2, 'waiting', 'NamespaceNotAtHome');
  const actor = actorKey('roastery').address;
  await enact('third-home', { kind: 'actorHomes', actor, homes: MASTERS, closeEpoch: true }, [
    [1, 1],
    [2, 2],
  ]);
  await enact('west', homesChange(['roastery'], ['south'], ['west']), [
    [2, 2],
    [0, 0],
  ]);
  expect(await plugin(2, 'challenge', 'task/waiting', '--reason', 'It looks wrong.')).toMatch(
    /not_confirmed .* byte for byte/,
  );
  await expectCounted(2, 'waiting');
});

test('a submitter registers in the home that it names, and every cluster shows it', async () => {
  await symphony(['keygen', 'submitter', 'mill', '--out', folder]);
  const keys = ['--keys', at('submitter-mill')];
  await expect(plugin(2, 'group', 'register', ...keys)).rejects.toThrow('add --home 2');
  await plugin(2, 'group', 'register', ...keys, '--home', '2');
  for (const home of MASTERS)
    expect(await until('it is shown', () => plugin(home, 'group', 'amend', ...keys))).toContain('cluster of master 2.');
});

test.each(MASTERS)(
  'without cluster %i the others go on, and its master catches up from an empty disk',
  async (lost) => {
    const stranded = `stranded-${lost}`;
    await whileRunning(lost, stranded, async () => {
      await group.stopMaster(lost);
      signalSite(sites[lost]!, 'SIGSTOP');
    });
    try {
      const others = MASTERS.filter((home) => home !== lost);
      for (const home of others) await submit(home, `without-${lost}`);
      for (const home of others) await expectCounted(home, `without-${lost}`);
      await group.untilSettled('the lost home’s Task is settled', () => recordOf(stranded)?.state === 'completed');
    } finally {
      signalSite(sites[lost]!, 'SIGCONT');
    }
    await rm(group.folderOf(lost), { recursive: true });
    await start(lost);
    await expectCounted(lost, stranded);
  },
);

test('a rebuilt cluster answers again, and only then do the others drop its results', async () => {
  const copyAt = (master: number, name: string): boolean =>
    group.disks[master]!.blobTasks().includes(recordOf(name)!.uid);
  await group.stopMaster(2);
  await sites[2]!.plane.stop();
  await rm(group.folderOf(2), { recursive: true });
  // A master sweeps right after its start.
  await group.stopMaster(1);
  await start(1);
  sites[2] = await startSite(group, 'west');
  expect(copyAt(1, 'stranded-2')).toBe(true);
  await start(2);
  await submit(2, 'rebuilt');
  await expectCounted(2, 'rebuilt');
  await until('the copy is dropped', () => !copyAt(1, 'stranded-2'));
  expect(copyAt(1, 'rebuilt')).toBe(true);
});

test('deleting a Task at its home cancels it', async () => {
  await whileRunning(1, 'deleted', async () => {
    await sites[1]!.admin.delete(refOf(1, 'deleted'));
    expect(await until('it has ended', () => recordOf('deleted')?.rejection)).toEqual({ code: 'Cancelled' });
  });
});
