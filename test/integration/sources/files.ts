/** Files as pyarrow, openpyxl and exports write them. The plugin's check agrees with the Vault. */
import { readFile, writeFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { Mapping } from '@scs/protocol/resources';
import { xorshift32 } from '@scs/protocol/testing/privacy/budget-walk.ts';
import { ImportError, textRows, type FileFormat } from '@scs/ingest';
import { checkRecords } from '@scs/vault/internal/import/check.ts';
import { DOMAIN, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { symphony } from '../../../cli/src/testing/cli.ts';
import { CATALOGUE_FILE, type Sources } from './system.ts';

const csv = (...rows: readonly string[]): string => `customer,day,amount,status\n${rows.join('\n')}\n`;
const TEXTS = {
  'utc.csv': csv('ann,2026-03-01 23:30:00 UTC,4.50,', 'bob,2026-03-01T23:30:00-05:00,3,'),
  'signs.csv': csv('ann,1900-01-01,$4.50,', 'bob,2026-03-02,¥650,'),
  'fine.csv': csv('ann,2026-03-02,3.7815,paid', 'bob,never,1,Voided'),
  'sales.jsonl': '{"customer":45,"day":"2026-03-02","amount":1.25}\n{"amount":3,"customer":46,"day":null}\n',
};
const ZONE = { timeZone: 'Asia/Singapore' };
const amount = (more: object = {}) => ({
  attributes: [
    { attribute: 'purchase.day', column: 'day' },
    { attribute: 'purchase.cents', column: 'amount', scale: 2, ...more },
  ],
});
const PAID = { where: [{ column: 'status', is: ['paid'] }] };

export const fileScenarios = (system: () => Sources): void => {
  beforeAll(async () => {
    await system().write('files');
    for (const [name, text] of Object.entries(TEXTS)) await writeFile(join(system().volume, name), text);
  });

  test.each<[string, RegExp, object?]>([
    ['int96.parquet', /ann +450 +2026-03-02/, ZONE],
    ['int96.parquet', /ann +450 +2026-03-01.*\(INT96\) are instants in UTC/s],
    ['checksums.parquet', /bob +300 +2026-03-01/, ZONE],
    ['changed.parquet', /a page of column amount does not match its checksum/],
    ['split.parquet', /column amount has the encoding BYTE_STREAM_SPLIT/],
    ['encrypted.parquet', /it is encrypted by Parquet's modular encryption/],
    ['encrypted-column.parquet', /is encrypted/],
    ['structure.parquet', /ann +450.*not read: customer.tier\n/s, { subject: 'customer.ids.card' }],
    ['structure.parquet', /name one of its fields/],
    ['hashes.parquet', /9f9d51bc70ef21ca5c14f307980a29d8 +300.*read as hex/s],
    ['latin.parquet', /column customer has bytes that are neither/],
    ['currencies.parquet', /column Currency names several currencies/],
    ['sales.xlsx', /00045 +450 +2026-03-01\n +b&b +300 +2026-03-02.*header is line 3.*not read: About/s],
    ['mac.xlsx', /00045 +450 +2026-03-01/, { sheet: 'Sales' }],
    ['card.xlsx', /expected text or a whole number with all its digits/],
    ['formula.xlsx', /column amount has formulas without values/],
    ['sales.jsonl', /45 +125 +2026-03-02\n +46 +300 +\(missing\)/, amount({ decimal: 'comma' })],
    ['utc.csv', /ann +450 +2026-03-02\n +bob +300 +2026-03-01.*1 rows have an offset other than UTC/s, ZONE],
    ['utc.csv', /1 rows are instants in UTC/],
    ['signs.csv', /(?=.*1 rows have a day such as).*column amount has several currencies/s],
    ['signs.csv', /row 2: expected an amount in \$/, amount({ currency: '$' })],
    ['fine.csv', /row 1: expected an amount with at most 2 decimal places; to round it/, PAID],
    [
      'fine.csv',
      /ann +378.*1 rows are left out by mapping.where.*1 rows are rounded/s,
      { ...PAID, ...amount({ round: true }) },
    ],
  ])('%s: %s', async (name, says, more) => {
    const { volume, store } = system();
    const path = join(volume, name);
    const entry = join(volume, 'source.yaml');
    const mapping = { subject: 'customer', producer: PRODUCER, ...amount(), ...more };
    await writeFile(entry, JSON.stringify({ domain: DOMAIN, mapping }));
    const plugin = await symphony(['table', 'check', path, '--source', entry, '--catalogue', CATALOGUE_FILE]);
    const lines: string[] = [];
    const file = { path, format: extname(name).slice(1) as FileFormat };
    const refusal = await checkRecords(store(), DOMAIN, file, (line) => lines.push(line), {
      mapping: Mapping.parse(mapping),
    }).then(() => '', String);
    expect(lines.join('\n') + refusal).toMatch(says);
    expect(plugin.out + plugin.err).toMatch(says);
    expect([plugin.code, plugin.out.split('\n').toSorted()]).toEqual([
      Number(refusal !== ''),
      lines.join('\n').split('\n').toSorted(),
    ]);
  });

  test('a workbook with bytes changed gives the same rows, or is refused by a code', async () => {
    const path = join(system().volume, 'changed.xlsx');
    const rowsOf = async (bytes: Buffer) => {
      await writeFile(path, bytes);
      const rows = [];
      for await (const some of (await textRows({ path, format: 'xlsx' }, ['customer'], {})).batches())
        rows.push(...some);
      return rows;
    };
    const whole = await readFile(join(system().volume, 'sales.xlsx'));
    const roll = xorshift32(7);
    const expected = await rowsOf(whole);
    expect(expected).toHaveLength(2);
    for (let i = 0; i < 100; i++) {
      const changed = Buffer.from(whole);
      changed[roll(changed.length)]! ^= 1 + roll(255);
      const found: unknown = await rowsOf(changed).catch((error: unknown) => error);
      if (!(found instanceof ImportError)) expect(found, `change ${i}`).toEqual(expected);
    }
  });
};
