import { expect, test } from 'vitest';
import { quoteLiteral } from '@scs/protocol/core';
import { guessSubjectKind, normalizeSubject } from '@scs/ingest';
import { hashOf, rolledBackTables, SUBJECT_KEY, type Rows } from '../../testing/subject-tables.ts';
import { accountsToErase } from '../personal-data/erase.ts';
import { factsAbout } from './consents.ts';
import { sameFormSql } from './name-forms.ts';
import { ANY_CASE, saveNaming } from './spellings.ts';
import { standingOf } from './standing.ts';
import { journalTwins } from './twin-search.ts';
import {
  hearersSql,
  keysOfName,
  NameKey,
  namesNearErased,
  namesOfErased,
  replayTwins,
  TwinsEntry,
  twinsOfAccount,
} from './twins.ts';

const { sql, insert, lines, addSubjects, addRecords, temporaryTables } = await rolledBackTables();
const search = () => journalTwins(sql, SUBJECT_KEY, { named: 'FROM subjects' });
const hearsAccountOne = (): Promise<boolean> => sql.hasRows(`${hearersSql('id = 2')} WHERE origin = 1`);
const SHA256 = Buffer.alloc(32, 0xfb);

test.each([
  'Pat.Lee+shop@GMAIL.com',
  'Pat.Lee+shop@Example.org',
  '+49 (0)30 123-4567',
  '+14155550132.0',
  `0x${'AB'.repeat(16)}`,
  `\\x${'ab'.repeat(20)}`,
  SHA256.toString('base64'),
  `${SHA256.toString('base64url')}=`,
  'C-0017',
])('the same form of %s is its normal form under its own kind', async (name) => {
  expect(await sql.texts(`SELECT ${sameFormSql('$name')}`, { name })).toEqual([
    normalizeSubject(name, { kind: guessSubjectKind(name) }),
  ]);
});

test.each([
  ['0042', '42', 'near'],
  ['42.0', '42', 'near'],
  ['C0017', 'c-0017', 'near'],
  ['006561234567', '+65 6123 4567', 'near'],
  ['a.b@x.org', 'ab@x.org', 'near'],
  ['İ@x.org', 'i@x.org', 'near'],
  ['AB'.repeat(12), 'ab'.repeat(12), 'near'],
  ['A@x.org', 'a@x.org', 'same'],
  ['a.nn+shop@gmail.com', 'Ann@gmail.com', 'same'],
  ['+65 6123 4567', '+6561234567', 'same'],
  [SHA256.toString('base64'), SHA256.toString('hex'), 'same'],
  ['420', '42', 'unrelated'],
  ['ann+shop@x.org', 'ann@x.org', 'unrelated'],
])('C4: %s and %s are %s', async (first, second, relation) => {
  await addSubjects([first, second]);
  await addRecords([2]);
  await search();
  const withoutRecords = await hearsAccountOne();
  await addRecords([1]);
  await search();
  const erased = await accountsToErase(sql, first, SUBJECT_KEY);
  expect([withoutRecords, await hearsAccountOne(), erased.map(({ id }) => id)]).toEqual([
    relation !== 'unrelated',
    relation === 'same',
    relation === 'same' ? [1n, 2n] : [1n],
  ]);
  expect(await temporaryTables()).toEqual([]);
});

const said = (...rows: string[]): Rows => ({ consents: rows.map((row) => `(${row})`).join() });
const NO = "1, 'marketing', false, 5";
const yes = (time: number, id = 2): string => `${id}, 'marketing', true, ${time}`;
const OWN: Rows = { own_revocations: "(1, 'marketing')" };
const ownGrant = (time: number): Rows => ({ own_grants: `(2, 'marketing', ${time})` });
const BASIS: Rows = { bases: "('shop', 'marketing', 'contract', 1, NULL)", covered: "(2, 'shop', 1)" };
const ERASED: Rows = { erasures: '(1, 1, 5, 0)' };

test.each<[string, string, Rows[]]>([
  ['revokes after her grant', 'revoked', [said(NO, yes(4))]],
  ['revokes at the time of her grant', 'revoked', [said(NO, yes(5))]],
  ['revokes before her grant', 'granted', [said(NO, yes(6))]],
  ['revokes another usage', 'granted', [said("1, 'training', false, 5", yes(4))]],
  ['revokes, and grants again', 'granted', [said(NO, yes(6, 1), yes(4))]],
  ['grants', 'undecided', [said(yes(4, 1))]],
  ['revokes herself before a grant in a file', 'revoked', [said(NO, yes(6)), OWN]],
  ['revokes herself after her own grant', 'revoked', [said(NO, yes(4), yes(6)), OWN, ownGrant(4)]],
  ['revokes herself before her own grant', 'granted', [said(NO, yes(6)), OWN, ownGrant(6)]],
  ['revokes what a basis covers', 'revoked', [said(NO), BASIS]],
  ['objects to another usage than the basis has', 'objected', [said("1, 'training', false, 5"), BASIS]],
  ['has a consent that ended', 'revoked', [said(yes(4)), { consent_ends: "(1, 'marketing', 3, 5)" }]],
  ['is erased under a basis', 'erased', [ERASED, BASIS]],
  ['is erased before a grant in a file', 'erased', [ERASED, said(yes(6))]],
  ['is erased before her own grant', 'granted', [ERASED, said(yes(6)), ownGrant(6)]],
])('C4: if a twin %s, her standing is %s', async (_, reason, known) => {
  await addSubjects(['0042', '42']);
  await addRecords([2]);
  for (const rows of known) await insert(rows);
  await search();
  expect(standingOf((await factsAbout(sql, 2n))('marketing')).reason).toBe(reason);
});

test.each([
  ['revoked', ['pat@x.org'], 'Pat@X.org', true],
  ['revoked', ['42'], '0042', true],
  ['revoked', ['AB1'], 'aB1', true],
  ['revoked', ['43'], '0042', false],
  ['erased', ['B.ea@gmail.com', 'bea@gmail.com'], 'Be.a+shop@gmail.com', true],
  ['erased', ['AB1', `${ANY_CASE}ab1`], 'a-b1', true],
  // An erased code that had records has only its own hash.
  ['erased', ['ab1'], 'AB1', false],
])('C4: format 10 has %s hashes of %j and no keys, and %s comes', async (did, forms, name, hears) => {
  await addSubjects([name], 2);
  await insert({ nameless: forms.map((form) => `(1, ${quoteLiteral(hashOf(form))})`).join() });
  await insert(did === 'erased' ? ERASED : said(NO));
  await search();
  expect(await hearsAccountOne()).toBe(hears);
});

test('C4: a national number that was erased without a kind reaches the full number under its calling code', async () => {
  await addSubjects(['030 1234567']);
  await insert(ERASED);
  await search();
  await insert({ nameless: "(1, '')" });
  await sql.run('DELETE FROM subjects');
  await saveNaming(sql, { kind: 'phone', countryCode: 49 });
  await addSubjects(['+49301234567'], 2);
  await search();
  expect(await lines(`FROM ${hearersSql('id = 2')}`)).toEqual(['2 1']);
});

test('C4: where codes are declared, two spellings of an address with records are two people', async () => {
  await saveNaming(sql, { kind: 'code', declaresCodes: true });
  await addSubjects(['A@x.org', 'a@x.org', 'b@x.org']);
  await addRecords([1, 2]);
  await search();
  expect([await twinsOfAccount(sql, 2n), await hearsAccountOne()]).toEqual([[1n], false]);
});

test('B8: the keys of a name never change, because they are stored and journaled', async () => {
  const keys = await keysOfName(sql, 'P.at@X.org', SUBJECT_KEY);
  expect(keys).toEqual([`=${hashOf('=p.at@x.org').slice(0, 16)}`, `~${hashOf('~patxorg').slice(0, 16)}`]);
  const malformed = [`x${keys[0]}`, `${keys[0]}0`, '=0'];
  expect([...keys, ...malformed].filter((key) => NameKey.safeParse(key).success)).toEqual(keys);
});

test("B8: a replay adds keys, and replaces what is known of a twin's records", async () => {
  const key = `~${'a1'.repeat(8)}`;
  await insert({ twins: '(12, true), (13, false), (14, true)' });
  await replayTwins(sql, TwinsEntry.parse({ table: 'twins', rows: '12 false,13 true' }));
  await replayTwins(sql, TwinsEntry.parse({ table: 'name_keys', rows: `12 ${key},14 ${key}` }));
  expect(await lines('FROM twins')).toEqual(['12 false', '13 true', '14 true']);
  expect(await lines('FROM name_keys')).toEqual([`12 ${key}`, `14 ${key}`]);
  for (const rows of ['x12 true', '12 truer'])
    await expect(replayTwins(sql, { table: 'twins', rows })).rejects.toThrow('malformed row');
});

test("C4: an erased person's other spellings are listed, until she grants under them", async () => {
  await addSubjects(['A@x.org', 'a@x.org', '0042', '42', '042']);
  await addRecords([4]);
  await search();
  const near = (subject: string) => namesNearErased(sql, { subject, subjectKey: SUBJECT_KEY });
  const listed = async () => [await namesOfErased(sql), await namesNearErased(sql)];
  expect(await listed()).toEqual([[], []]);
  await insert({ erasures: '(1, 1, 5, 0), (3, 2, 5, 0)' });
  expect([...(await listed()), await near('0042'), await near('A@x.org')]).toEqual([['a@x.org'], ['42'], ['42'], []]);
  await insert({ own_grants: "(2, 'marketing', 6), (4, 'marketing', 6)" });
  expect(await listed()).toEqual([[], []]);
});
