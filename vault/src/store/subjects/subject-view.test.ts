/** A subject's view and export have all of their data, and nobody else's (rule C4). */
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { CATALOGUE, DOMAIN } from '../../testing/a-store.ts';
import { committedTables, RECORDS } from '../../testing/subject-tables.ts';
import { openSubjectExport, type Pages } from './subject-export.ts';
import {
  readSubjectConsents,
  readSubjectFeatures,
  readSubjectKeys,
  readSubjectRecords,
  readSubjectUses,
  readSubjectView,
} from './subject-view.ts';

const TYPES = ['boolean', 'date', 'decimal', 'identifier', 'integer', 'string', 'timestamp'] as const;
const canonicalAttributes = TYPES.map((type) => ({
  ...CATALOGUE.canonicalAttributes[0]!,
  name: `a.${type}`,
  type,
  ...(type === 'decimal' && { places: 2 }),
}));
const { store, insert, addSubjects, addRecords } = await committedTables(
  [
    RECORDS,
    'producers',
    'consents',
    'grounds',
    'access',
    'reservations',
    'cohort_steps',
    'cohort_changes',
    'documents',
    'subject_keys',
    'erasures',
    'consent_ends',
  ],
  { catalogue: { ...CATALOGUE, canonicalAttributes } },
);
beforeEach(async () => {
  await addSubjects(['ann', 'bob']);
  await insert({ producers: "(1, '0xa'), (2, '0xb')" });
});

const at = (ms: number): string => new Date(ms).toISOString();
const USAGES = ['personal', 'marketing', 'analytics', 'training'];
const only = (...granted: string[]) => USAGES.map((usage) => ({ usage, granted: granted.includes(usage) }));
const NOTHING_SPENT = USAGES.map((usage) => ({ usage, reserved: 0n, spent: 0n }));
const all = async <T>(pages: Pages<T>): Promise<T[]> => (await Array.fromAsync(pages)).flatMap((page) => page);
const exportOf = async (subject: string) => {
  const opened = await openSubjectExport(store, subject, [DOMAIN]);
  onTestFinished(() => opened.close());
  return opened;
};

test('a stranger sees nothing', async () => {
  await addRecords([1]);
  expect(await readSubjectView(store, 'cem')).toBeUndefined();
  expect(await readSubjectConsents(store, 'cem')).toEqual({ consents: only(), history: [] });
  expect(await readSubjectRecords(store, 'cem', 9)).toEqual([{ domain: DOMAIN, total: 0n, columns: [], records: [] }]);
  expect(await readSubjectUses(store, 'cem')).toEqual({ uses: [], spendings: NOTHING_SPENT, accesses: [] });
  expect(await readSubjectKeys(store, 'cem')).toEqual([]);
  expect(await readSubjectFeatures(store, 'cem')).toEqual([]);
  expect(await exportOf('cem')).toMatchObject({ consents: only(), domains: [{ total: 0n }] });
});

test('a record shows each type as text', async () => {
  await addRecords([2]);
  await insert({
    [`${RECORDS} (subject, producer, ${TYPES.map((type) => `"a.${type}"`).join()})`]: `(1, 2, 1, '2026-03-01', -1250, '${'ab'.repeat(16)}', 7, 'tea', 90000000)`,
  });
  const record = {
    'a.boolean': 'true',
    'a.date': '2026-03-01',
    'a.decimal': '-12.50',
    'a.identifier': 'ab'.repeat(16),
    'a.integer': '7',
    'a.string': 'tea',
    'a.timestamp': '1970-01-01 00:01:30',
    producer: '0xb',
    importedAt: null,
    importedFrom: null,
    attributesFilled: '6/6',
    daysOld: null,
  };
  const held = { domain: DOMAIN, total: 1n, columns: Object.keys(record), records: [record] };
  expect(await readSubjectRecords(store, 'ann', 9)).toEqual([held]);
  const exported = (await exportOf('ann')).domains[0]!;
  expect({ ...exported, records: await all(exported.records) }).toEqual(held);
  expect(await readSubjectView(store, 'ann')).toStrictEqual({
    consents: only(),
    history: [],
    uses: [],
    accesses: [],
    records: { [DOMAIN]: [record] },
    features: [],
  });
});

test('the latest records come first', async () => {
  await insert({
    [`${RECORDS} (subject, producer, "a.string", "a.date", "a.timestamp")`]: `(1, 1, 'a', '2026-01-01', 9),
      (1, 1, 'c', '2026-01-02', 1), (1, 1, 'b', '2026-01-02', 1), (1, 1, 'd', '2026-01-02', 2)`,
  });
  expect(await readSubjectRecords(store, 'ann', 3)).toMatchObject([
    { total: 4n, records: [{ 'a.string': 'd' }, { 'a.string': 'b' }, { 'a.string': 'c' }] },
  ]);
});

test('the history is in order, and only a grant on a ground shows that ground', async () => {
  await insert({
    consents: `(1, 'marketing', true, 9), (1, 'marketing', true, 0), (1, 'marketing', false, 0), (1, 'matching', false, 3),
      (1, 'training', true, 0), (2, 'analytics', true, 1)`,
    grounds: "(1, 'marketing', 'contract', 5), (1, 'training', 'law', 6), (2, 'marketing', 'other', 7)",
  });
  const decided = only('marketing', 'training').map((one) =>
    one.usage === 'training' ? { ...one, reason: 'basis' } : one,
  );
  const consents = [...decided, { usage: 'matching', granted: false }];
  const history = [
    { usage: 'marketing', state: 'revoked', time: at(0) },
    { usage: 'matching', state: 'revoked', time: at(3) },
    { usage: 'marketing', state: 'granted', time: at(5), basis: 'contract' },
    { usage: 'training', state: 'granted', time: at(6), basis: 'law' },
    { usage: 'marketing', state: 'granted', time: at(9) },
  ];
  expect(await readSubjectConsents(store, 'ann')).toEqual({ consents, history });
  const exported = await exportOf('ann');
  expect([exported.consents, await all(exported.history)]).toEqual([consents, history]);
});

test.each([
  ['not yet stored', ''],
  ['stored meanwhile', ", (1, 'marketing', false, 3)"],
])('C2: a revocation that took the bypass, and is %s, shows once', async (_, stored) => {
  await insert({ consents: `(1, 'marketing', true, 1), (1, 'training', true, 2)${stored}` });
  const revocation = { id: 1n, usage: 'marketing', granted: false, time: 3n, wasErased: false, hasRevoked: false };
  using bypassed = vi.spyOn(store, 'bypassed', 'get');
  bypassed.mockReturnValue([revocation, { ...revocation, id: 2n, usage: 'training' }]);
  expect(await readSubjectConsents(store, 'ann')).toMatchObject({
    consents: only('training'),
    history: [{ time: at(1) }, { time: at(2) }, { usage: 'marketing', state: 'revoked', time: at(3) }],
  });
});

test('the uses are the tasks that charge the subject, and the accesses those to them or to all', async () => {
  await insert({
    reservations: `SELECT id, 't' || id, '${DOMAIN}', 'marketing', 'x', '', 10, 8, state, 0, 0, 0, '', '', '', '', false, NULL
      FROM (VALUES (2, 'reserved'), (1, 'committed'), (3, 'released'), (4, 'committed')) t(id, state)`,
    cohort_steps: 'SELECT id, id, usage, NULL FROM reservations',
    // The last task charges account 2, and the others account 1.
    cohort_changes: 'SELECT id, id, 0, if(id = 4, 1 << 2, 1 << 1), 0 FROM reservations',
    access: `(1, 'reserved', 't1', NULL, 'x'), (2, 'opened', 't1', NULL, 'x'), (3, 'opened', 't1', NULL, 'x'), (4, 'released', 't1', NULL, 'x'),
      (6, 'seen', NULL, 1, 'subject'), (5, 'sign-in changed', NULL, NULL, 'operator'), (7, 'seen', NULL, 2, 'subject')`,
  });
  const task = { domain: DOMAIN, usage: 'marketing', submitter: 'x' };
  const expected = {
    uses: [
      { ...task, task: 't1', state: 'committed', microRho: '8', reservedAt: at(1), openedAt: at(3), releasedAt: at(4) },
      { ...task, task: 't2', state: 'reserved', microRho: '10', reservedAt: null, openedAt: null, releasedAt: null },
    ],
    spendings: NOTHING_SPENT.with(1, { usage: 'marketing', reserved: 10n, spent: 8n }),
    accesses: [
      { time: at(5), what: 'sign-in changed', by: 'operator' },
      { time: at(6), what: 'seen', by: 'subject' },
    ],
  };
  expect(await readSubjectUses(store, 'ann')).toEqual(expected);
  const { uses, spendings, accesses } = await exportOf('ann');
  expect({ uses: await all(uses), spendings, accesses: await all(accesses) }).toEqual(expected);
});

test('a returned person sees only the uses and accesses after her erasure, and the owner all', async () => {
  await insert({
    reservations: `SELECT id, 't' || id, '${DOMAIN}', 'marketing', 'x', '', 10, 8, 'committed', 0, 0, 0, '', '', '', '', false, NULL
      FROM range(1, 3) t(id)`,
    cohort_steps: 'SELECT id, id, usage, NULL FROM reservations',
    cohort_changes: 'SELECT id, id, 0, 1 << 1, 0 FROM reservations',
    access: "(5, 'seen', NULL, 1, 'subject'), (6, 'seen', NULL, 1, 'subject')",
    erasures: '(1, 1, 5, 1)',
  });
  const own = { uses: [{ task: 't2' }], accesses: [{ time: at(6) }] };
  const { uses, accesses } = await exportOf('ann');
  expect([await readSubjectUses(store, 'ann'), { uses: await all(uses), accesses: await all(accesses) }]).toMatchObject(
    [own, own],
  );
  expect(await readSubjectView(store, 'ann')).toMatchObject({
    uses: [{ task: 't1' }, { task: 't2' }],
    accesses: [{ time: at(5) }, { time: at(6) }],
  });
});

test('a passed end is a revocation in the history', async () => {
  await insert({
    consents: "(1, 'marketing', true, 5)",
    consent_ends: "(1, 'marketing', 5, 9), (2, 'marketing', 5, 8)",
  });
  expect((await readSubjectConsents(store, 'ann')).history).toMatchObject([
    { state: 'granted', time: at(5) },
    { state: 'revoked', time: at(9) },
  ]);
});

test('the view has the latest 10,000 entries, and names what it has cut', async () => {
  await insert({
    consents: "SELECT 1, 'marketing', true, i FROM range(10001) t(i)",
    // A record without a producer is counted and not listed, like the 100,001st.
    [`${RECORDS} (subject, producer)`]: '(1, 3)',
  });
  const { history, cut } = (await readSubjectView(store, 'ann'))!;
  expect([history.length, history[0]!.time, cut]).toEqual([10_000, at(1), [DOMAIN, 'history']]);
});

test.each([
  [2000, [2000]],
  [2001, [2000, 1]],
])('an export of %i entries has pages of %j', async (count, lengths) => {
  await insert({ consents: `SELECT 1, 'marketing', true, i FROM range(${count}) t(i)` });
  expect(await Array.fromAsync((await exportOf('ann')).history, (page) => page.length)).toEqual(lengths);
});

test("an export has keys, documents and receipts, without the enterprise's rewards", async () => {
  await insert({
    subject_keys: "(1, 'k1', 2), (1, 'k2', 1), (2, 'k3', 1)",
    documents: "SELECT if(i = 3, 2, 1), 'd' || i, i, '', NULL, NULL, 1, i, '', NULL FROM range(1, 4) t(i)",
    receipts: "SELECT id, subject, 'read', NULL, '[1]', NULL, '[2]', '' FROM documents",
    'parse_tasks (task, subject, id, time, by_person, due, bare, account, earned)':
      "SELECT 't', subject, id, 0, id = 1, 0, '', '0xa', 7 FROM documents",
  });
  const exported = await exportOf('ann');
  expect(exported).toMatchObject({
    keys: [{ publicKey: 'k2' }, { publicKey: 'k1' }],
    documents: [{ document: 'd1' }, { document: 'd2' }],
  });
  expect(await all(exported.receipts)).toEqual([
    { document: 'd1', state: 'read', fields: [1], reading: [2], account: '0xa', earned: '7' },
    { document: 'd2', state: 'read', fields: [1], reading: [2], account: null, earned: null },
  ]);
});
