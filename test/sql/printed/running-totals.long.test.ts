/** A running total by day needs no dates in WHERE. Each truth is counted here, from the rows. */
import crypto from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { csv, put } from '../exports/tried.ts';
import { seededRandom } from '../purchases.ts';

/** A run's totals share their noise, so they miss together. One such run must not decide the test. */
const RUNS = 20;
const folder = mkdtempSync(join(tmpdir(), 'running-totals-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Figure = { readonly low: number; readonly high: number } | null;
type Row = { readonly seen: string | null; readonly views: Figure; readonly total: Figure };

/** Writes the views of 9,000 people, and asks with each of several seeds. `perDay` takes 0 for 1 March. */
const answers = async (perDay: (day: number) => number, where = '', order = '') => {
  const { int } = seededRandom(1);
  const days = Array.from({ length: 500 }, (_, i) => i - 400).flatMap((day) =>
    Array<string>(Math.round(perDay(day))).fill(formatDay(parseDay('2026-03-01')! + day)),
  );
  const file = join(folder, 'views.csv');
  put(
    file,
    csv('user_id,seen', (i) => `${int(1, 9000)},${days[i - 1]}`, days.length),
  );
  const text = `SELECT seen, count(*) AS views, sum(count(*)) OVER (ORDER BY seen ${order} NULLS LAST) AS total
    FROM views ${where} GROUP BY 1 ORDER BY 1 ${order}`;
  // A trial seeds its noise with a UUID.
  let drawn = 0;
  const spy = vi.spyOn(crypto, 'randomUUID').mockImplementation(() => `1-0-0-0-${drawn++}`);
  syncBuiltinESMExports();
  const runs: Row[][] = [];
  for (let run = 0; run < RUNS; run++) {
    const { out } = await symphony(['try', '--data', file, '-o', 'json', text]);
    runs.push((JSON.parse(out).statements[0].rows as Row[]).filter(({ seen }) => seen !== null));
  }
  spy.mockRestore();
  syncBuiltinESMExports();

  const held = (column: 'views' | 'total', counts: (day: string, seen: string) => boolean): number => {
    const outcomes = runs.flat().flatMap(({ seen, [column]: figure }) => {
      const truth = days.filter((day) => counts(day, seen!)).length;
      return figure ? [figure.low <= truth && truth <= figure.high] : [];
    });
    return outcomes.filter(Boolean).length / outcomes.length;
  };
  const widths = runs.map(([first]) => first!.total!.high - first!.total!.low).toSorted((a, b) => a - b);
  return {
    totals: held('total', (day, seen) => (order ? day >= seen : day <= seen)),
    views: held('views', (day, seen) => day === seen),
    firstWidth: widths[RUNS / 2]!,
    fewestRows: Math.min(...runs.map(({ length }) => length)),
  };
};

const march = (day: number): number => (day >= 0 && day < 30 ? 1000 : 0);

test('the first day is about as narrow as with dates in WHERE', async () => {
  const limited = await answers(march, "WHERE seen BETWEEN '2026-03-01' AND '2026-03-30'");
  const searched = await answers(march);
  expect(searched.firstWidth).toBeLessThan(1.3 * limited.firstWidth);
  expect(searched.fewestRows).toBeGreaterThanOrEqual(30);
  expect(searched.totals).toBeGreaterThan(0.85);
});

test.each<[string, (day: number) => number, number, string?]>([
  ['60 hidden days before', (day) => (day >= -60 && day < 0 ? 20 : march(day)), 30],
  ['a thin year before', (day) => (day < 0 ? 4 : march(day)), 30],
  ['a slow start', (day) => (day >= 0 && day < 40 ? 1500 * Math.min(1, (day / 25) ** 2) : 0), 24],
  ['hidden days in the middle', (day) => (day >= 8 && day < 13 ? 30 : march(day)), 25],
  ['hidden days after, backward', (day) => (day >= 30 ? 20 : march(day)), 30, 'DESC'],
])('intervals hold with %s', async (_, perDay, rows, order) => {
  const { totals, views, fewestRows } = await answers(perDay, '', order);
  expect(Math.min(totals, views)).toBeGreaterThan(0.85);
  expect(fewestRows).toBeGreaterThanOrEqual(rows);
});
