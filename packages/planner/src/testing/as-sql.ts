/**
 * Writes a plan's operators as SQL, so that a test can run them in milliseconds. As in a plan, a
 * date counts days and a timestamp microseconds. Limits on a person's rows are ignored.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  DAY_MICROS,
  parseDay,
  parseTimestamp,
  type Aggregate,
  type ColumnType,
  type Constant,
  type Expression,
  type FunctionName,
  type WindowFunction,
} from '@scs/protocol/sql';
import { valuesOf, type Facts } from '../algebra/facts.ts';
import { VAULT, type PersonRelation, type RelationTree } from '../algebra/relation.ts';
import { anyOf } from '../algebra/value-set.ts';
import { column, keyOf } from '../algebra/value.ts';

const TYPES = {
  boolean: 'boolean',
  integer: 'bigint',
  decimal: 'numeric',
  date: 'bigint',
  timestamp: 'bigint',
  text: 'text',
  key: 'text',
};
const constantSql = (type: ColumnType, value: Constant): string => {
  if (value === null) return `NULL::${TYPES[type]}`;
  const text = String(value);
  const number = type === 'date' ? parseDay(text) : type === 'timestamp' ? parseTimestamp(text) : text;
  return `${quoteLiteral(String(number))}::${TYPES[type]}`;
};
const asDate = (days: string): string => `(date 'epoch' + (${days})::int)`;
const asDays = (date: string): string => `((${date})::date - date 'epoch')`;
const monthsLater = (days: string): string => asDays(`${asDate(days)} + $2 * interval '1 month'`);
const ageIn = (part: string): string => `extract(${part} FROM age(${asDate('$1')}, ${asDate('$2')}))`;

/** The other functions have PostgreSQL's names. */
const FORMS: Partial<Record<FunctionName, string>> = {
  eq: '$1 = $2',
  ne: '$1 <> $2',
  lt: '$1 < $2',
  le: '$1 <= $2',
  gt: '$1 > $2',
  ge: '$1 >= $2',
  same: '$1 IS NOT DISTINCT FROM $2',
  isNull: '$1 IS NULL',
  add: '$1 + $2',
  subtract: '$1 - $2',
  multiply: '$1 * $2',
  divide: '$1 / nullif($2, 0)',
  modulo: '$1 % nullif($2, 0)',
  negate: '- $1',
  toDecimal: '$1',
  toTimestamp: `$1 * ${DAY_MICROS}`,
  toDate: `$1 / ${DAY_MICROS}`,
  timeOfDay: `$1 % ${DAY_MICROS}`,
  addMonths: monthsLater('$1'),
  yearsBetween: ageIn('year'),
  monthsBetween: `12 * ${ageIn('year')} + ${ageIn('month')}`,
  like: '$1 LIKE $2',
  substring: 'substr($1, $2::int, $3::int)',
  right: 'right($1, $2::int)',
  splitPart: 'split_part($1, $2, $3::int)',
  toNumber: "CASE WHEN pg_input_is_valid($1, 'numeric') THEN $1::numeric END",
};
const TIMESTAMP_MONTHS_LATER = `${monthsLater(`$1 / ${DAY_MICROS}`)} * ${DAY_MICROS} + $1 % ${DAY_MICROS}`;

const callSql = (op: FunctionName, args: readonly string[], type: ColumnType): string => {
  if (op === 'and' || op === 'or') return args.join(` ${op} `);
  if (op === 'case')
    return `CASE ${args
      .slice(0, -1)
      .map((arg, i) => `${i % 2 ? 'THEN' : 'WHEN'} ${arg}`)
      .join(' ')} ELSE ${args.at(-1)} END`;
  const form = op === 'addMonths' && type === 'timestamp' ? TIMESTAMP_MONTHS_LATER : FORMS[op];
  return form?.replaceAll(/\$(\d)/g, (_, place) => args[Number(place) - 1]!) ?? `${op}(${args.join()})`;
};

export const expressionSql = (expression: Expression, facts: Facts): string => {
  if (expression.op === 'column') return quoteIdentifier(expression.name);
  if (expression.op === 'constant') return constantSql(expression.type, expression.value);
  const { type } = valuesOf(expression, facts);
  const typed = (sql: string): string => `(${sql})::${TYPES[type]}`;
  if ('args' in expression)
    return typed(
      callSql(
        expression.op,
        expression.args.map((arg) => expressionSql(arg, facts)),
        type,
      ),
    );
  const value = expressionSql(expression.value, facts);
  if (expression.op === 'dateTrunc') return typed(asDays(`date_trunc('${expression.period}', ${asDate(value)})`));
  if (expression.op === 'datePart') return typed(`extract(${expression.part} FROM ${asDate(value)})`);
  const array = (list: readonly Constant[], of = valuesOf(expression.value, facts).type): string =>
    `(ARRAY[${list.map((item) => constantSql(of, item)).join()}]::${TYPES[of]}[])`;
  if (expression.op === 'in')
    return typed(`CASE WHEN ${value} IS NOT NULL THEN ${value} = ANY ${array(expression.list)} END`);
  return typed(`${array(expression.to, type)}[array_position(${array(expression.from)}, ${value})]`);
};

const NAMES: Readonly<Record<string, string>> = {
  countDistinct: 'count',
  rowNumber: 'row_number',
  denseRank: 'dense_rank',
  first: 'first_value',
  last: 'last_value',
};
const OF_BOOLEANS: Readonly<Record<string, string>> = { min: 'bool_and', max: 'bool_or' };

const typedAs = (name: string, type: ColumnType) => [keyOf(column(name)), anyOf(type, true)] as const;
const resultType = (
  { fn = '', value }: { readonly fn?: string; readonly value?: Expression },
  input: Facts,
): ColumnType => (value && !fn.startsWith('count') ? valuesOf(value, input).type : 'integer');
const inputTypes = ({ inputs, partial }: RelationTree): Facts =>
  new Map((partial ? [partial.relation] : inputs).flatMap((input) => [...typesOf(input)]));

/** The joiner's relations have no facts, so the types of all columns are worked out here. */
export const typesOf = (tree: RelationTree): Facts => {
  const { operator } = tree;
  if (operator.op === 'scan') return (tree as PersonRelation).facts;
  const input = inputTypes(tree);
  const types = new Map(input);
  const computed =
    operator.op === 'project' ? operator.columns : operator.op === 'aggregate' ? operator.aggregates : [];
  for (const one of operator.op === 'window' ? operator.functions : computed)
    types.set(...typedAs(one.name, resultType(one, input)));
  if ('matched' in operator) types.set(...typedAs(operator.matched, 'boolean'));
  if ('paired' in operator) types.set(...typedAs(operator.paired, 'boolean'));
  if ('vault' in operator) types.set(...typedAs(operator.vault, 'text'));
  return types;
};

export const functionSql = (call: Aggregate | WindowFunction, facts: Facts, over = ''): string => {
  const { name, fn, value, filter } = call;
  const type = resultType(call, facts);
  const called = (type === 'boolean' ? OF_BOOLEANS[fn] : undefined) ?? NAMES[fn] ?? fn;
  const argument = `${fn === 'countDistinct' ? 'DISTINCT ' : ''}${value ? expressionSql(value, facts) : '*'}`;
  const where = filter ? `FILTER (WHERE ${expressionSql(filter, facts)})` : '';
  return `(${called}(${argument}) ${where} ${over})::${TYPES[type]} AS ${quoteIdentifier(name)}`;
};

const orderSql = (key: string, { descending, nullsFirst }: Record<'descending' | 'nullsFirst', boolean>): string =>
  `${key} ${descending ? 'DESC' : ''} NULLS ${nullsFirst ? 'FIRST' : 'LAST'}`;

const boundSql = (offset: number | null, side: string): string => {
  if (offset === null) return `UNBOUNDED ${side}`;
  return offset === 0 ? 'CURRENT ROW' : `${Math.abs(offset)} ${offset < 0 ? 'PRECEDING' : 'FOLLOWING'}`;
};

/** `stored` gives the query of a table's rows, and without a name that of all people. */
export const relationSql = (
  relation: RelationTree,
  stored: (table?: string, columns?: readonly string[]) => string,
): string => {
  const { operator, partial } = relation;
  const facts = inputTypes(relation);
  const [left, right] = relation.inputs.map((input) => `(${relationSql(input, stored)})`);
  const sql = (expression: Expression): string => expressionSql(expression, facts);
  const withSubject = (items: readonly string[]): string => ['subject', ...items].join();
  if (operator.op === 'anybody') return stored();
  if (operator.op === 'scan') {
    const rows = stored(operator.table, operator.columns);
    return operator.columns.includes(VAULT) ? `SELECT *, 'a/main' AS ${VAULT} FROM (${rows})` : rows;
  }
  if (operator.op === 'filter') return `SELECT * FROM ${left} WHERE ${sql(operator.where)}`;
  if (operator.op === 'project')
    return `SELECT ${withSubject(operator.columns.map(({ name, value }) => `${sql(value)} AS ${quoteIdentifier(name)}`))} FROM ${left}`;
  if (operator.op === 'aggregate') {
    const keys = withSubject(operator.keys.map(quoteIdentifier));
    return `SELECT ${[keys, ...operator.aggregates.map((one) => functionSql(one, facts))].join()} FROM ${left} GROUP BY ${keys}`;
  }
  if (operator.op === 'window') {
    const order = operator.order.map((key) => orderSql(sql(key.value), key));
    const over = ({ start, end, peers }: WindowFunction['frame']): string =>
      `OVER (PARTITION BY ${withSubject(operator.partition.map(sql))} ORDER BY ${withSubject(order)}
        ${peers ? 'RANGE' : 'ROWS'} BETWEEN ${boundSql(start, 'PRECEDING')} AND ${boundSql(end, 'FOLLOWING')})`;
    return `SELECT ${['*', ...operator.functions.map((one) => functionSql(one, facts, over(one.frame)))].join()} FROM ${left}`;
  }
  if (operator.op === 'carried')
    return `SELECT *, 'a/main' AS ${quoteIdentifier(operator.vault!)} FROM (${relationSql(partial!.relation, stored)})`;
  if (operator.op === 'union')
    return [left, right]
      .map((input) => `SELECT ${withSubject(operator.columns.map(quoteIdentifier))} FROM ${input}`)
      .join(' UNION ALL ');
  if (operator.op === 'pairing') throw new Error('a pairing must be split first');
  if (operator.op === 'pair') {
    const order = withSubject(operator.order.map((key) => orderSql(quoteIdentifier(key.column), key)));
    return `SELECT *, r.subject IS NOT NULL AS ${quoteIdentifier(operator.matched)} FROM ${left} l
      ${operator.kind === 'inner' ? '' : 'LEFT'} JOIN LATERAL (SELECT * FROM ${right} WHERE subject = l.subject
      AND ${sql(operator.on)} ORDER BY ${order} ${operator.kind === 'first' ? 'LIMIT 1' : ''}) r USING (subject)`;
  }
  const on = operator.on.map(
    (pair) =>
      `AND l.${quoteIdentifier(pair.left)} ${'orNull' in pair ? 'IS NOT DISTINCT FROM' : '='} ${quoteIdentifier(pair.right)}`,
  );
  const flag = operator.op === 'join' ? operator.matched : operator.paired;
  const joined = (kind: string, holds: boolean): string =>
    `SELECT * ${flag ? `, r.subject IS NOT NULL AS ${quoteIdentifier(flag)}` : ''} FROM ${left} l
      ${kind} JOIN LATERAL (SELECT * FROM ${right} WHERE ${holds} ${on.join(' ')}) r USING (subject)`;
  if (operator.op === 'join') return joined('LEFT', true);
  return flag ? `${joined('INNER', true)} UNION ALL ${joined('LEFT', false)}` : joined('INNER', true);
};
