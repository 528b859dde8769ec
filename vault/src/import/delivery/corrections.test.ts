/** Deliveries that correct, replace and delete records, and imports that are taken back. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import { parsePeriod } from '@scs/ingest';
import { keysTable, removedTable } from '../../store/database/schema.ts';
import { keyHashSql } from '../../store/imports/record-keys.ts';
import { pruneRemovedRecords } from '../../store/imports/removed-records.ts';
import { aReceiver } from '../../testing/a-receiver.ts';
import { DOMAIN } from '../../testing/a-store.ts';
import { aMapping, storeForFiles, type Given } from '../../testing/files-for-test.ts';
import { importRecords, type RecordOptions } from '../import.ts';
import { importReports } from '../report.ts';
import { takeBackListed, undoImport } from './undo.ts';

const { store, put, held } = await storeForFiles();
const quiet = (): void => undefined;
const attributes = [
  { attribute: 'purchase.commodity', column: 'what' },
  { attribute: 'purchase.day', column: 'day' },
];
/** Each row is `who what receipt month-day op`, and may end after any of them. */
const bring = async (rows: string, mapping: Given = {}, options: RecordOptions = {}) => {
  const lines = rows
    .split(';')
    .filter(Boolean)
    .map((row) => {
      const [who, what, receipt = '', day = '03-01', op = ''] = row.trim().split(' ');
      return `${who},${what},${receipt},2026-${day},${op}\n`;
    });
  const path = await put('a.csv', `who,what,receipt,day,op\n${lines.join('')}`);
  return importRecords(store, DOMAIN, { path, format: 'csv' }, quiet, {
    mapping: aMapping({ attributes, ...mapping }),
    ...options,
  });
};
const undo = (id: number, now?: number) => undoImport(store, BigInt(id), quiet, now);
const KEYED = { key: 'receipt' };
const REPLACING = { ...KEYED, changed: 'replace' } as const;
const CHANGES = { ...REPLACING, deleted: { column: 'op', values: ['D'] } };
const MONTHLY = { replaces: { period: 'month' } } as const;
const sales = (first: number, end: number, rest = ''): string =>
  Array.from({ length: end - first }, (_, i) => `ann tea r${first + i} ${rest}`).join(';');
const from = (source: string, name: string, alongside: readonly string[] = []): RecordOptions => ({
  origin: { name: source, path: `${source}/` },
  name,
  alongside,
});

test.each([
  ['replace', ['ann:ale', 'bob:jam', 'cem:gin'], { rows: 2n, replaced: 1n, duplicates: 1n }],
  ['add', ['ann:ale', 'ann:tea', 'bob:jam', 'cem:gin'], { rows: 2n, replaced: 0n, duplicates: 1n }],
  ['ignore', ['ann:tea', 'bob:jam', 'cem:gin'], { rows: 1n, replaced: 0n, duplicates: 2n }],
] as const)('a known key with other values is refused, until the mapping says %s', async (changed, records, counts) => {
  await bring('ann tea r1; bob jam r2', KEYED);
  const corrected = 'bob jam r2; ann ale r1; cem gin r3';
  await expect(bring(corrected, KEYED)).rejects.toThrow(/^column receipt, row 2: .*changed: replace.*keyWith/);
  expect(await bring(corrected, { ...KEYED, changed })).toMatchObject(counts);
  expect(await held()).toEqual(records);
});

test('a file of changes applies in its order, to single lines, and says what it could not do', async () => {
  const lines = { ...REPLACING, deleted: { column: 'op' }, keyWith: ['day'] };
  await bring('ann tea r1 03-01; ann jam r1 03-02; bob gin r2', lines);
  const result = await bring(
    'ann - r1 03-01 d; ann rum r1 03-02; ann ale r1 03-02 FALSE; zoe - r9 03-01 D; cem gin r2',
    lines,
  );
  expect(await held()).toEqual(['ann:ale', 'bob:gin', 'cem:gin']);
  expect(result).toMatchObject({ rows: 2n, replaced: 1n, deleted: 1n, duplicates: 1n });
  expect(result.notes.join('\n')).toMatch(
    /row 2: a later row.*\n1 rows delete nothing.*\n.*1 rows have the key of another subject/,
  );
  expect(await store.erase('zoe')).toBe(false);
});

test('whatever files of changes come, the records are those of a map, and taking them back retraces its states', async () => {
  const change = fc.tuple(
    fc.constantFrom('ann', 'bob'),
    fc.constantFrom('tea', 'jam'),
    fc.constantFrom('1', '9000', 'x'),
    fc.constantFrom('', '', 'D'),
  );
  const model = new Map<string, string>();
  const states: string[][] = [[]];
  for (const changes of await fc.sample(fc.array(change, { minLength: 1, maxLength: 6 }), {
    seed: 4,
    numRuns: soak({ short: 5, long: 10 }),
  })) {
    for (const [who, what, key, op] of changes)
      if (op === 'D') model.delete(who + key);
      else model.set(who + key, `${who}:${what}`);
    const { fresh } = await bring(
      changes.map(([who, what, key, op]) => `${who} ${what} ${key} 03-01 ${op}`).join(';'),
      CHANGES,
    );
    if (fresh) states.push([...model.values()].toSorted());
    expect(await held()).toEqual(states.at(-1));
  }
  while (states.pop() && states.length > 0) {
    await undo(states.length);
    expect(await held()).toEqual(states.at(-1));
  }
});

test("a delivery replaces its own source's records of its months, and writes only the difference", async () => {
  await bring('ann tea - 02-28; ann jam - 03-01; ann jam - 03-01; bob gin - 03-31', MONTHLY, from('shop', 'all'));
  await bring('cem rum - 03-02', MONTHLY, from('web', 'all'));
  const again = () => bring('ann jam - 03-01; dan ale - 03-05', MONTHLY, from('shop', 'all'));
  const result = await again();
  expect(result).toMatchObject({ rows: 1n, duplicates: 1n, replaced: 2n });
  expect(result.notes.join('\n')).toMatch(/replaced in 2026-03\n1 records of the same days came from other sources/);
  expect(await held()).toEqual(['ann:jam', 'ann:tea', 'cem:rum', 'dan:ale']);
  expect(await again()).toMatchObject({ fresh: false });

  const march = { replaces: parsePeriod('2026-03') };
  await expect(bring('eve tea - 03-09', {}, march)).rejects.toThrow(/--as-source .*: shop, web$/);
  await expect(bring('eve tea - 04-01', {}, march)).rejects.toThrow(
    'row 1: expected a day from 2026-03-01 to 2026-03-31',
  );
  await bring('eve tea - 03-09', {}, { ...march, asSource: 'web' });
  await bring('dan rum - 03-05', MONTHLY, from('shop', 'all'));
  expect(await again()).toMatchObject({ fresh: true });
  await bring('', {}, { ...from('web', ''), whole: true });
  expect(await held()).toEqual(['ann:jam', 'ann:tea', 'dan:ale']);
});

test('one file replaces the records of one source after the other', async () => {
  await bring('ann tea', {}, from('shop', 'all'));
  await bring('bob jam', {}, from('web', 'all'));
  const empty = (asSource: string) => bring('', {}, { replaces: parsePeriod('all'), asSource });
  await empty('shop');
  expect(await held()).toEqual(['bob:jam']);
  await empty('web');
  expect(await held()).toEqual([]);
  expect(await empty('web')).toMatchObject({ fresh: false });
});

test('a source does not load a file that was imported in its name and taken back', async () => {
  await bring('ann tea', MONTHLY, from('shop', '1.csv'));
  await bring('ann jam', MONTHLY, { asSource: 'shop' });
  await undo(2);
  expect(await bring('ann jam', MONTHLY, from('shop', '2.csv'))).toMatchObject({ takenBack: true });
});

test.each(['shop', 'web'])('a restore takes back no earlier import of a file that came again for %s', async (name) => {
  const vault = await aReceiver();
  await vault.load('ann,tea,1', {}, from('shop', '1.csv'));
  await vault.load('bob,jam,2', {}, from('web', '1.csv'));
  const empty = (asSource: string) => vault.load('', {}, { replaces: parsePeriod('all'), asSource });
  await empty('shop');
  await vault.backUp();
  await vault.load('cem,gin,3', {}, from(name, '2.csv'));
  await empty(name);
  await undoImport(vault.store, 5n, quiet);
  await vault.restore();
  expect(await vault.held()).toEqual(['bob:jam']);
});

test('a day whose rows are all left out by where loses its records', async () => {
  const paid: Given = { replaces: { period: 'day' }, where: [{ column: 'op', isNot: ['void'] }] };
  await bring('ann tea - 03-01; bob jam - 03-02; cem gin - 03-03; dan rum - 03-04', paid);
  await bring('ann tea - 03-01 void; bob ale - 03-02; eve tea - 13-45 void', paid);
  expect(await held()).toEqual(['bob:ale', 'cem:gin', 'dan:rum']);
  await bring('cem gin r3 03-03 void', { ...paid, ...KEYED, deleted: { column: 'what', values: ['-'] } });
  expect(await held()).toEqual(['bob:ale', 'dan:rum']);
});

test('a correction that restores an earlier file counts, and a file that was only moved does not', async () => {
  const files = ['1.csv', '2.csv', '3.csv'];
  for (const [i, what] of ['tea', 'jam', 'tea'].entries())
    await bring(`ann ${what} r1`, REPLACING, from('shop', files[i]!, files));
  expect(await bring('ann jam r1', REPLACING, from('shop', 'old/2.csv', ['old/2.csv', '3.csv']))).toMatchObject({
    fresh: false,
  });
  expect(await held()).toEqual(['ann:tea']);
});

test("a table's new rows replace nothing, whatever its mapping says of periods", async () => {
  const all = { replaces: { period: 'all' } } as const;
  await bring('ann tea; bob jam', all, { ...from('lake', 'v0'), version: '0', whole: true });
  await bring('cem gin', all, { ...from('lake', 'v1'), version: '1', whole: false });
  expect(await held()).toEqual(['ann:tea', 'bob:jam', 'cem:gin']);
});

test("yesterday's file does not count again when it is renamed to make way for today's", async () => {
  const files = ['sales.csv', 'sales_monday.csv'];
  await bring('ann tea r1', REPLACING, from('shop', 'sales.csv', ['sales.csv']));
  await bring('ann jam r1', REPLACING, from('shop', 'sales.csv', files));
  await bring('ann tea r1', REPLACING, from('shop', 'sales_monday.csv', files));
  expect(await held()).toEqual(['ann:jam']);
});

test('rows without an order do not decide which of them counts for a key', async () => {
  const table = { ...from('lake', ''), isUnordered: true };
  for (const rows of ['ann tea r1; ann jam r1', 'ann tea r1 03-01 D; ann tea r1'])
    await expect(bring(rows, CHANGES, table)).rejects.toThrow(/^column receipt: .* have no order/);
  await bring('ann tea r1; ann tea r1; bob jam r1', CHANGES, table);
  expect(await held()).toEqual(['ann:tea', 'bob:jam']);
});

if (LONG_RUN)
  test("a table's first read says that records of another name stay, which may be its own", async () => {
    const warns = async (source: string, version: string): Promise<boolean> => {
      const { notes } = await bring('ann tea', {}, { ...from(source, ''), version, whole: true });
      return notes.some((note) => /^1 records .* under another name/.test(note));
    };
    expect([await warns('gold/', '0'), await warns('tills', '1'), await warns('tills', '2')]).toEqual([
      false,
      true,
      false,
    ]);
  });

test.each([
  ['a table', {}, { whole: true }, (kept: number) => sales(0, kept)],
  ['a file', { replaces: { period: 'all' } }, {}, (kept: number) => sales(0, kept)],
  ['a log of changes', CHANGES, {}, (kept: number) => sales(kept, 40, '03-01 D')],
] as const)(
  '%s that would remove most records of its source waits for a confirmation',
  async (_, mapping, how, keeping) => {
    const deliver = (rows: string, more: RecordOptions = {}) =>
      bring(rows, mapping, { ...from('shop', 'a'), ...how, ...more });
    await bring('bob jam;'.repeat(50), {}, from('other', 'b'));
    await deliver(sales(0, 40));
    await expect(deliver(keeping(19))).rejects.toThrow(/^the read would remove most .* --confirm shop$/);
    await expect(deliver(keeping(39), { doubt: 'rows are hidden' })).rejects.toThrow(/^rows are hidden, and/);
    // A doubt holds back no read that keeps the number of records.
    await deliver(sales(0, 40).replace('tea', 'ale'), { doubt: 'rows are hidden' });
    expect(await held()).toHaveLength(90);
    await deliver(keeping(20));
    await deliver(keeping(1), { isConfirmed: true });
    expect(await held()).toHaveLength(51);
  },
);

test("a table's rows that repeat a key may be deletes, and a note says so", async () => {
  const { notes } = await bring('ann tea r1 03-01 I; ann tea r1 03-01 X', REPLACING, { isUnordered: true });
  expect(notes).toContainEqual(expect.stringContaining('name its deletes in mapping.deleted'));
});

test("so may a table's new row that repeats a record, but not a row that is read again", async () => {
  await bring('ann tea r1 03-01 I', REPLACING, { isUnordered: true });
  const again = await bring('ann tea r1 03-01 U', REPLACING, { isUnordered: true });
  expect(again.notes.join()).not.toContain('mapping.deleted');
  const { notes } = await bring('ann tea r1 03-01 X', REPLACING, { isUnordered: true, isAppended: true });
  expect(notes).toContainEqual(expect.stringContaining('name its deletes in mapping.deleted'));
});

if (LONG_RUN)
  test('a late row does not replace its whole month, and the parts of one delivery do not replace each other', async () => {
    await bring('ann tea - 02-01;'.repeat(20), MONTHLY);
    await expect(bring('bob jam - 02-28; bob jam - 03-01', MONTHLY)).rejects.toMatchObject({ code: 'PeriodShrinks' });
    await bring('ann tea - 02-01', {}, { replaces: parsePeriod('2026-02-01..2026-02') });
    const inParts = { replaces: { period: 'day', delivery: 'folder' } } as const;
    const parts = ['in/1/a', 'in/1/b', 'in/2/a', 'in/2/b'];
    for (const [i, rows] of ['bob jam', 'cem gin', 'cem gin; dan rum', 'eve ale'].entries())
      await bring(rows, inParts, from('in', parts[i]!, parts));
    expect(await held()).toEqual(['ann:tea', 'cem:gin', 'dan:rum', 'eve:ale']);
  });

test.each([
  ['2026', '2026-01-01', '2026-12-31'],
  ['2024-02', '2024-02-01', '2024-02-29'],
  ['2026-03-02..2026-04', '2026-03-02', '2026-04-30'],
])('the period %s is from %s to %s', (text, first, last) => {
  expect(parsePeriod(text)).toEqual({ from: first, to: last });
  for (const wrong of [`${text}-32`, `2027..${text}`, 'March'])
    expect(() => parsePeriod(wrong)).toThrow('--replace takes');
});

test('an import is taken back after those that build on it, and its source loads it again only with another mapping', async () => {
  const source = (name: string) => from('shop', name);
  for (const [i, rows] of ['ann tea r1; bob gin r2', 'ann jam r1', 'ann ale r1'].entries())
    await bring(rows, REPLACING, source(`${i + 1}.csv`));
  await expect(undo(2)).rejects.toThrow('take them back first, in this order: 3');
  await expect(undo(3, Date.now() + 31 * 86_400_000)).rejects.toThrow('kept for 30 days');
  await expect(undo(9)).rejects.toThrow('there is no import 9');
  await undo(3);
  expect(await bring('ann ale r1', REPLACING, source('3.csv'))).toMatchObject({ fresh: false, takenBack: true });
  await takeBackListed(store, { name: 'shop', path: 'shop/', domain: DOMAIN, takenBack: ['2.csv'] }, quiet);
  expect(await held()).toEqual(['ann:tea', 'bob:gin']);
  expect((await importReports(store)).map(({ id, replaced, takenBack }) => [id, replaced, takenBack !== null])).toEqual(
    [
      ['1', '0', false],
      ['2', '1', true],
      ['3', '1', true],
    ],
  );
  await bring('ann ale r1', CHANGES, source('3.csv'));
  expect(await held()).toEqual(['ann:ale', 'bob:gin']);
  const keptAfter = (days: number) =>
    store.database.write(
      async (sql) => (
        await pruneRemovedRecords(sql, Date.now() + days * 86_400_000),
        sql.countRows(removedTable(DOMAIN))
      ),
    );
  expect([await keptAfter(29), await keptAfter(31)]).toEqual([1n, 0n]);
});

test('a later delivery builds on an import if it replaced at least one of its days for the same source', async () => {
  const deliveries = [
    { source: 'shop', first: '03-10', last: '03-20' },
    { source: 'shop', first: '03-01', last: '03-09' },
    { source: 'shop', first: '03-01', last: '03-10' },
    { source: 'shop', first: '03-15', last: '03-15' },
    { source: 'shop', first: '03-21', last: '03-31' },
    { source: 'shop', first: '03-20', last: '03-31' },
    { source: 'web', first: '03-10', last: '03-20' },
  ];
  for (const [i, { source, first, last }] of deliveries.entries()) {
    const replaces = { from: `2026-${first}`, to: `2026-${last}` };
    await bring(`ann tea r${i} ${first}; bob jam r${i} ${last}`, { replaces }, from(source, `${i + 1}.csv`));
  }
  await expect(undo(1)).rejects.toThrow(/in this order: 6, 4, 3$/);
});

test.each([
  ['lake at version 7', true],
  ['lake at 2026-03-02T01:30:00Z', true],
  ['lake', false],
])('taking back %s says whether the next read brings its rows again', async (name, isTable) => {
  await bring('ann tea', {}, { ...from('lake', name), version: name });
  const lines: string[] = [];
  await undoImport(store, 1n, (line) => lines.push(line));
  expect(lines[0]!.startsWith('note: the next read of lake brings all its rows again')).toBe(isTable);
});

if (LONG_RUN)
  test('the keys of a release still find repeats, and its records are corrected by their period', async () => {
    await bring('ann tea; ann jam');
    await store.database.write((sql) =>
      sql.run(
        `INSERT INTO ${keysTable(DOMAIN)} (subject, key) SELECT id, ${keyHashSql("unnest(['r1 ', 'r2'])")} FROM subjects WHERE subject = 'ann'`,
        {
          domain: DOMAIN,
          subjectKey: store.keys.subjectKey,
        },
      ),
    );
    const path = await put('b.csv', 'who,what,receipt,day\nann,tea,r1 ,2026-03-01\nann,tea,r3,2026-03-01\n');
    const mapping = aMapping({ attributes, ...KEYED });
    expect(await importRecords(store, DOMAIN, { path, format: 'csv' }, quiet, { mapping })).toMatchObject({
      rows: 1n,
      duplicates: 1n,
    });
    await expect(bring('ann ale r2', KEYED)).rejects.toThrow('changed: replace');
    await expect(bring('ann ale r2', REPLACING)).rejects.toThrow('deliver its period again');
    await bring('ann tea r1; ann jam r2', { ...KEYED, ...MONTHLY });
    await bring('ann ale r2', REPLACING);
    expect(await held()).toEqual(['ann:ale', 'ann:tea']);
  });

if (LONG_RUN)
  test('C4, B8: no correction, no taking back and no restore brings an erased person back', async () => {
    const vault = await aReceiver();
    const first = () => vault.load('ann,tea,1;bob,gin,2', REPLACING, from('shop', '1.csv'));
    const wrong = () => vault.load('ann,jam,1;bob,rum,2', REPLACING, from('shop', '2.csv'));
    const erased = { unmatched: [{ reason: 'Erased', firstRow: '1' }] };
    await first();
    await wrong();
    await vault.backUp();
    await vault.store.erase('ann');
    await undoImport(vault.store, 2n, quiet);
    for (const what of ['ale', 'gin']) {
      expect(await wrong()).toMatchObject({ takenBack: true });
      expect(await vault.held()).toEqual(['bob:gin']);
      expect(await vault.load(`ann,${what},1`, REPLACING, from('shop', '3.csv'))).toMatchObject(erased);
      expect(await vault.load(`ann,${what},7`, {}, { ...from('web', 'all'), whole: true })).toMatchObject(erased);
      expect(
        await vault.column(
          `SELECT subject FROM subjects UNION ALL SELECT subject::VARCHAR FROM ${removedTable(DOMAIN)}`,
        ),
      ).toEqual(['bob']);
      if (what === 'ale') await vault.restore();
    }
    await vault.store.consent({ subject: 'ann', usage: 'marketing', state: 'granted', time: Date.now() });
    await first();
    await vault.load('ann,gin,1', REPLACING, from('shop', '3.csv'));
    expect(await vault.held()).toEqual(['bob:gin']);
    await vault.load('ann,oil,1', REPLACING, from('shop', '4.csv'));
    expect(await vault.held()).toEqual(['ann:oil', 'bob:gin']);
  });
