/** `submit --dry-run` refuses what `resolve` refuses, in the same words; and what the API server says reads well. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_VERSION, encodeGenesis } from '@scs/protocol';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aTrainTask } from '@scs/protocol/testing/rounds.ts';
import { testApiServer, type Answer } from '../testing/api-server.ts';
import { symphony, type Ran } from '../testing/cli.ts';
import { submitterFolder } from '../testing/settled-task.ts';

const manifest = readFileSync(resolve(import.meta.dirname, '../../../examples/campaign/task.yaml'), 'utf8');
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-submit-'));
  writeFileSync(join(folder, 'genesis.bin'), encodeGenesis(aGenesis()));
  await submitterFolder(join(folder, 'keys'), 'roastery', testKey('result'));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** `created`: what the API server answers to the Task; else it takes it. */
const scs = async (input: string, args: readonly string[], created?: Answer): Promise<Ran> => {
  await using server = await testApiServer((path, body) => {
    if (path.endsWith('/selfsubjectreviews')) return { status: 201, body: { status: { userInfo: { username: 'roastery' } } } };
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
  const { train, ...spec } = aTrainTask().spec();
  const task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'own' }, spec: { ...spec, train: { ...train, program } } };
  const { code, out, err } = await scs(JSON.stringify(task), ['submit']);
  expect([code, out, err]).toEqual([1, '', expect.stringContaining('ProgramRefused')]);
});
test('S5, B1: both say why more cells are suppressed than the task asks for', async () => {
  const why =
    "Cells below 60 are suppressed, though the task's minimum is 20: up to 3 Vaults may count the same person, so the minimum is multiplied by 3.";
  expect((await scs(manifest, ['resolve'])).out).toContain(why);
  for (const [word, args] of [
    ['would be submitted', ['submit', '--dry-run']],
    ['submitted', ['submit']],
  ] as const)
    expect(await scs(manifest, args)).toEqual({ code: 0, out: `task/coffee-by-age ${word} to roastery, at most 10 SYM\n${why}`, err: '' });
  const large = manifest.replace('minimumResultCardinality: 20', 'minimumResultCardinality: 1');
  expect((await scs(large, ['submit'])).out).toContain('the policy asks for at least ');
});

const failure = (status: number, message: string): Answer => ({ status, body: { kind: 'Status', message, code: status } });
test.each<[string, Answer, string]>([
  [
    'a name that is taken: deleting the other Task would lose its result',
    failure(409, 'tasks "coffee-by-age" already exists'),
    'its result, paid for, would go with it. To keep one first: kubectl symphony result task/coffee-by-age -n roastery --save FILE. (AlreadyExists)',
  ],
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
  const { code, err } = await scs(manifest, ['submit'], answer);
  expect([code, err]).toEqual([1, expect.stringContaining(sentence)]);
});
