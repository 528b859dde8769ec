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

/** The names in a whole statement, by how it uses them. */
interface NameUses {
  readonly all: ReadonlySet<string | undefined>;
  readonly castToNumber: ReadonlySet<string>;
  readonly passedToFunction: ReadonlySet<string>;
}

/** The end of the name of a unit's column, as in dose_unit, unit_concept_id and valueuom. */
const UNIT = /(^|_)(units?|einheit)(_(of_measure(ment)?|source_value|concept_id|code|name))?$|_?uom$/;
/** A unit's column with such a stem belongs to no particular measurement. */
const GENERAL_STEM = /^(lab|test|result|value)?$/;
/** A column with such a name may hold a different kind of measurement in each row. */
const GENERIC = /value|result|^(val|wert|measurement|reading|level|dose|amount)(_|$)/;

export const namesIn = (tree: unknown): Set<string | undefined> =>
  new Set(findAll('ColumnRef', tree).map(({ fields }) => lastName(fields)));
const nameOf = (node: Node | undefined): string => lastName(as('ColumnRef', node)?.fields);

/**
 * Finds the column with a measurement's unit. A bare `unit` counts only for a GENERIC column:
 * beside an age, it is a hospital's ward.
 */
const unitOf = (column: string, { columns }: Table): string | undefined => {
  const units = columns.filter(({ name, type }) => UNIT.test(name) && (type === 'text' || isKeyHeading(name)));
  const stemOf = ({ name }: TableColumn): string => name.replace(UNIT, '');
  const specific = units.find((unit) => stemOf(unit) !== '' && column.startsWith(stemOf(unit)));
  if (specific) return specific.name;
  if (!GENERIC.test(column)) return undefined;
  return units.find((unit) => GENERAL_STEM.test(stemOf(unit)))?.name;
};

const nameUsesIn = (root: SelectStmt): NameUses => {
  const numericCasts = findAll('TypeCast', root).filter(({ typeName }) =>
    /numeric|float/.test(lastName(typeName?.names)),
  );
  return {
    all: new Set(findAll('String', root).map(({ sval }) => sval)),
    castToNumber: new Set(numericCasts.map(({ arg }) => nameOf(arg))),
    passedToFunction: new Set(findAll('FuncCall', root).flatMap(({ args = [] }) => args.map(nameOf))),
  };
};

const isMeasure = ({ name, type, values, places }: TableColumn, uses: NameUses): boolean => {
  if (type === 'text') return uses.castToNumber.has(name);
  if (type !== 'integer' && type !== 'decimal') return false;
  if (isKeyHeading(name) || name.endsWith('itemid')) return false;
  const mayBeCategory = values !== undefined && !places;
  return !mayBeCategory || uses.passedToFunction.has(name) || GENERIC.test(name);
};

/** The measures in one table of a query's FROM. */
const measuresIn = (source: Pick<Measure, 'read' | 'select' | 'alias'>, uses: NameUses): Measure[] => {
  const { table } = source.read;
  const named = table.columns.filter(({ name }) => uses.all.has(name));
  const measured = named.filter((column) => isMeasure(column, uses));
  const labels = named.filter((column) => !measured.includes(column) && ['text', 'integer'].includes(column.type));
  return measured.map(({ name: column }) => {
    const unit = unitOf(column, table);
    // If the column has many kinds of measurement, even a label without a list may tell them apart.
    const hasManyKinds = unit !== undefined || GENERIC.test(column);
    const strata = labels.filter(({ values }) => hasManyKinds || values !== undefined).map(({ name }) => name);
    return { ...source, column, unit: uses.all.has(unit) ? undefined : unit, strata };
  });
};

export const measuresOf = ({ select: root, reads }: PlainStatement): Measure[] => {
  const uses = nameUsesIn(root);
  const selects = walk(root).filter((node): node is SelectStmt => 'fromClause' in node);
  return selects.flatMap((select) =>
    fromItems(select.fromClause).flatMap((item) => {
      const range = as('RangeVar', item);
      const read = reads.find(({ name, table }) => name === range?.relname && !table.withoutPeople);
      if (!read) return [];
      return measuresIn({ read, select, alias: range?.alias?.aliasname ?? read.name }, uses);
    }),
  );
};
