/** Each front end that shows a stored answer says what is known of the imports since. */
import { afterAll, describe, expect, test } from 'vitest';
import { connect } from '@scs/client';
import { Session } from '@scs/client/sql';
import { settingsWith } from '@scs/client/testing/surroundings.ts';
import { answerView } from '@scs/console/internal/sql/sql-view.ts';
import { startServe } from './front-ends.ts';
import { CATALOGUE, SettlingGroup } from './settling-group.ts';

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const group = ending.use(await SettlingGroup.start());
const serve = await startServe(group, ending);

const sql = 'SELECT count(DISTINCT subject) FROM person';
const ASK = ['sql', sql, '--budget', '5%'];
const OUTDATED = /Vaults have imported records since task\/first was answered: alder\/shoppers/;
const UNKNOWN = /Later imports are unknown|not known whether the Vaults have imported records/;

const printed = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await group.run(args);
  expect(code, err).toBe(0);
  return out + err;
};
const library = () => connect({ ...group.files, onWarning: () => undefined });

const FRONT_ENDS: [string, () => Promise<unknown>][] = [
  ['sql', () => printed(...ASK)],
  ['result', () => printed('result', 'task/first')],
  ['result as CSV', () => printed('result', 'task/first', '-o', 'csv')],
  ['the library, asking', async () => (await (await library()).ask(sql, { budget: 5 })).allNotes],
  ['the library, opening', async () => (await (await library()).open('first')).allNotes],
  ['serve', () => serve({ kind: 'report', sql, epsilon: '', budget: '5%' })],
  [
    'the console',
    async () => answerView(await new Session(settingsWith(group.files)).open('first'), CATALOGUE, group.now()),
  ],
];

describe.each([
  [3, 3, 'nothing'],
  [3, 4, 'outdated'],
  [undefined, 4, 'unknown'],
  [undefined, undefined, 'unknown'],
])('an answer at the import count %s, shown at %s', (then, now, expected) => {
  test(`each front end says ${expected}, and pays nothing`, async () => {
    group.reset({ imports: then });
    expect(await printed(...ASK, '--name', 'first')).not.toMatch(/imports|imported/);
    group.published = { imports: now };
    for (const [name, show] of FRONT_ENDS) {
      const said = JSON.stringify(await show());
      expect([OUTDATED.test(said), UNKNOWN.test(said)], `${name}: ${said}`).toEqual([
        expected === 'outdated',
        expected === 'unknown',
      ]);
    }
    const { warnings } = await (await library()).ask(sql, { budget: 5 });
    expect(warnings.filter((text) => text.includes('imported'))).toHaveLength(expected === 'outdated' ? 1 : 0);
    expect(group.created).toHaveLength(1);
  });
});

test("the warning's advice gives an answer that is current", async () => {
  group.reset({ imports: 3 });
  await printed(...ASK, '--name', 'first');
  group.published = { imports: 4 };
  expect(await printed(...ASK)).toContain('--fresh asks again');
  await printed(...ASK, '--fresh');
  Object.assign(group.tasks.at(-1)!.status!.history![0]!, { height: 1000 });
  expect(await printed(...ASK)).not.toMatch(/imports|imported/);
});

test('a stored fit of an earlier release is not passed as current', async () => {
  group.reset({ imports: 4 });
  const fit = ['fit', 'linear', 'SELECT subject, age, left_us FROM person', '--label', 'age'];
  expect(await printed(...fit)).not.toMatch(UNKNOWN);
  expect(await printed(...fit)).toMatch(UNKNOWN);
});

test('a Task that is opened by its name gets no advice that only asking again takes', async () => {
  group.reset({ imports: 3 });
  await printed(...ASK, '--name', 'first');
  group.published = { imports: 4 };
  expect(await printed('result', 'task/first')).toContain('Its answer may be outdated.');
});

test('a new answer warns if it takes its subquery from an outdated one', async () => {
  const above = (condition: string) => ['sql', `${sql} WHERE ${condition} AND age > (SELECT avg(age) FROM person)`];
  group.reset({ imports: 3 });
  await printed(...above('left_us'));
  group.published = { imports: 4 };
  const said = await printed(...above('NOT left_us'));
  expect(said).toMatch(/imported records since task\/\S+-first was answered/);
  expect(said).toContain('was answered by 3 of 3 Vaults');
});
