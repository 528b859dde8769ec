/** Exports in a rare spelling are read, or get their cause. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { csvLayout } from '@scs/ingest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { inferFromFiles } from '../index.ts';
import { csv, tried, written } from '../testing/exports.ts';

test('an apostrophe before a sign is no part of the number', async () => {
  const file = csv('customer_id,amount,items', 200, (i) => (i % 4 ? [i, '10.25', 2] : [i, "'-4.50", "'-1"]));
  expect(await tried({ 'sale.csv': file }, 'SELECT sum(amount + items) FROM sale')).toMatchObject({ value: 1562.5 });
});

test.each([
  ['Seen At^Who^Ad\n2026-03-02^u1^1,5\n2026-03-03^u2^2,5\n', '^'],
  ['Impressions of March\n\nwho^ad\nu1^7\n', '^'],
  ['who,area m^2,ad\nu1,7,a^b^c^d\n', ','],
  ['who\x01ad\nu1\x017\n', '\x01'],
  ['whoþad\nu1þ7\n', 'þ'],
  ['who ad site\nu1 7 a\n', ' '],
  ['Customer phone number\n+44 7700 900123\n', ','],
  ['Sales: March\nwho;ad\nu1;7\n', ';'],
])('%j is delimited by %j', async (text, delimiter) => {
  using folder = written({ 'log.csv': text });
  expect((await csvLayout(join(folder.path, 'log.csv'), [])).delimiter).toBe(delimiter);
});

const inferred = async (name: string, text: string, options = {}) => {
  using folder = written({ [name]: text });
  return (await inferFromFiles('log', folder.data, options))[0]!;
};

if (LONG_RUN)
  test.each(['2026-03-14-13:15:00', '03-14-2026-13:15:00', '20260314T131500', '14/Mar/2026:13:15:00 +0000'])(
    '%s is a time',
    async (time) => {
      const files = { 'log.csv': csv('user_id,seen', 100, (i) => [i, time]) };
      const statement = "SELECT count(*) FROM log WHERE seen::date = '2026-03-14' AND extract(hour FROM seen) = 13";
      expect((await tried(files, statement)).value).toBe(100);
    },
  );

test('a value that is nested too deep is named', async () => {
  const deep = Array.from({ length: 20 }).reduce<unknown>((inner) => ({ a: inner }), 1);
  const lines = Array.from({ length: 20 }, (_, i) => JSON.stringify({ user_id: i, plan: 'x', deep }));
  const { notes } = await inferred('log.jsonl', lines.join('\n'));
  expect(notes.map(({ text }) => text).join()).toMatch(/deep\.a.* nested more than 16 deep/);
});

test("a data frame's filled column has no cell for NULL, although its mapping lists no markers", async () => {
  const file = csv('user_id,sex', 40, (i) => [i, 'FM'[i % 2]]);
  const { definition } = await inferred('log.csv', file, { mappings: [{ settings: { missing: [] } }] });
  expect(definition.columns).toMatchObject([{ name: 'sex', nullable: false }]);
});
