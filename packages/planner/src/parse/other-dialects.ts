/** Functions of other dialects, and what PostgreSQL has for them. */

const EQUIVALENTS: readonly (readonly [RegExp, string])[] = [
  [/^(ifnull|nvl|isnull|zeroifnull)$/, 'coalesce(x, 0)'],
  [/^(if|iif|iff)$/, 'CASE WHEN condition THEN x ELSE y END'],
  [/^(count_?if|sum_?if)$/, 'count(*) FILTER (WHERE condition), or the same with sum'],
  [
    /^(median|quantile.*|approx_(quantiles?|percentile)|percentile(_approx)?)$/,
    'percentile_cont(0.5) WITHIN GROUP (ORDER BY x)',
  ],
  [/^(approx_count_distinct|approx_distinct|uniq|count_distinct)$/, 'count(DISTINCT subject)'],
  [
    /^(year|quarter|month|week|weekofyear|day|dayofweek|weekday|datepart)$/,
    'extract(month FROM day), with the part that you need',
  ],
  [
    /^(strftime|date_format|format_date|datename|monthname|dayname)$/,
    "to_char(day, 'YYYY-MM') or date_trunc('month', day)",
  ],
  [/^(datetrunc|timestamp_trunc|time_bucket|tostartof.*|yearweek)$/, "date_trunc('month', day)"],
  [/^(date_?diff|timestampdiff|julianday)$/, 'later_day - earlier_day, which gives days'],
  [/^(dateadd|date_sub|adddate|add_months)$/, "day + 7 or day + interval '1 month'"],
  [/^(getdate|curdate|today|sysdate)$/, 'current_date'],
  [/^(safe_divide|div0)$/, 'x / y, which is NULL where y is 0'],
  [/^(stdev|std)$/, 'stddev(x)'],
  [/^mean$/, 'avg(x)'],
  [/^(contains|instr|regexp_contains)$/, "x LIKE '%TEA%'"],
];

/** The way to write the function in PostgreSQL, if another dialect has one of that name. */
export const equivalentOf = (name: string): string | undefined => EQUIVALENTS.find(([names]) => names.test(name))?.[1];
