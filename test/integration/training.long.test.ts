/**
 * A training from manifest to opened model: the plugin, an API server, three masters, three Vaults,
 * their enclaves (rules I1, I2).
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { aCatalogueOfItems, aRecommendationTask, FOR_TRAINING } from '@scs/protocol/testing/rounds.ts';
import { generateSealKey } from '@scs/proto';
import { decodeBundle } from '@scs/client/internal/verify/bundle.ts';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import { openWithFolder } from '@scs/client/internal/result/open-result.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { failedChecks } from '@scs/client/internal/verify/check.ts';
import { verifyTraining } from '@scs/client/internal/verify/rounds.ts';
import type { VerifyInput } from '@scs/client/internal/verify/context.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { TaskObject } from '@scs/operator/internal/master/task-objects.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { InProcessGroup, until } from './masters/group.ts';
import { serveEnterprise } from '../group/enterprise.ts';

const HOUSEHOLDS = Array.from({ length: 300 }, (_, i) => i);
/** Most who buy coffee often buy tea, too. Bread says nothing. */
const basket = (i: number): string[] => [
  ...Array.from({ length: i % 6 }, () => 'COFFEE'),
  ...Array.from({ length: 1 + (i % 5) }, () => 'BREAD'),
  ...(i % 6 >= 3 === (i % 11 !== 0) ? ['TEAS'] : []),
];

let group: InProcessGroup;
let folder: string;
let kubeconfig: string;
const stops: (() => unknown)[] = [];
const fault = Promise.withResolvers<never>();
const at = (name: string): string => join(folder, name);
const plugin = async (...args: string[]): Promise<string> => {
  const environment = { SCS_GENESIS: at('genesis.bin') };
  const {
    code: exit,
    out,
    err,
  } = await symphony([...args, '-n', 'roastery', '--kubeconfig', kubeconfig], { environment, now: new Date() });
  if (exit !== 0) throw new Error(`${out}\n${err}`);
  return out;
};
const tasks = async (): Promise<TaskObject[]> =>
  (await group.admin.list<TaskObject>(scpKind('Task'), { namespace: 'roastery' })).items;
const submit = async (name: string, task = aRecommendationTask()): Promise<void> => {
  const { resultKey: _, ...spec } = task.spec();
  await writeFile(at('task.yaml'), JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec }));
  await until('the task is created', () => plugin('submit', '-f', at('task.yaml'), '--keys', at('keys')), 30_000);
};
const untilStopped = async (name: string): Promise<void> => {
  const stopped = async () =>
    (await tasks()).find(({ metadata, status }) => metadata.name === name && status?.reason !== undefined);
  const { status } = await Promise.race([until('the training has stopped', stopped), fault.promise]);
  expect(status?.reason, status?.message).toMatch(/^StoppedBy/);
};
const saved = async (name: string): Promise<{ parent: Task; rounds: VerifyInput[] }> => {
  await plugin('result', `task/${name}`, '--save', at(`${name}.json`));
  const last = await readSavedResult(at(`${name}.json`));
  const rounds = [...last.training!.earlier, last].map(async ({ task, files }) => {
    const bundle = decodeBundle(files);
    return {
      task,
      bundle,
      genesis: group.genesis,
      chain: 'not asked',
      opening: await openWithFolder(bundle.sealed, at('keys'), task),
    };
  });
  return { parent: last.training!.parent, rounds: await Promise.all(rounds) };
};
const resultOf = (round: VerifyInput | undefined) =>
  round?.opening.kind === 'opened' ? round.opening.result : undefined;

beforeAll(async () => {
  const made = await aFolder();
  folder = made.folder;
  const catalogue = aCatalogueOfItems();
  group = await InProcessGroup.start('training', undefined, undefined, { catalogue });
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
  const purchases = HOUSEHOLDS.flatMap((i) => basket(i).map((commodity) => ({ ...bought(`h${i}`), commodity })));
  const consents = HOUSEHOLDS.map((i) => ({ ...granted(`h${i}`), usage: 'training' as const }));
  for (const name of enterprises) {
    const store = await openStore(at(name), { vault: `${name}/shoppers`, catalogue });
    await fill(store, purchases, consents);
    stops.push(() => store.close(), await serveEnterprise(group, store, FOR_TRAINING, fault.reject));
  }
  await submit('tea', aRecommendationTask().epsilon('0.9'));
  await submit('few-round-01', aRecommendationTask().maxFee('1'));
  await submit('few', aRecommendationTask().epsilon('0.3').minimum(5_000));
  // I2: no enclave outlives its round, and a master that starts again has the model from its log.
  await Promise.race([
    until('a second round', async () => (await tasks()).some(({ spec }) => spec?.round?.number === 2)),
    fault.promise,
  ]);
  const proposer = group.holder() ?? 0;
  await group.stopMaster(proposer);
  await group.startMaster(proposer);
  await Promise.all(['tea', 'few'].map(untilStopped));
  // A parent's status may be written before that of its round.
  await until('each Task shows its outcome', async () =>
    (await tasks()).every(({ status }) => status?.result ?? status?.reason),
  );
});
afterAll(async () => {
  for (const stop of stops.toReversed()) await stop();
});

test('I1: each round is a Task beneath its parent, also where its name is taken, and status lists them', async () => {
  // Where the name is taken, two masters may each create the round, and one of the two is refused.
  const admitted = (await tasks()).filter(({ spec, status }) => !spec?.round || status?.reason !== 'SpecInvalid');
  const listed = admitted.map(({ metadata, status }) => [
    metadata.name,
    metadata.ownerReferences?.[0]?.name,
    status?.training?.round,
  ]);
  expect(listed).toEqual([
    ['few', undefined, '1/2'],
    ['few-round-01', undefined, undefined],
    [expect.stringMatching(/^few-round-01-[0-9a-f]{6}$/), 'few', '1/2'],
    ['tea', undefined, '2/2'],
    ['tea-round-01', 'tea', '1/2'],
    ['tea-round-02', 'tea', '2/2'],
  ]);
  expect(await plugin('status', 'task/tea')).toMatch(/rounds +tea-round-01 +verified, .*\n +tea-round-02 /);
});

test('I2: the last round measures the model that the round before it learned', async () => {
  const model = resultOf((await saved('tea')).rounds.at(-1))?.model;
  expect(model).toMatchObject({ rounds: 2, quality: { metric: 'recall', after: 1 } });
  expect(model?.subjects.all).toBeCloseTo(3 * HOUSEHOLDS.length, -2);
});

test('S5: of fewer subjects than the minimum there is no model, no sum, and no second round', async () => {
  await expect(plugin('result', 'task/few', '--keys', at('keys'))).rejects.toThrow('NoModel');
  const { parent, rounds } = await saved('few');
  expect(rounds.map(resultOf).map((result) => [result?.cells, result?.model, result?.vector?.values])).toEqual([
    [[{ label: 'all' }], undefined, undefined],
  ]);
  expect(failedChecks(verifyTraining(parent, rounds))).toEqual([]);
});

test('I2: verify holds over the chain of rounds, from the cluster and from a file, and finds what breaks it', async () => {
  const { parent, rounds } = await saved('tea');
  for (const source of [['task/tea'], ['-f', at('tea.json')]])
    expect(await plugin('verify', ...source, '--keys', at('keys'))).toMatch(/ok +rounds .*\nok +model /);
  const [first, second] = rounds as [VerifyInput, VerifyInput];
  const broken = (given: VerifyInput[], task = parent) =>
    failedChecks(verifyTraining(task, given)).map(({ name }) => name);
  expect(broken([second])).toEqual(['rounds', 'model']);
  expect(broken([first])).toEqual(['rounds']);
  expect(broken(rounds, { ...parent, spec: { ...parent.spec, resultKey: digestOf('another') } })).toEqual(['rounds']);
  const result = resultOf(second)!;
  const model = { ...result.model!, parameters: result.model!.parameters.map((parameter) => parameter + 1) };
  expect(broken([first, { ...second, opening: { kind: 'opened', result: { ...result, model } } }])).toEqual(['model']);
});

test("I2: result and verify of a training work after its rounds' Tasks are deleted", async () => {
  const before = await plugin('result', 'task/tea', '--keys', at('keys'), '-o', 'model', '--item', 'tea');
  const all = await tasks();
  const parent = all.find(({ metadata }) => metadata.name === 'tea')!.metadata.uid;
  const rounds = all.filter(({ spec }) => spec?.round?.of === parent).map(({ metadata }) => metadata.name);
  const resultOfRound = (round: string) => ({ kind: ConfigMap, namespace: 'roastery', name: `${round}-result` });
  // Kubernetes keeps an object for as long as one of its owners exists.
  for (const round of rounds)
    expect((await group.admin.get(resultOfRound(round)))?.metadata.ownerReferences).toContainEqual(
      expect.objectContaining({ uid: parent }),
    );
  // A result that an earlier release wrote goes with its round, and the masters write it again.
  await group.admin.delete(resultOfRound(rounds[0]!));
  for (const name of rounds) await group.admin.delete({ kind: scpKind('Task'), namespace: 'roastery', name });
  expect(
    await until('the result', () => plugin('result', 'task/tea', '--keys', at('keys'), '-o', 'model', '--item', 'tea')),
  ).toBe(before);
  await plugin('result', 'task/tea', '--save', at('tea.json'));
  for (const source of [['task/tea'], ['-f', at('tea.json')]])
    expect(await plugin('verify', ...source, '--keys', at('keys'))).toMatch(/ok +rounds .*\nok +model /);
});
