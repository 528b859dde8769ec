import { expect, test } from 'vitest';
import { catalogue, postgres } from '@scs/planner/internal/testing/few-rows.ts';
import type { StatementRequest } from '@scs/protocol/rules';
import { plannedForApproval, reviewRequest, useOfRows } from './whole-plan.ts';

const COUNT = 'SELECT count(*) FROM sale';
const plannedOf = (text: string) => plannedForApproval({ text, name: 'it' }, {}, catalogue, postgres);

test.each([
  [`${COUNT} -- harmless`, true],
  [`${COUNT} WHERE paid`, false],
  ['SELECT sum(n) FROM sale', false],
  ['SELECT 1', false],
  ['SELECT (', false],
])('beside the plan of a count, an owner is shown %j: %s', async (sql, isShown) => {
  const request: Partial<StatementRequest> = {
    class: 'query',
    usage: 'analytics',
    partners: [],
    state: 'waiting',
    sql,
    sqlPlan: plannedOf(COUNT)!.sqlPlan,
  };
  const { statement, problem } = await reviewRequest(request as StatementRequest, catalogue);
  expect([statement, problem]).toEqual(isShown ? [COUNT, undefined] : [undefined, expect.any(String)]);
});

test('an approval begins with the question that must be answered first', () =>
  expect([COUNT, `${COUNT} WHERE n > (SELECT avg(n) FROM sale)`].map((text) => plannedOf(text)!.isPreliminary)).toEqual(
    [undefined, true],
  ));

test.each([
  ['avg(age)', true],
  ['sum(age)', false],
  ['avg(age), stddev(age)', false],
])('the approval of %s covers a histogram that sizes it: %s', (list, covers) =>
  expect(plannedOf(`SELECT ${list} FROM person`)!.sqlPlan.includes('"lengths"')).toBe(covers),
);

test.each([
  [{ expiresSeconds: 5400 }, / all .* 1\.5 h/],
  [{ expiresSeconds: 86_400, best: '0.125' }, / 12\.5% .* 24 h/],
])('the figures of the audience %j', (audience, figures) =>
  expect(useOfRows(JSON.stringify({ audience }))).toMatch(figures),
);

test.each([
  [{ kind: 'linear', label: 'y' }, /^a linear regression of y, and .* sums$/],
  [{ kind: 'trees', label: 'y' }, /^boosted trees of y/],
  [{ kind: 'logistic', formula: 'y ~ x', risks: 'x' }, /y ~ x, the risks with and without x, /],
  [{ kind: 'cox', time: 't', event: 'e' }, /^a Cox model of t until e/],
  [{ kind: 'survival', time: 't', event: 'e' }, /curves of t until e, /],
  [{ kind: 'survival', time: 't', event: 'e', by: 'g' }, /until e by g, /],
])('an owner reads what the fit %j releases', (fit, text) => expect(useOfRows(JSON.stringify({ fit }))).toMatch(text));
