/**
 * `submit --dry-run` rejects the same tasks as `resolve`, with the same messages. Errors of the API
 * server are readable.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import { aCatalogueOfNumbers, aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aRemovedTrainTask } from '@scs/protocol/testing/rounds.ts';
import { testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { symphony, type CliRun } from '../../testing/cli.ts';

const manifest = readFileSync(resolve(import.meta.dirname, '../../testing/query-task.yaml'), 'utf8');
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-submit-'));
  writeFileSync(join(folder, 'genesis.bin'), encodeGenesis(aGenesis({ catalogue: aCatalogueOfNumbers() })));
  await submitterFolder(join(folder, 'keys'), 'roastery', testKey('result'));
});
afterAll(() => rmSync(folder, { recursive: true }));

interface Cluster {
  /** The API server's response to a new Task. By default it accepts the Task. */
  readonly created?: FakeApiResponse;
  /** The status of the Task that has the name. */
  readonly taken?: object;
  /** How the last Vaults differ from one that serves the task; null if no Domain is shown. */
  readonly places?: readonly object[] | null;
  readonly spent?: string;
}
const domainOf = ({ places, spent = '0' }: Cluster): object => {
  const serving = {
    state: 'Serving',
    sizeBand: 1,
    classes: ['query', 'compute'],
    usages: ['marketing', 'analytics'],
    programs: [],
  };
  const odometer = { limit: '500000', reserved: '0', actorShare: '500000', actors: [] };
  return {
    status: {
      places: vaultNames.map((vault, i) => ({ vault, ...serving, ...places?.[i - vaultNames.length + places.length] })),
      odometers: vaultNames.flatMap((vault, i) =>
        serving.usages.map((usage) => ({ vault, usage, ...odometer, spent: i === 2 ? spent : '0' })),
      ),
    },
  };
};
const scs = async (input: string, args: readonly string[], cluster: Cluster = {}): Promise<CliRun> => {
  const { created, taken } = cluster;
  await using server = await testApiServer((path, body) => {
    if (path.endsWith('/domains/retail.purchase') && cluster.places !== null) return { body: domainOf(cluster) };
    if (path.endsWith('/policyversions')) return { body: { items: [] } };
    const metadata = { name: 'coffee-by-age', namespace: 'roastery' };
    if (path.endsWith('/tasks/coffee-by-age') && taken)
      return {
        body: { apiVersion: API_VERSION, kind: 'Task', metadata, spec: aTask().asking().spec(), status: taken },
      };
    if (path.endsWith('/selfsubjectreviews'))
      return { status: 201, body: { status: { userInfo: { username: 'roastery' } } } };
    return path.endsWith('/namespaces/roastery/tasks') ? (created ?? { status: 201, body: body as object }) : undefined;
  });
  writeFileSync(join(folder, 'kubeconfig'), server.kubeconfig);
  const environment = { SCS_KEYS: join(folder, 'keys'), SCS_GENESIS: join(folder, 'genesis.bin') };
  return await symphony([...args, '-f', '-', '--kubeconfig', join(folder, 'kubeconfig')], { input, environment });
};

test.each([
  ['an attribute that there is not', 'groupBy: age_group', 'groupBy: age_grop'],
  ['a fee below the price', 'maxFee: "10"', 'maxFee: "1"'],
  ['an epsilon above the maximum', 'epsilon: "0.5"', 'epsilon: "50"'],
  ['a date that is none', '2017-10-04', '2017-02-30'],
])('%s', async (_what, from, to) => {
  const wrong = manifest.replace(from, to);
  expect(wrong).not.toBe(manifest);
  const resolved = await scs(wrong, ['resolve']);
  expect([resolved.code, resolved.out]).toEqual([1, '']);
  expect(await scs(wrong, ['submit', '--dry-run'])).toEqual(resolved);
});
test('a module that the slices would refuse is not submitted', async () => {
  const program = { file: join(folder, 'endless.wasm'), inputs: ['product_group'] };
  writeFileSync(program.file, aModule('(loop (br 0))'));
  const compute = { domain: 'retail.purchase', program, output: { vector: { length: 1, bound: 1 } } };
  const spec = aTask().asking().spec();
  const task = {
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: 'own' },
    spec: { ...spec, query: undefined, sql: undefined, sqlPlan: undefined, class: 'compute', compute },
  };
  const { code, out, err } = await scs(JSON.stringify(task), ['submit']);
  expect([code, out, err]).toEqual([1, '', expect.stringContaining('ProgramRefused')]);
});
test('a removed training is not submitted, because masters of a frozen version would admit it', async () => {
  const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'own' }, spec: aRemovedTrainTask().spec() };
  const { code, out, err } = await scs(JSON.stringify(task), ['submit']);
  expect([code, out, err]).toEqual([1, '', expect.stringContaining('logistic is removed; use fit predictor')]);
});
test('S5, B1: both say why more cells are suppressed than the task asks for', async () => {
  const why =
    "Cells below 60 are suppressed, though the task's minimum is 20: up to 3 Vaults may count the same person, so the minimum is multiplied by 3.";
  expect((await scs(manifest, ['resolve'])).out).toContain(why);
  for (const [word, args] of [
    ['would be submitted', ['submit', '--dry-run']],
    ['submitted', ['submit']],
  ] as const)
    expect(await scs(manifest, args)).toEqual({
      code: 0,
      out: `task/coffee-by-age ${word} to roastery, at most 10 SYM\n${why}`,
      err: '',
    });
  const large = manifest.replace('minimumResultCardinality: 20', 'minimumResultCardinality: 1');
  expect((await scs(large, ['submit'])).out).toContain('the policy asks for at least ');
});

const failure = (status: number, message: string): FakeApiResponse => ({
  status,
  body: { kind: 'Status', message, code: status },
});
test.each<[string, FakeApiResponse, string]>([
  [
    'a cluster without SCS',
    { status: 404, body: '404 page not found\n' },
    'SCS is not installed in it. Is it the right --context? (NotInstalled)',
  ],
  [
    'no right',
    failure(403, 'tasks.scp.symphony.foundation is forbidden: User "roastery" cannot create resource "tasks"'),
    'The API server refused task roastery/coffee-by-age: not allowed. tasks.scp.symphony.foundation is forbidden: User "roastery" cannot create resource "tasks" (Forbidden)',
  ],
  ['no login', failure(401, 'Unauthorized'), 'The API server does not know you'],
])('%s', async (_what, answer, sentence) => {
  const { code, err } = await scs(manifest, ['submit'], { created: answer });
  expect([code, err]).toEqual([1, expect.stringContaining(sentence)]);
});

const fee = (charged: string) => ({ maximum: '10', locked: '0', charged });
test.each<[string, object, string]>([
  [
    'has a result',
    { state: 'completed', result: { configMap: 'x', digest: 'ab'.repeat(32), provisional: false } },
    'its result would go with it. To keep one first: kubectl symphony result task/coffee-by-age -n roastery --save FILE.',
  ],
  [
    'was rejected at a cost',
    { state: 'rejected', reason: 'QuorumUnreachable', fee: fee('2') },
    'It failed (QuorumUnreachable) and has no result',
  ],
  ['runs', { state: 'dispatched' }, 'It has no result yet, and deleting it cancels it.'],
])('the name is taken by a task that %s', async (what, taken, sentence) => {
  const { code, err } = await scs(manifest, ['submit'], { created: failure(409, 'exists'), taken });
  expect([code, err, err.includes('would go with it')]).toEqual([
    1,
    expect.stringContaining(sentence),
    what === 'has a result',
  ]);
});

test.each<[string, Cluster, number, string]>([
  ['all serve', { places: [] }, 3, 'multiplied by 3.'],
  [
    'one is away',
    { places: [{ state: 'Away' }] },
    3,
    'cedar/shoppers missed an earlier Task, and may still be away. This Task then fails, and costs nothing. For a partial answer, set spec.coordination.quorum to 2.',
  ],
  ['one has no budget', { spent: '500000' }, 3, "can't answer: cedar/shoppers (its privacy budget is used up)"],
  [
    'one permits others only',
    { places: [{ actors: [] }] },
    2,
    'The result will lack cedar/shoppers (does not permit the submitter).',
  ],
  [
    'one offers another usage',
    { places: [{ usages: ['analytics'] }] },
    2,
    'The result will lack cedar/shoppers (does not offer',
  ],
  ['one has left', { places: [{ state: 'Gone', sizeBand: undefined }] }, 2, 'multiplied by 3.'],
  ['no Domain is shown', { places: null }, 3, '"quorum: all" is 3, by the enterprises of the genesis'],
])('M4: "quorum: all" where %s', async (_what, cluster, quorum, sentence) => {
  expect((await scs(manifest, ['sign'], cluster)).out).toMatch(
    new RegExp(`quorum: ${quorum}\\n[^]*deadlineSeconds: 1800\\n`),
  );
  const { out, err } = await scs(manifest, ['submit'], cluster);
  expect(out + err).toContain(sentence);
});

test('C5: resolve gives no price for a program that the Vaults refuse', async () => {
  writeFileSync(join(folder, 'program.wasm'), aModule(''));
  const example = readFileSync(resolve(import.meta.dirname, '../../../../examples/compute/own-program.yaml'), 'utf8');
  const own = example.replace(/file: .*/, `file: ${join(folder, 'program.wasm')}`);
  const refused = await scs(own, ['resolve']);
  expect(refused).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringMatching(/^0 of 3 Vaults .* spec\.programs .*\(ProgramNotAllowed\)$/),
  });
  const digest = /[0-9a-f]{64}/.exec(refused.err)![0];
  const allowed = await scs(own, ['resolve'], {
    places: [{ programs: [digest] }, { programs: ['all'] }, { programs: ['all'] }],
  });
  expect([allowed.code, allowed.out.includes('warning')]).toEqual([0, false]);
  const unknown = await scs(own, ['resolve'], { places: vaultNames.map(() => ({ programs: undefined })) });
  expect(unknown.out).toContain('it is not known here whether these Vaults do');
});
