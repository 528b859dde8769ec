/** A paid result outlives its Task: what `result --save` writes opens and verifies without it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol';
import { saveResult } from '../saved-result.ts';
import { notFound, testApiServer, type TestApiServer } from '../testing/api-server.ts';
import { symphony, type Ran } from '../testing/cli.ts';
import { settledTask, submitterFolder, type SettledTask } from '../testing/settled-task.ts';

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

const scs = (...args: string[]): Promise<Ran> =>
  symphony([...args, '--kubeconfig', at('kubeconfig')], { environment: { SCS_KEYS: at('keys'), SCS_GENESIS: at('genesis.bin') } });

test('saved, and read again when the Task is gone: the same answer, the same proof', async () => {
  const { name, namespace } = settled.task.metadata;
  const task = [`task/${name}`, '-n', namespace!];
  const saved = await scs('result', ...task, '--save', at('coffee.json'));
  expect(saved).toMatchObject({ code: 0, err: expect.stringContaining(`Saved in ${at('coffee.json')}, sealed.`) });
  expect(saved.out).toMatch(/^under_45\s+412 /m);
  expect(saved.out).toContain("Cells below 60 are suppressed, though the task's minimum is 20: up to 3 Vaults may count the same person");
  const verified = await scs('verify', ...task);
  expect(verified.code).toBe(0);
  objects.clear();
  expect((await scs('result', ...task)).err).toMatch(/not found \(NotFound\)$/);
  expect((await scs('result', task[0]!)).err).toContain('If it is in another namespace, say so with -n NAMESPACE. (NotFound)');
  expect(await scs('result', '-f', at('coffee.json'))).toEqual({ ...saved, err: '' });
  expect(await scs('verify', '-f', at('coffee.json'))).toEqual(verified);
});
test('M3: numbers that are not the sum of the released outputs are not shown', async () => {
  const lie = await settledTask({
    resultKey: settled.resultKey,
    alter: (result) => ({ ...result, cells: result.cells.with(0, { label: 'under_45', count: 413n }) }),
  });
  await saveResult(at('lie.json'), lie);
  const ran = await scs('result', '-f', at('lie.json'));
  expect(ran).toMatchObject({ code: 1, out: '', err: expect.stringContaining('not the sum of what the Vaults released') });
});
test('M3: proven numbers under the labels of other cells are not shown', async () => {
  const lie = await settledTask({
    resultKey: settled.resultKey,
    alter: (result) => ({ ...result, cells: result.cells.map((cell, i, all) => ({ ...cell, label: all.at(i - 1)!.label })) }),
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
