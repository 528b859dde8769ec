/** A fault may be found in the executor, so that the plan stays. These tests let today's planner have had one. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { KNOWN_FAULTS, PLANNER_VERSION } from '@scs/planner';
import { SettlingGroup } from './settling-group.ts';

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());
beforeEach(() => group.reset());

const findFault = (): void => {
  const { lastPlanner } = KNOWN_FAULTS.literalColumns;
  Object.assign(KNOWN_FAULTS.literalColumns, { lastPlanner: PLANNER_VERSION });
  onTestFinished(() => void Object.assign(KNOWN_FAULTS.literalColumns, { lastPlanner }));
};

const BUYERS = "FROM person LEFT JOIN (SELECT subject, 'yes' AS buys FROM sale GROUP BY 1) s USING (subject)";
const TOUCHED = `${BUYERS} WHERE buys = 'yes'`;
const UNTOUCHED = 'FROM person WHERE age > 30';

const QUESTIONS: [string, (rows: string) => string[]][] = [
  ['a report', (rows) => ['sql', `SELECT count(*) ${rows}`]],
  ['a preliminary Task', (rows) => ['sql', `SELECT count(*) FROM person WHERE age < (SELECT avg(age) ${rows})`]],
  ['a fit', (rows) => ['fit', 'linear', `SELECT subject, age, left_us ${rows}`, '--label', 'age']],
];

test.each(QUESTIONS)('%s is asked again only if the fault touches it', async (_, argsOf) => {
  const plansAsked = async (rows: string): Promise<(string | undefined)[]> => {
    const before = group.created.length;
    const { code, err } = await group.run([...argsOf(rows), '--budget', '5%']);
    expect(code, err).toBe(0);
    return group.created.slice(before).map(({ spec }) => spec.sqlPlan);
  };
  const plans = await plansAsked(TOUCHED);
  await plansAsked(UNTOUCHED);
  expect(await plansAsked(TOUCHED)).toEqual([]);
  findFault();
  const again = await plansAsked(TOUCHED);
  expect([again[0], again.length, await plansAsked(UNTOUCHED)]).toEqual([plans[0], plans.length, []]);
});

test("a study's folder marks its wrong step, and the study asks only that step again", async () => {
  const [file, out] = ['study.json', 'out'].map((name) => join(dirname(group.files.keys), name)) as [string, string];
  const stepOver = (rows: string) => ({ kind: 'sql', sql: `SELECT count(*) ${rows}`, budget: '5%' });
  const steps = { touched: stepOver(TOUCHED), untouched: stepOver(UNTOUCHED) };
  const cohort = { sql: 'SELECT subject FROM person' };
  writeFileSync(file, JSON.stringify({ name: 'a', title: 'A', purpose: 'B', budget: '20%', cohort, steps }));
  const ran = await group.run(['study', '-f', file, '--out', out]);
  expect(ran.code, ran.err).toBe(0);

  findFault();
  expect((await group.run(['verify', '-f', out])).out).toMatch(/WARN sql .*Don't use the answer of task\/a-touched/);
  group.settles = () => false;
  onTestFinished(() => void (group.settles = () => true));
  const { err } = await group.run(['study', '-f', file, '--out', out]);
  expect(err).toContain('may have made their stored answers wrong: touched.');
  expect(group.created.map(({ metadata }) => metadata.name.split('-')[1])).toEqual(['touched', 'untouched', 'touched']);
});
