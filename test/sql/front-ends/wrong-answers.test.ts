/** Release 10 answered a report and an audience wrongly, and their owners approved both. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { releasedCluster } from '@scs/cli/testing/released-cluster.ts';
import { connect } from '@scs/client';
import { loadGenesis } from '@scs/client/cluster';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { faultNotesOf } from '@scs/client/internal/sql/wrong-answers.ts';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { PRESENTATION } from '@scs/client/internal/task/annotation.ts';
import { loadPostgres } from '@scs/client/postgres';
import { renewalOf, reviewRequest } from '@scs/client/sql';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import { isCovered, patternsOf, questionOf, type StatementRequest } from '@scs/protocol/rules';
import { repository } from '../../../tools/demo/folders.ts';
import { signerSteps } from './signer-steps.ts';

const postgres = await loadPostgres();

const FOLDER = join(repository, 'cli/src/testing/format-10');
const at = (file: string): string => join(FOLDER, file);
const question = (name: string): string => readFileSync(at(`questions/${name}.sql`), 'utf8');
const APPROVALS = JSON.parse(readFileSync(at('requests.json'), 'utf8')) as StatementRequest[];
const { catalogue } = await loadGenesis(at('genesis.bin'));

const WRONG = /Don't use the (answer|audience) of task/;
const RENEW = 'kubectl symphony vault approve shoppers -n alder --renew';

describe.each([
  ['left-join', true],
  ['not-in', true],
  ['sum', false],
  ['join', false],
  ['audience', false],
])('the stored result %s, which is wrong: %s', (name, isWrong) => {
  const file = at(`${name}.saved`);

  test.each([['result'], ['result', '-o', 'csv'], ['result', '-o', 'json'], ['verify']])(
    '%s %s %s',
    async (...args) => {
      const { code, out, err } = await (await releasedCluster(FOLDER)).run(...args, '-f', file);
      expect([code, WRONG.test(out + err)], out + err).toEqual([0, isWrong]);
      expect(out + err).not.toContain('not checked for known faults');
    },
  );

  test('the library', async () => {
    const { files } = await releasedCluster(FOLDER);
    const client = await connect({ ...files, namespace: 'roastery', onWarning: () => undefined });
    const { allNotes } = await client.open({ file });
    const notes = allNotes.filter(({ code }) => code === 'wrong-answer');
    expect(notes.map(({ severity }) => severity)).toEqual(isWrong ? ['critical'] : []);
  });
});

test('without a genesis, a saved result says that it is unchecked, and how to check it', async () => {
  const args = ['result', '-f', at('not-in.saved'), '--keys', at('keys')];
  expect((await symphony(args)).out).toMatch(/not checked for known faults.*--genesis/);
  expect((await symphony([...args, '--genesis', at('genesis.bin')])).out).toMatch(WRONG);
});

describe('a text is judged against the planner that made its Task', async () => {
  const { task } = await readSavedResult(at('left-join.saved'));
  const annotation = JSON.parse(task.metadata.annotations![PRESENTATION]!) as object;
  const notesOn = async (spec: Partial<TaskSpec>, planners: object): Promise<string[]> => {
    const metadata = { name: 'it', annotations: { [PRESENTATION]: JSON.stringify({ ...annotation, ...planners }) } };
    const notes = await faultNotesOf({ metadata, spec: { ...task.spec, ...spec } }, () => Promise.resolve(catalogue));
    return notes.map(({ text }) => /use (.*) of task/.exec(text)![1]!);
  };
  const notIn = question('not-in').replace('DISTINCT subject', 'count(*)');
  const fit = { kind: 'linear', label: 'x' } as const;
  const rows = `SELECT subject, count(*) AS x ${notIn.slice(notIn.indexOf('FROM'))} GROUP BY 1`;

  test.each<[string, Partial<TaskSpec>, object, string[]]>([
    ['release 10 had the fix', { sql: notIn }, { planner: 8, plannedBy: 8 }, []],
    ['an approval kept planner 6', { sql: notIn }, { planner: 8, plannedBy: 6 }, ['the answer']],
    ['release 9', { sql: notIn }, { planner: 7, plannedBy: undefined }, ['the answer']],
    ["today's older plans have the fix", { sql: question('left-join') }, { planner: 9, plannedBy: 8 }, []],
    ['a plain IN was right', { sql: notIn.replace('NOT IN', 'IN') }, { planner: 7, plannedBy: undefined }, []],
    ["release 10's fit", { sql: rows, fit }, { planner: 8, plannedBy: undefined }, ['the fit']],
    [
      'a statement after one that is refused',
      { sql: `SELECT count(*) FROM gone; ${question('sum')}; ${question('left-join')}` },
      {},
      ['the answer to statement 3'],
    ],
  ])('%s', async (_, spec, planners, expected) => expect(await notesOn(spec, planners)).toEqual(expected));
});

test("a fit's feature that looks beyond the start of a long text is marked", async () => {
  const file = 'table: p\nrows: one-per-subject\ncolumns: { note: { type: text, long: true }, died: boolean }';
  const tables = withTableFile(file, 'tables.yaml', 'CatalogueInvalid');
  const { metadata, spec } = (await readSavedResult(at('left-join.saved'))).task;
  const codesOf = async (pattern: string): Promise<string[]> => {
    const sql = `SELECT subject, note LIKE '${pattern}' AS smoker, died FROM p`;
    const task = { metadata, spec: { ...spec, sql, fit: { kind: 'logistic', label: 'died' } as const } };
    return (await faultNotesOf(task, () => Promise.resolve(tables))).map(({ code }) => code);
  };
  expect([await codesOf('%smoker%'), await codesOf('smoker%')]).toEqual([['wrong-answer'], []]);
});

const covers = (approvals: readonly StatementRequest[], { spec }: Pick<Task, 'spec'>): boolean =>
  isCovered(questionOf(spec, 'alder/shoppers'), approvals.flatMap(patternsOf));

const renewed = (approval: StatementRequest): StatementRequest => ({
  ...approval,
  ...(approval.isTextChecked && renewalOf(approval, catalogue, postgres)),
});

test.each([
  ['sql', 'left-join'],
  ['audience', 'not-in'],
])('%s %s is asked again with a new plan, which the named renewal approves', async (command, name) => {
  const { run, created } = await releasedCluster(FOLDER);
  const { err } = await run(command, question(name));
  expect(err).toContain(RENEW);
  expect([covers(APPROVALS, created[0]!), covers(APPROVALS.map(renewed), created[0]!)]).toEqual([false, true]);
});

test("the signer's step keeps the advice to renew", async () => {
  const spec = { class: 'compute', usage: 'marketing', sql: question('not-in'), audience: { expiresSeconds: 604_800 } };
  const [step] = await signerSteps(await releasedCluster(FOLDER), spec);
  expect(step!.warnings.map(({ text }) => text).join()).toContain(RENEW);
});

test('only the approvals of wrong plans need a renewal, and the owners still see every text', async () => {
  const texts = APPROVALS.filter(({ sql }) => sql !== undefined);
  const outdated = texts.filter((approval) => renewalOf(approval, catalogue, postgres));
  expect(outdated.map(({ sql }) => sql)).toEqual([question('left-join'), question('not-in')]);
  for (const approval of texts) expect((await reviewRequest(approval, catalogue)).problem).toBeUndefined();
});

test('an unchanged plan is asked under its approval, and its stored answer stays free', async () => {
  const { run, created } = await releasedCluster(FOLDER);
  expect(await run('sql', question('sum'))).toMatchObject({ code: 0, err: '' });
  expect(created).toEqual([]);
  expect((await run('audience', question('audience'))).err).not.toContain('approv');
  expect(covers(APPROVALS, created[0]!)).toBe(true);
});
