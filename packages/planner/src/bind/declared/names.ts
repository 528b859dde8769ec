/** Finds the catalogue's tables and columns under the names that they have in a database. */
import type { ColumnRef, RangeVar } from 'libpg-query';
import { DECLARED_KEYS } from '@scs/protocol/catalogue';
import type { Table } from '@scs/protocol/sql';
import { findTable } from '../../find-table.ts';
import { namesOf, tableName } from '../../postgres/syntax-tree.ts';
import type { Typed } from './typing.ts';

export interface Column {
  readonly name: string;
  readonly table?: string | undefined;
  readonly type?: Typed | undefined;
}

const ACCENT = /\p{M}/gu;
const WORD = /[\p{L}\d]+/gu;

/** `table new` writes "Order Items" as order_items, and "totalAmount" as totalamount. */
export const folded = (name: string): string => {
  const words = name.normalize('NFKD').replaceAll(ACCENT, '').toLowerCase().match(WORD);
  return words?.join('_') ?? name;
};

/**
 * Finds the catalogue's table for a name in FROM. The schema `public` may be dropped from the name.
 * Any other schema must match, because two schemas can have tables of the same name.
 */
export const tableFor = (range: RangeVar, tables: readonly Table[]): { name: string; table: Table } | undefined => {
  const { schemaname: schema, relname = '' } = range;
  const candidates = [tableName(range)];
  if (schema) candidates.push(`${folded(schema)}.${folded(relname)}`, `${folded(schema)}_${folded(relname)}`);
  if (!schema || schema === 'public') candidates.push(folded(relname));
  for (const name of candidates) {
    const table = findTable(name, tables);
    if (typeof table !== 'string') return { name, table };
  }
  return undefined;
};

export const hasDeclaredType = (attribute: Table['columns'][number]['attribute']): boolean =>
  DECLARED_KEYS.some((key) => attribute[key]);

export const columnsOf = ({ columns, subject = 'subject', identifiers = [] }: Table): Column[] => [
  { name: subject },
  ...columns.map(({ name, values, attribute }) =>
    hasDeclaredType(attribute) ? { name, type: { ...attribute, values } } : { name },
  ),
  ...identifiers.map(({ name }) => ({ name })),
];

export const columnCalled = (name: string, columns: readonly Column[]): Column | undefined =>
  columns.find((one) => one.name === name) ?? columns.find((one) => one.name === folded(name));

/** The columns of the table that the reference names, or all if it names none. */
export const visibleTo = ({ fields }: ColumnRef, columns: readonly Column[]): readonly Column[] => {
  const qualifier = namesOf(fields).at(-2);
  return qualifier === undefined ? columns : columns.filter(({ table }) => table === qualifier);
};
