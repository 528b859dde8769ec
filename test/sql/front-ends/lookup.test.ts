/** A stored answer is found without a scan of the namespace. What the lookup misses is still never paid twice. */
import { afterAll, beforeEach, expect, test } from 'vitest';
import { parse } from 'yaml';
import { aManifest, SettlingGroup } from './settling-group.ts';
import { signerSteps } from './signer-steps.ts';

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());
beforeEach(() => group.reset());

const COUNT = 'SELECT count(DISTINCT subject) FROM person';
const BUDGET = ['--budget', '5%'];

const ask = async (text: string, flags: readonly string[] = BUDGET) => {
  const [scans, created] = [group.scans, group.created.length];
  const { out, err, code } = await group.run(['sql', text, '-o', 'json', ...flags]);
  expect(code, err).toBe(0);
  const { statements, tasks } = JSON.parse(out);
  return {
    rows: statements.map(({ rows }: { rows: unknown }) => rows),
    answeredBy: (tasks as { name: string }[])
      .map(({ name }) => name)
      .filter((name) => /^(newer|sql-\w+(-site)?)$/.test(name))
      .toSorted(),
    hasScanned: group.scans > scans,
    hasPaid: group.created.length > created,
  };
};
const LOOKED_UP = { hasScanned: false, hasPaid: false };
const SCANNED = { hasScanned: true, hasPaid: false };

test.each<[string, string, string[]?]>([
  ['a count with the default target', COUNT, []],
  ['a sum with its bounds', 'SELECT kind, sum(cents) FROM sale GROUP BY 1'],
  ['two statements', `${COUNT}; SELECT avg(age) FROM person WHERE left_us`],
  ['free text', 'SELECT code, count(DISTINCT subject) FROM sale GROUP BY 1'],
  ['a subquery', `${COUNT} WHERE age > (SELECT avg(age) FROM person)`],
  ['each Vault', 'SELECT vault, count(DISTINCT subject) FROM person GROUP BY 1'],
])('the answer to %s is looked up, also after a scan has found it without labels', async (_, text, flags) => {
  const paid = await ask(text, flags);
  expect(await ask(text, flags)).toEqual({ ...paid, ...LOOKED_UP });
  for (const { metadata } of group.tasks) Object.assign(metadata, { labels: undefined });
  expect(await ask(text, flags)).toEqual({ ...paid, ...SCANNED });
  expect(await ask(text, flags)).toEqual({ ...paid, ...LOOKED_UP });
});

test('a cache that lags behind costs a scan, and no fee', async () => {
  const paid = await ask(COUNT);
  group.isCacheEmpty = true;
  expect(await ask(COUNT)).toEqual({ ...paid, ...SCANNED });
});

test('the newest answer is looked up, whatever its name and its other statements', async () => {
  await ask(COUNT);
  await ask(`SELECT avg(age) FROM person; ${COUNT}`, ['--budget', '20%', '--fresh', '--name', 'newer']);
  Object.assign(group.tasks.at(-1)!.status!.history![0]!, { height: 1000 });
  expect(await ask(COUNT)).toMatchObject({ answeredBy: ['newer'], ...LOOKED_UP });
});

test('`sign` and the signer give the labels of `sql`, and those of another plan go', async () => {
  await ask(COUNT);
  const { labels } = group.created[0]!.metadata;
  expect(Object.keys(labels!)).toHaveLength(1);
  const [step] = await signerSteps(group, { sql: COUNT });
  expect(JSON.parse(step!.unsent!).metadata.labels).toMatchObject(labels!);
  const exported = { name: 'asked', labels: { team: 'tea', 'answers.scp.symphony.foundation/0': '' } };
  const input = JSON.stringify({ ...aManifest({ sql: COUNT }), metadata: exported });
  const { out } = await group.run(['sign', '-f', '-'], { input });
  expect(parse(out).metadata.labels).toEqual({ team: 'tea', ...labels });
});
