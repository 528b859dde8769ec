import { expect, test } from 'vitest';
import { expectRefusal, postgres } from '../testing/few-rows.ts';
import { parseStatements } from './parse.ts';

const nested = (depth: number): string => `SELECT (1), ${'('.repeat(depth)}1${')'.repeat(depth)}`;

test.each([
  ['^ ', 'SqlInvalid', 'no statement'],
  ['^-- nothing', 'SqlInvalid', 'no statement'],
  ["SELECT 'é😀', ^) 1", 'SqlInvalid', "The dialect is PostgreSQL's"],
  ["SELECT 'é^\u0007'", 'SqlInvalid', 'control character'],
  ['^\u0007', 'SqlInvalid', 'control character'],
  ['SELECT 1 FROM `a`', 'SqlInvalid', 'double quotes'],
  ['SELECT  TOP 3 a', 'SqlInvalid', 'Write LIMIT'],
  ['SELECT a GROUP  BY  ALL', 'SqlInvalid', 'List the columns'],
  ['SELECT a FROM t QUALIFY a = 1', 'SqlInvalid', 'Put the window'],
  ['SELECT interval  7 day', 'SqlInvalid', 'interval in quotes'],
  ['SELECT ^date_trunc(a, WEEK)', 'SqlInvalid', 'period first'],
  ["SELECT ^date_trunc(a, 'Year')", 'SqlInvalid', 'period first'],
  ['SELECT sum(^binned(a))', 'SqlInvalid', 'width_bucket'],
  ['SELECT sample_median(^binned())', 'SqlInvalid', 'width_bucket'],
  ['SELECT mode() WITHIN GROUP (ORDER BY ^binned(a))', 'SqlInvalid', 'width_bucket'],
  ['SELECT ^now()', 'SqlUnsupported', 'at any time'],
  ['SELECT ^current_user', 'SqlUnsupported', 'at any time'],
  ["SELECT ' Today '::date", 'SqlUnsupported', 'at any time'],
  ["SELECT 'now'::date", 'SqlUnsupported', 'at any time'],
  ['SELECT ^random()', 'SqlUnsupported', 'another result'],
  ['SELECT ^$1', 'SqlUnsupported', 'no parameters'],
  ['SELECT 1 INTO t', 'SqlUnsupported', 'Leave out INTO'],
  ['WITH d AS (DELETE FROM t) SELECT 1', 'SqlUnsupported', 'Only SELECT'],
  ['SELECT 1; ^EXPLAIN SELECT 1', 'SqlUnsupported', '--explain'],
  ['SET a = 1', 'SqlUnsupported', 'Leave out SET'],
  ['DROP TABLE t', 'SqlUnsupported', 'with aggregates'],
  ['SELECT ^lengths(a)', 'SqlUnknownName', 'Write length.'],
  ['SELECT ^nvl(a)', 'SqlUnknownName', 'Write coalesce'],
  ['SELECT ^qqqqqqqq(a)', 'SqlUnknownName', "Use PostgreSQL's"],
  [nested(51), 'SqlTooLarge', 'too deeply'],
  [`SELECT 1${'+1'.repeat(200)}`, 'SqlTooLarge', 'too deeply'],
  ['SELECT 1'.padEnd(32_769), 'SqlTooLarge', '32769 characters'],
])('refusal %#', (text, code, reason) => expectRefusal(text, code, reason));

test.each([
  nested(50),
  'SELECT 1'.padEnd(32_768),
  "SELECT\t'snow'::text,\r\n'nowhere'::text, 'now'",
  "SELECT date_trunc('week', day), date_trunc(a, birthday), date_trunc(a, days), age(a, day)",
  'SELECT sample_median(binned(a)), percentile_disc(0.5) WITHIN GROUP (ORDER BY binned(a))',
])('accepted text %#', (text) => expect(parseStatements(text, postgres)).toHaveLength(1));

test('a statement keeps the comments before it, and its findings', () => {
  const texts = ['-- a\n--Größe \nSELECT /* b */ 1', '/* -- c */ SELECT 2 /* found first: {} */', 'SELECT 3'];
  expect(
    parseStatements(`\uFEFF${texts.join(';\n')} /* d */`, postgres).map(({ text, title, tokens }) => [
      text,
      title,
      tokens.length,
    ]),
  ).toEqual([
    [texts[0], 'Größe', 2],
    [texts[1], undefined, 2],
    [texts[2], undefined, 2],
  ]);
});
