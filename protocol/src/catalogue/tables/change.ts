/**
 * The change `setTable` makes a table what its definition says (rules S1, S2, S4, ADR 0109). A
 * column's rule is applied when a task reads it, so a new rule needs nothing of stored records.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import {
  canBeGroupable,
  fullName,
  isServed,
  MAX_ATTRIBUTES,
  MAX_DOMAINS,
  RECEIPT_DOMAIN,
  type Catalogue,
  type QueryAttribute,
} from '../catalogue.ts';
import { sourceProblem, type CatalogueFault } from '../catalogue-problem.ts';
import { isNumberType } from '../declared-type.ts';
import { domainNamed, isWithoutPeople, ownerLinkOf, storedFields } from '../links.ts';
import { staysFilled } from './column-difference.ts';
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

/** The cluster shows no larger definition, and clients read the catalogue from there. */
const MAX_COLUMN_BYTES = 32 * 1024;

/** Adds this domain and its ancestors, as far as they are missing. */
const addFamily = (edit: TableEdit, name: string | undefined, root: string): void => {
  if (name === undefined || edit.domains.has(name)) return;
  const parent = defaultParent(name, root);
  addFamily(edit, parent, root);
  edit.domains.set(name, { name, ...(parent && { parent }), overlapBound: DEFAULT_OVERLAP_BOUND, description: '' });
};

const setDomain = (edit: TableEdit, definition: TableDefinition): void => {
  const { name, rows, maxRows, subject, key, links, joins, description = '', ...given } = definition;
  const old = edit.domains.get(name);
  const root = rootOf([...edit.domains.values()]);
  const parent = old ? old.parent : (given.parent ?? defaultParent(name, root));
  const least = old?.overlapBound ?? 1;
  const { overlapBound = old?.overlapBound ?? DEFAULT_OVERLAP_BOUND } = given;
  if (overlapBound < least)
    edit.refuse('overlapBound', `its overlapBound is ${least}, and can only rise; leave it out to keep it`);
  if (given.parent !== undefined && given.parent !== parent)
    edit.refuse(
      'parent',
      'stored records have the fields of its parent, so that stays; leave it out, or give the table another name',
    );
  else if (given.parent !== undefined && given.parent !== root && !edit.domains.has(given.parent))
    edit.refuse('parent', `there is no table ${given.parent}; describe it first, or leave parent out`);
  if (!old) edit.checkName('table', name);
  addFamily(edit, parent, root);
  edit.domains.set(name, {
    name,
    ...(parent && { parent }),
    overlapBound,
    ...(rows && { rows }),
    ...(maxRows && { maxRows }),
    ...(subject && { subject }),
    ...(key && { key }),
    ...(links && { links }),
    ...(joins && { joins }),
    description,
  });
};

/**
 * Refuses a column that would move to another field, and lose its records, for lack of a `from`.
 */
const checkField = (edit: TableEdit, { name, derivation }: ColumnDefinition, old: QueryAttribute | undefined): void => {
  const present = old && isServed(old) ? edit.canonical.get(old.derivation.from) : undefined;
  if (!present || !isServed(present) || derivation.from !== name || findField(edit, name) === present) return;
  edit.refuse(
    name,
    `${name} is stored in the field ${present.name}; write from: ${present.name} to keep its records, or from: ${edit.table}.${name} for a field of its own`,
  );
};

const setColumn = (edit: TableEdit, column: ColumnDefinition, old: QueryAttribute | undefined): void => {
  const { name, derivation, granularity = {}, groupable = canBeGroupable(derivation), description = '' } = column;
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
  const isQualified = old ? old.qualified : edit.canonical.has(name) || edit.query.has(name);
  const isDeprecated = old?.state === 'deprecated';
  const attribute: QueryAttribute = {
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
  if (!old && name.includes('.')) edit.refuse(name, `the name of the column ${name} has a dot; write _ in its place`);
  // The name of a column's own field has been checked, and it holds the column's name.
  else if (!old && source.field !== name) edit.checkName(name, fullName(attribute));
  const bytes = encodeCanonical(attribute).length;
  if (bytes > MAX_COLUMN_BYTES && bytes > encodeCanonical(old ?? null).length)
    edit.refuse(
      name,
      `${name} takes ${bytes} bytes, above ${MAX_COLUMN_BYTES}; list fewer values, or write ${name}: text`,
    );
  edit.query.set(fullName(attribute), attribute);
};

/**
 * Refuses a change that gives stored rows to other people, discloses them, or lets a link meet two.
 */
const checkStoredRows = (edit: TableEdit, base: Catalogue, now: TableDefinition): void => {
  const { table } = edit;
  const old = domainNamed(base, table);
  if (!old) return;
  // A field of another type is new, and no stored row has a value in it.
  const keepsFields = (before: readonly string[] = [], after: readonly string[] = []): boolean =>
    before.length === after.length &&
    storedFields(edit.catalogue, table, after).every((field, i) => {
      const stored = storedFields(base, table, before)[i] ?? '';
      return field === stored || field === edit.canonical.get(stored)?.successor;
    });
  const oldOwner = ownerLinkOf(old);
  const owner = ownerLinkOf(now);
  const advice = 'keep that, or give the table another name';
  if (isWithoutPeople(old) !== isWithoutPeople(now))
    edit.refuse('rows', `its stored rows belong to ${isWithoutPeople(old) ? 'nobody' : 'people'}; ${advice}`);
  else if (oldOwner?.table !== owner?.table || !keepsFields(oldOwner?.columns, owner?.columns))
    edit.refuse(
      'subject',
      `its stored rows have their person from ${oldOwner?.columns.join(', ') ?? 'a column'}; ${advice}`,
    );
  const isReliedOn = isWithoutPeople(old) || base.domains.some((other) => ownerLinkOf(other)?.table === table);
  if (isReliedOn && !keepsFields(old.key, now.key))
    edit.refuse('key', `links rely on its key ${old.key?.join(', ')}; ${advice}`);
  // Only imports count the matches, so a join would silently miss those that are stored already.
  for (const { columns, maxMatches = Infinity } of isWithoutPeople(now) ? (now.links ?? []) : []) {
    const before = old.links?.find((link) => keepsFields(link.columns, columns))?.maxMatches ?? Infinity;
    if (maxMatches < before)
      edit.refuse(
        'links',
        `stored rows may have more matches, so maxMatches can only rise; give the table another name`,
      );
  }
};

/**
 * Refuses `nullable: false` where stored rows may be NULL. Questions would silently miss a stored
 * row that is NULL, and only imports check rows.
 */
const checkNotNull = (edit: TableEdit, isNew: boolean, before: ReadonlyMap<string, QueryAttribute>): void => {
  const hasReceipts = `${RECEIPT_DOMAIN}.`.startsWith(`${edit.table}.`);
  for (const column of edit.query.values()) {
    const { name, domain, nullable = true } = column;
    if (nullable || domain !== edit.table || !isServed(column)) continue;
    if (hasReceipts || !(isNew || staysFilled(column, before.get(name))))
      edit.refuse(name, `${name} may be NULL in stored rows; leave out nullable, or give the table another name`);
  }
};

/**
 * Checks that sqlType, collation and timeZone fit the column. A field keeps its time zone, because
 * Vaults have stored its times on that clock.
 */
const checkDeclaredType = (edit: TableEdit, base: Catalogue, column: ColumnDefinition): void => {
  const { name, derivation, sqlType, collation, timeZone } = column;
  const { type } = formOf(derivation);
  const isText = derivation.kind === 'values' || derivation.kind === 'text';
  const isNumber =
    derivation.kind !== 'threshold' && (type === 'integer' || (type === 'decimal' && sqlType !== 'integer'));
  if (sqlType === 'enum' && derivation.kind !== 'values')
    edit.refuse(name, `${name} is an enum; list its values in their order`);
  else if (sqlType && !(isNumberType(column) ? isNumber : isText))
    edit.refuse(name, `sqlType ${sqlType} does not fit the values of ${name}; leave it out`);
  if (collation && !isText) edit.refuse(name, `${name} is no text; leave out collation`);
  if (timeZone && type !== 'timestamp' && type !== 'date') edit.refuse(name, `${name} is no time; leave out timeZone`);
  const field = findField(edit, derivation.from)?.name;
  const readers = [...base.queryAttributes, ...edit.query.values()].filter((one) => one.derivation.from === field);
  const other = readers.find((one) => one.timeZone !== timeZone);
  if (other)
    edit.refuse(
      name,
      `the field of ${name} has ${other.timeZone ? `timeZone ${other.timeZone}` : 'no timeZone'}; keep that, or write from: ${edit.freeName(edit.table, name)} for a new field`,
    );
};

const checkSize = (edit: TableEdit): void => {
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
  const before = new Map(base.queryAttributes.filter(({ domain }) => domain === table).map((old) => [old.name, old]));
  for (const parts of [[...columns, ...identifiers], fields])
    for (const [name, same] of Map.groupBy<string, { name: string }>(parts, (part) => part.name))
      if (same.length > 1) edit.refuse(name, `it has ${name} twice; keep one`);
  setDomain(edit, definition);
  for (const column of columns) checkField(edit, column, before.get(column.name));
  setFields(edit, definition);
  setIdentifiers(edit, definition);
  // Retire all columns. `setColumn` then brings back those that the file still has.
  for (const old of before.values()) if (isServed(old)) edit.query.set(fullName(old), { ...old, state: 'retired' });
  for (const column of columns) setColumn(edit, column, before.get(column.name));
  for (const column of columns) checkDeclaredType(edit, base, column);
  checkStoredRows(edit, base, definition);
  checkNotNull(edit, !domainNamed(base, table), before);
  checkSize(edit);
  return { catalogue: edit.catalogue, faults: edit.faults };
};
