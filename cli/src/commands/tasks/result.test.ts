/** A paid result outlives its Task: what `result --save` writes opens and verifies without it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import type { TaskResult } from '@scs/protocol/task';
import { saveResult } from '@scs/client/internal/result/saved-result.ts';
import { notFound, testApiServer, type TestApiServer } from '@scs/client/testing/api-server.ts';
import { settledTask, submitterFolder, type SettledTask } from '@scs/client/testing/settled-task.ts';
import { summaryLines, taskSummary } from '@scs/client/internal/status/task-summary.ts';
import { listRows, taskTree } from '../../task/task-list.ts';
import { symphony, type CliRun } from '../../testing/cli.ts';

let folder: string;
let settled: SettledTask;
let server: TestApiServer;
/** Emptied when the Task is deleted, as its owner references say. */
const objects = new Map<string, object>();
const at = (name: string): string => join(folder, name);

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-result-'));
  settled = await settledTask();
  server = await testApiServer((path) => {
    const body = objects.get(path);
    return body ? { body } : notFound('objects', path);
  });
  writeFileSync(at('kubeconfig'), server.kubeconfig);
  writeFileSync(at('genesis.bin'), encodeGenesis(settled.genesis));
  await submitterFolder(at('keys'), 'roastery', settled.resultKey);
  const { name, namespace } = settled.task.metadata;
  const binaryData = Object.fromEntries(
    Object.entries(settled.files).map(([file, bytes]) => [file, Buffer.from(bytes).toString('base64')]),
  );
  objects.set(`/apis/scp.symphony.foundation/v1alpha1/namespaces/${namespace}/tasks/${name}`, settled.task);
  objects.set(`/api/v1/namespaces/${namespace}/configmaps/${name}-result`, {
    kind: 'ConfigMap',
    metadata: { name: `${name}-result` },
    binaryData,
  });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const scs = (...args: string[]): Promise<CliRun> =>
  symphony([...args, '--kubeconfig', at('kubeconfig')], {
    environment: { SCS_KEYS: at('keys'), SCS_GENESIS: at('genesis.bin') },
  });

test('saved, and read again when the Task is gone: the same answer, the same proof', async () => {
  const { name, namespace } = settled.task.metadata;
  const task = [`task/${name}`, '-n', namespace!];
  const saved = await scs('result', ...task, '--save', at('coffee.json'), '--notes');
  expect(saved).toMatchObject({ code: 0, err: expect.stringContaining(`Saved in ${at('coffee.json')}, sealed.`) });
  expect(saved.out).toMatch(/^under_45\s+412 /m);
  expect(saved.out).toContain(
    "Cells below 60 are suppressed, though the task's minimum is 20: up to 3 Vaults may count the same person",
  );
  const verified = await scs('verify', ...task);
  expect(verified.code).toBe(0);
  objects.clear();
  expect((await scs('result', ...task)).err).toMatch(/not found \(NotFound\)$/);
  expect((await scs('result', task[0]!)).err).toContain(
    'If it is in another namespace, say so with -n NAMESPACE. (NotFound)',
  );
  // Only a cluster could tell of later imports.
  const out = saved.out.replace(/\nIt is not known whether the Vaults have imported records.*/, '');
  expect(await scs('result', '-f', at('coffee.json'), '--notes')).toEqual({ ...saved, out, err: '' });
  expect(await scs('verify', '-f', at('coffee.json'))).toEqual(verified);
});
test('M4: a result that lacks a Vault says so first, in every format', async () => {
  const alter = (result: TaskResult): TaskResult => ({
    ...result,
    cells: result.cells.map((cell) => (cell.count ? { ...cell, count: cell.count - 1n } : cell)),
  });
  await saveResult(
    at('two.json'),
    await settledTask({ resultKey: settled.resultKey, dropped: ['cedar/shoppers'], alter }),
  );
  const opened = (format: string) => scs('result', '-f', at('two.json'), '-o', format);
  const warning =
    /^Incomplete: 2 of 3 Vaults answered\. Missing: cedar\/shoppers \(delivered no usable output in time\)/;
  const text = (await opened('text')).out;
  expect(text).toMatch(warning);
  expect(text).toMatch(/answered by 2 of 3 Vaults, .*epsilon 1\.5\. .*See --notes\.$/);
  expect(Object.entries(JSON.parse((await opened('json')).out))[0]).toEqual([
    'coverage',
    { complete: false, answered: 2, total: 3, missing: [{ vault: 'cedar/shoppers', reason: 'NoOutput' }] },
  ]);
  const csv = await opened('csv');
  expect(csv.err).toMatch(warning);
  expect(csv.out.split('\n').slice(0, 2)).toEqual([
    'cell,measure,unit,value,low,high,suppressed,vaults_answered,vaults_total,missing_vaults,note',
    'under_45,count,subjects,411,403,419,false,2,3,cedar/shoppers,',
  ]);
});
test('M4: status and the list of tasks say first which Vault a result lacks', () => {
  const vaults = settled.task.status!.vaults!.with(2, { vault: 'cedar/shoppers', state: 'absent' });
  const task = { ...settled.task, status: { ...settled.task.status, vaults } };
  expect(summaryLines(taskSummary(task))[0]).toMatch(
    /^Incomplete: 2 of 3 Vaults answered\. Missing: cedar\/shoppers \(did not answer/,
  );
  expect(listRows(taskTree([task]), new Date())[0]!.cells.at(-1)).toBe(
    'Incomplete: 2 of 3 Vaults answered, without cedar/shoppers.',
  );
});
test('M3: numbers that are not the sum of the released outputs are not shown', async () => {
  const lie = await settledTask({
    resultKey: settled.resultKey,
    alter: (result) => ({ ...result, cells: result.cells.with(0, { label: 'under_45', count: 413n }) }),
  });
  await saveResult(at('lie.json'), lie);
  const ran = await scs('result', '-f', at('lie.json'));
  expect(ran).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringContaining('not the sum of what the Vaults released'),
  });
});
test('M3: proven numbers under the labels of other cells are not shown', async () => {
  const lie = await settledTask({
    resultKey: settled.resultKey,
    alter: (result) => ({
      ...result,
      cells: result.cells.map((cell, i, all) => ({ ...cell, label: all.at(i - 1)!.label })),
    }),
  });
  await saveResult(at('labels.json'), lie);
  const ran = await scs('result', '-f', at('labels.json'));
  expect(ran).toMatchObject({ code: 1, out: '', err: expect.stringContaining('the list of cells') });
});
test('a save replaces an earlier one of the same task, and nothing else', async () => {
  const before = readFileSync(at('coffee.json'), 'utf8');
  expect((await scs('result', '-f', at('coffee.json'), '--save', at('coffee.json'))).code).toBe(0);
  expect(readFileSync(at('coffee.json'), 'utf8')).toBe(before);
  const refused = await scs('result', '-f', at('coffee.json'), '--save', at('genesis.bin'));
  expect(refused.err).toContain('Nothing was overwritten: choose another file. (FileExists)');
  expect(readFileSync(at('genesis.bin'))).toEqual(Buffer.from(encodeGenesis(settled.genesis)));
});
test.each([
  [['task/coffee'], 2, 'Give task/NAME or --file, not both. (Usage)'],
  [[], 1, 'is no saved result: it lacks the Task. (SavedResultInvalid)'],
])('a file that is none: %j', async (more, code, sentence) => {
  writeFileSync(at('list.yaml'), 'kind: List\nitems: []\n');
  const ran = await scs('verify', ...more, '-f', at('list.yaml'));
  expect([ran.code, ran.err]).toEqual([code, expect.stringContaining(sentence)]);
});
