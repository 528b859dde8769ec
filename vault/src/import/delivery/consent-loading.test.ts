/** Each staged decision is stored, or counted with the reason why it does nothing (rule C4). */
import { describe, expect, test } from 'vitest';
import type { StagedFile } from '@scs/ingest/staging';
import { addDomain } from '../../store/database/schema.ts';
import { CONSENTING } from '../../store/subjects/consents.ts';
import { saveNaming } from '../../store/subjects/spellings.ts';
import { journalTwins } from '../../store/subjects/twin-search.ts';
import { hashOf, rolledBackTables, SUBJECT_KEY } from '../../testing/subject-tables.ts';
import { loadConsents, loadRevocations } from './consents.ts';
import { identifyStaged } from './staged-people.ts';

const { sql, insert, lines, addSubjects, addRecords, temporaryTables } = await rolledBackTables();
const NOW = 100;
const FILE: Omit<StagedFile, 'rows'> = {
  subjects: 1,
  fields: [{ name: 'subject', from: 'who', kind: 'name', markers: [] }],
  tidied: false,
  hasTimesOfActs: true,
  computed: [],
  losses: [],
  reread: [],
  unread: [],
  notes: [],
  findings: [],
  absent: [],
  fitted: new Map(),
  producer: undefined,
  local: [],
};
const yes = (name: string, time = 5, usage = 'marketing'): string => `'${name}', '${usage}', 'granted', ${time}`;
const no = (name: string, time = 5, usage = 'marketing'): string => `'${name}', '${usage}', 'revoked', ${time}`;

const aStep = async (rows: readonly string[], file: Partial<StagedFile> = {}) => {
  await sql.run(
    `CREATE TEMP TABLE checked AS SELECT * REPLACE (epoch_ms(time) AS time)
       FROM (VALUES ${rows.map((row, i) => `(${i + 1}, ${row})`).join()}) t(number, subject, usage, state, time);
     CREATE TEMP VIEW staged AS FROM checked`,
  );
  const staged = await identifyStaged(sql, { ...FILE, ...file, rows: BigInt(rows.length) }, SUBJECT_KEY);
  const step = { sql, staged, subjectKey: SUBJECT_KEY, id: 1n, seen: { domain: '', digest: '' }, again: false };
  return { ...step, lastAccount: 0n, progress: () => undefined };
};
const load = async (...rows: string[]) => {
  const loaded = await loadConsents(await aStep(rows), NOW);
  await journalTwins(sql, SUBJECT_KEY, { named: 'FROM subjects' });
  return { ...loaded, notes: [...loaded.notes, ...(await loaded.laterNotes!())] };
};
const addCustomers = async (...names: string[]): Promise<void> => {
  await addSubjects(names);
  await addRecords(names.map((_, i) => i + 1));
};
/** The journal gets the rows of `entries`. */
const added = () => lines('SELECT subject, usage, granted, time FROM entries JOIN subjects USING (id)');
const consenting = () => lines(`SELECT subject FROM ${CONSENTING} JOIN subjects USING (id)`, { usage: 'marketing' });
const like = (...patterns: RegExp[]): unknown[] =>
  patterns.map((pattern): unknown => expect.objectContaining({ text: expect.stringMatching(pattern) as unknown }));

test('a row repeats a stored one only if subject, usage, state and time are the same', async () => {
  await addCustomers('ann', 'bob');
  await insert({ consents: "(1, 'marketing', true, 5)" });
  const loaded = await load(yes('ann'), yes('bob'), yes('ann', 5, 'training'), no('ann'), yes('ann', 4));
  expect(loaded).toMatchObject({ rows: 4n, duplicates: 1n, unmatched: [], notes: [] });
  expect(await consenting()).toEqual(['bob']);
  expect(await temporaryTables()).toEqual(['checked', 'entries', 'people']);
});

test('a revocation that is dated now is a repeat if the last decision revokes', async () => {
  await addCustomers('ann', 'bob', 'cem', 'dan');
  await insert({ consents: "SELECT unnest([1, 2, 3]), 'marketing', false, 5" });
  const ann = [no('ann'), no('ann', 6), no('ann', NOW), no('ann', NOW, 'training')];
  const loaded = await load(...ann, yes('bob', 6), no('bob', NOW), yes('cem', NOW), no('dan', NOW));
  expect(loaded.duplicates).toBe(2n);
  expect(await added()).toEqual([
    'ann marketing false 6',
    'ann training false 100',
    'bob marketing false 100',
    'bob marketing true 6',
    'cem marketing true 100',
    'dan marketing false 100',
  ]);
});

test.each([
  [yes('ann', 50), false, false],
  [yes('ann', 51), true, true],
  [no('ann', 50), false, false],
  [no('ann', 51), true, false],
  [no('ann', NOW), true, false],
  [yes('ann', NOW), true, true],
])('after an erasure at 50, the row %s is stored: %s, with the name: %s', async (row, isStored, isNamed) => {
  await addCustomers('bob');
  const account = `(2, '${hashOf('ann')}')`;
  await insert({ accounts: account, nameless: account, erasures: '(2, 1, 10, 0), (2, 2, 50, 0)' });
  expect(await load(yes('bob'), row)).toMatchObject(
    isStored
      ? { rows: 2n, unmatched: [] }
      : { rows: 1n, unmatched: [{ column: 'time', reason: 'Erased', rows: '1', firstRow: '2' }] },
  );
  expect(await lines('SELECT subject FROM subjects')).toEqual(isNamed ? ['ann', 'bob'] : ['bob']);
});

test('an erased subject who grants and revokes without a time in one file stays out', async () => {
  await insert({ accounts: `(1, '${hashOf('ann')}')`, nameless: 'FROM accounts', erasures: '(1, 1, 50, 0)' });
  await load(yes('ann', 60), no('ann', NOW));
  expect(await consenting()).toEqual([]);
});

test('while a refused file may bring grants, no undated revocation is dropped, and no erased name returns', async () => {
  await addCustomers('bob');
  const account = `(2, '${hashOf('ann')}')`;
  await insert({
    accounts: account,
    nameless: account,
    erasures: '(2, 1, 50, 0)',
    consents: "(1, 'marketing', false, 5)",
    refused_deliveries: "('r1', 'crm', 'a.csv', 70, 'due', '')",
  });
  await load(no('ann', NOW), no('bob', NOW));
  expect(await lines(`SELECT id FROM consents WHERE time = ${NOW}`)).toEqual(['1', '2']);
  expect(await lines('SELECT subject FROM subjects')).toEqual(['bob']);
});

test('a subject who has returned can revoke without a time', async () => {
  await addCustomers('ann');
  await insert({ erasures: '(1, 1, 50, 0)', consents: "(1, 'marketing', true, 60)" });
  await load(no('ann', NOW));
  expect(await consenting()).toEqual([]);
});

test("a subject's own revocation keeps out their grants of that usage, and nothing else", async () => {
  await addCustomers('ann', 'bob');
  await insert({ own_revocations: "(1, 'marketing')" });
  const { unmatched } = await load(no('ann'), yes('ann', 9), yes('ann', 5, 'training'), yes('bob'));
  expect(unmatched).toEqual([{ column: 'state', reason: 'RevokedBySubject', rows: '1', firstRow: '2' }]);
  expect(await added()).toEqual(['ann marketing false 5', 'ann training true 5', 'bob marketing true 5']);
});

test('a revocation without records is stored under its own name, and a note says that it reaches a twin', async () => {
  await addCustomers('42', '7');
  await insert({ consents: "SELECT id, 'marketing', true, 1 FROM subjects" });
  const { notes } = await load(no('7', 0), no('0042'));
  expect([await added(), await consenting()]).toEqual([['0042 marketing false 5', '7 marketing false 0'], ['7']]);
  expect(notes.at(-1)?.text).toMatch(/^1 revocation, in row 2, .* applies to a subject with a near spelling/);
});

test('a revocation without a time is no repeat if a twin has granted since', async () => {
  await addCustomers('42');
  await load(no('0042'), yes('42', 6));
  await sql.run('DROP VIEW staged; DROP TABLE checked');
  await load(no('0042', NOW));
  expect(await consenting()).toEqual([]);
});

test('a revocation that may mean either of two codes reaches both', async () => {
  await addCustomers('xy', 'XY');
  await insert({ consents: "SELECT id, 'marketing', true, 1 FROM subjects" });
  await load(no('Xy'));
  expect(await consenting()).toEqual([]);
});

test('a Vault of addresses keeps apart two mailboxes that SQL would fold', async () => {
  await saveNaming(sql, { kind: 'email' });
  await addCustomers('i@x.org');
  await load(no('İ@x.org'));
  expect(await added()).toEqual(['İ@x.org marketing false 5']);
});

test("a grant that arrives after a twin's later revocation does not count", async () => {
  await addCustomers('ann@x.org', 'Ann@x.org');
  await insert({ consents: "(2, 'marketing', false, 9)" });
  await load(yes('ann@x.org'));
  expect([await added(), await consenting()]).toEqual([['ann@x.org marketing true 5'], []]);
});

test.each(['guest', '+1 555 0132'])('a Vault of phone numbers counts the lost revocations of %s', async (name) => {
  await saveNaming(sql, { kind: 'phone' });
  await addCustomers('+14155550132');
  expect(await load(no('+14155550132'), yes(name), no(name), no(name, 6))).toMatchObject({
    rows: 1n,
    notes: like(/^2 revocations, first row 3, are left out/),
  });
});

test('a revocation is overruled only by a later grant of its subject and usage', async () => {
  await addCustomers('ann', 'bob');
  const { notes } = await load(no('bob'), no('ann', 5, 'training'), no('ann'), yes('ann', 6));
  expect(notes).toEqual(like(/^1 revocation, in row 3, has no effect, .* a later time/));
});

test('subjects without a record in any table are counted, and so are their revocations', async () => {
  await addCustomers('ann');
  await addSubjects(['bob'], 2);
  await addDomain(sql, 'visits', []);
  await insert({ '"records/visits" (subject, producer)': '(2, 1)' });
  const { notes } = await load(no('ann'), yes('bob'), yes('cem'), yes('cem '), no('dan'));
  expect(notes).toEqual(like(/^2 of 4 subjects have no records/, /^1 revocation, in row 5, names a subject without/));
});

test.each([
  ['417.0', '00417', /^1 subject .* export the names as the records have them/],
  ['C-7', 'c7', /^1 subject .* export the names as the records have them/],
  ['A.nn@gmail.com', 'ann@gmail.com', /^1 subject .* spec.subjects to \{ kind: email \}/],
])('a grant of %s beside the records of %s gets advice', async (written, known, advice) => {
  await addCustomers(known);
  expect((await load(yes(written))).notes).toEqual(like(advice));
});

test('notes count the revocations that reach twins apart from those that reach nobody', async () => {
  await addCustomers('42', '7');
  const { notes } = await load(no('0042'), no('07'), no('dan'), no('eve'));
  expect(notes.map(({ code, text }) => `${code}: ${text}`)).toEqual([
    'subjects-without-records: 2 of 4 subjects have no records here, so their consents match nobody yet',
    'revocations-of-strangers: 2 revocations, first row 3, name subjects without records here; they are kept, but stop nobody whose records have another name',
    'revocations-of-twins: 2 revocations, first row 1, name subjects without records here, and apply to subjects with near spellings of those names',
  ]);
  expect(await temporaryTables()).toEqual(['checked', 'entries', 'people']);
});

test.each<[Partial<StagedFile>, bigint]>([
  [{ hasTimesOfActs: false }, 0n],
  [{ datedByFile: "(SELECT 1 AS number, 'marketing' AS usage)" }, 0n],
  [{ datedByFile: "(SELECT 2 AS number, 'marketing' AS usage)" }, 1n],
])('only the time of her own act brings an erased person back: %j', async (file, rows) => {
  await insert({ accounts: `(1, '${hashOf('ann')}')`, nameless: 'FROM accounts', erasures: '(1, 1, 50, 0)' });
  expect(await loadConsents(await aStep([yes('ann', 60)], file), NOW)).toMatchObject({ rows });
});

describe('a file with ends', () => {
  /** Ann's end moves from 200 to 300, Bob's row has only an end, Cem's repeats one that has passed, and Dan revokes. */
  const aStepWithEnds = async () => {
    await addCustomers('ann', 'bob', 'cem', 'dan');
    await insert({ consent_ends: "(1, 'marketing', 5, 200), (3, 'marketing', 5, 50)" });
    const ends = `(SELECT *, 'marketing' AS usage FROM (VALUES (1, 300, false, NULL), (2, 400, true, NULL), (3, NULL, false, 5), (4, NULL, false, NULL))
      t(number, ends, is_only_end, ended_since))`;
    return aStep([yes('ann'), no('bob', NOW), no('cem', 50), no('dan', 60)], { ends });
  };
  const storedEnds = () => lines('SELECT id, since, ends FROM consent_ends');

  test('stores and journals them, and revokes for none of them', async () => {
    const loaded = await loadConsents(await aStepWithEnds(), NOW);
    expect(loaded).toMatchObject({ rows: 2n, duplicates: 1n });
    expect(await added()).toEqual(['ann marketing true 5', 'dan marketing false 60']);
    expect(await storedEnds()).toEqual(['1 5 300', '2 400 400', '3 5 50']);
    expect(await Array.fromAsync(loaded.journaled)).toMatchObject([
      { packed: [{ granted: false }, { granted: true }] },
      { ends: expect.stringContaining('1 marketing 5 300') as unknown },
    ]);
  });

  test('that is refused stores its revocations and new ends, and extends none', async () => {
    const loaded = await loadRevocations(await aStepWithEnds(), NOW);
    expect(loaded).toMatchObject({ rows: 2n, duplicates: 1n, notes: like(/^the file is refused, but 2 revocations/) });
    expect(await added()).toEqual(['dan marketing false 60']);
    expect(await storedEnds()).toEqual(['1 5 200', '2 400 400', '3 5 50']);
    expect((await Array.fromAsync(loaded.journaled)).at(-1)).toMatchObject({ ends: '2 marketing 400 400' });
  });
});

test.each([
  [[yes('ann')], 0n, []],
  [[no('ann'), no('ann', NOW)], 1n, [{ code: 'only-revocations-stored' }]],
])('a refused file with %j has %s repeats, and the notes %j', async (rows, duplicates, notes) => {
  await addCustomers('ann');
  await insert({ consents: "(1, 'marketing', false, 5)" });
  expect(await loadRevocations(await aStep(rows), NOW)).toMatchObject({ rows: duplicates, duplicates, notes });
});
