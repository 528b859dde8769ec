/**
 * Compiles a window (rules B4, X3, ADR 0111). Rows that are not live are sorted too, in a partition
 * of their own. The order is total but for rows that nothing tells apart, so no result depends on
 * the order of the files.
 */
import type { Expression, Relation, WindowFunction } from '@scs/protocol/sql';
import { compileExpression } from './expressions.ts';
import { totalOf, type Frame, type Grouping } from './grouping.ts';
import type { Table } from './tables.ts';
import type { Terms } from './terms.ts';
import { all, choose, flag, literal, sameKind, saturated, times, type Value } from './values.ts';

type Window = Extract<Relation, { op: 'window' }>;

type SortKey = readonly [column: string, direction: string];

/** All NULLs become the same number, so that they tie. */
const sortKeys = (terms: Terms, value: Value, descending: boolean, nullsFirst: boolean): readonly SortKey[] => {
  const direction = descending ? 'DESC' : 'ASC';
  if (value.type === 'key') return [[value.sql, `${direction} NULLS ${nullsFirst ? 'FIRST' : 'LAST'}`]];
  const number: SortKey = [terms.define(times(terms, value, flag(value.known)).sql), direction];
  return value.known === '1' ? [number] : [[terms.define(`${value.known} = 1`), nullsFirst ? 'ASC' : 'DESC'], number];
};

const boundText = (offset: number | null, side: 'PRECEDING' | 'FOLLOWING'): string => {
  if (offset === null) return `UNBOUNDED ${side}`;
  return offset === 0 ? 'CURRENT ROW' : `${Math.abs(offset)} ${offset < 0 ? 'PRECEDING' : 'FOLLOWING'}`;
};
const frameText = ({ start, end, peers }: WindowFunction['frame']): string =>
  `${peers ? 'RANGE' : 'ROWS'} BETWEEN ${boundText(start, 'PRECEDING')} AND ${boundText(end, 'FOLLOWING')}`;

/** Gives the name of a call over the window. With `peers`, rows that tie stay tied. */
type Over = (call: string, peers: boolean, frame?: string) => string;

const RANKINGS: Readonly<Partial<Record<WindowFunction['fn'], string>>> = {
  rowNumber: 'row_number()',
  rank: 'rank()',
  denseRank: 'dense_rank()',
};

const resultOf = (
  terms: Terms,
  { fn, frame }: WindowFunction,
  value: Value | undefined,
  passes: string,
  over: Over,
): Value => {
  const ranking = RANKINGS[fn];
  if (ranking) return saturated(terms, 'integer', totalOf(terms, over(ranking, fn !== 'rowNumber'), literal(1n)), '1');
  // A frame may be empty, and DuckDB then gives NULL.
  const framed = (name: string, argument: string, otherwise = 0n): string =>
    `coalesce(${over(`${name}(${argument})`, frame.peers, frameText(frame))}, ${literal(otherwise).sql})`;
  const counts = all(terms, [passes, value?.known ?? '1']);
  if (fn === 'count' || !value)
    return saturated(terms, 'integer', totalOf(terms, framed('sum', counts), literal(1n)), '1');
  if (fn === 'first' || fn === 'last') {
    const sql = framed(`${fn}_value`, value.sql, value.low);
    return sameKind(terms, value, { ...value, sql }, framed(`${fn}_value`, value.known));
  }
  const known = framed('max', counts);
  if (fn === 'sum')
    return saturated(
      terms,
      value.type,
      totalOf(terms, framed('sum', times(terms, value, flag(counts)).sql), value),
      known,
    );
  const candidate = choose(terms, counts, value, literal(fn === 'min' ? value.high : value.low));
  return sameKind(terms, value, { ...candidate, sql: framed(fn, candidate.sql, candidate.low) }, known);
};

/** About how many bytes DuckDB takes for a row, for each key of its sort, and for each call. */
const BYTES = { row: 96, key: 48, call: 48 };

export const sortedRowBytes = (keys: number, calls: number): number =>
  BYTES.row + BYTES.key * keys + BYTES.call * calls;

/** `name` is that of the new table. */
export const compileWindow = (
  terms: Terms,
  { partition, order, functions }: Window,
  input: Frame,
  name: string,
): { readonly frame: Frame; readonly table: Table; readonly memory: Grouping['memory'] } => {
  const valueOf = (expression: Expression): Value => compileExpression(terms, input.columns, expression);
  const { factor = 1 } = input;
  // Each record is its own group in what follows, so no condition decides the number of groups.
  const rowNumber = input.uniqueBy ? undefined : terms.markAttribute(terms.newName(), Infinity, { factor });
  const uniqueBy = input.uniqueBy ?? [
    { type: 'key', sql: rowNumber!, low: 0n, high: 0n, known: '1', attribute: rowNumber! },
  ];
  const attributes = uniqueBy.flatMap(({ attribute }) => attribute ?? []);

  const parts = partition.map(valueOf).flatMap((value) => sortKeys(terms, value, false, true));
  const partitionKeys = ['subject', terms.define(`${input.live} = 1`), ...parts.map(([column]) => column)];
  const orderKeys = order
    .flatMap(({ value, descending, nullsFirst }) => sortKeys(terms, valueOf(value), descending, nullsFirst))
    .map((key) => key.join(' '));
  const ties = input.ties ?? attributes;
  const allKeys = [...orderKeys, ...ties.map((column) => `${column} ASC NULLS FIRST`)];

  const windows = new Map<string, string>();
  const over: Over = (call, peers, frame = '') => {
    const keys = peers ? orderKeys : allKeys;
    const ordering = keys.length > 0 ? `ORDER BY ${keys.join(', ')}` : '';
    const sql = `${call} OVER (PARTITION BY ${partitionKeys.join(', ')} ${ordering} ${frame})`;
    return windows.get(sql) ?? windows.set(sql, terms.newGroupingColumn(attributes)).get(sql)!;
  };
  const results = functions.map((of) => {
    const passes = of.filter ? valueOf(of.filter).sql : '1';
    return [of.name, resultOf(terms, of, of.value && valueOf(of.value), passes, over)] as const;
  });
  // Equal records differ from here on, and a later window tells them apart by their places here.
  const later = rowNumber ? { ties: [...ties, over('row_number()', false)] } : {};
  const source = terms.providing(input, [...windows.keys()]);
  return {
    frame: {
      ...input,
      ...later,
      from: name,
      defined: source.defined,
      uniqueBy,
      columns: new Map([...input.columns, ...results]),
    },
    table: { name, input: source, windows, rowNumber },
    memory: {
      groups: terms.groupsPerSubject(attributes),
      perRecord: factor,
      bytes: sortedRowBytes(parts.length + allKeys.length, windows.size + input.columns.size),
    },
  };
};
