/**
 * The statements that feed a program (rules B4, X3). Both give 32-bit integers, none missing, with
 * the eligible subjects in ascending order. As in a query, no condition filters a record out.
 */
import { MISSING, type Plan } from '@scs/protocol';
import type { PlanFeature } from '@scs/protocol/models/plan.ts';
import type { PlanInput } from '@scs/protocol/plan-compute.ts';
import { isWithin, type Input } from '../compile.ts';
import { condition } from '../conditions.ts';
import { integer, Parameters, quote, type Columns, type Statement } from '../statement.ts';

type Where = Pick<Plan, 'where'>;

/** The records `r` and the eligible subjects of one range, each to stand after FROM. */
const tablesOf = (columns: Columns, { snapshot, eligible, subjects = {} }: Input, parameters: Parameters) => {
  const range = isWithin(subjects, columns.get('subject')!, parameters);
  const read = (value: string): string => `read_parquet(${parameters.add({ type: 'text', value })}) r WHERE ${range}`;
  return { records: read(snapshot), eligible: read(eligible) };
};
const holds = (of: Where, parameters: Parameters): string => `coalesce(${condition(of, parameters)}, FALSE)`;
const clamped = (value: string, low: number, high: number, parameters: Parameters): string =>
  `CAST(greatest(${integer(low, parameters)}, least(${integer(high, parameters)}, ${value})) AS INTEGER)`;

/** A feature over the rows of one subject. A row has the column as `v` and the condition as `h`. */
const aggregateOf = ({ kind, until = '' }: PlanFeature, i: number, parameters: Parameters): string => {
  if (kind === 'count') return `sum(CAST(holds AND h${i} AS INTEGER))`;
  if (kind === 'days') return `sum(CAST(h${i} AS INTEGER))`;
  const value = `CASE WHEN holds AND h${i} THEN v${i} END`;
  if (kind === 'sum') return `sum(${value})`;
  return `date_diff('day', max(${value}), CAST(${parameters.add({ type: 'text', value: until })} AS DATE))`;
};

/** A row for each subject: 1 if it takes part, and then its features. */
export const featuresStatement = (plan: Where, features: readonly PlanFeature[], columns: Columns, input: Input): Statement => {
  const parameters = new Parameters();
  const { records, eligible } = tablesOf(columns, input, parameters);
  const marks = (places: readonly number[]): string => {
    const each = places.map((i) => {
      const { column, where } = features[i]!;
      return `, ${holds({ where }, parameters)} AS h${i}${column === undefined ? '' : `, r.${quote(column)} AS v${i}`}`;
    });
    return `SELECT r.subject AS subject, ${holds(plan, parameters)} AS holds${each.join('')} FROM ${records}`;
  };
  const totals = (places: readonly number[]): string =>
    places.map((i) => `, ${aggregateOf(features[i]!, i, parameters)} AS f${i}`).join('');
  // DISTINCT would take memory only for the days that match, so all days are grouped first.
  const byDay = (places: readonly number[]): string => {
    const matched = places.map((i) => `, bool_or(holds AND h${i} AND v${i} IS NOT NULL) AS h${i}`).join('');
    return `SELECT subject${totals(places)} FROM (SELECT subject${matched} FROM (${marks(places)}) GROUP BY subject, v${places[0]})`;
  };
  const { days = [], plain = [] } = Object.groupBy(features.keys(), (i) => (features[i]!.kind === 'days' ? 'days' : 'plain'));
  const tables = [
    `SELECT subject, bool_or(holds) AS part${totals(plain)} FROM (${marks(plain)})`,
    ...Map.groupBy(days, (i) => features[i]!.column)
      .values()
      .map(byDay),
  ];
  const values = features.map(({ kind, most }, i) => {
    const without = kind === 'recency' ? integer(most, parameters) : 0;
    return `, ${clamped(`coalesce(f${i}, ${without})`, 0, most, parameters)}`;
  });
  const sql = `SELECT CAST(coalesce(part, FALSE) AS INTEGER)${values.join('')} FROM (SELECT subject FROM ${eligible}) e
${tables.map((table, i) => `LEFT JOIN (${table} GROUP BY subject) t${i} ON t${i}.subject = e.subject`).join('\n')}
ORDER BY e.subject`;
  return { sql, parameters: parameters.list };
};

const valueOf = (input: PlanInput, parameters: Parameters): string => {
  if (input.kind === 'group')
    return `CASE ${input.groups.map((anyOf, i) => `WHEN ${condition({ where: [anyOf] }, parameters)} THEN ${i}`).join(' ')} END`;
  const column = `r.${quote(input.column)}`;
  if (input.kind === 'number') return `CASE WHEN ${column} IS NOT NULL THEN ${clamped(column, input.low, input.high, parameters)} END`;
  const day = `date_diff('day', DATE '1970-01-01', ${column})`;
  if (input.step === 1) return `TRY_CAST(${day} AS INTEGER)`;
  const step = integer(input.step, parameters);
  return `TRY_CAST(${day} - ((${day} - ${integer(input.origin, parameters)}) % ${step} + ${step}) % ${step} AS INTEGER)`;
};

/**
 * A row for each record: its subject's number in the range, 1 if it matches, and the inputs, by
 * which a subject's records are sorted. A subject without records has one row that does not match.
 * With `most`, the range is one subject, and only so many of its records take memory.
 */
export const recordsStatement = (plan: Where, inputs: readonly PlanInput[], columns: Columns, input: Input, most?: number): Statement => {
  const parameters = new Parameters();
  const { records, eligible } = tablesOf(columns, input, parameters);
  const values = inputs.map((of, i) => `, ${valueOf(of, parameters)} AS v${i}`).join('');
  const filled = inputs.map((_, i) => `, CAST(coalesce(v${i}, ${MISSING}) AS INTEGER) AS i${i}`).join('');
  const names = inputs.map((_, i) => `i${i}`).join(', ');
  const sql = `SELECT place, CAST(coalesce(holds, FALSE) AS INTEGER) AS matches${filled}
FROM (SELECT r.subject AS subject, ${holds(plan, parameters)} AS holds${values} FROM ${records}) r
RIGHT JOIN (SELECT subject, CAST(row_number() OVER (ORDER BY subject) AS INTEGER) AS place FROM ${eligible}) e ON r.subject = e.subject
ORDER BY ${most === undefined ? `place, ${names}` : `matches DESC, ${names} LIMIT ${integer(most, parameters)}`}`;
  return { sql, parameters: parameters.list };
};
