/**
 * Today's plugin opens the answers, the study's folder and the approvals that the tenth release left.
 * `testing/format-10/README.md` describes the files.
 */
import { cpSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { ProofCheck } from '@scs/client';
import type { Task } from '@scs/protocol/resources';
import { isCovered, patternsOf, questionOf, type StatementRequest } from '@scs/protocol/rules';
import { symphony } from './testing/cli.ts';
import { releasedCluster, releasedTasks, type ReleasedCluster } from './testing/released-cluster.ts';
import { releasedFields, savedResults, testChecks } from './testing/saved-results.ts';

const results = savedResults('format-10', new Date('2027-01-05T13:32:02Z'));
const { at, released, printed } = results;
const FOLDER = at('.');
const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };

/** A release may correct the notes, and a Task's age depends on when it was printed. */
const lastingFields = (question: string, ...omitted: readonly string[]): object => {
  const passing = ['allNotes', 'ageSeconds', ...omitted];
  const lastingPart = (file: string): string =>
    JSON.stringify(JSON.parse(released(file), (key, value) => (passing.includes(key) ? undefined : value)));
  return releasedFields({ released: lastingPart }, question);
};

describe('saved results', () => {
  // Only the planner that made a plan can say that it follows from its text.
  testChecks(results, ['sql']);

  // A file has only the Task that answers.
  test.each(['sum', 'join', 'audience'])('%s keeps its released fields and estimates', async (name) => {
    expect(JSON.parse(await printed(name, 'json'))).toMatchObject(lastingFields(name, 'tasks'));
  });

  test.each(['left-join', 'not-in'])('%s, which a known fault touched, opens and fits its proof', async (name) => {
    const { out } = await symphony(['verify', '-f', at(`${name}.saved`), '-o', 'json'], { environment });
    const { checks } = JSON.parse(out) as { checks: ProofCheck[] };
    const passed = checks.filter(({ problem, skipped }) => problem === undefined && skipped === undefined);
    expect(passed.map((check) => check.name)).toEqual(
      expect.arrayContaining(['task-record', 'envelope', 'plan', 'sealed-result', 'opening', 'sum', 'payout']),
    );
  });
});

const COMMANDS = {
  sum: ['sql', '-f', at('questions/sum.sql')],
  join: ['sql', '-f', at('questions/join.sql')],
  audience: ['audience', '-f', at('questions/audience.sql')],
  fit: ['fit', 'linear', '--label', 'lines', '-f', at('questions/fit.sql')],
  study: ['study', '-f', at('questions/study.yaml')],
};
type Question = keyof typeof COMMANDS;

const ask = ({ run, out }: ReleasedCluster, question: Question, format = 'json') =>
  run(...COMMANDS[question], '-o', format, ...(question === 'study' ? ['--out', out] : []));

const expectReleasedAnswer = async (cluster: ReleasedCluster, question: Question): Promise<void> => {
  const { code, out, err } = await ask(cluster, question);
  expect([code, cluster.created], err).toEqual([0, []]);
  expect(JSON.parse(out)).toMatchObject(lastingFields(question));
};

describe('stored answers', () => {
  test.each(['sum', 'join', 'fit', 'study'] as const)(
    'the %s is found again for free, with its released fields and estimates',
    async (question) => expectReleasedAnswer(await releasedCluster(FOLDER), question),
  );

  test('the fit verifies, and keeps its model file byte for byte', async () => {
    const cluster = await releasedCluster(FOLDER);
    const { code, out, err } = await cluster.run('verify', 'task/fit-8d3436c7');
    expect(code, out + err).toBe(0);
    expect(`${(await ask(cluster, 'fit', 'model')).out}\n`).toBe(released('fit.model'));
  });

  test("the study's folder answers for free once its Tasks are deleted", async () => {
    const cluster = await releasedCluster(FOLDER, /^prices-/);
    cpSync(at('study'), cluster.out, { recursive: true });
    await expectReleasedAnswer(cluster, 'study');
  });

  test("the study's folder verifies", async () => {
    const { code, out } = await symphony(['verify', '-f', at('study')], { environment });
    expect(out).toMatch(/^ok +step crude[^]*^ok +step households[^]*^ok +(files|estimates)/m);
    expect(code).toBe(0);
  });
});

describe('C5: approvals', () => {
  const requests = JSON.parse(readFileSync(at('requests.json'), 'utf8')) as StatementRequest[];

  /** Applies the Vault's own rule, and returns the numbers of the requests that cover the Task. */
  const covering = ({ spec }: Task): number[] =>
    requests
      .filter((request) => isCovered(questionOf(spec, 'alder/shoppers'), patternsOf(request)))
      .map(({ number }) => number);

  test.each([
    ['sql-b8169173', 1],
    ['sql-885b5569', 2],
    ['prices-crude-b057a429', 3],
    ['prices-households-e4de6eb4', 3],
    ['sql-264132a0', 4],
    ['audience-aa54a402', 5],
    ['audience-9c8a5b05', 6],
    ['fit-8d3436c7', 7],
  ])("the release's Task %s has the plan of request %i, and of no other", (name, number) => {
    expect(covering(releasedTasks(FOLDER).find(({ metadata }) => metadata.name === name)!)).toEqual([number]);
  });

  test.each<[Question, RegExp, number]>([
    ['sum', /^sql-b8169173/, 1],
    ['study', /^prices-crude/, 3],
    ['join', /^sql-264132a0/, 4],
    ['audience', /^audience-/, 5],
    ['fit', /^fit-/, 7],
  ])('the next Task of the %s is covered, once those named %s are deleted', async (question, deleted, number) => {
    const cluster = await releasedCluster(FOLDER, deleted);
    const { err } = await ask(cluster, question);
    expect(cluster.created.map(covering), err).toEqual([[number]]);
    expect(err).not.toMatch(/approv/);
  });

  test("a manifest's entries of the sum and the study pass their check", async () => {
    const example = parse(readFileSync('examples/hospitals/vault.yaml', 'utf8'));
    const entries = parse(readFileSync(at('approvals.yaml'), 'utf8')) as { name: string }[];
    const spec = {
      ...example.spec,
      domains: [{ ...example.spec.domains[0], name: 'retail.purchase' }],
      rules: [{ actor: 'roastery', statements: 'approved' }],
      approvals: entries.filter(({ name }) => name !== 'roastery-left-join'),
    };
    const input = stringify({ ...example, spec });
    const { out, err } = await symphony(['vault', 'check', '-f', '-'], { environment, input });
    expect(out.match(/^ok /gm), out + err).toHaveLength(2);
  });
});
