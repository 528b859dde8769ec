/** Saved results outlive the planner that made them (docs/design/planner.md, "Results outlive the planner"). */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { ProofCheck } from '@scs/client';
import { readSavedResult, saveResult } from '@scs/client/internal/result/saved-result.ts';
import { PRESENTATION_OF_ROWS } from '@scs/planner/internal/formats/presentation.ts';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { PRESENTATION, presentationAnnotation } from '@scs/client/internal/task/annotation.ts';
import { settledTask, submitterFolder } from '@scs/client/testing/settled-task.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { NOW, symphony, type CliRun } from './testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-changed-planner-'));
const at = (name: string): string => join(folder, name);
const inRelease4 = (name: string): string => join(import.meta.dirname, 'testing/format-4', name);
const inRelease5 = (name: string): string => join(import.meta.dirname, 'testing/format-5', name);
afterAll(() => rmSync(folder, { recursive: true }));

const ofRelease4 = readdirSync(inRelease4('.')).filter((file) => /^(sql|join)-.*\.saved$/.test(file));
const OWN = ['--genesis', at('genesis.bin'), '--keys', at('keys')];
const RELEASED = ['--genesis', inRelease4('genesis.bin'), '--keys', inRelease4('keys')];
const FIFTH = ['--genesis', inRelease5('genesis.bin'), '--keys', inRelease5('keys')];
const ofRows = ['fit-survival.saved', 'audience.saved'];
const ofRelease5 = readdirSync(inRelease5('.')).filter((file) => file.endsWith('.saved'));
const commands: Record<string, string[]> = {
  sign: ['sign', '-f', at('task.json'), '--bound', 'count(*)=1', ...OWN],
  'result without a genesis': ['result', '-f', at('new.saved'), '--keys', at('keys')],
};
for (const command of ['result', 'verify']) {
  for (const file of ['new.saved', 'stripped.saved'])
    commands[`${command} ${file}`] = [command, '-f', at(file), '-o', 'json', ...OWN];
  for (const file of ofRelease4)
    commands[`${command} ${file}`] = [command, '-f', inRelease4(file), '-o', 'json', ...RELEASED];
  for (const file of ofRelease5)
    commands[`${command} ${file}`] = [command, '-f', inRelease5(file), '-o', 'json', ...FIFTH];
}
for (const file of ofRows) commands[`verify named ${file}`] = ['verify', '-f', at(file), '-o', 'json', ...FIFTH];

/** Signs a Task with today's plugin, settles it, and saves it with and without its annotation. */
const saveNewResult = async (): Promise<void> => {
  const genesis = aGenesis();
  const { publicKey, privateKey: seed } = await generateSealKey();
  await submitterFolder(at('keys'), 'roastery', { publicKey, seed });
  writeFileSync(at('genesis.bin'), encodeGenesis(genesis));
  const identity = { name: 'households', namespace: 'roastery' };
  const terms = {
    class: 'query',
    usage: 'marketing',
    sql: '-- Households\nSELECT count(DISTINCT subject) AS households, count(*) / 4.0 AS quarter FROM purchase',
    privacy: { epsilon: '0.5', minimumResultCardinality: 10 },
    maxFee: '20',
    coordination: { quorum: 2 },
  };
  writeFileSync(
    at('task.json'),
    JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: identity, spec: terms }),
  );
  const { metadata, spec } = parse((await symphony(commands['sign']!)).out) as Task;
  const { task, files } = await settledTask({
    genesis,
    resultKey: { publicKey, seed },
    at: NOW.getTime(),
    admit: { type: 'task.admit', uid: 'ab'.repeat(16), ...identity, spec, user: 'roastery' },
  });
  await saveResult(at('new.saved'), { task: { ...task, metadata: { ...task.metadata, ...metadata } }, files });
  await saveResult(at('stripped.saved'), { task, files });
};

/** Adds the annotation that today's plugin signs. Of a fit's Tasks, only the parent has it. */
const saveWithPlannerNamed = async (file: string): Promise<void> => {
  const seed = readFileSync(inRelease5('keys/actor.key'), 'utf8');
  const named = (task: Task): Task => {
    const annotations = { [PRESENTATION]: presentationAnnotation(task.spec, PRESENTATION_OF_ROWS, seed) };
    return { ...task, metadata: { ...task.metadata, annotations } };
  };
  const { task, files, training } = await readSavedResult(inRelease5(file));
  await saveResult(
    at(file),
    training
      ? { task, files, training: { ...training, parent: named(training.parent) } }
      : { task: named(task), files },
  );
};

const today = new Map<string, CliRun>();
const later = new Map<string, CliRun>();

beforeAll(async () => {
  await saveNewResult();
  for (const file of ofRows) await saveWithPlannerNamed(file);
  const main = join(import.meta.dirname, 'testing/changed-planner/main.ts');
  const changed = promisify(execFile)(process.execPath, [main, JSON.stringify(Object.values(commands))], {
    maxBuffer: 64 << 20,
  });
  for (const [name, args] of Object.entries(commands)) today.set(name, await symphony(args));
  const runs = JSON.parse((await changed).stdout) as CliRun[];
  for (const [i, name] of Object.keys(commands).entries()) later.set(name, runs[i]!);
}, 600_000);

const checksIn = (run: CliRun | undefined): ProofCheck[] => (JSON.parse(run!.out) as { checks: ProofCheck[] }).checks;
const isSql = ({ name }: ProofCheck): boolean => name === 'sql';
const SQL_HOLDS = {
  name: 'sql',
  basis: 'recomputation',
  proves: 'the signed plan follows from the SQL text beside it',
};

test('the changed planner gives the same text another plan', () => {
  expect(later.get('sign')!.err).toBe('');
  const [before, after] = [today, later].map((runs) => (parse(runs.get('sign')!.out) as Task).spec);
  expect(after!.sql).toBe(before!.sql);
  expect(after!.sqlPlan).not.toBe(before!.sqlPlan);
});

test.each(ofRelease4)("release 4's %s prints the same, and its text is still checked", (file) => {
  expect(later.get(`result ${file}`)).toEqual({ ...today.get(`result ${file}`), code: 0 });
  expect(later.get(`verify ${file}`)).toEqual({ ...today.get(`verify ${file}`), code: 0 });
  expect(checksIn(later.get(`verify ${file}`)).find(isSql)).toEqual(SQL_HOLDS);
});

test('a result of today prints the same, and needs no genesis', () => {
  expect(later.get('result new.saved')).toEqual({ ...today.get('result new.saved'), code: 0 });
  expect(JSON.parse(later.get('result new.saved')!.out).statements).toMatchObject([
    { title: 'Households', rows: [{ households: { value: 412 }, quarter: { value: 97 } }] },
  ]);
  expect(later.get('result without a genesis')!.out).toMatch(/^ *412 +at least 402, may be biased/m);
});

const expectAllButTextChecked = (command: string, reason: string): void => {
  const skipped = `not checked: ${reason}, and this release has planner ${PLANNER_VERSION + 1}. Only the submitter's signature ties the SQL text to the plan`;
  expect(later.get(command)!.code).toBe(0);
  expect(checksIn(later.get(command))).toEqual(
    checksIn(today.get(command)).map((check) => (isSql(check) ? { ...SQL_HOLDS, skipped } : check)),
  );
};

test.each(['new.saved', ...ofRows.map((file) => `named ${file}`)])(
  'verify says that the text of %s is not checked, and checks all else',
  (file) => {
    expect(checksIn(today.get(`verify ${file}`)).find(isSql)).toEqual(SQL_HOLDS);
    expectAllButTextChecked(`verify ${file}`, `the Task names planner ${PLANNER_VERSION}`);
  },
);

test.each(ofRelease5)("release 5's %s prints the same, and verify checks all but its text", (file) => {
  expect(later.get(`result ${file}`)).toEqual({ ...today.get(`result ${file}`), code: 0 });
  // Only another normal form leaves the text of such a Task unchecked.
  const namesNone = /^(fit|audience)/.test(file);
  const reason = namesNone ? 'the Task names no planner, like those of planner 3' : 'the Task names planner 3';
  expectAllButTextChecked(`verify ${file}`, reason);
});

test('a Task that has lost its annotation opens and verifies while a planner still gives its plan', () => {
  // It can't be told from a Task of release 4, whose intervals are marked and stay closed.
  const closed = JSON.parse(today.get('result new.saved')!.out, (key, value) => {
    if (key === 'clipped' || (key === 'bound' && typeof value === 'string')) return undefined;
    return value?.unbiased ? { ...value, ...value.unbiased, unbiased: undefined } : value;
  });
  expect(JSON.parse(today.get('result stripped.saved')!.out)).toEqual(closed);
  expect(checksIn(today.get('verify stripped.saved')).find(isSql)).toEqual(SQL_HOLDS);
});
