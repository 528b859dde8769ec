/** Signs the fits, the audience and the lookalike of release 5's saved results again, today. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { noteOf } from '@scs/protocol/core';
import { lookalikeOf } from '@scs/client/fit';
import type { LookalikeDesign } from '@scs/planner/internal/formats/model-file.ts';
import { decodeSavedResult, type TaskProof } from '@scs/client/internal/result/proof.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import type { Presentation } from '@scs/planner/internal/formats/presentation.ts';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { PRESENTATION, presentationAnnotation } from '@scs/client/internal/task/annotation.ts';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { loadPostgres } from '@scs/client/postgres';
import { answerOfTask, presentationOfTask, releaseOf, withPlanForText } from '@scs/client/sql';
import { openProof } from '@scs/client/tasks';
import { decodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { partsOf, questionOf, standingOf } from '@scs/protocol/rules';
import { symphony } from '../testing/cli.ts';

(await loadPostgres()).query('SELECT 1');
const at = (name: string): string => join(import.meta.dirname, '../testing/format-5', name);
const { catalogue } = decodeGenesis(readFileSync(at('genesis.bin')));
const saved = async (name: string): Promise<TaskProof> => decodeSavedResult(await readSavedResult(at(`${name}.saved`)));

const sign = async (manifest: object): Promise<Task> => {
  const args = ['sign', '-f', '-', '--genesis', at('genesis.bin'), '--keys', at('keys')];
  const { code, out, err } = await symphony(args, { input: JSON.stringify(manifest) });
  expect(code, err).toBe(0);
  return parse(out) as Task;
};
const manifestOf = (spec: object): object => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'again', namespace: 'roastery' },
  spec,
});
const annotationOf = ({ metadata }: Task): unknown => JSON.parse(metadata.annotations![PRESENTATION]!);
const presentationIn = (task: Task): Promise<Presentation> => presentationOfTask(task, () => expect.unreachable());

const objectionTo = async (task: Task): Promise<string | undefined> => {
  const { problem, skipped } = await sqlCheck(task, catalogue);
  return problem ?? skipped;
};

/** As a Vault decides it, whose owners have approved the first Task. */
const standingAfter = (approved: Task, asked: Task): string => {
  const request = { ...questionOf(approved.spec, 'alder/patients'), parameters: [] };
  const approval = { ...request, state: 'approved', parts: partsOf(request) } as const;
  return standingOf(questionOf(asked.spec, 'alder/patients'), [approval], 0).state;
};

describe('a regression that was not planned before', () => {
  const signedWith = async (fit: object): Promise<Task> =>
    sign(manifestOf({ ...(await saved('fit-linear')).training!.parent.spec, sqlPlan: undefined, fit }));

  test('gets the weighted method, in its newest revision', async () => {
    const released = (await saved('fit-linear')).training!.parent.spec.fit;
    const weighted = await signedWith({ ...released, columns: undefined });
    expect(weighted.spec.fit).toEqual({ ...released, method: 'weighted', revision: 2 });
    expect(await objectionTo(weighted)).toBeUndefined();
  });
});

test.each([
  ['fit-linear', 'the unweighted regression is removed; leave out spec.fit.columns'],
  ['fit-logistic', 'the unweighted regression is removed; leave out spec.fit.columns'],
  ['fit-trees', 'fit trees is removed; use fit predictor'],
])('the manifest of the saved %s is not signed again', async (name, said) => {
  const { spec } = (await saved(name)).training!.parent;
  await expect(sign(manifestOf({ ...spec, sqlPlan: undefined }))).rejects.toThrow(said);
});

describe.each(['fit-survival', 'audience'])('%s', (name) => {
  let released: Task;
  let task: Task;
  beforeAll(async () => {
    const proof = await saved(name);
    released = proof.training?.parent ?? proof.task;
    task = await sign(manifestOf({ ...released.spec, sqlPlan: undefined }));
  });

  test('names its planner, in the format that release 5 reads', () => {
    expect(annotationOf(task)).toMatchObject({ format: 1, planner: PLANNER_VERSION });
  });

  test('has its text checked by verify', async () => {
    expect(await objectionTo(task)).toBeUndefined();
    const sql = task.spec.sql!.replace('study.patient', '(SELECT * FROM study.patient WHERE creatinine > 1) patient');
    const spec = { ...task.spec, sql };
    const seed = readFileSync(at('keys/actor.key'), 'utf8');
    const annotations = { [PRESENTATION]: presentationAnnotation(spec, await presentationIn(task), seed) };
    expect(await objectionTo({ ...task, metadata: { name, annotations }, spec })).toMatch(/other (rows|columns)/);
  });

  test('C5: is allowed by an approval from release 5', () => {
    expect(standingAfter(released, task)).toBe('approved');
  });
});

describe('a lookalike', () => {
  const sql = `SELECT email, email IN (SELECT email FROM club.member(vaults => 'cedar/members')) AS member,
    max(age) AS age, max(sex) AS sex FROM study.patient(vaults => 'alder/patients, birch/patients') GROUP BY email`;
  const design: LookalikeDesign = {
    label: 'member',
    terms: [
      { column: 'age', range: [18, 100] },
      { column: 'sex', value: 'M' },
    ],
  };
  let proof: TaskProof;
  let task: Task;
  beforeAll(async () => {
    proof = await saved('lookalike');
    const { privacy, maxFee } = proof.task.spec;
    const fit = { kind: 'logistic', label: 'member' };
    task = await sign(manifestOf({ class: 'train', usage: 'training', sql, fit, privacy, maxFee }));
  });
  const designOf = async (signed: Task) => (await presentationIn(signed)).statements[0]!.lookalike;

  test('has its design in its presentation, and not in its text', async () => {
    expect(annotationOf(task)).toMatchObject({ format: 5, planner: PLANNER_VERSION });
    expect(await designOf(task)).toEqual(design);
    expect(task.spec.sql).not.toContain('{');
    expect(await objectionTo(task)).toBeUndefined();
  });

  test("gives release 5's model from the same sums, unless a reader can't check it", async () => {
    const release = releaseOf(proof.task, await openProof(proof, at('keys')));
    const answer = await answerOfTask(await presentationIn(task), release);
    const model: unknown = JSON.parse(readFileSync(at('released/lookalike.model'), 'utf8'));
    expect(lookalikeOf(answer)?.statistics.model).toEqual(model);
    expect(
      lookalikeOf(withPlanForText(answer, task, noteOf('foreign-task', 'Another key signed this Task.'))),
    ).toBeUndefined();
  });

  test('C5: is allowed by an approval from release 5', () => {
    expect(standingAfter(proof.task, task)).toBe('approved');
  });

  test('keeps its design when it is signed again, unless its sums were edited', async () => {
    expect(await designOf(await sign({ ...task, spec: { ...task.spec, maxFee: '99' } }))).toEqual(design);
    const edited = { ...task.spec, sql: task.spec.sql!.replace("= 'M'", "= 'F'"), sqlPlan: undefined };
    expect(await designOf(await sign({ ...task, spec: edited }))).toBeUndefined();
  });

  test.each<[string, Partial<LookalikeDesign>]>([
    ['label', { label: 'died' }],
    ['order of terms', { terms: design.terms.toReversed() }],
  ])('fails verify if its design has another %s than its text', async (_, change) => {
    const presentation = await presentationIn(task);
    const statements = presentation.statements.map((one) => ({ ...one, lookalike: { ...design, ...change } }));
    const seed = readFileSync(at('keys/actor.key'), 'utf8');
    const annotations = { [PRESENTATION]: presentationAnnotation(task.spec, { ...presentation, statements }, seed) };
    expect(await objectionTo({ ...task, metadata: { name: 'again', annotations } })).toBe(
      'the presentation prints something else than the SQL text asks',
    );
  });
});
