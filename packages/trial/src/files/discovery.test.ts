import { readFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { expect, test } from 'vitest';
import { Mentions } from '../names/mentions.ts';
import { written } from '../testing/exports.ts';
import { entriesIn, isPlace } from './discovery.ts';

// A file is PATH or PATH:HEADINGS. An entry is a table with its number of parts, or an unread path.
test.each([
  ['a.csv b.csv README.md c.dat _d.csv e.csv:', '', 'quiet:README.md unread:_d.csv a b unread:c.dat unread:e.csv'],
  ['part-0.csv part-1.csv', '', 'site*2'],
  ['part-0.csv', '', 'part_0'],
  ['site_a.csv site_b.csv', '', 'site_a site_b'],
  ['part-0.csv part-1.csv', 'FROM part_1', 'part_0 part_1'],
  ['part-0.csv part-1.csv:z', '', 'part_0 part_1'],
  ['day=1/a.csv day=2/a.csv', '', 'site*2'],
  ['t/1.csv t/2.csv:xyz t/3.csv: t/c.dat', '', 't*2 quiet:t/3.csv unread:t/c.dat'],
  ['t/1.csv t/2.csv:x', '', 'unread:t'],
  ['t/1.csv t/1.tsv', '', 'unread:t'],
  ['t/t_a.csv t/t_b.csv:xyz', '', 't*2'],
  ['t/a.csv t/b.csv', '', 't*2'],
  ['t/a.csv t/b.csv', 'FROM a', 'a b'],
  ['t/a.csv t/1.csv:xyz', '', 'data_1 a'],
  ['t/a.csv t/b.csv:xyz', 'FROM t', 't*2'],
  ['t/a.csv', '', 'a'],
  ['t/a.csv', 'FROM t', 't*1'],
  ['t/1.csv', '', 't*1'],
  ['t/u/1.csv t/v/1.csv:z', '', 'u*1 v*1'],
  ['t/1.parquet t/_delta_log/00000000000000000000.json', '', 'unread:t'],
  ['t/u/v/a.csv t/u/v/w/b.csv:z', '', 'a unread:t/u/v/w'],
])('%s under %j holds %s', async (files, statement, expected) => {
  const contents = files
    .split(' ')
    .map((file) => file.split(':'))
    .map(([path, headings = 'xy']) => [`site/${path}`, headings]);
  using folder = written(Object.fromEntries(contents));
  const site = folder.data[0]!;
  const entries = await entriesIn(site, {
    mentions: new Mentions(statement),
    headingsOf: async (path) => (await readFile(path, 'utf8')).split(''),
  });
  const texts = entries.map((entry) =>
    isPlace(entry)
      ? `${entry.name}${entry.parts ? `*${entry.parts.length}` : ''}`
      : `${entry.reason ? 'unread' : 'quiet'}:${relative(site, entry.path)}`,
  );
  expect(texts.join(' ')).toBe(expected);
});
