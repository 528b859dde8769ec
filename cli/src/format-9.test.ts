/**
 * Today's plugin asks the questions that the ninth release has paid for, and that an owner has approved. Nothing is paid
 * or approved twice. `testing/format-9/README.md` describes the files.
 */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { loadPostgres } from '@scs/client/postgres';
import type { Task } from '@scs/protocol/resources';
import { isCovered, patternsOf, questionOf, type StatementRequest } from '@scs/protocol/rules';
import { symphony } from './testing/cli.ts';
import { releasedCluster, type ReleasedCluster } from './testing/released-cluster.ts';
import { releasedFields } from './testing/saved-results.ts';

// Its start blocks this process, in which the fake server would then close idle connections.
await loadPostgres();

const FOLDER = join(import.meta.dirname, 'testing/format-9');
const at = (file: string): string => join(FOLDER, file);
const released = (file: string): string => readFileSync(at(`released/${file}`), 'utf8');
const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };

/** No command names a budget or a bound, so a change of the defaults reaches each of them. */
const COMMANDS = {
  rate: ['sql', '-f', at('questions/rate.sql')],
  sum: ['sql', '-f', at('questions/sum.sql')],
  join: ['sql', '-f', at('questions/join.sql')],
  predictor: ['fit', 'predictor', '--label', 'young', '-f', at('questions/predictor.sql')],
  study: ['study', '-f', at('questions/study.yaml')],
};
type Question = keyof typeof COMMANDS;

const ask = ({ run, out }: ReleasedCluster, question: Question, format = 'json') =>
  run(...COMMANDS[question], '-o', format, ...(question === 'study' ? ['--out', out] : []));

/** A release may correct the notes, and a Task's age depends on when it was printed. */
const lastingPart = (file: string): string =>
  JSON.stringify(
    JSON.parse(released(file), (key, value) => (['allNotes', 'ageSeconds'].includes(key) ? undefined : value)),
  );

const expectReleasedAnswer = async (cluster: ReleasedCluster, question: Question): Promise<void> => {
  const { code, out, err } = await ask(cluster, question);
  expect([code, cluster.created], err).toEqual([0, []]);
  expect(JSON.parse(out)).toMatchObject(releasedFields({ released: lastingPart }, question));
};

test.each(['rate', 'sum', 'join', 'predictor', 'study'] as const)(
  'the %s is found again for free, with its released fields and estimates',
  async (question) => expectReleasedAnswer(await releasedCluster(FOLDER), question),
);

test('the predictor keeps its model file, byte for byte', async () => {
  const { out } = await ask(await releasedCluster(FOLDER), 'predictor', 'model');
  expect(`${out}\n`).toBe(released('predictor.model'));
});

test("the study's folder answers for free once its Tasks are deleted", async () => {
  const cluster = await releasedCluster(FOLDER, /^prices-/);
  cpSync(at('study'), cluster.out, { recursive: true });
  await expectReleasedAnswer(cluster, 'study');
});

test("the study's folder verifies, with the released estimates", async () => {
  const { code, out } = await symphony(['verify', '-f', at('study')], { environment });
  expect(out).toMatch(/^ok +step baseline[^]*^ok +step crude[^]*^ok +step lines[^]*^ok +(files|estimates)/m);
  expect(code).toBe(0);
});

test.each(['sql-576f0ff6', 'fit-ccaccb56'])('the Task %s verifies', async (name) => {
  const { code, out, err } = await (await releasedCluster(FOLDER)).run('verify', `task/${name}`);
  expect(code, out + err).toBe(0);
});

const APPROVALS = (JSON.parse(readFileSync(at('requests.json'), 'utf8')) as StatementRequest[]).flatMap(patternsOf);

/** Applies the Vault's own rule to a Task that the plugin has sent. */
const isApproved = ({ spec }: Task): boolean => isCovered(questionOf(spec, 'alder/shoppers'), APPROVALS);

test.each<[Question, RegExp]>([
  ['rate', /^sql-a7ad81d0/],
  ['sum', /^sql-d719c519/],
  ['sum', /^sql-d719c519$/],
  ['join', /^sql-576f0ff6/],
  ['join', /^sql-576f0ff6$/],
  ['predictor', /^fit-/],
  ['study', /^prices-baseline/],
  ['study', /^prices-crude/],
  ['study', /^prices-lines/],
  ['study', /^prices-lines-\w+$/],
])('C5: the approval of the %s covers the next Task, once those named %s are deleted', async (question, deleted) => {
  const cluster = await releasedCluster(FOLDER, deleted);
  const { err } = await ask(cluster, question);
  expect(cluster.created.map(isApproved), err).toEqual([true]);
  expect(err).not.toMatch(/approv/);
});

test('C5: the same cluster has no approval of another statement', async () => {
  const { run, created } = await releasedCluster(FOLDER);
  const { err } = await run('sql', 'SELECT sum(quantity) FROM retail.purchase');
  expect(created.map(isApproved)).toEqual([false]);
  expect(err).toContain('needs the approval of alder/shoppers');
});

test("a manifest's approvals of two reports and a study pass their check", async () => {
  const example = parse(readFileSync('examples/hospitals/vault.yaml', 'utf8'));
  const spec = {
    ...example.spec,
    domains: [{ ...example.spec.domains[0], name: 'retail.purchase' }],
    rules: [{ actor: 'roastery', statements: 'approved' }],
    approvals: parse(readFileSync(at('approvals.yaml'), 'utf8')),
  };
  const input = stringify({ ...example, spec });
  const { out, err } = await symphony(['vault', 'check', '-f', '-'], { environment, input });
  expect(out.match(/^ok /gm), out + err).toHaveLength(3);
});
