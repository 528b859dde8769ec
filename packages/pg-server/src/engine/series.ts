/**
 * A dashboard draws a series by the day and over all time, unless it is told otherwise. A question
 * needs a first and a last day, and periods that the catalogue allows. This makes the nearest
 * series that can be asked, and says what differs.
 */
import type { A_Const, Node, SelectStmt } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import { formatDay, isTime, parseDay, type Table, type TableColumn } from '@scs/protocol/sql';
import { as, columnNode, conjuncts, findAll, functionName, rewrite, walk } from '@scs/client/syntax-tree';
import type { Postgres, Row } from '@scs/client/postgres';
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

/** The fewest days that each period of date_trunc can have. */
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

/** Days since 1970. Both ends are included. */
interface DayRange {
  readonly first: number;
  readonly last: number;
}

/** Whether the expression is computed from the series' column alone, row by row. */
const isFunctionOfDay = (node: Node, { column, postgres }: Series): boolean =>
  columnsNamedIn(node).join() === column.name &&
  !walk(node).some((part) => 'SubLink' in part || isAggregate(part, postgres));

/** The 'day' of date_trunc('day', ...), if the column does not allow so short a period. */
const tooFinePeriodIn = (node: object, series: Series): A_Const | undefined => {
  const call = as('FuncCall', node);
  if (!call || functionName(call) !== 'date_trunc' || !isFunctionOfDay({ FuncCall: call }, series)) return undefined;
  const [period] = findAll('A_Const', call.args![0]);
  const periodName = period?.sval?.sval?.toLowerCase() ?? '';
  const days = SHORTEST_DAYS[periodName] ?? Infinity;
  return days < series.column.minimumDays ? period : undefined;
};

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
  const outsideAggregates = walk(clauses, (node) => !isAggregate(node, series.postgres));
  const tooFine = outsideAggregates.flatMap((node) => tooFinePeriodIn(node, series) ?? []);
  if (allowed === undefined || tooFine.length === 0) return [];
  for (const period of tooFine) period.sval = { sval: allowed };
  return [
    warning(
      `${name} is asked in periods of at least ${minimumDays} days, so each row holds the whole ${allowed} that begins on its day.`,
    ),
  ];
};

/** Evaluates SQL about the column over the days from `first` to `last`. */
const overDays = (
  { column, postgres }: Series,
  select: string,
  { first, last }: DayRange,
  rest: string,
): readonly Row[] =>
  postgres.query(
    `SELECT ${select} FROM (SELECT DATE '1970-01-01' + n AS ${quoteIdentifier(column.name)}, n AS "day number"
      FROM generate_series(${first}, ${last}) n) days ${rest}`,
  ).rows;

/** The expressions as SQL for `overDays`, where the column has no table's name before it. */
const textsOf = (nodes: readonly Node[], { column, postgres }: Series): string[] =>
  nodes.map((node) => {
    const unqualified = rewrite(node, (part) => ('ColumnRef' in part ? columnNode(column.name) : undefined));
    return `(${postgres.deparse(unqualified)})`;
  });

/** The expressions that put days into periods, such as date_trunc('week', day). */
const periodKeysOf = (series: Series): Node[] =>
  series.layers.flatMap((layer) => {
    const bareColumnCounts = layer === series.layers[0] && series.column.minimumDays === 1;
    return [...valuesOf(layer), ...(layer.groupClause ?? [])]
      .filter((node) => bareColumnCounts || !('ColumnRef' in node))
      .filter((node) => isFunctionOfDay(node, series));
  });

/** The period that holds `day`: the run of days around it for which the keys stay the same. */
const periodAround = (day: number, keys: readonly Node[], series: Series): DayRange => {
  const nearby = { first: day - LONGEST_PERIOD, last: day + LONGEST_PERIOD };
  const rows = overDays(series, `ROW(${textsOf(keys, series).join()})`, nearby, 'ORDER BY "day number"');
  const keysOn = (other: number): string | null | undefined => rows[other - nearby.first]?.[0];
  let first = day;
  let last = day;
  while (keysOn(first - 1) === keysOn(day)) first--;
  while (keysOn(last + 1) === keysOn(day)) last++;
  return { first, last };
};

/** The first and the last day that pass WHERE. Undefined if none does. */
const askedDays = (series: Series): DayRange | undefined => {
  const conditions = series.layers
    .flatMap(({ whereClause }) => conjuncts(whereClause))
    .filter((one) => isFunctionOfDay(one, series));
  const where = `WHERE ${['true', ...textsOf(conditions, series)].join(' AND ')}`;
  const allDays = { first: EARLIEST, last: LATEST };
  const [first, last] = overDays(series, 'min("day number"), max("day number")', allDays, where)[0]!;
  return first === null ? undefined : { first: Number(first), last: Number(last) };
};

interface SeriesEnd {
  readonly day: number;
  /** Whether a piece of a period was left out, because it has too few days. */
  readonly dropsPiece: boolean;
}

/**
 * Chooses the first day of the series, given its first period. An open start moves to the start of
 * that period. A start that leaves fewer than `minimumDays` of the period moves to the next period.
 * `seriesEnd` mirrors this.
 */
const seriesStart = (askedDay: number, period: DayRange, minimumDays: number): SeriesEnd => {
  if (askedDay === EARLIEST) return { day: period.first, dropsPiece: false };
  const dropsPiece = askedDay > period.first && period.last - askedDay + 1 < minimumDays;
  return { day: dropsPiece ? period.last + 1 : askedDay, dropsPiece };
};

const seriesEnd = (askedDay: number, period: DayRange, minimumDays: number): SeriesEnd => {
  if (askedDay === LATEST) return { day: period.last, dropsPiece: false };
  const dropsPiece = askedDay < period.last && askedDay - period.first + 1 < minimumDays;
  return { day: dropsPiece ? period.first - 1 : askedDay, dropsPiece };
};

const addBetween = ({ layers, column, postgres }: Series, first: number, last: number): void => {
  const innermost = layers.at(-1)!;
  const range = `${quoteIdentifier(column.name)} BETWEEN '${formatDay(first)}' AND '${formatDay(last)}'`;
  setConditions(innermost, [...conjuncts(innermost.whereClause), parsedExpression(range, postgres)]);
};

/**
 * Adds a first and a last day to the series' WHERE. An open end is taken from `stated`, the days
 * that the Vaults say they cover. A partial week or month at a given end is dropped if it has fewer
 * days than the column allows.
 */
const limitDays = (series: Series, stated: Period | undefined): Notice[] => {
  const keys = periodKeysOf(series);
  if (keys.length === 0) return [];
  const asked = askedDays(series);
  if (!asked) return [];
  const isOpenBefore = asked.first === EARLIEST;
  const isOpenAfter = asked.last === LATEST;
  if ((isOpenBefore || isOpenAfter) && !stated) return [];

  const { minimumDays } = series.column;
  const firstPeriod = periodAround(isOpenBefore ? parseDay(stated!.first)! : asked.first, keys, series);
  const lastPeriod = periodAround(isOpenAfter ? parseDay(stated!.last)! : asked.last, keys, series);
  const start = seriesStart(asked.first, firstPeriod, minimumDays);
  const end = seriesEnd(asked.last, lastPeriod, minimumDays);
  if (start.day > end.day || (start.day === asked.first && end.day === asked.last)) return [];

  addBetween(series, start.day, end.day);
  const runs = `The series runs from ${formatDay(start.day)} to ${formatDay(end.day)}`;
  if (start.dropsPiece || end.dropsPiece)
    return [warning(`${runs}. It leaves out a part of a period that has fewer than ${minimumDays} days.`)];
  return [notice(`${runs}, since the Vaults say that they cover ${stated!.first} to ${stated!.last}.`)];
};

/** One series for each time column, if the SELECT groups the table's own rows across people. */
const seriesIn = (grouping: SelectStmt, table: Table, postgres: Postgres): Series[] => {
  const layers = layersOf(grouping);
  const readsTable = as('RangeVar', onlySource(layers.at(-1)!))?.relname === placeOf(table).relation;
  const people = [...personColumns(table), ...(table.identifiers ?? []).map(({ name }) => name)];
  const staysWithPerson = columnsNamedIn(grouping.groupClause).some((name) => people.includes(name));
  if (!readsTable || staysWithPerson || layers.slice(1).some(groups)) return [];
  return table.columns.filter(({ type }) => isTime(type)).map((column) => ({ layers, column, postgres }));
};

/** Changes the tree in place. Without a notice, nothing has changed. */
export const adaptSeries = (
  select: SelectStmt,
  table: Table,
  stated: Period | undefined,
  postgres: Postgres,
): Notice[] => {
  const notices: Notice[] = [];
  for (const grouping of selectsIn(select).filter(groups)) {
    for (const series of seriesIn(grouping, table, postgres)) {
      notices.push(...coarsen(series));
      if (series.column.type === 'date') notices.push(...limitDays(series, stated));
    }
  }
  return [...new Map(notices.map((one) => [one.message, one])).values()];
};
