/**
 * A dashboard draws a series by the day and over all time, unless it is told otherwise. A question
 * needs a first and a last day, and periods that the catalogue allows. This makes the nearest
 * series that can be asked, and says what differs.
 */
import type { A_Const, Node, SelectStmt } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import { formatDay, isTime, parseDay, type Table, type TableColumn } from '@scs/protocol/sql';
import { as, columnNode, conjuncts, findAll, functionName, rewrite, walk } from '@scs/client/syntax-tree';
import type { Postgres } from '@scs/client/postgres';
import { notice, warning, type Notice } from '../wire/errors.ts';
import type { Period } from './calls.ts';
import { personColumns, placeOf } from './catalogue.ts';
import {
  columnsNamedIn,
  groups,
  isAggregate,
  layersOf,
  onlySource,
  parsedExpression,
  selectsIn,
  setConditions,
  valuesOf,
} from './trees.ts';

const SHORTEST_DAYS: Readonly<Record<string, number>> = { day: 1, week: 7, month: 28, quarter: 90, year: 365 };
/** A range that reaches one of these days counts as open. */
const EARLIEST = parseDay('1970-01-01')!;
const LATEST = parseDay('2069-12-31')!;
const LONGEST_PERIOD = 366;

interface Series {
  /** The SELECT that groups, and the subqueries between it and the table. */
  readonly layers: readonly SelectStmt[];
  readonly column: TableColumn;
  readonly postgres: Postgres;
}

const isOfDay = (node: Node, { column, postgres }: Series): boolean =>
  columnsNamedIn(node).join() === column.name &&
  !walk(node).some((part) => 'SubLink' in part || isAggregate(part, postgres));

/** Changes each `date_trunc` that is too fine to the shortest period that the column allows. */
const coarsen = (series: Series): Notice[] => {
  const { name, minimumDays } = series.column;
  const allowed = Object.keys(SHORTEST_DAYS).find((period) => SHORTEST_DAYS[period]! >= minimumDays);
  const clauses = series.layers.map((layer) => [
    layer.targetList,
    layer.groupClause,
    layer.havingClause,
    layer.sortClause,
  ]);
  const tooFine = walk(clauses, (node) => !isAggregate(node, series.postgres)).flatMap((node): A_Const[] => {
    const call = as('FuncCall', node);
    if (!call || functionName(call) !== 'date_trunc' || !isOfDay({ FuncCall: call }, series)) return [];
    const [period] = findAll('A_Const', call.args![0]);
    return (SHORTEST_DAYS[period?.sval?.sval?.toLowerCase() ?? ''] ?? Infinity) < minimumDays ? [period!] : [];
  });
  if (allowed === undefined || tooFine.length === 0) return [];
  for (const period of tooFine) period.sval = { sval: allowed };
  return [
    warning(
      `${name} is asked in periods of at least ${minimumDays} days, so each row holds the whole ${allowed} that begins on its day.`,
    ),
  ];
};

/** Evaluates SQL about the column over the days from `first` to `last`. */
const overDays = ({ column, postgres }: Series, select: string, first: number, last: number, rest: string) =>
  postgres.query(
    `SELECT ${select} FROM (SELECT DATE '1970-01-01' + n AS ${quoteIdentifier(column.name)}, n AS "day number"
      FROM generate_series(${first}, ${last}) n) days ${rest}`,
  ).rows;

const textsOf = (nodes: readonly Node[], { column, postgres }: Series): string[] =>
  nodes.map(
    (node) =>
      `(${postgres.deparse(rewrite(node, (part) => ('ColumnRef' in part ? columnNode(column.name) : undefined)))})`,
  );

/** The first and the last day of the period that holds `day`. */
const periodAround = (day: number, keys: readonly Node[], series: Series): [first: number, last: number] => {
  const from = day - LONGEST_PERIOD;
  const row = `ROW(${textsOf(keys, series).join()})`;
  const cells = overDays(series, row, from, day + LONGEST_PERIOD, 'ORDER BY "day number"').map(([cell]) => cell);
  let first = LONGEST_PERIOD;
  let last = LONGEST_PERIOD;
  while (cells[first - 1] === cells[LONGEST_PERIOD]) first--;
  while (cells[last + 1] === cells[LONGEST_PERIOD]) last++;
  return [from + first, from + last];
};

/**
 * Adds a first and a last day to the series' WHERE. An open end comes from the Vaults' period. A
 * given end loses a piece that is too short.
 */
const limitDays = (series: Series, stated: Period | undefined): Notice[] => {
  const { layers, column, postgres } = series;
  const keys = layers
    .flatMap((layer) => [...valuesOf(layer), ...(layer.groupClause ?? [])].map((node) => ({ layer, node })))
    .filter(({ layer, node }) => !('ColumnRef' in node) || (layer === layers[0] && column.minimumDays === 1))
    .flatMap(({ node }) => (isOfDay(node, series) ? [node] : []));
  if (keys.length === 0) return [];
  const conditions = layers.flatMap(({ whereClause }) => conjuncts(whereClause)).filter((one) => isOfDay(one, series));
  const where = `WHERE ${['true', ...textsOf(conditions, series)].join(' AND ')}`;
  const ends = overDays(series, 'min("day number"), max("day number")', EARLIEST, LATEST, where)[0]!;
  const [from, to] = ends.map(Number) as [number, number];
  const isOpenBefore = from === EARLIEST;
  const isOpenAfter = to === LATEST;
  if (ends[0] === null || ((isOpenBefore || isOpenAfter) && !stated)) return [];
  const opening = periodAround(isOpenBefore ? parseDay(stated!.first)! : from, keys, series);
  const closing = periodAround(isOpenAfter ? parseDay(stated!.last)! : to, keys, series);
  const losesFirst = !isOpenBefore && from > opening[0] && opening[1] - from + 1 < column.minimumDays;
  const losesLast = !isOpenAfter && to < closing[1] && to - closing[0] + 1 < column.minimumDays;
  const first = isOpenBefore ? opening[0] : losesFirst ? opening[1] + 1 : from;
  const last = isOpenAfter ? closing[1] : losesLast ? closing[0] - 1 : to;
  if (first > last || (first === from && last === to)) return [];
  const table = layers.at(-1)!;
  const range = `${quoteIdentifier(column.name)} BETWEEN '${formatDay(first)}' AND '${formatDay(last)}'`;
  setConditions(table, [...conjuncts(table.whereClause), parsedExpression(range, postgres)]);
  const runs = `The series runs from ${formatDay(first)} to ${formatDay(last)}`;
  return [
    losesFirst || losesLast
      ? warning(`${runs}. It leaves out a part of a period that has fewer than ${column.minimumDays} days.`)
      : notice(`${runs}, since the Vaults say that they cover ${stated!.first} to ${stated!.last}.`),
  ];
};

/** Changes the tree in place. Without a notice, nothing has changed. */
export const adaptSeries = (
  select: SelectStmt,
  table: Table,
  stated: Period | undefined,
  postgres: Postgres,
): Notice[] => {
  const groupings = selectsIn(select).filter(groups);
  const notices = groupings.flatMap((grouping) => {
    const layers = layersOf(grouping);
    const readsTable = as('RangeVar', onlySource(layers.at(-1)!))?.relname === placeOf(table).relation;
    const people = [...personColumns(table), ...(table.identifiers ?? []).map(({ name }) => name)];
    const staysWithPerson = columnsNamedIn(grouping.groupClause).some((name) => people.includes(name));
    if (!readsTable || staysWithPerson || layers.slice(1).some(groups)) return [];
    return table.columns
      .filter(({ type }) => isTime(type))
      .map((column) => ({ layers, column, postgres }))
      .flatMap((series) => [...coarsen(series), ...(series.column.type === 'date' ? limitDays(series, stated) : [])]);
  });
  return [...new Map(notices.map((one) => [one.message, one])).values()];
};
