/** The coupon campaign's study, rehearsed on the demo's records and held against DuckDB. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { prepareData, withDuckDb } from '../../tools/demo/data.ts';
import { repository } from '../../tools/demo/folders.ts';

const inExamples = (file: string): string => join(repository, 'examples', file);

const buyersIn = (files: readonly string[]) =>
  withDuckDb(async (db) => {
    const read = await db.runAndReadAll(`SELECT count(*), avg(bought::int) FROM (
      SELECT count_if("purchase.coupon" = 'campaign' AND "purchase.day" BETWEEN '2017-04-03' AND '2017-10-01') > 0 AS redeemed,
        count_if("purchase.commodity" = 'COFFEE' AND "purchase.day" > '2017-10-01') > 0 AS bought
      FROM read_parquet([${files.map((file) => `'${file}'`).join()}])
      GROUP BY subject HAVING count_if("purchase.day" < '2017-04-03') >= 10
    ) GROUP BY redeemed IS TRUE ORDER BY redeemed IS TRUE`);
    return read.getRows().map((row) => row.map(Number));
  });

test('it finds the households that redeemed a coupon, and their buyers', async () => {
  const files = Object.values((await prepareData()).records);
  const { code, out, err } = await symphony([
    'study',
    `--file=${inExamples('campaign/study.yaml')}`,
    `--catalogue=${inExamples('demo/catalogue.yaml')}`,
    `--policy=${inExamples('demo/group.yaml')}`,
    ...files.map((file) => `--data=${file}`),
    '--output=json',
  ]);
  expect(code, err).toBe(0);
  const [, , buyers, , adjusted] = JSON.parse(out).steps;
  const groups = (await buyersIn(files)).map(([people, share = 0]) => ({
    people: { value: people },
    estimate: { value: expect.closeTo(share, 4) },
  }));
  expect(buyers.truth.groups).toMatchObject(groups);
  expect(adjusted.answer.withoutNoise.risks.difference.value).toBeLessThan(buyers.truth.difference.value);
});
