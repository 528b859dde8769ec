import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { Mentions } from '../names/mentions.ts';
import { siteAt, splitTableNotes, unreadNotes } from './sites.ts';

/** `listing` has paths. Each has its headings after a colon, or a link's target after an arrow. */
const found = async (listing: string, statement?: string) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'scs-site-'));
  const folder = join(root.path, 'site');
  for (const entry of listing.split(' ')) {
    const [name = '', content = 'a,b,c'] = entry.split(/[:>]/);
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    if (entry.includes('>')) symlinkSync(content, join(folder, name));
    else writeFileSync(join(folder, name), content);
  }
  const headingsOf = async (path: string) => (await readFile(path, 'utf8')).split(',');
  const site = await siteAt(folder, { mentions: new Mentions(statement), headingsOf });
  return {
    tables: site.tables.map(({ name, parts }) => (parts ? `${name}(${parts.length})` : name)).join(' '),
    said: textsOf([...unreadNotes(site.unread), ...splitTableNotes(site, () => true)])
      .join('\n')
      .replaceAll(`${folder}/`, ''),
  };
};

test.each<[string, string, string?]>([
  ['p.csv v/part-0.csv v/part-1.csv v/part-2.csv: v/_SUCCESS v/.part-0.csv.crc', 'p v(2)'],
  ['v.parquet/year=1/x.parquet v.parquet/year=2/x.parquet', 'v(2)'],
  ['v/north.csv v/south.csv:C,B,A', 'v(2)'],
  ['v/2023/01/a.csv v/2024/01/a.csv', 'v(2)'],
  ['v/000000_0 v/000001_0', 'v(2)'],
  ['v/v_1.csv v/v_2.csv:a,b,c,d', 'v(2)'],
  ['part-0.csv part-1.csv', 'site(2)'],
  ['hosp/p.csv hosp/a.csv:x icu/s.csv', 'a p s'],
  ['export/v/part-0.csv export/w/part-0.csv:x', 'v(1) w(1)'],
  ['v/all.csv', 'v(1)', 'FROM v'],
  ['lists/sex.csv lists/ward.csv', 'sex ward', 'JOIN ward'],
  ['p.csv q.csv README.txt LICENSE .DS_Store ~$p.xlsx .git/HEAD', 'p q'],
])('%s has the tables %s, and no note', async (listing, tables, statement) => {
  expect(await found(listing, statement)).toEqual({ tables, said: '' });
});

test.each<[string, string, RegExp]>([
  ['p.csv deaths.dat v.csv.bak', 'p', /^deaths.dat, v.csv.bak are not read/],
  ['p.csv _v.csv .w.csv _old/x.csv', 'p', /^.w.csv, _old, _v.csv are not read.*hidden/],
  ['p.csv v.csv:', 'p', /^v.csv is not read: it is empty/],
  ['p.csv v.csv>nowhere', 'p', /^v.csv is not read: it can't be opened/],
  ['p.csv loop>.', 'p', /^loop is not read/],
  ['v/part-0.csv v/part-1.csv.tmp', 'v(1)', /^v.part-1.csv.tmp is not read/],
  ['p.csv v/part-0.csv v/part-1.csv:x', 'p', /^v is not read.*different columns/],
  ['p.csv v/part-0.csv v/part-0.parquet', 'p', /^v is not read.*one part/],
  ['p.csv v/part-0.parquet v/_delta_log/0.json', 'p', /^v is not read: it is a Delta table/],
  ['v.csv old/v.csv', 'v', /^old.v.csv is not read: v.csv is called v too/],
  ['v.csv v/part-0.csv', 'v', /^v is not read/],
  ['p.csv 2023/v.csv 2024/v.csv', 'p', /^2023.v.csv is not read.*\n2024.v.csv is not read/],
  ['v.csv v(1).csv v_late.csv', 'v_1 v v_late', /lacks the rows of .*v_late.csv.*subfolder v\.$/],
])('%s has the tables %s, and a note', async (listing, tables, note) => {
  expect(await found(listing)).toEqual({ tables, said: expect.stringMatching(note) });
});

test.each([
  ['SELECT count(*), sum(a * b), avg(c) FROM t JOIN u USING (k) WHERE a IN (1, 2)', false],
  ['SELECT count(*) FROM (SELECT DISTINCT /* all */ * FROM t) s', true],
  ['SELECT count(*) FROM (SELECT DISTINCT ON (a) * FROM t) s', true],
  ['SELECT count(*) FROM t NATURAL JOIN u', true],
  ['SELECT avg(y) FROM t AS v (x, y)', true],
])('%s needs all columns: %s', (statement, needsAll) => {
  expect(new Mentions(statement, true).needsAllColumns()).toBe(needsAll);
});
