/** Keys that nobody listed are found by `ask`, over the real executor and noise (docs/design/plans.md, "Free text"). */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rhoFor, textsOf } from '@scs/protocol/core';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { presentationOf } from '@scs/client/internal/sql/asking/present.ts';
import { foundKeysIn } from '@scs/planner/internal/formats/found-keys.ts';
import { withKeysOf } from '@scs/planner/internal/assemble/key-searches.ts';
import { planMismatch } from '@scs/planner/internal/assemble/plan-mismatch.ts';
import type { PlannedStatement } from '@scs/planner/internal/model.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { answerOfTask } from '@scs/client/internal/sql/task-answer.ts';
import type { StatementResult } from '@scs/client/sql';
import type { LocalGroup, LocalRunner } from '@scs/trial';
import { catalogue, groupOf, snapshotOf } from './diagnoses.ts';
import { diagnosesOf } from './people.ts';

const RHO = 0.5;
const TOP = 'SELECT code, count(DISTINCT subject) FROM diagnosis GROUP BY 1 ORDER BY 2 DESC LIMIT 5';
const ending = new DisposableStack();
let postgres: Postgres;
let names: LocalGroup;
beforeAll(async () => {
  postgres = await loadPostgres();
  names = groupOf(ending.use(await diagnosesOf({ people: 6000, codes: 200, spelling: 'names' })));
});
afterAll(() => ending.dispose());

const reportOf = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);
const prepared = (text: string, group: LocalGroup, runner: LocalRunner, fresh = false) =>
  prepare(reportOf(text), { rho: RHO, maxRho: RHO, fresh }, group.settingOf(reportOf(text)), runner);
const asked = async (text: string, group = names, runner = group.runner({ seed: 1, noise: 'normal' })) =>
  ask(await prepared(text, group, runner), runner, postgres);
const keysOf = ({ rows }: StatementResult) => rows.map(([key]) => key!.text);
const totalOf = (requests: readonly { epsilon: bigint }[]) =>
  requests.reduce((sum, one) => sum + rhoFor(one.epsilon), 0);

test('the commonest long and non-ASCII keys are found within the quote, are kept, and verify', async () => {
  const runner = names.runner({ seed: 1, noise: 'normal' });
  const quoted = plannedRequests(await prepared(TOP, names, runner));
  const answer = await asked(TOP, names, runner);
  const [truth] = await names.truth(reportOf(TOP), postgres);
  expect(keysOf(truth!)).toContain('急性気管支炎 2 (disorder)');
  expect(keysOf(answer.statements[0]!.result)).toEqual(keysOf(truth!));
  expect(keysOf(truth!).indexOf('(other)')).toBe(5);
  expect(textsOf(answer.tables[0]!.notes).join()).toMatch(/A private search chose 5 values/);
  for (const requests of [quoted, runner.requests, answer.tasks])
    expect(requests.map(({ purpose }) => purpose)).toEqual(['keys', 'keys', 'bounds', 'answer']);
  expect(totalOf(runner.requests)).toBeLessThanOrEqual(totalOf(quoted) + 1e-5);
  expect(totalOf(quoted)).toBeLessThanOrEqual(RHO);

  for (const { plan, text, presentation } of runner.requests) {
    expect(planMismatch(encodeSqlPlan(plan), reportOf(text), tablesOf(catalogue))).toBeUndefined();
    expect(presentationOf(withKeysOf(reportOf(text), plan).statements, plan)).toEqual(presentation);
    expect(
      planMismatch(encodeSqlPlan(plan), reportOf(TOP.replace('code', 'cause')), tablesOf(catalogue)),
    ).toBeDefined();
  }
  const later = await answerOfTask(runner.requests.at(-1)!.presentation, answer.paid.at(-1)!);
  expect(later.statements[0]!.result.rows).toEqual(answer.statements[0]!.result.rows);
  expect(later.tables[0]!.notes).toEqual(answer.tables[0]!.notes);

  expect((await asked(TOP, names, runner)).paid).toEqual([]);
  const byWard = await asked('SELECT code, ward, count(*) FROM diagnosis GROUP BY 1, 2', names, runner);
  expect(byWard.tasks.map(({ purpose }) => purpose)).toEqual(['bounds', 'answer']);
  expect(keysOf(byWard.statements[0]!.result).filter((key) => key === '(other)')).toHaveLength(2);
  expect(plannedRequests(await prepared(TOP, names, runner, true))).toHaveLength(4);
});

test('the row of all others comes last, and makes the total whole', async () => {
  const sql = `SELECT code, count(*) FROM diagnosis GROUP BY 1 ORDER BY 2 DESC;
    SELECT left(code, 2), count(*) FROM diagnosis GROUP BY 1 ORDER BY 1`;
  const answer = await asked(sql);
  const truths = await names.truth(reportOf(sql), postgres, answer);
  const [codes, initials] = answer.statements.map(({ result }) => keysOf(result));
  expect(codes!.at(-1)).toBe('(other)');
  expect(new Set(keysOf(truths[0]!))).toEqual(new Set(codes));
  expect(truths[0]!.rows.reduce((sum, [, count]) => sum + Number(count!.text), 0)).toBe(23_997);
  expect(initials).toEqual(['Ch', 'Di', 'Es', '急性']);
});

test('a top list leaves nobody out, also beside a longer table of the same text', async () => {
  const codes = Object.entries({ a: 900, b: 600, c: 300, d: 200 });
  using snapshot = await snapshotOf([
    ...codes.flatMap(([code, people]) => Array.from({ length: people }, (_, i) => ({ subject: `s${i}`, code }))),
    ...Array.from({ length: 700 }, (_, i) => ({ subject: `n${i}`, cause: 'unknown' })),
  ]);
  const group = groupOf(snapshot);
  const sql = `${TOP.replace('LIMIT 5', 'LIMIT 2')}; ${TOP} OFFSET 1`;
  const runner = group.runner({ seed: 1, noise: 'normal' });
  const answer = await asked(sql, group, runner);
  const [truth] = await group.truth(reportOf(sql), postgres, answer);
  expect(truth!.rows.flat().map(({ text }) => text)).toEqual(['a', '900', null, '700', 'b', '600', '(other)', '300']);
  expect(answer.statements.map(({ result }) => keysOf(result))).toEqual([keysOf(truth!), [null, 'b', 'c', 'd']]);
  expect(textsOf(answer.tables[1]!.notes).join()).toMatch(/A private search found 4 .* without the LIMIT/);
  for (const { plan, text } of runner.requests)
    expect(planMismatch(encodeSqlPlan(plan), reportOf(text), tablesOf(catalogue))).toBeUndefined();
});

const BY_CODE = 'FROM diagnosis GROUP BY code';
test.each([
  [5, `SELECT code, count(*) AS n ${BY_CODE} ORDER BY n DESC, code LIMIT 5`],
  [1, `SELECT d.code FROM diagnosis d GROUP BY code ORDER BY count(DISTINCT subject) DESC FETCH FIRST ROW ONLY`],
  [100, `SELECT code, count(*) ${BY_CODE} ORDER BY 2 LIMIT 5`],
  [100, `SELECT code, count(*) ${BY_CODE} ORDER BY 1 DESC LIMIT 5`],
  [100, `SELECT code, count(*) ${BY_CODE} ORDER BY 2 DESC LIMIT 0`],
  [100, `${TOP} OFFSET 0`],
  [100, `SELECT code, count(*) ${BY_CODE} ORDER BY 2 DESC LIMIT 1000`],
  [100, `SELECT code, count(*) ${BY_CODE} ORDER BY 2 DESC FETCH FIRST 5 ROWS WITH TIES`],
  [100, `SELECT code, count(*) ${BY_CODE} HAVING code <> '(other)' ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT code, count(*) FILTER (WHERE ward = 'east') ${BY_CODE} ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT code, count(cause) ${BY_CODE} ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT code, count(*), sum(count(*)) OVER () ${BY_CODE} ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT count(*) ${BY_CODE} ORDER BY 1 DESC LIMIT 5`],
  [100, `SELECT code, count(*) ${BY_CODE}, ward ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT code, count(*) FROM diagnosis GROUP BY ROLLUP (code) ORDER BY 2 DESC LIMIT 5`],
  [100, `SELECT sum(count) FROM (${TOP}) top`],
])('there is room for %i keys in %s', (room, sql) => {
  const [{ aggregates, postProcessing }] = reportOf(sql).statements as [PlannedStatement];
  expect(foundKeysIn(aggregates[0]!.dimensions[0]!)!.keys).toHaveLength(room);
  expect(/LIMIT|FETCH/.test(postProcessing.sql)).toBe(room === 100);
});

test('equally common keys are all found, though some share a bucket', async () => {
  using snapshot = await diagnosesOf({ people: 6000, codes: 40, spelling: 'codes', isEven: true });
  const { statements } = await asked('SELECT code, count(*) FROM diagnosis GROUP BY 1', groupOf(snapshot));
  expect(keysOf(statements[0]!.result)).toHaveLength(40);
});

test('the empty text is a key, and neither one person nor noise makes one', async () => {
  const ann = Array.from({ length: 2000 }, () => ({ subject: 'ann', code: 'Ann has this' }));
  using alone = await snapshotOf([
    ...ann,
    ...Array.from({ length: 300 }, (_, i) => ({ subject: `s${i}`, code: `c${i}`, cause: '' })),
  ]);
  const group = groupOf(alone);
  for (const seed of [1, 2, 3]) {
    const answer = await asked(TOP, group, group.runner({ seed, noise: 'normal' }));
    expect(keysOf(answer.statements[0]!.result)).toEqual(['(other)']);
    expect(answer.tasks.filter(({ purpose }) => purpose === 'keys')).toHaveLength(1);
  }
  expect(keysOf((await asked(TOP.replace('code', 'cause'), group)).statements[0]!.result)).toEqual(['']);
});
