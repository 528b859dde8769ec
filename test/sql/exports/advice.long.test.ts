/** Each case takes the advice out of what `try` printed, gives it back, and checks the answer. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { csv, put, tried } from './tried.ts';
import { workbook } from './workbook.ts';

const { folder, remove } = await aFolder();
afterAll(remove);

const ROWS = 600;
const file = (header: string, row: (i: number) => string): string => csv(header, row, ROWS);
const column = (heading: string, cell: (i: number) => string | number): string =>
  file(`customer_id,${heading}`, (i) => `${i},${cell(i)}`);
/** One row in six has the odd cell. */
const withOdd = (heading: string, odd: string, usual: (i: number) => string | number): string =>
  column(heading, (i) => (i % 6 === 0 ? odd : usual(i)));

interface Case {
  /** One file for each site. */
  readonly files: readonly string[];
  readonly ask: string;
  /** The statement that makes use of the advice, if it is another. */
  readonly askAgain?: string;
  readonly truth: number;
  /** The user's word for the one in capitals. */
  readonly fill?: string;
  /** Some advice names only a setting. The user then writes this. */
  readonly written?: readonly [advice: string, mapping: string];
}
const count = (condition = 'true'): string => `SELECT count(*) FROM t WHERE ${condition}`;
const PEOPLE = 'SELECT count(DISTINCT subject) FROM t';

const CASES: Readonly<Record<string, Case>> = {
  'a placeholder': { files: [file('customer_id,x', (i) => `${i > 500 ? 0 : i},1`)], ask: count(), truth: 500 },
  'a partial key': { files: [file('shop_id,customer_id', (i) => `${i % 3},${i % 200}`)], ask: PEOPLE, truth: 600 },
  'soft deletes': { files: [withOdd('deleted_at', '2025-01-02 10:00', () => '')], ask: count(), truth: 500 },
  'a log of changes': {
    files: [file('customer_id,op,x', (i) => `${i % 500},${i > 500 ? 'D' : 'I'},1`)],
    ask: count(),
    fill: 'customer_id',
    truth: 400,
  },
  'a long text': {
    files: [withOdd('url', 'short', (i) => `${'x'.repeat(130 + (i % 99))}cpc`)],
    ask: count("url LIKE '%cpc%'"),
    askAgain: count('url_matches'),
    fill: 'cpc',
    truth: 500,
  },
  'a code for missing': { files: [withOdd('age', '-99', (i) => 20 + (i % 50))], ask: count('age < 99'), truth: 500 },
  'a stray cell': {
    files: [withOdd('age', 'refused', (i) => 20 + (i % 50))],
    ask: count('age IS NOT NULL'),
    truth: 500,
  },
  'a limit': { files: [withOdd('level', '<5', (i) => 20 + (i % 50))], ask: count('level = 5'), truth: 100 },
  'two spellings': { files: [withOdd('tier', 'GOLD', () => 'gold')], ask: count("tier = 'gold'"), truth: 600 },
  "two sites' words": {
    files: [column('tier', () => 'gold'), column('tier', () => 'oro')],
    ask: count("tier = 'gold'"),
    fill: 'gold',
    truth: 1200,
  },
  'another heading': {
    files: [column('a,b,age', () => '1,1,30'), column('a,b,years', () => '1,1,30')],
    ask: count('age = 30'),
    fill: 'years',
    truth: 1200,
  },
  'two decimal marks': { files: [column('price', (i) => `1.${100 + i}`)], ask: count('price > 1200'), truth: 500 },
  'day or month': {
    files: [withOdd('day', '01/02/2025', () => '03/04/2025')],
    ask: count("day = '2025-02-01'"),
    truth: 100,
  },
  'codes or numbers': { files: [withOdd('code', '2.10', () => '2.1')], ask: count('code + 1 > 3'), truth: 600 },
  "Excel's days": { files: [column('seen', (i) => 45_658 + (i % 60))], ask: count("seen < '2025-01-31'"), truth: 300 },
  'other units': {
    files: [column('level', (i) => 100 + (i % 21)), column('level', (i) => 1000 + 10 * (i % 21))],
    ask: 'SELECT avg(level) FROM t',
    fill: '10',
    truth: 109.93,
  },
  'a second header': {
    files: [file('customer_id,weight', (i) => (i === 1 ? 'number,kg' : `${i},70`))],
    ask: count(),
    truth: 599,
  },
  'no header': { files: [file('0,30', (i) => `${i},30`)], ask: count('age = 30'), truth: 601 },
  'an unknown person': { files: [file('card,x', (i) => `${i},1`)], ask: PEOPLE, truth: 600 },
  'two people': { files: [file('customer_id,user_id', (i) => `${i % 300},${i}`)], ask: PEOPLE, truth: 300 },
  'an id of rows': { files: [file('id,pat_id', (i) => `${i},${i % 300}`)], ask: PEOPLE, truth: 300 },
  'a doubtful word': {
    files: [withOdd('tier', 'None', () => 'gold')],
    ask: count('tier IS NULL'),
    written: ['mapping.missing', 'missing: [None]'],
    truth: 100,
  },
  'a day for none': {
    files: [withOdd('day', '1900-01-01', () => '2025-03-04')],
    ask: count('day IS NULL'),
    truth: 100,
  },
  'an offset': {
    files: [column('paid', () => '2025-03-04T23:30:00Z')],
    ask: count("paid >= '2025-03-05'"),
    written: ['mapping.timeZone', 'timeZone: Asia/Tokyo'],
    truth: 600,
  },
  'signs of currencies': {
    files: [withOdd('price', '€2.50', () => '$1.50')],
    ask: 'SELECT sum(price) FROM t',
    written: [
      'currency and unmatched: skip',
      '{ unmatched: skip, attributes: [{ attribute: price, column: price, currency: $ }] }',
    ],
    truth: 750,
  },
};

const MAPPING = /mapping (?:such as |')?(\w+: [[{].*[\]}]|\{.*\})/;

const flagsIn = (said: string, { fill = '', written }: Case, lastFile: string): string[] => {
  if (written) return said.includes(written[0]) ? ['--mapping', `${lastFile}=${written[1]}`] : [];
  // The notes of an answer come as JSON.
  const [beforeAnswer = '', answer = ''] = said.split(/^\{/m);
  const mapping = (MAPPING.exec(beforeAnswer) ?? MAPPING.exec(answer.replaceAll('\\"', '"')))?.[1];
  if (!mapping) return /--subject [a-z_]+/.exec(said)?.[0].split(' ') ?? [];
  expect(mapping, 'a shell would drop these quotes').not.toContain("'");
  return ['--mapping', `${lastFile}=${mapping.replace(/\b(OTHER VALUE|HEADING|COLUMN|FACTOR|TEXT)\b/, fill)}`];
};

test.each(Object.entries(CASES))('the advice on %s works', async (_, one) => {
  const data = one.files.map((content, i) => put(join(folder, `site${i}.csv`), content));
  const before = await tried(data, one.ask);
  const flags = flagsIn(before.said, one, data.at(-1)!);
  expect(flags, before.said).toHaveLength(2);
  const after = await tried(data, one.askAgain ?? one.ask, ...flags);
  expect(after.truths, `${flags.join(' ')}\n${after.said}`).toEqual([one.truth]);
  expect(after.said).not.toContain('Even without noise');
});

const advised = (said: string, pattern: RegExp): string => {
  expect(said).toMatch(pattern);
  return pattern.exec(said)![1]!;
};
const aShop = (name: string, tables: Readonly<Record<string, string>>): string => {
  for (const [table, content] of Object.entries({ customers: column('age', () => 30), ...tables }))
    put(join(folder, name, `${table}.csv`), content);
  return join(folder, name);
};
const described = (shop: string, ...flags: string[]) => symphony(['table', 'new', '--from', shop, ...flags]);

test('the advised sheet is read', async () => {
  const data = [put(join(folder, 'book.xlsx'), workbook({ Old: column('x', () => 1), New: column('x', () => 2) }))];
  const sheet = advised((await tried(data, count())).said, /not read: (.+); mapping\.sheet/);
  expect((await tried(data, count('x = 2'), '--mapping', `sheet: ${sheet}`)).truths).toEqual([600]);
});

test('the advised mapping repairs floated keys under a table file, as in a Vault', async () => {
  const shop = aShop('floated', { orders: file('customer_id,x', (i) => `${i}.0,1`) });
  const { out, err } = await described(shop);
  const tables = put(join(folder, 'floated.yaml'), out);
  const mapping = put(join(folder, 'mapping.yaml'), advised(err, /match only with the mapping (.*\])/));
  const flags = ['--catalogue', tables, '--mapping', `${join(shop, 'orders.csv')}=${mapping}`];
  const { truths, said } = await tried(
    [shop],
    'SELECT count(*) FROM orders JOIN customers USING (customer_id)',
    ...flags,
  );
  expect(truths, said).toEqual([600]);
});

test('the advised mapping keeps a table that has only its person', async () => {
  const shop = aShop('bare', { winners: file('customer_id', String) });
  const { out, err } = await described(shop);
  expect(out).not.toContain('table: winners');
  const mapping = `${join(shop, 'winners.csv')}=${advised(err, /give its file the mapping (.*\])/)}`;
  expect((await described(shop, '--mapping', mapping)).out).toContain('table: winners');
});

test('the advised --without-people keeps those tables', async () => {
  const shop = aShop('things', {
    orders: file('customer_id,product_id,store_id', (i) => `${i},${1 + (i % 20)},${1 + (i % 7)}`),
    products: csv('product_id,colour', (i) => `${i},red`, 20),
    stores: csv('store_id,size', (i) => `${i},small`, 7),
  });
  const flags = advised((await described(shop)).err, /add (--without-people \S+)\./).split(' ');
  expect((await described(shop, ...flags)).out.match(/rows: without-people/g)).toHaveLength(2);
});

test('the advised --bound keeps the rows that a lower one clips', async () => {
  const rows = csv('customer_id,x', (i) => `${i <= 2000 ? i : 1 + (i % 3)},1`, 2900);
  const data = [put(join(folder, 'heavy.csv'), rows)];
  const { said } = await tried(data, count(), '--bound', 'count(*)=1');
  const bound = advised(said, /--bound \\?"(.+?=\d+)/);
  // Three people have 301 rows each.
  expect(Number(bound.split('=')[1])).toBeGreaterThanOrEqual(301);
  const after = await tried(data, count(), '--bound', bound);
  expect(after.truths, after.said).toEqual([2900]);
  expect(after.said).not.toContain('Clipping moved');
});
