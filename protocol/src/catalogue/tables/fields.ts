/**
 * Sets the canonical attributes of a table (rule S1). Vaults hold records of each, so none changes
 * how it is stored. A field of another type is a new attribute, which supersedes the old one.
 *
 * A table's file calls a canonical attribute a field. The file can declare one under `fields`, or
 * imply it by a column that reads it. A fault is reported at a `part` of the file, which is the
 * name of that field or column.
 */
import { isServed, type CanonicalAttribute } from '../catalogue.ts';
import { sourceProblem } from '../catalogue-problem.ts';
import {
  formText,
  impliedField,
  isSameForm,
  type ColumnDefinition,
  type FieldDefinition,
  type TableDefinition,
} from './definition.ts';
import type { TableEdit } from './edit.ts';

/** In the table study.patient, `study.patient.age` is another way to write `age`. */
const shortName = ({ table }: TableEdit, name: string): string => {
  const rest = name.slice(table.length + 1);
  return name.startsWith(`${table}.`) && !rest.includes('.') ? rest : name;
};

/** The attribute in service that the table's file means by this name, if there is one. */
export const findField = (edit: TableEdit, name: string): CanonicalAttribute | undefined => {
  const { lineage, canonical } = edit;
  const exact = canonical.get(name);
  if (exact && isServed(exact) && (name.includes('.') || lineage.includes(exact.domain))) return exact;
  const field = shortName(edit, name);
  // An attribute with `tables` is an identifier that tables share, which identifiers.ts sets.
  const fields = [...canonical.values()].filter((one) => isServed(one) && !one.tables && lineage.includes(one.domain));
  // The lineage begins with the table itself, so its own field wins over an inherited one.
  for (const home of lineage) {
    const found = fields.find((one) => one.domain === home && (one.field === field || one.name === `${home}.${field}`));
    if (found) return found;
  }
  return undefined;
};

/** Adds a canonical attribute, and returns its name. */
const addField = (edit: TableEdit, part: string, definition: FieldDefinition): string => {
  const field = shortName(edit, definition.name);
  const isShort = !field.includes('.');
  const name = isShort ? edit.freeName(edit.table, field) : field;
  if (edit.isTaken(name)) {
    edit.refuse(part, `the name ${name} is taken by an attribute that is no field in service; choose another`);
    return name;
  }
  edit.checkName(part, name);
  edit.canonical.set(name, {
    directlyQueryable: false,
    description: '',
    ...definition,
    name,
    domain: edit.table,
    ...(isShort && { field }),
    state: 'active',
  });
  return name;
};

/** Supersedes a field by a new one of another type, or refuses that. */
const replaceField = (edit: TableEdit, part: string, old: CanonicalAttribute, definition: FieldDefinition): void => {
  const { field, ...former } = old;
  if (field === undefined || old.domain !== edit.table || old.identifier) {
    const holds = `the field ${old.name} of ${old.domain} holds ${formText(old)}`;
    return edit.refuse(
      part,
      `${holds}, and stored records keep their type; give the field for ${formText(definition)} another name`,
    );
  }
  const reader = [...edit.query.values()].find(
    (one) => isServed(one) && one.domain !== edit.table && one.derivation.from === old.name,
  );
  if (reader)
    return edit.refuse(
      part,
      `${field} can't change its type while ${reader.name} of ${reader.domain} derives from it; change that table first`,
    );
  const successor = addField(edit, part, { ...definition, name: field });
  edit.canonical.set(old.name, { ...former, state: 'superseded', successor });
};

/** Adds, replaces or updates a field. */
const setField = (edit: TableEdit, part: string, definition: FieldDefinition): void => {
  const old = findField(edit, definition.name);
  if (!old) {
    addField(edit, part, definition);
    return;
  }
  if (!isSameForm(old, definition)) return replaceField(edit, part, old, definition);
  if (old.domain !== edit.table)
    return edit.refuse(part, `the field ${old.name} belongs to ${old.domain}; describe it there`);
  const { directlyQueryable = false, description = '' } = definition;
  edit.canonical.set(old.name, { ...old, directlyQueryable, description });
};

/** Sets a field that the file does not declare, from the columns that read it. */
const setImpliedField = (edit: TableEdit, field: string, readers: readonly ColumnDefinition[]): void => {
  const old = findField(edit, field);
  if (old) {
    // Columns redefine only this table's own field under its short name, never an inherited one.
    if (old.domain !== edit.table || old.field !== field) return;
    // A rule such as `bucket` reads integers as well as texts. So the field stays if all its
    // readers can read it, unless a column with the field's own name defines it.
    const hasOwnColumn = readers.some(({ name }) => name === field);
    const suitsReaders = readers.every(({ derivation }) => sourceProblem(derivation, old) === undefined);
    if (suitsReaders && !hasOwnColumn) return;
  }
  const implied = impliedField(readers, field);
  if (implied) setField(edit, readers[0]!.name, implied);
};

/** Groups the columns by the short name of the field that they read. */
const readersByField = (
  edit: TableEdit,
  columns: readonly ColumnDefinition[],
): ReadonlyMap<string, readonly ColumnDefinition[]> => {
  const withShortNames = columns.map((column) => ({
    ...column,
    derivation: { ...column.derivation, from: shortName(edit, column.derivation.from) },
  }));
  return Map.groupBy(withShortNames, ({ derivation }) => derivation.from);
};

/**
 * Sets the fields that the file declares, and then those that its columns imply. A field that the
 * file leaves out stays stored, but no task can name it directly.
 */
export const setFields = (edit: TableEdit, { columns, fields = [] }: TableDefinition): void => {
  for (const old of edit.canonical.values())
    if (old.domain === edit.table && old.directlyQueryable)
      edit.canonical.set(old.name, { ...old, directlyQueryable: false });
  for (const field of fields) setField(edit, field.name, field);
  const declared = new Set(fields.map(({ name }) => shortName(edit, name)));
  for (const [field, readers] of readersByField(edit, columns))
    if (!declared.has(field)) setImpliedField(edit, field, readers);
};
