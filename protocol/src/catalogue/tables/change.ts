/**
 * The change `setTable` makes a table what its definition says (rules S1, S2, S4;
 * docs/design/governance.md, "Table definitions"). A column's rule is applied when a task reads it, so a new rule needs
 * nothing of stored records.
 *
 * The catalogue holds a table as a domain. A field, which Vaults store, is a canonical attribute.
 * A column, which derives from a field, is a query attribute. `edit.refuse` records a fault without
 * throwing, so that one pass can report several.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import {
  canBeGroupable,
  fullName,
  isServed,
  MAX_ATTRIBUTES,
  MAX_DOMAINS,
  type CanonicalAttribute,
  type Catalogue,
  type QueryAttribute,
} from '../catalogue.ts';
import { sourceProblem, type CatalogueFault } from '../catalogue-problem.ts';
import { isNumberType } from '../declared-type.ts';
import {
  DEFAULT_OVERLAP_BOUND,
  defaultParent,
  formOf,
  formText,
  rootOf,
  type ColumnDefinition,
  type TableDefinition,
} from './definition.ts';
import { TableEdit } from './edit.ts';
import { findField, setFields } from './fields.ts';
import { setIdentifiers } from './identifiers.ts';
import { checkNotNull, checkStoredRows } from './stored-rows.ts';

/** The cluster shows no larger definition, and clients read the catalogue from there. */
const MAX_COLUMN_BYTES = 32 * 1024;

/** Adds this domain and its ancestors, as far as they are missing. */
const addFamily = (edit: TableEdit, name: string | undefined, root: string): void => {
  if (name === undefined || edit.domains.has(name)) return;
  const parent = defaultParent(name, root);
  addFamily(edit, parent, root);
  edit.domains.set(name, { name, ...(parent && { parent }), overlapBound: DEFAULT_OVERLAP_BOUND, description: '' });
};

/** Returns the table's overlap bound, and refuses one that falls. */
const resolveOverlapBound = (edit: TableEdit, requested: number | undefined): number => {
  const current = edit.domains.get(edit.table)?.overlapBound;
  const bound = requested ?? current ?? DEFAULT_OVERLAP_BOUND;
  const least = current ?? 1;
  if (bound < least)
    edit.refuse('overlapBound', `its overlapBound is ${least}, and can only rise; leave it out to keep it`);
  return bound;
};

/** Returns the table's parent, and refuses one that changes or does not exist. */
const resolveParent = (edit: TableEdit, requested: string | undefined, root: string): string | undefined => {
  const old = edit.domains.get(edit.table);
  if (requested === undefined) return old ? old.parent : defaultParent(edit.table, root);
  if (old && requested !== old.parent) {
    edit.refuse(
      'parent',
      'stored records have the fields of its parent, so that stays; leave it out, or give the table another name',
    );
    return old.parent;
  }
  if (requested !== root && !edit.domains.has(requested))
    edit.refuse('parent', `there is no table ${requested}; describe it first, or leave parent out`);
  return requested;
};

const setDomain = (edit: TableEdit, definition: TableDefinition): void => {
  const { name, rows, maxRows, heaviest, subject, unshared, key, links, joins, description = '' } = definition;
  const root = rootOf([...edit.domains.values()]);
  const overlapBound = resolveOverlapBound(edit, definition.overlapBound);
  const parent = resolveParent(edit, definition.parent, root);
  if (!edit.domains.has(name)) edit.checkName('table', name);
  addFamily(edit, parent, root);
  edit.domains.set(name, {
    name,
    ...(parent && { parent }),
    overlapBound,
    ...(rows && { rows }),
    ...(maxRows && { maxRows }),
    ...(heaviest && { heaviest }),
    ...(subject && { subject }),
    ...(unshared && { unshared }),
    ...(key && { key }),
    ...(links && { links }),
    ...(joins && { joins }),
    description,
  });
};

/**
 * Refuses a column that would move to another field, and lose its records, for lack of a `from`.
 */
const checkKeepsField = (
  edit: TableEdit,
  { name, derivation }: ColumnDefinition,
  old: QueryAttribute | undefined,
): void => {
  if (!old || !isServed(old)) return;
  const oldField = edit.canonical.get(old.derivation.from);
  if (!oldField || !isServed(oldField)) return;
  const namesAnotherField = derivation.from !== name;
  if (namesAnotherField || findField(edit, name) === oldField) return;
  edit.refuse(
    name,
    `${name} is stored in the field ${oldField.name}; write from: ${oldField.name} to keep its records, or from: ${edit.table}.${name} for a field of its own`,
  );
};

/**
 * Builds a column's attribute. It keeps an old one's full name and deprecation, and for the same
 * source also its cross-domain approval.
 */
const attributeOf = (
  edit: TableEdit,
  column: ColumnDefinition,
  source: CanonicalAttribute,
  old: QueryAttribute | undefined,
): QueryAttribute => {
  const { name, derivation, granularity = {}, groupable = canBeGroupable(derivation), description = '' } = column;
  const isNameTaken = edit.canonical.has(name) || edit.query.has(name);
  const isQualified = old ? old.qualified : isNameTaken;
  const isSameSource = old?.derivation.from === source.name;
  const isDeprecated = old?.state === 'deprecated';
  return {
    ...column,
    domain: edit.table,
    ...(isQualified && { qualified: true }),
    state: isDeprecated ? 'deprecated' : 'active',
    derivation: { ...derivation, from: source.name },
    granularity,
    groupable,
    ...(isSameSource && old.crossDomain && { crossDomain: old.crossDomain }),
    ...(isDeprecated && old.successor !== undefined && { successor: old.successor }),
    description,
  };
};

const checkNewColumnName = (edit: TableEdit, attribute: QueryAttribute, source: CanonicalAttribute): void => {
  const { name } = attribute;
  if (name.includes('.')) return edit.refuse(name, `the name of the column ${name} has a dot; write _ in its place`);
  // The name of a column's own field has been checked, and it holds the column's name.
  if (source.field !== name) edit.checkName(name, fullName(attribute));
};

/** A column that is too large already may stay so, but must not grow. */
const checkColumnSize = (edit: TableEdit, attribute: QueryAttribute, old: QueryAttribute | undefined): void => {
  const { name } = attribute;
  const bytes = encodeCanonical(attribute).length;
  if (bytes > MAX_COLUMN_BYTES && bytes > encodeCanonical(old ?? null).length)
    edit.refuse(
      name,
      `${name} takes ${bytes} bytes, above ${MAX_COLUMN_BYTES}; list fewer values, or write ${name}: text`,
    );
};

const setColumn = (edit: TableEdit, column: ColumnDefinition, old: QueryAttribute | undefined): void => {
  const { name, derivation } = column;
  if (name === 'subject') return edit.refuse(name, 'every table has the column subject; leave it out');
  const source = findField(edit, derivation.from);
  if (!source) return;
  const isSameSource = old?.derivation.from === source.name;
  if (!isSameSource && !edit.lineage.includes(source.domain))
    return edit.refuse(
      name,
      `the field ${source.name} belongs to ${source.domain}; give the field of ${name} another name`,
    );
  if (sourceProblem(derivation, source) !== undefined)
    return edit.refuse(
      name,
      `${name} needs ${formText(formOf(derivation))}, and the field ${source.name} holds ${formText(source)}; write from: ${edit.freeName(edit.table, name)} for a new field`,
    );
  const attribute = attributeOf(edit, column, source, old);
  if (!old) checkNewColumnName(edit, attribute, source);
  checkColumnSize(edit, attribute, old);
  edit.query.set(fullName(attribute), attribute);
};

const isText = ({ derivation: { kind } }: ColumnDefinition): boolean => kind === 'values' || kind === 'text';

const fitsSqlType = (column: ColumnDefinition): boolean => {
  if (!isNumberType(column)) return isText(column);
  if (column.derivation.kind === 'threshold') return false;
  const { type } = formOf(column.derivation);
  return type === 'integer' || (type === 'decimal' && column.sqlType !== 'integer');
};

/** Checks that sqlType, collation and timeZone fit the column. */
const checkDeclaredType = (edit: TableEdit, column: ColumnDefinition): void => {
  const { name, derivation, sqlType, collation, timeZone } = column;
  const { type } = formOf(derivation);
  if (sqlType === 'enum' && derivation.kind !== 'values')
    edit.refuse(name, `${name} is an enum; list its values in their order`);
  else if (sqlType && !fitsSqlType(column))
    edit.refuse(name, `sqlType ${sqlType} does not fit the values of ${name}; leave it out`);
  if (collation && !isText(column)) edit.refuse(name, `${name} is no text; leave out collation`);
  if (timeZone && type !== 'timestamp' && type !== 'date') edit.refuse(name, `${name} is no time; leave out timeZone`);
};

/** A field keeps its time zone, because Vaults have stored its times on that clock. */
const checkKeepsTimeZone = (edit: TableEdit, base: Catalogue, column: ColumnDefinition): void => {
  const { name, derivation, timeZone } = column;
  const field = findField(edit, derivation.from)?.name;
  const readers = [...base.queryAttributes, ...edit.query.values()].filter((one) => one.derivation.from === field);
  const other = readers.find((one) => one.timeZone !== timeZone);
  if (!other) return;
  const otherZone = other.timeZone ? `timeZone ${other.timeZone}` : 'no timeZone';
  edit.refuse(
    name,
    `the field of ${name} has ${otherZone}; keep that, or write from: ${edit.freeName(edit.table, name)} for a new field`,
  );
};

const checkDistinctNames = (edit: TableEdit, parts: readonly { readonly name: string }[]): void => {
  for (const [name, namesakes] of Map.groupBy(parts, (part) => part.name))
    if (namesakes.length > 1) edit.refuse(name, `it has ${name} twice; keep one`);
};

const checkCatalogueSize = (edit: TableEdit): void => {
  if (edit.domains.size > MAX_DOMAINS)
    edit.refuse('table', `a catalogue has at most ${MAX_DOMAINS} tables and families`);
  const attributes = Math.max(edit.canonical.size, edit.query.size);
  if (attributes > MAX_ATTRIBUTES)
    edit.refuse(
      'columns',
      `a catalogue has at most ${MAX_ATTRIBUTES} columns and as many fields; leave out ${attributes - MAX_ATTRIBUTES}`,
    );
};

/** Applies a table's definition. If there are faults, the catalogue only serves to find more. */
export const withTable = (
  base: Catalogue,
  definition: TableDefinition,
): { catalogue: Catalogue; faults: readonly CatalogueFault[] } => {
  const { name: table, columns, identifiers = [], fields = [] } = definition;
  const edit = new TableEdit(base, table);
  const oldColumns = new Map(
    base.queryAttributes.filter(({ domain }) => domain === table).map((old) => [old.name, old]),
  );
  checkDistinctNames(edit, [...columns, ...identifiers]);
  checkDistinctNames(edit, fields);
  setDomain(edit, definition);
  for (const column of columns) checkKeepsField(edit, column, oldColumns.get(column.name));
  setFields(edit, definition);
  setIdentifiers(edit, definition);
  // Retire all columns. `setColumn` then brings back those that the file still has.
  for (const old of oldColumns.values()) if (isServed(old)) edit.query.set(fullName(old), { ...old, state: 'retired' });
  for (const column of columns) setColumn(edit, column, oldColumns.get(column.name));
  for (const column of columns) {
    checkDeclaredType(edit, column);
    checkKeepsTimeZone(edit, base, column);
  }
  checkStoredRows(edit, base, definition);
  checkNotNull(edit, base, oldColumns);
  checkCatalogueSize(edit);
  return { catalogue: edit.catalogue, faults: edit.faults };
};
