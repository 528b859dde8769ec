/** Writes the form's question in SQL. It is asked as that SQL, except for an audience with groups. */
import { quoteLiteral } from '@scs/protocol/core';
import type { Audience, TaskSpec } from '@scs/protocol/resources';
import type { Preview } from '../api.ts';
import { capitalizeFirst, humanize } from '../titles.ts';

type Question = Pick<TaskSpec, 'query' | 'compute'>;
type Query = NonNullable<TaskSpec['query']>;
type Condition = Query['where'][number];
type Quoter = (name: string) => string;

const AUDIENCE_NOTE = 'This statement counts these people, but the Vaults keep no audience of them.';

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

const commentLine = (title: string): string => `-- ${capitalizeFirst(title).replaceAll(/\s/g, ' ')}`;

/** A comment such as "People by age group: coffee, tea". */
const titleLine = (measured: string, { where, groupBy }: Query): string => {
  const values = where.flatMap((condition) => condition.in ?? []).join(', ');
  let title = measured;
  if (groupBy) title += ` by ${groupBy}`;
  if (values) title += `: ${values}`;
  return commentLine(humanize(title));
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

/** Selects the people who have at least so many records. Undefined for any other computation. */
const frequentPeopleLines = (compute: TaskSpec['compute'], quoted: Quoter): string[] | undefined => {
  const [rule, ...otherRules] = compute?.rule ?? [];
  if (compute?.features?.length !== 1 || rule?.atLeast === undefined || otherRules.length > 0) return undefined;
  return [
    'SELECT subject',
    ...fromWhereLines(compute.domain, compute.where ?? [], quoted),
    `GROUP BY subject HAVING count(*) >= ${rule.atLeast}`,
  ];
};

/**
 * Writes the form's audience as the fields of a Task. Undefined for a report, and for an audience
 * with groups, since SQL gives an audience only one size. The page reads the statement back in
 * form/audience-sql.ts.
 */
export const audienceInSql = (
  { query, compute }: Question,
  title: string,
  quoted: Quoter,
): { readonly sql: string; readonly audience: Audience } | undefined => {
  const audience = query?.audience ?? compute?.output?.audience;
  if (!audience || query?.groupBy) return undefined;
  const lines = query
    ? ['SELECT subject', ...fromWhereLines(query.domain, query.where, quoted)]
    : frequentPeopleLines(compute, quoted);
  return lines && { sql: [commentLine(title), ...lines].join('\n'), audience };
};

/** Writes the question as a report, which counts an audience. Undefined for what the form can't ask. */
export const sqlOfQuestion = ({ query, compute }: Question, quoted: Quoter): Preview['sql'] => {
  const frequentPeople = frequentPeopleLines(compute, quoted);
  if (frequentPeople)
    return { text: withPersonTable(frequentPeople, ['SELECT count(*) AS people FROM person']), note: AUDIENCE_NOTE };
  if (!query) return undefined;
  const [measure, ...otherMeasures] = query.measures ?? [];
  if (!measure) {
    const text = countSql(query, quoted);
    return query.audience ? { text, note: AUDIENCE_NOTE } : { text };
  }
  if (measure.kind !== 'mean' || otherMeasures.length > 0) return undefined;
  return { text: averageSql(query, measure.attribute, quoted) };
};
