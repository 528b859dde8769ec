import { expect, test } from 'vitest';
import { rolledBackTables, SUBJECT_KEY } from '../../testing/subject-tables.ts';
import { saveNaming } from './spellings.ts';
import { accountsReachedBy, findCarriedRevocations } from './twins.ts';

const { sql, insert, lines, addSubjects, addRecords, temporaryTables } = await rolledBackTables();

test.each([
  ['revocation', 'xy', [], [1n, 2n]],
  ['revocation', 'xy', [2], [1n, 2n]],
  ['revocation', 'xy', [1], [1n]],
  ['revocation', 'Xy', [1, 2], [1n, 2n]],
  ['revocation', 'A@x.org', [3, 4], [4n, 3n]],
  ['revocation', 'z', [], []],
  ['erasure', 'xy', [], [1n]],
  ['erasure', 'Xy', [], []],
  ['erasure', 'a@x.org', [3, 4], [3n, 4n]],
] as const)('C4: the %s of %s, where %j have records', async (act, name, stocked, reached) => {
  await addSubjects(['xy', 'XY', 'a@x.org', 'A@x.org']);
  await addRecords(stocked);
  expect((await accountsReachedBy(sql, name, act, SUBJECT_KEY)).map(({ id }) => id)).toEqual(reached);
});

const carried = async (consents: string): Promise<readonly string[]> => {
  await insert({ consents: `(1, 'marketing', false, 5), ${consents}` });
  await findCarriedRevocations(sql, SUBJECT_KEY, 'subjects');
  return lines('FROM carried');
};
const GRANT = "(2, 'marketing', true, 4)";
const CARRIED = ['2 marketing false 5 1'];

test.each([
  ['an older grant', GRANT, CARRIED],
  ['a grant of the same time', "(2, 'marketing', true, 5)", CARRIED],
  ['a newer grant', `${GRANT}, (2, 'marketing', true, 6)`, []],
  ['a grant of another usage', "(2, 'training', true, 4)", []],
  ['a revoked grant', `${GRANT}, (2, 'marketing', false, 4)`, []],
  ['a change of mind', `${GRANT}, (1, 'marketing', true, 6)`, []],
  ["a third twin's revocation", `${GRANT}, (3, 'marketing', false, 7)`, ['2 marketing false 7 3']],
])("C4: a twin's revocation and %s", async (_, consents, expected) => {
  await addSubjects(['xy', 'XY', 'Xy']);
  expect(await carried(consents)).toEqual(expected);
  expect(await temporaryTables()).toEqual(['carried']);
});

test.each([
  ['code', ['xy', 'XY'], [2], CARRIED],
  ['code', ['xy', 'XY'], [1], []],
  ['code', ['xy', 'xz'], [], []],
  ['code', ['xy', 'xy '], [1, 2], CARRIED],
  ['code', ['a@x.org', 'A@x.org'], [1, 2], CARRIED],
  ['code', ['AB'.repeat(16), 'ab'.repeat(16)], [1, 2], CARRIED],
  ['code', ['AB'.repeat(12), 'ab'.repeat(12)], [1, 2], []],
  ['email', ['xy', 'XY'], [], []],
  ['email', ['a@x.org ', 'a@x.org'], [1, 2], CARRIED],
] as const)(
  'C4: under the kind %s, the first of %j revokes, and %j have records',
  async (kind, names, stocked, expected) => {
    await saveNaming(sql, { kind });
    await addSubjects(names);
    await addRecords(stocked);
    await insert({ spellings: "SELECT id, subject, trim(subject), false FROM subjects WHERE subject LIKE '% '" });
    expect(await carried(GRANT)).toEqual(expected);
  },
);
