import { beforeEach, expect, test } from 'vitest';
import { DOMAIN } from '../../testing/a-store.ts';
import { committedTables, RECORDS } from '../../testing/subject-tables.ts';
import { keyHashSql, shortHashSql } from '../imports/record-keys.ts';
import { hashedPurchase, purchaseOf } from '../receipts/purchases.ts';
import { dropDocument } from './document-rows.ts';
import {
  addDocument,
  documentHash,
  listDocuments,
  openDocument,
  removeDocument,
  sealDocument,
  wasWithdrawn,
  type NewDocument,
} from './documents.ts';

const PARSED = '"records/retail.receipt"';
const EMPTIED = [RECORDS, PARSED, 'documents', 'receipts', 'parse_tasks', 'journal', 'erasures'];
const { store, sql, insert, lines, addSubjects, journaled } = await committedTables(EMPTIED, {
  domains: [DOMAIN, 'retail.receipt'],
});
beforeEach(() => addSubjects(['ann', 'bob']));

const PDF = { name: 'a.pdf', content: Buffer.from('a'), time: 5 };
const OTHER = { name: 'b.pdf', content: Buffer.from('b'), time: 4 };
const document = documentHash(store, PDF.content);
const add = (subject: string, more: Partial<NewDocument> = {}) => addDocument(store, { subject, ...PDF, ...more });
const documents = (subject: number, count: number): string =>
  `SELECT ${subject}, 'd' || i, i, '', NULL, NULL, 1, 1, '', NULL FROM range(1, ${count + 1}) t(i)`;
const receipt = (id: number): string => `(${id}, 1, 'read', NULL, '{}', NULL, '{}', '')`;

test.each([
  [0, 'DocumentEmpty'],
  [1, 'SubjectUnknown'],
  [8_388_608, 'SubjectUnknown'],
  [8_388_609, 'DocumentTooLarge'],
])("a stranger's document of %i bytes is refused as %s", async (bytes, code) => {
  expect(await add('cem', { content: new Uint8Array(bytes) })).toEqual({ ok: false, code });
});

test('a stranger has no document to list, open or remove', async () => {
  await add('ann');
  expect(await listDocuments(store, 'cem')).toEqual([]);
  expect(await openDocument(store, 'cem', document)).toBeUndefined();
  expect(await removeDocument(store, 'cem', document)).toBe(false);
  expect(await wasWithdrawn(store, 'cem', PDF.content)).toBe(false);
});

test.each([
  ['a subject', 100, 1],
  ['a Vault', 100_000, 2],
])('%s holds %i documents besides receipts', async (_, most, holder) => {
  await insert({ documents: documents(holder, most), receipts: receipt(1) });
  expect(await add('ann')).toEqual({ ok: true, document });
  expect(await add('ann', OTHER)).toEqual({ ok: false, code: 'TooManyDocuments' });
});

test('B8: a document is sealed and journaled once, and so is its removal', async () => {
  const id = await sealDocument(sql, store, 1n, PDF);
  expect(await sealDocument(sql, store, 1n, PDF)).toBe(id);
  await removeDocument(store, 'ann', document);
  expect(await journaled()).toEqual([true, false].map((added) => ({ kind: 'document', account: 1n, document, added })));
});

test('a document that comes again with a record is linked to it, and stays so', async () => {
  const of = { domain: DOMAIN, record: 'r1' };
  await sql.run(
    `INSERT INTO ${RECORDS} (subject, producer, "import/key") SELECT 1, 1, ${shortHashSql(keyHashSql('$record'))}`,
    {
      ...of,
      subjectKey: store.keys.subjectKey,
    },
  );
  await add('bob');
  for (const more of [{}, OTHER, { of }, {}]) await add('ann', more);
  expect(await listDocuments(store, 'ann')).toMatchObject([
    { name: 'b.pdf', of: null },
    { name: 'a.pdf', of },
  ]);
  expect(await listDocuments(store, 'bob')).toMatchObject([{ of: null }]);
});

test("C4: content is withdrawn by its subject's removal or erasure, until it comes again", async () => {
  const withdrawn = () => Promise.all(['ann', 'bob'].map((subject) => wasWithdrawn(store, subject, PDF.content)));
  expect(await withdrawn()).toEqual([false, false]);
  await add('ann');
  await add('bob');
  await removeDocument(store, 'ann', document);
  await add('ann', OTHER);
  expect(await withdrawn()).toEqual([true, false]);
  expect(await listDocuments(store, 'bob')).toHaveLength(1);
  await add('ann');
  await insert({ erasures: '(1, 4, 0, 0), (2, 1, 0, 0), (2, 6, 0, 0)' });
  expect(await withdrawn()).toEqual([false, true]);
});

test.each([
  ['a person', true, 'NULL', '1 0xa claim 0'],
  ['the enterprise', false, 'NULL', '1 null null 0'],
  ['the enterprise, once it is scored,', false, '1', '1 null claim 0'],
])(
  'C4, K4: a receipt of %s goes with its records, and only a person keeps its reward',
  async (_, byPerson, score, task) => {
    await insert({
      documents: documents(1, 2),
      receipts: [2, 1].map(receipt).join(),
      [`${PARSED} (subject, producer, "import/id")`]: '(1, 1, -1), (1, 1, -2), (1, 1, 1)',
      'parse_tasks (task, subject, id, time, by_person, due, bare, claimed, account, score)': `SELECT 't', 1, id, 0, ${byPerson}, 9, '', 'claim', '0xa', ${score} FROM receipts`,
    });
    await dropDocument(sql, 1n, 'd1');
    expect(await lines('SELECT id FROM documents UNION ALL SELECT id FROM receipts')).toEqual(['2', '2']);
    expect(await lines(`SELECT "import/id" FROM ${PARSED}`)).toEqual(['-2', '1']);
    expect(await lines('SELECT id, account, claimed, due FROM parse_tasks')).toEqual([task, '2 0xa claim 9']);
  },
);

test.each([
  ['kept', 1, true],
  ['kept', 0, false],
  ['read', 1, false],
])('K4: a removed receipt that was %s, with the score %i, leaves its purchase: %s', async (state, score, leaves) => {
  await insert({
    documents: documents(1, 2),
    receipts: `SELECT id, 1, '${state}', NULL, '{}', NULL, json_object('total', {value: id, confidence: 0}), '' FROM documents`,
    'parse_tasks (task, subject, id, time, by_person, due, bare, score)': `SELECT 't', 1, id, 0, true, 9, '', ${score} FROM receipts`,
  });
  expect(await removeDocument(store, 'ann', 'd2')).toBe(true);
  const purchase = hashedPurchase(purchaseOf({ total: { value: 2, confidence: 0 } }, {}), 1n, store.keys.subjectKey);
  expect(await lines('SELECT id, removed_purchase FROM parse_tasks')).toEqual([
    '1 null',
    `2 ${leaves ? JSON.stringify(purchase) : null}`,
  ]);
});
