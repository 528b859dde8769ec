import { hash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync, constants } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { encodeCanonical, sign } from '@scs/protocol/core';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import { encodeSqlPlan, outputSize } from '@scs/protocol/sql';
import { termsOf } from '@scs/protocol/task';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import {
  PRESENTATION_FORMAT,
  presentationJson,
  type Presentation,
} from '@scs/planner/internal/formats/presentation.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { submitterFolder } from '../testing/settled-task.ts';
import { sqlCheck } from '../sql/text-check.ts';
import { prepare } from '../sql/asking/prepare.ts';
import { requestFor } from '../sql/asking/tasks.ts';
import type { ReleasedTask, TaskRequest } from '../sql/asking/runner.ts';
import { uncheckedWarning, withPlanForText } from '../sql/foreign-answer.ts';
import {
  checkPresentation,
  fitsKubectlApply,
  PRESENTATION,
  presentationAnnotation,
  presentationIn,
} from './annotation.ts';
import { answerOfTask, presentationOfTask } from '../sql/task-answer.ts';

type Statement = Presentation['statements'][number];

const SQL = 'SELECT brand, count(DISTINCT subject) AS households FROM purchase GROUP BY 1';
const catalogue = aSqlCatalogue();
const { seed } = actorKey('roastery');
let request: TaskRequest;
let spec: TaskSpec;
let release: ReleasedTask;

beforeAll(async () => {
  const report = planReport({ text: SQL, name: 'report' }, catalogue, await loadPostgres());
  const budget = { rho: 0.1, maxRho: 0.1, fresh: true, bounds: new Map([['households', 2]]) };
  request = requestFor(await prepare(report, budget, { draws: 1, threshold: 10 }, { stored: async () => [] }))!;
  const { plan, epsilon } = request;
  spec = aTask()
    .with({ query: undefined, sql: SQL, sqlPlan: encodeSqlPlan(plan) })
    .signed(aGenesis()).spec;
  const numbers = Array.from({ length: outputSize(plan) }, () => 2n ** 30n);
  release = { task: 'report', createdAt: new Date(0), plan, epsilon, vaults: 1, threshold: 10, numbers };
}, 120_000);

const carrying = (annotation: string, own = spec): Pick<Task, 'metadata' | 'spec'> => ({
  metadata: { name: 'report', annotations: { [PRESENTATION]: annotation } },
  spec: own,
});
const signed = (presentation = request.presentation): string => presentationAnnotation(spec, presentation, seed);
const withFields = (fields: object): string => JSON.stringify({ ...(JSON.parse(signed()) as object), ...fields });
const withStatement = (change: Partial<Statement>): Presentation => ({
  ...request.presentation,
  statements: [{ ...request.presentation.statements[0]!, ...change }],
});
/** Signs by the stored format's description, as another program of the submitter would. */
const signedByHand = (fields: { format?: number; planner?: number; content?: string }): string => {
  const { signature: _, ...all } = JSON.parse(withFields(fields)) as Record<string, string | number>;
  const body = encodeCanonical({ ...all, terms: termsOf(spec), nonce: spec.authorization!.nonce });
  return JSON.stringify({ ...all, signature: sign(seed, Buffer.concat([Buffer.from('SCS::presentation::v1'), body])) });
};
const packed = (text: string): string =>
  brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } }).toString('base64');
const noCatalogue = () => Promise.reject(new Error('This needs a catalogue.'));
const incompressible = (digests: number): string =>
  Array.from({ length: digests }, (_, i) => hash('sha256', String(i))).join('');

test('a Task opens by its presentation without a catalogue, and verifies with sealed histograms', async () => {
  const presentation = { ...request.presentation, sealedHistograms: 'c2VhbGVk' };
  const task = carrying(signed(presentation));
  expect(await presentationOfTask(task, noCatalogue)).toEqual(presentation);
  const { problem, skipped } = await sqlCheck(task, catalogue);
  expect([problem, skipped]).toEqual([undefined, undefined]);
});

const CHANGED = 'was changed, or belongs to another Task';
const EMPTY = 'is signed, but holds no presentation';
const otherContent = (): string =>
  (JSON.parse(signed(withStatement({ title: 'Other' }))) as { content: string }).content;

test.each<[string, () => Pick<Task, 'metadata' | 'spec'>, string]>([
  ['other content', () => carrying(withFields({ content: otherContent() })), CHANGED],
  ['another planner', () => carrying(withFields({ planner: PLANNER_VERSION + 1 })), CHANGED],
  ['another format', () => carrying(withFields({ format: 2 })), CHANGED],
  ['other terms', () => carrying(signed(), { ...spec, maxFee: '1' }), CHANGED],
  [
    'equal terms, signed again',
    () => carrying(signed(), { ...spec, authorization: { ...spec.authorization!, nonce: '00'.repeat(16) } }),
    CHANGED,
  ],
  [
    "another actor's signature",
    () => carrying(presentationAnnotation(spec, request.presentation, actorKey('alder').seed)),
    CHANGED,
  ],
  ['half of its text', () => carrying(signed().slice(0, 200)), 'is malformed'],
  ['content that is not compressed', () => carrying(signedByHand({ content: 'AAAA' })), EMPTY],
  ['content of another shape', () => carrying(signedByHand({ content: packed('{"statements":7}') })), EMPTY],
  [
    'content that unpacks to 17 MiB',
    () => carrying(signedByHand({ content: packed(presentationJson(request.presentation).padEnd(17 << 20)) })),
    EMPTY,
  ],
])('a presentation with %s is not opened, and fails verify', async (_, make, problem) => {
  const task = make();
  await expect(presentationOfTask(task, noCatalogue)).rejects.toMatchObject({
    code: 'PresentationInvalid',
    message: expect.stringContaining(problem),
  });
  expect((await sqlCheck(task, catalogue)).problem).toBe(`the annotation ${PRESENTATION} ${problem}`);
});

test('no edit of the annotation gives another presentation, or an exception', async () => {
  const text = signed();
  const edit = fc.tuple(fc.nat(text.length - 1), fc.nat(3), fc.string({ maxLength: 3 }));
  await fc.assert(
    fc.property(edit, ([at, removed, inserted]) => {
      const carried = presentationIn(carrying(text.slice(0, at) + inserted + text.slice(at + removed)));
      if (carried.kind !== 'invalid')
        expect(carried).toEqual({ kind: 'valid', planner: PLANNER_VERSION, presentation: request.presentation });
    }),
    { numRuns: 300 },
  );
});

test('verify fails a signed presentation that prints something else than the text asks', async () => {
  const { sql } = request.presentation.statements[0]!.postProcessing;
  const task = carrying(signed(withStatement({ postProcessing: { sql: `${sql} LIMIT 1` } })));
  expect((await sqlCheck(task, catalogue)).problem).toBe(
    'the presentation prints something else than the SQL text asks',
  );
});

test('a later format asks for an upgrade, and is not checked', async () => {
  const task = carrying(signedByHand({ format: PRESENTATION_FORMAT + 1, planner: 99, content: 'unknown' }));
  await expect(presentationOfTask(task, noCatalogue)).rejects.toThrow('Upgrade to open it.');
  expect((await sqlCheck(task, catalogue)).skipped).toMatch(/^not checked: the Task names planner 99,/);
});

test.each<[string, (statement: Statement) => Partial<Statement>]>([
  ['a statement that the plan lacks', () => ({ answeredBy: [1] })],
  ['no statement of the plan', () => ({ answeredBy: [] })],
  ['a block that is missing', () => ({ blocks: [] })],
  ['too few sums', ({ aggregates }) => ({ aggregates: aggregates.map((one) => ({ ...one, sums: [] })) })],
  ['too few keys', ({ aggregates }) => ({ aggregates: aggregates.map((one) => ({ ...one, keys: [] })) })],
])('a signed presentation with %s does not fit its plan', async (_, change) => {
  const presentation = withStatement(change(request.presentation.statements[0]!));
  await expect(answerOfTask(presentation, release)).rejects.toMatchObject({ code: 'PresentationInvalid' });
});

test.each([
  ['CREATE TABLE kept AS SELECT $1::text', 'only a SELECT may run here'],
  ["COPY (SELECT 1) TO PROGRAM 'true'", 'only a SELECT may run here'],
  ['SELECT $1::text INTO kept', 'read-only transaction'],
  ['SELECT $1::text; SELECT 2', 'multiple commands'],
])('the SQL of a presentation can only read: %s', async (sql, message) => {
  await expect(answerOfTask(withStatement({ postProcessing: { sql } }), release)).rejects.toThrow(message);
  expect((await answerOfTask(request.presentation, release)).statements[0]!.result.rows).toHaveLength(3);
});

test('a setting that the SQL of a presentation changes does not last', async () => {
  const sql = "SELECT set_config('timezone', 'Etc/GMT+5', false), $1::text";
  const { statements } = await answerOfTask(withStatement({ postProcessing: { sql } }), release);
  expect(statements[0]!.result.rows[0]![0]).toEqual({ text: 'Etc/GMT+5' });
  expect((await loadPostgres()).query('SHOW timezone').rows).toEqual([['UTC']]);
});

test('a presentation beyond its limit is refused, and a large one does not fit kubectl apply', () => {
  expect(() => checkPresentation(withStatement({ text: incompressible(3200) }))).toThrow('Split the report.');
  const large = carrying(signed(withStatement({ text: incompressible(2000) })), {
    ...spec,
    sqlPlan: ' '.repeat(100_000),
  });
  expect([carrying(signed()), large].map(fitsKubectlApply)).toEqual([true, false]);
});

describe('a result that is sealed to the key of another than its signer', () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-foreign-'));
  const resultKey = { publicKey: digestOf('public'), seed: digestOf('seed') };
  beforeAll(() => Promise.all(['roastery', 'alder'].map((who) => submitterFolder(join(folder, who), who, resultKey))));
  afterAll(() => rmSync(folder, { recursive: true }));
  const warningFor = (reader: string, annotation: string) =>
    uncheckedWarning(carrying(annotation), join(folder, reader), async () => catalogue);

  test('has no warning once its text and its presentation were checked', async () =>
    expect(await warningFor('alder', signed())).toBeUndefined());

  test.each([
    ['names an unknown planner', () => signedByHand({ planner: 99 }), 'not checked'],
    ['has another title', () => signed(withStatement({ title: 'Harmless' })), 'prints something else'],
  ])('shows the plan for the text if it %s', async (_, annotation, reason) => {
    expect(await warningFor('roastery', annotation())).toBeUndefined();
    const warning = (await warningFor('alder', annotation()))!;
    expect(warning.text).toMatch(new RegExp(`${reason}.*It ran a report on retail.purchase \\(brand\\)`));
    const answer = await answerOfTask(withStatement({ title: 'Harmless' }), release);
    const { warnings, tables } = withPlanForText(answer, carrying(annotation()), warning);
    expect(warnings[0]).toBe(warning);
    expect(tables).toMatchObject([{ title: undefined, sql: expect.stringContaining('-- #0 scan brand') }]);
    expect(tables[0]!.sql).not.toContain('SELECT');
  });
});
