/** A larger budget buys only the difference, through the plugin and a cluster's Tasks. */
import { afterAll, expect, test } from 'vitest';
import { startServe } from './front-ends.ts';
import { SettlingGroup } from './settling-group.ts';

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const group = ending.use(await SettlingGroup.start());
const serve = await startServe(group, ending);

const sql = 'SELECT count(DISTINCT subject) FROM person';
const COMBINED = 'The numbers combine task/second and task/first, which took 5% of';

const printed = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await group.run(args);
  expect(code, err).toBe(0);
  return out + err;
};
const ask = (budget: string, ...more: string[]): Promise<string> => printed('sql', sql, '--budget', budget, ...more);

const askTwice = async (): Promise<string> => {
  group.reset({ imports: 3 });
  await ask('2%', '--name', 'first');
  expect(await ask('5%', '--explain')).toMatch(/budget +3% of/);
  const said = await ask('5%', '--name', 'second');
  Object.assign(group.tasks.at(-1)!.status!.history![0]!, { height: 1000 });
  return said;
};

test('the combined answer is found again by a lookup, for each budget up to its own', async () => {
  expect(await askTwice()).toContain(COMBINED);
  const { scans } = group;
  for (const budget of ['5%', '2%']) expect(await ask(budget)).toContain(COMBINED);
  expect(await ask('5%', '--explain')).toContain('stored in task/second and task/first');
  await serve({ kind: 'report', sql, epsilon: '', budget: '5%' });
  expect([group.created.length, group.scans]).toEqual([2, scans]);
});

test('only the later Task says that its own result is a part', async () => {
  await askTwice();
  expect(await printed('result', 'task/second')).toContain('bought only the difference to task/first');
  expect(await printed('result', 'task/first')).not.toContain('difference');
});

test('after an import, it warns once and stays free, and more budget buys a whole answer', async () => {
  await askTwice();
  group.published = { imports: 4 };
  const said = await ask('5%');
  expect(said).toContain(COMBINED);
  expect(said.match(/imported records since/g)).toHaveLength(1);
  expect(await ask('9%', '--explain')).toMatch(/budget +9% of/);
});

test('a fresh answer is not mixed with the earlier ones later', async () => {
  await askTwice();
  await ask('5%', '--fresh');
  Object.assign(group.tasks.at(-1)!.status!.history![0]!, { height: 2000 });
  expect(await ask('5%')).not.toContain('combine');
});
