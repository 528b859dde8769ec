/** Writes the form's question in SQL. Counts and averages are also asked as that SQL. */
import { quoteLiteral } from '@scs/protocol/core';
import type { TaskSpec } from '@scs/protocol/resources';
import type { Preview } from '../api.ts';
import { capitalizeFirst, humanize } from '../titles.ts';

type Conditions = NonNullable<TaskSpec['query']>['where'];
type Quoter = (name: string) => string;

const AUDIENCE_NOTE = 'SQL counts these people, but the Vaults keep no audience of them.';

const sourceLines = (domain: string, where: Conditions, quoted: Quoter): string[] => [
  `FROM ${quoted(domain)}`,
  ...where.map(({ attribute, in: buckets, from = '', until = '' }, i) => {
    const column = quoted(attribute);
    const values = buckets?.map(quoteLiteral);
    const list = values && (values.length === 1 ? `= ${values[0]}` : `IN (${values.join(', ')})`);
    const condition = list ?? `>= ${quoteLiteral(from)} AND ${column} < ${quoteLiteral(until)}`;
    return `${i === 0 ? 'WHERE' : '  AND'} ${column} ${condition}`;
  }),
];
const perSubject = (inner: readonly string[], outer: readonly string[]): string =>
  ['WITH person AS (', `  ${inner.join('\n  ')})`, ...outer].join('\n');

/** A comment such as "People by age group: coffee, tea". */
const titleLine = (what: string, { where, groupBy }: NonNullable<TaskSpec['query']>): string => {
  const values = where.flatMap((condition) => condition.in ?? []).join(', ');
  const title = `${what}${groupBy ? ` by ${groupBy}` : ''}${values ? `: ${values}` : ''}`;
  return `-- ${capitalizeFirst(humanize(title)).replaceAll(/\s/g, ' ')}`;
};

/** Undefined for a model, and for what the form can't ask. */
export const sqlOfQuestion = (
  { query, compute }: Pick<TaskSpec, 'query' | 'compute'>,
  quoted: Quoter,
): Preview['sql'] => {
  const [rule, ...otherRules] = compute?.rule ?? [];
  if (compute?.features?.length === 1 && rule?.atLeast !== undefined && otherRules.length === 0) {
    const source = sourceLines(compute.domain, compute.where ?? [], quoted);
    const inner = ['SELECT subject', ...source, `GROUP BY subject HAVING count(*) >= ${rule.atLeast}`];
    return { text: perSubject(inner, ['SELECT count(*) AS people FROM person']), note: AUDIENCE_NOTE };
  }
  const [measure, ...otherMeasures] = query?.measures ?? [];
  if (!query || otherMeasures.length > 0 || (measure && measure.kind !== 'mean')) return undefined;
  const source = sourceLines(query.domain, query.where, quoted);
  const [key, groupBy] = query.groupBy ? [`${quoted(query.groupBy)}, `, ['GROUP BY 1']] : ['', []];
  if (!measure) {
    const text = [
      titleLine('people', query),
      `SELECT ${key}count(DISTINCT subject) AS people`,
      ...source,
      ...groupBy,
    ].join('\n');
    return { text, ...(query.audience && { note: AUDIENCE_NOTE }) };
  }
  const total = `sum(${quoted(measure.attribute)}) AS total`;
  const inner = [`SELECT subject, ${key}${total}`, ...source, key ? 'GROUP BY 1, 2' : 'GROUP BY 1'];
  const outer = [`SELECT ${key}avg(total) AS average, count(*) AS people FROM person`, ...groupBy];
  return { text: `${titleLine(`average ${measure.attribute} of a person`, query)}\n${perSubject(inner, outer)}` };
};
