import { expect, test } from 'vitest';
import { equivalentOf } from './other-dialects.ts';

test.each([
  ['ifnull nvl', 'coalesce('],
  ['if iif', 'CASE WHEN'],
  ['countif count_if sumif sum_if', 'FILTER'],
  ['median quantile_cont approx_quantile approx_quantiles percentile percentile_approx', 'percentile_cont('],
  ['uniq', 'count(DISTINCT'],
  ['year', 'extract('],
  ['strftime', 'to_char('],
  ['time_bucket tostartofmonth', 'date_trunc('],
  ['datediff date_diff', 'later_day - earlier_day'],
  ['dateadd', 'day + 7'],
  ['getdate', 'current_date'],
  ['div0', 'x / y'],
  ['std', 'stddev('],
  ['mean', 'avg('],
  ['instr', 'LIKE'],
])('%s are written with %s', (list, advice) => {
  const names = list.split(' ');
  for (const name of names) expect(equivalentOf(name)).toContain(advice);
  expect([`my_${names[0]}`, `${names[0]}_2`].map(equivalentOf)).toEqual([undefined, undefined]);
});
