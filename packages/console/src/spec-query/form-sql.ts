/** Writes the form's question in SQL. Counts and averages are also asked as that SQL. */
import { quoteLiteral } from '@scs/protocol/core';
import type { TaskSpec } from '@scs/protocol/resources';
import type { Preview } from '../api.ts';
import { capitalizeFirst, humanize } from '../titles.ts';

type Query = NonNullable<TaskSpec['query']>;
type Condition = Query['where'][number];
type Quoter = (name: string) => string;

const AUDIENCE_NOTE = 'SQL counts these people, but the Vaults keep no audience of them.';

const conditionSql = ({ attribute, in: buckets, from = '', until = '' }: Condition, quoted: Quoter): string => {
  const column = quoted(attribute);
  if (!buckets) return `${column} >= ${quoteLiteral(from)} AND ${column} < ${quoteLiteral(until)}`;
  const values = buckets.map(quoteLiteral);
  return values.length === 1 ? `${column} = ${values[0]}` : `${column} IN (${values.join(', ')})`;
};

const fromWhereLines = (domain: string, where: readonly Condition[], quoted: Quoter): string[] => [
  `FROM ${quoted(domain)}`,
  ...where.map((condition, i) => `${i === 0 ? 'WHERE' : '  AND'} ${conditionSql(condition, quoted)}`),
];

/** The lines of `inner` define the table `person`, which the lines of `outer` read. */
const withPersonTable = (inner: readonly string[], outer: readonly string[]): string =>
  ['WITH person AS (', `  ${inner.join('\n  ')})`, ...outer].join('\n');

/** A comment such as "People by age group: coffee, tea". */
const titleLine = (measured: string, { where, groupBy }: Query): string => {
  const values = where.flatMap((condition) => condition.in ?? []).join(', ');
  let title = measured;
  if (groupBy) title += ` by ${groupBy}`;
  if (values) title += `: ${values}`;
  return `-- ${capitalizeFirst(humanize(title)).replaceAll(/\s/g, ' ')}`;
};

/** The grouping column with its comma, for the start of a select list. Empty without groups. */
const groupKeySql = ({ groupBy }: Query, quoted: Quoter): string => (groupBy ? `${quoted(groupBy)}, ` : '');

const countSql = (query: Query, quoted: Quoter): string => {
  const lines = [
    titleLine('people', query),
    `SELECT ${groupKeySql(query, quoted)}count(DISTINCT subject) AS people`,
    ...fromWhereLines(query.domain, query.where, quoted),
  ];
  if (query.groupBy) lines.push('GROUP BY 1');
  return lines.join('\n');
};

/** Sums the attribute for each person, and averages those totals. */
const averageSql = (query: Query, attribute: string, quoted: Quoter): string => {
  const key = groupKeySql(query, quoted);
  const inner = [
    `SELECT subject, ${key}sum(${quoted(attribute)}) AS total`,
    ...fromWhereLines(query.domain, query.where, quoted),
    query.groupBy ? 'GROUP BY 1, 2' : 'GROUP BY 1',
  ];
  const outer = [`SELECT ${key}avg(total) AS average, count(*) AS people FROM person`];
  if (query.groupBy) outer.push('GROUP BY 1');
  const title = titleLine(`average ${attribute} of a person`, query);
  return `${title}\n${withPersonTable(inner, outer)}`;
};

/** Counts the people who have at least so many records. Undefined for any other computation. */
const frequentPeopleSql = (compute: TaskSpec['compute'], quoted: Quoter): string | undefined => {
  const [rule, ...otherRules] = compute?.rule ?? [];
  if (compute?.features?.length !== 1 || rule?.atLeast === undefined || otherRules.length > 0) return undefined;
  const inner = [
    'SELECT subject',
    ...fromWhereLines(compute.domain, compute.where ?? [], quoted),
    `GROUP BY subject HAVING count(*) >= ${rule.atLeast}`,
  ];
  return withPersonTable(inner, ['SELECT count(*) AS people FROM person']);
};

/** Undefined for a model, and for what the form can't ask. */
export const sqlOfQuestion = (
  { query, compute }: Pick<TaskSpec, 'query' | 'compute'>,
  quoted: Quoter,
): Preview['sql'] => {
  const frequentPeople = frequentPeopleSql(compute, quoted);
  if (frequentPeople !== undefined) return { text: frequentPeople, note: AUDIENCE_NOTE };
  if (!query) return undefined;
  const [measure, ...otherMeasures] = query.measures ?? [];
  if (!measure) {
    const text = countSql(query, quoted);
    return query.audience ? { text, note: AUDIENCE_NOTE } : { text };
  }
  if (measure.kind !== 'mean' || otherMeasures.length > 0) return undefined;
  return { text: averageSql(query, measure.attribute, quoted) };
};
