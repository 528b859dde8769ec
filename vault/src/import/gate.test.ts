/** The doubts that need a Vault's stored records, and the gate on a source. */
import { expect, test } from 'vitest';
import { ImportError, ownersMessage } from '@scs/ingest';
import { tryChanges } from '@scs/protocol/catalogue';
import { RECORD_CAP } from '@scs/protocol/plan';
import { Mapping } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { recordsTable } from '../store/database/schema.ts';
import type { StoreOptions } from '../store/store-options.ts';
import { aLoader } from '../testing/a-loading-vault.ts';
import { aRestorableStore } from '../testing/restorable-store.ts';
import { checkRecords } from './check.ts';
import { importRecords } from './import.ts';

const HEADER = 'subject,day,item,cents';
const catalogueWith = (items: readonly string[]) =>
  tryChanges({ domains: [], canonicalAttributes: [], queryAttributes: [] }, [
    {
      kind: 'setTable',
      table: {
        name: 'sale',
        columns: [
          { name: 'day', derivation: { kind: 'aggregate', from: 'day', unit: 'day' } },
          { name: 'item', derivation: { kind: 'values', from: 'item', values: [...items] } },
          { name: 'cents', derivation: { kind: 'number', from: 'cents', range: { low: '0', high: '5000' } } },
        ],
      },
    },
  ]).catalogue;
const quiet = (): void => undefined;
const dayOf = (day: number): string => new Date(Date.UTC(2026, 0, 1 + day)).toISOString().slice(0, 10);
const times = <T>(count: number, one: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => one(i));
const refusalText = (error: unknown): string => (error instanceof ImportError ? ownersMessage(error) : String(error));

const aShop = async (options: Partial<StoreOptions> = {}) => {
  const volume = await aRestorableStore({ domains: ['sale'], catalogue: catalogueWith(['tea', 'jam']), ...options });
  const through = (run: typeof importRecords | typeof checkRecords) => async (lines: string[], mapping?: object) => {
    const file = await volume.put('sales.csv', lines);
    const result = run(volume.store, 'sale', file, quiet, { mapping: mapping && Mapping.parse(mapping) });
    return result.then((done) => `stored ${done?.notes.join() ?? ''}`, refusalText);
  };
  const held = async (where = 'true') =>
    Number(await volume.store.database.read((sql) => sql.countRows(`${recordsTable('sale')} WHERE ${where}`)));
  return { volume, load: through(importRecords), check: through(checkRecords), held };
};

/** Sorted by person, so the repeats lie all over a file. */
const sales = (from: number, to: number, item = 'tea'): string[] => [
  HEADER,
  ...times(30, (person) => times(to - from, (i) => `p${person},${dayOf(from + i)},${item},${100 + person}`)).flat(),
];

test('an export that overlaps by one day is refused, also by a check, until the mapping says cumulative', async () => {
  const { load, check, held } = await aShop();
  await load(sales(0, 10));
  const overlapping = sales(9, 19);
  expect(await check(overlapping)).toContain('30 rows repeat stored records');
  expect(await load(overlapping)).toContain('give the mapping cumulative: true');
  expect(await check(overlapping, { cumulative: true })).toMatch(/^stored/);
  expect(await held()).toBe(300);
  await load(overlapping, { cumulative: true });
  expect(await held()).toBe(570);
});

test('a file that lacks a stored column is refused, and so keeps the values that it would replace', async () => {
  const { load, held } = await aShop();
  const keyed = { key: 'receipt', changed: 'replace' };
  await load([`${HEADER},receipt`, 'ann,2026-01-01,tea,100,1'], keyed);
  const correction = ['subject,day,item,receipt', 'ann,2026-01-01,jam,1'];
  expect(await load(correction, keyed)).toMatch(/lacks column cents[^]+accept: \["columns-lacking:cents"\]/);
  expect(await held('"sale.cents" = 100')).toBe(1);
  await load(correction, { ...keyed, accept: ['columns-lacking:cents'] });
  expect([await held(), await held('"sale.cents" IS NULL')]).toEqual([1, 1]);
});

test('K1: a source is warned before it outgrows its size band, and refused beyond it', async () => {
  const sizes = [40, 400];
  const { volume, held } = await aShop({ sizeBand: { band: 0, sizes } });
  const source = { name: 'tills', format: 'csv', path: 'tills/', domain: 'sale' };
  const deliver = async (name: string, people: number) => {
    await volume.put(`tills/${name}.csv`, [HEADER, ...times(people, (i) => `${name}${i},2026-01-01,tea,100`)]);
    const loader = aLoader(volume.store, volume.importFolder, () => [source]);
    await loader.readAll(quiet);
    return loader.report!.sources[0]!;
  };
  expect(await deliver('a', 18)).not.toHaveProperty('warning');
  expect((await deliver('b', 13)).warning).toMatch(/holds 40 people, and the Vault has over half.*sizeBand: 1/);
  expect((await deliver('c', 10)).message).toMatch(/^FileInDoubt: .*would have more; set spec.sizeBand: 1$/);
  expect(await held()).toBe(31);
  await volume.restart({ sizeBand: { band: 1, sizes } });
  expect(await deliver('c', 10)).toMatchObject({ state: 'Current' });
});

if (LONG_RUN) {
  test('records that were stored in another letter case still count as repeats', async () => {
    const { volume, load, held } = await aShop();
    await load(sales(0, 2));
    await volume.store.database.write((sql) => sql.run(`UPDATE ${recordsTable('sale')} SET "sale.item" = 'Tea'`));
    await load(sales(0, 3, 'Tea'), { cumulative: true });
    expect([await held(), await held(`"sale.item" = 'tea'`)]).toEqual([90, 30]);
  });

  test('a source under a new name does not store its rows twice', async () => {
    const { volume, held } = await aShop();
    const mapping = { replaces: { period: 'all' } };
    const read = async (name: string, lines: string[]) => {
      await volume.put('all.csv', lines);
      const loader = aLoader(volume.store, volume.importFolder, () => [
        { name, format: 'csv', path: 'all.csv', domain: 'sale', mapping },
      ]);
      await loader.readAll(quiet);
      return loader.problem?.message;
    };
    await read('old', sales(0, 2));
    expect(await read('new', sales(0, 3))).toContain('rows repeat stored records');
    expect(await held()).toBe(60);
  });

  test('a file that a restore has lost comes back without its settings', async () => {
    const { volume, load, held } = await aShop();
    const unlisted = sales(0, 1, 'cake');
    await load(unlisted, { dropOutside: ['item'] });
    await volume.restore();
    await load(unlisted);
    expect(await held()).toBe(30);
  });

  test('B4: a name that passes the record cap over several files is refused', { timeout: 60_000 }, async () => {
    const { load } = await aShop();
    const till = (day: number, rows: number) => [HEADER, ...times(rows, (i) => `till-7,${dayOf(day)},tea,${i % 5000}`)];
    expect(await load(till(0, RECORD_CAP))).toMatch(/^stored/);
    expect(await load(till(1, 20))).toContain('where: [{ column: subject, isNot: [till-7] }]');
  });

  test(
    "a growing shop's weekly exports load for a year, and warn weeks before the band is full",
    { timeout: 300_000 },
    async () => {
      const { volume, load, held } = await aShop({ sizeBand: { band: 0, sizes: [1024, 16_384] } });
      let seed = 1;
      const random = (): number => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
      const warned: number[] = [];
      let rows = 0;
      for (let week = 0; week < 52; week++) {
        const people = Math.round(200 * 1.05 ** week);
        const lines = times(2 * people, () => {
          const person = Math.floor(people * random() ** 2);
          // Each export is cut at noon, so two files share a day. Most people buy their usual thing.
          const day = dayOf(Math.floor(7 * (week + random()) + 0.5));
          const cents = random() < 0.8 ? 250 + 50 * (person % 3) : Math.round(400 / Math.sqrt(random()) / 1.5);
          return `c${person},${day},${random() < 0.05 ? 'Tea' : ['tea', 'jam'][person % 2]},${cents}`;
        });
        const said = await load([HEADER, ...lines]);
        expect(said, `week ${week}`).toMatch(/^stored/);
        rows += lines.length;
        if (said.includes('size band 0')) warned.push(week);
        // The owner takes four weeks to follow the first warning.
        if (warned[0] === week - 4) await volume.restart({ sizeBand: { band: 1, sizes: [1024, 16_384] } });
      }
      expect(warned).toHaveLength(5);
      expect(await held()).toBe(rows);
      expect(await held('subject > 1024')).toBeGreaterThan(0);
    },
  );
}
