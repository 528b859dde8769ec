/** A manifest that leaves out its terms is signed as the command without those flags. */
import { afterAll, expect, test } from 'vitest';
import { canonicalSpec } from '@scs/client/submit';
import type { Task } from '@scs/protocol/resources';
import { aManifest, aSlot, SettlingGroup, TWO_SIDES, type Published } from './settling-group.ts';

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());
group.settles = ({ metadata }) => /-(bounds|\d)$/.test(metadata.name);

const COUNT = 'SELECT count(DISTINCT subject) FROM sale';
const SUM = 'SELECT kind, sum(cents) FROM sale GROUP BY 1';
const ROWS = 'SELECT subject, age, left_us FROM person';
const MATCHED =
  'SELECT email, email IN (SELECT email FROM contact) AS member, least(count(*), 12) AS x FROM sale GROUP BY 1';
const BUYERS = "SELECT subject FROM sale WHERE kind = 'tea'";
/** With a fixed budget, this count needs no earlier Task. */
const FIXED = { sql: COUNT, privacy: { budget: '1%' } };
const LONG = { ...aManifest({ sql: COUNT }).spec, coordination: undefined };

const termsOf = ({ spec }: Task) => ({ ...spec, authorization: undefined, deadlineSeconds: undefined });
const withManifest = (command: string, spec: object) =>
  group.run([command, '-f', '-'], { input: JSON.stringify({ ...aManifest({}), spec }) });
const submit = (spec: object, published?: Published) => {
  group.reset(published);
  return withManifest('submit', spec);
};

test.each<[string[], object, Published?]>([
  [['sql', COUNT], { sql: COUNT }],
  [['sql', SUM], { sql: SUM }],
  [['sql', SUM, '--budget', '2.5%'], { sql: SUM, privacy: { budget: '2.5%' } }],
  [
    ['sql', COUNT, '--quorum', '2', '--epsilon', '0.1'],
    { sql: COUNT, privacy: { epsilon: 0.1 }, coordination: { quorum: 2 } },
  ],
  [['fit', 'linear', ROWS, '--label', 'age'], { sql: ROWS, fit: { kind: 'linear', label: 'age' } }],
  [['fit', 'predictor', ROWS, '--label', 'left_us'], { sql: ROWS, fit: { kind: 'predictor', label: 'left_us' } }],
  [
    ['fit', 'logistic', MATCHED, '--label', 'member'],
    { sql: MATCHED, fit: { kind: 'logistic', label: 'member' } },
    TWO_SIDES,
  ],
  [['audience', BUYERS], { sql: BUYERS, audience: { expiresSeconds: 604_800 } }],
])('the short form of %j is signed as that command', async (command, spec, published) => {
  group.reset(published);
  expect((await group.run(command)).err).toContain('The test needs no result');
  const expected = group.created.map(termsOf);
  const { err } = await submit(spec, published);
  expect(group.created.map(termsOf), err).toEqual(expected);
});

test.each<[string, object]>([
  ['the long form', LONG],
  ['the long form without quotes', { ...LONG, maxFee: 80 }],
  ['a form that lacks one term', { ...LONG, usage: undefined }],
])('%s asks all Vaults by default', async (_, spec) => {
  await submit(spec);
  expect(group.created).toMatchObject([{ spec: { coordination: { quorum: 3 }, maxFee: '80', privacy: LONG.privacy } }]);
});

test('the short form asks a table that only one Vault has', async () => {
  group.reset({ slots: () => [aSlot('alder/shoppers')] });
  await withManifest('submit', FIXED);
  expect(group.created).toMatchObject([{ spec: { coordination: { quorum: 1 } } }]);
});

test('neither quotes nor a written default change what an id hashes', () => {
  const stored = { ...LONG, coordination: { quorum: 'all' } };
  const unquoted = { ...LONG, maxFee: 80, privacy: { ...LONG.privacy, epsilon: 0.3 } };
  for (const spec of [stored, LONG, { ...LONG, coordination: {} }, unquoted])
    expect(canonicalSpec(spec)).toEqual(stored);
  expect(canonicalSpec({ sql: COUNT, maxFee: 1e-7 })).toEqual({
    sql: COUNT,
    maxFee: '0.0000001',
    privacy: {},
    coordination: { quorum: 'all' },
  });
});

test('submit asks a scheduled question once, and says so', async () => {
  expect((await submit({ ...FIXED, schedule: '0 6 * * 1' })).err).toContain('spec.schedule is left out');
  expect(group.created.map(({ spec }) => 'schedule' in spec)).toEqual([false]);
});

test('resolve shows the price that becomes the fee limit', async () => {
  await submit(FIXED);
  expect((await withManifest('resolve', FIXED)).out).toContain(`${group.created[0]!.spec.maxFee} SYM`);
});

test.each<[object, string]>([
  ...[5, '5', '0%', '101%', '%'].map((budget): [object, string] => [{ privacy: { budget } }, 'such as 5%']),
  [{ privacy: { budget: '5%', epsilon: 0.1 } }, 'Remove one of them'],
  [{ privacy: { epsilon: 0.1234567 } }, 'six decimals'],
  [{ privacy: { epsilon: 0 } }, 'above zero'],
  [{ privacy: '5%' }, 'at privacy'],
  [{ budget: '5%' }, 'no field spec.budget'],
  [{ sqlPlan: '{}' }, 'Remove the plan'],
  [{ maxFee: -1 }, 'at maxFee'],
  [{ maxFee: 0.5 }, 'Raise spec.maxFee'],
])('%j is refused before anything is paid', async (fields, message) => {
  expect((await submit({ sql: SUM, ...fields })).err).toContain(message);
  expect(group.created).toEqual([]);
});
