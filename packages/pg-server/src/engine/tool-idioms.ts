/**
 * Grafana and Power BI write two common measures in forms that no plan can hold. Each function here
 * puts the nearest form that can be asked in its place, and says what differs.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { as, binaryOperation, functionName, lastName, outputName, rewrite, targetsOf } from '@scs/client/syntax-tree';
import type { Postgres } from '@scs/client/postgres';
import { notice, warning, type Notice } from '../wire/errors.ts';
import { parsedExpression, selectsIn } from './trees.ts';

const SECONDS_A_DAY = 86_400;
/** The calendar period that stands for buckets of up to so many days. Longer ones become years. */
const PERIODS: readonly (readonly [mostDays: number, period: string])[] = [
  [1, 'day'],
  [14, 'week'],
  [59, 'month'],
  [182, 'quarter'],
];

interface TimeBucket {
  readonly day: Node;
  readonly seconds: number;
}

const numberIn = (node: Node | undefined): number => {
  const constant = as('A_Const', node);
  return Number(constant?.fval?.fval ?? (constant?.ival ? (constant.ival.ival ?? 0) : Number.NaN));
};

const argumentsOf = (node: Node | undefined, name: string): Node[] => {
  const call = as('FuncCall', node);
  return call && functionName(call) === name ? (call.args ?? []) : [];
};

const operandsOf = (node: Node | undefined, operator: string): Node[] => {
  const operation = node && binaryOperation(node);
  return operation?.operator === operator ? [operation.left, operation.right] : [];
};

/** Reads `floor(extract(epoch from DAY) / N) * N`, which Grafana writes for `$__timeGroup`. */
const timeBucketIn = (node: Node): TimeBucket | undefined => {
  const [floor, factor] = operandsOf(node, '*');
  const [quotient] = argumentsOf(floor, 'floor');
  const [epoch, divisor] = operandsOf(quotient, '/');
  const [field, day] = argumentsOf(epoch, 'extract');
  const seconds = numberIn(factor);
  const isEpoch = as('A_Const', field)?.sval?.sval?.toLowerCase() === 'epoch';
  return day && isEpoch && seconds > 0 && seconds === numberIn(divisor) ? { day, seconds } : undefined;
};

const periodOf = ({ seconds }: TimeBucket): string =>
  PERIODS.find(([mostDays]) => seconds <= mostDays * SECONDS_A_DAY)?.[1] ?? 'year';

/** An item of GROUP BY can name a column of the select list, by its number or its alias. */
const groupedExpression = (item: Node, select: SelectStmt): Node => {
  const targets = targetsOf(select);
  const alias = lastName(as('ColumnRef', item)?.fields);
  const target = targets[numberIn(item) - 1] ?? targets.find(({ name }) => name === alias);
  return target?.val ?? item;
};

/** Changes the SELECT in place. Its columns keep their names. */
const replaceInSelect = (select: SelectStmt, replace: (node: Node) => Node | undefined): void => {
  select.targetList = targetsOf(select).map((target) => {
    const replaced = rewrite(target, replace);
    const name = outputName(target);
    return { ResTarget: outputName(replaced) === name ? replaced : { ...replaced, name } };
  });
  if (select.havingClause) select.havingClause = rewrite(select.havingClause, replace);
  if (select.sortClause) select.sortClause = rewrite(select.sortClause, replace);
};

const bucketNotice = (bucket: TimeBucket): Notice =>
  bucket.seconds === SECONDS_A_DAY
    ? notice('The buckets of one day are asked as calendar days.')
    : warning(
        `Buckets of ${Number((bucket.seconds / SECONDS_A_DAY).toPrecision(3))} days are asked as calendar periods, so each row holds the whole ${periodOf(bucket)} that begins on its day.`,
      );

/**
 * Grafana counts its buckets from 1970, so they cut through weeks and months. They become calendar
 * periods, and the series keeps its seconds since 1970:
 *
 *   SELECT floor(extract(epoch from day) / 604800) * 604800 AS time, count(*) ... GROUP BY 1
 *   SELECT extract(epoch from date_trunc('week', day)) AS time, count(*) ...
 *     GROUP BY date_trunc('week', day)
 *
 * Changes the tree in place. Without a notice, nothing has changed.
 */
export const adaptTimeBuckets = (tree: SelectStmt, postgres: Postgres): Notice[] => {
  const startOf = (bucket: TimeBucket): string => `date_trunc('${periodOf(bucket)}', ${postgres.deparse(bucket.day)})`;
  return selectsIn(tree).flatMap((select) => {
    const items = select.groupClause ?? [];
    const buckets = items.map((item) => timeBucketIn(groupedExpression(item, select)));
    const found = buckets.filter((bucket) => bucket !== undefined);
    if (found.length === 0) return [];
    select.groupClause = buckets.map((bucket, i) => (bucket ? parsedExpression(startOf(bucket), postgres) : items[i]!));
    replaceInSelect(select, (node) => {
      const bucket = timeBucketIn(node);
      return bucket && parsedExpression(`extract(epoch FROM ${startOf(bucket)})`, postgres);
    });
    return found.map(bucketNotice);
  });
};

/** Reads `max(CASE WHEN x IS NULL THEN 1 ELSE 0 END)`, and gives x. */
const testedForNull = (node: Node | undefined): Node | undefined => {
  const [argument] = argumentsOf(node, 'max');
  const { args: branches = [], defresult } = as('CaseExpr', argument) ?? {};
  const { expr, result } = as('CaseWhen', branches[0]) ?? {};
  const test = as('NullTest', expr);
  const isFlag = branches.length === 1 && numberIn(result) === 1 && numberIn(defresult) === 0;
  return isFlag && test?.nulltesttype === 'IS_NULL' ? test.arg : undefined;
};

/**
 * Power BI counts NULL as one more distinct value. Whether any row has a NULL can depend on one
 * person, so that term goes:
 *
 *   count(DISTINCT x) + max(CASE WHEN x IS NULL THEN 1 ELSE 0 END)
 *   count(DISTINCT x)
 *
 * Changes the tree in place. Without a notice, nothing has changed.
 */
export const adaptDistinctCounts = (tree: SelectStmt, postgres: Postgres): Notice[] => {
  const notices: Notice[] = [];
  const plainCount = (node: Node): Node | undefined => {
    const [count, extra] = operandsOf(node, '+');
    const [counted] = as('FuncCall', count)?.agg_distinct ? argumentsOf(count, 'count') : [];
    const tested = testedForNull(extra);
    if (!counted || !tested || postgres.deparse(counted) !== postgres.deparse(tested)) return undefined;
    notices.push(notice(`The distinct count of ${postgres.deparse(counted)} does not count NULL as a value.`));
    return count;
  };
  for (const select of selectsIn(tree)) replaceInSelect(select, plainCount);
  return notices;
};
