/** Finds the measurements that a statement reads, and the columns that say what a row measures. */
import type { Node, SelectStmt } from 'libpg-query';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { as, findAll, fromItems, lastName, walk } from '@scs/client/syntax-tree';
import { isKeyHeading } from '@scs/ingest';
import type { PlainStatement, TableRead } from '../plain/statement.ts';

export interface Measure {
  readonly read: TableRead;
  /** The query that has the table in its FROM, under this alias. */
  readonly select: SelectStmt;
  readonly alias: string;
  readonly column: string;
  /** The unit's column. Undefined also if the statement names it, and so takes care of units. */
  readonly unit: string | undefined;
  /** Sites are compared among the rows that agree in these columns, such as a test's name. */
  readonly strata: readonly string[];
}

const UNIT = /(^|_)(units?|einheit)(_(of_measure(ment)?|source_value|concept_id|code|name))?$|_?uom$/;
/** A long table has many kinds of measurement in such a column. */
const GENERIC = /value|result|^(val|wert|measurement|reading|level|dose|amount)(_|$)/;

export const namesIn = (tree: unknown): Set<string | undefined> =>
  new Set(findAll('ColumnRef', tree).map(({ fields }) => lastName(fields)));
const nameOf = (node: Node | undefined) => lastName(as('ColumnRef', node)?.fields);

/**
 * Finds the column with a measurement's unit. A bare `unit` counts only for a GENERIC column:
 * beside an age, it is a hospital's ward.
 */
const unitOf = (column: string, { columns }: Table): string | undefined => {
  const units = columns.filter(({ name, type }) => UNIT.test(name) && (type === 'text' || isKeyHeading(name)));
  const stemOf = ({ name }: TableColumn): string => name.replace(UNIT, '');
  const specific = units.find((unit) => stemOf(unit) !== '' && column.startsWith(stemOf(unit)));
  const general = units.find((unit) => /^(lab|test|result|value)?$/.test(stemOf(unit)));
  return (specific ?? (GENERIC.test(column) ? general : undefined))?.name;
};

export const measuresOf = ({ select: root, reads }: PlainStatement): Measure[] => {
  const words = new Set(findAll('String', root).map(({ sval }) => sval));
  const numeric = findAll('TypeCast', root).filter((one) => /numeric|float/.test(lastName(one.typeName?.names) ?? ''));
  const cast = new Set(numeric.map(({ arg }) => nameOf(arg)));
  const summed = new Set(findAll('FuncCall', root).flatMap(({ args = [] }) => args.map(nameOf)));
  const isMeasure = ({ name, type, values, places }: TableColumn): boolean => {
    if (type === 'text') return cast.has(name);
    const isQuantity = !values || Boolean(places) || summed.has(name) || GENERIC.test(name);
    return (type === 'integer' || type === 'decimal') && isQuantity && !isKeyHeading(name) && !name.endsWith('itemid');
  };
  const selects = walk(root).filter((node): node is SelectStmt => 'fromClause' in node);
  return selects.flatMap((select) =>
    fromItems(select.fromClause).flatMap((item) => {
      const range = as('RangeVar', item);
      const read = reads.find(({ name, table }) => name === range?.relname && !table.withoutPeople);
      if (!read) return [];
      const named = read.table.columns.filter(({ name }) => words.has(name));
      const labels = named.filter((one) => !isMeasure(one) && (one.type === 'text' || one.type === 'integer'));
      return named.filter(isMeasure).map(({ name: column }): Measure => {
        const unit = unitOf(column, read.table);
        const strata = labels.filter(({ values }) => values ?? unit ?? GENERIC.test(column)).map(({ name }) => name);
        const alias = range?.alias?.aliasname ?? read.name;
        return { read, select, alias, column, unit: words.has(unit) ? undefined : unit, strata };
      });
    }),
  );
};
