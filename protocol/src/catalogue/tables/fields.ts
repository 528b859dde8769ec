/**
 * Sets the canonical attributes of a table (rule S1). Vaults hold records of each, so none changes
 * how it is stored. A field of another type is a new attribute, which supersedes the old one.
 */
import { isServed, type CanonicalAttribute } from '../catalogue.ts';
import { sourceProblem } from '../catalogue-problem.ts';
import { formText, impliedField, isSameForm, type FieldDefinition, type TableDefinition } from './definition.ts';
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
  const fields = [...canonical.values()].filter((one) => isServed(one) && !one.tables && lineage.includes(one.domain));
  return lineage.flatMap((home) =>
    fields.filter((one) => one.domain === home && (one.field === field || one.name === `${home}.${field}`)),
  )[0];
};

/** Adds a canonical attribute, and returns its name. A fault is reported at the file's `part`. */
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

/** Adds, replaces or updates a field. `isDeclared` is false if only a column implies it. */
const setField = (edit: TableEdit, part: string, definition: FieldDefinition, isDeclared: boolean): void => {
  const old = findField(edit, definition.name);
  if (!old) return void addField(edit, part, definition);
  const isOwn = old.domain === edit.table;
  // A column says how its own field is stored. It has no say over a field that it only names.
  if (!isDeclared && !(isOwn && old.field === definition.name)) return;
  if (!isSameForm(old, definition)) return replaceField(edit, part, old, definition);
  if (!isOwn) return edit.refuse(part, `the field ${old.name} belongs to ${old.domain}; describe it there`);
  const { directlyQueryable = false, description = '' } = definition;
  edit.canonical.set(old.name, { ...old, directlyQueryable, description });
};

/**
 * Sets the fields that the file declares, and then those that its columns imply. A field that the
 * file leaves out stays stored, but no task can name it directly.
 */
export const setFields = (edit: TableEdit, { columns, fields = [] }: TableDefinition): void => {
  for (const old of edit.canonical.values())
    if (old.domain === edit.table && old.directlyQueryable)
      edit.canonical.set(old.name, { ...old, directlyQueryable: false });
  const declared = fields.map((field) => ({ ...field, name: shortName(edit, field.name) }));
  for (const field of fields) setField(edit, field.name, field, true);
  const readers = columns.map((column) => ({
    ...column,
    derivation: { ...column.derivation, from: shortName(edit, column.derivation.from) },
  }));
  for (const [from, ofField] of Map.groupBy(readers, ({ derivation }) => derivation.from)) {
    const implied = impliedField(ofField, from);
    if (!implied || declared.some(({ name }) => name === from)) continue;
    const old = findField(edit, from);
    // Groups read integers as well as texts, so they alone are no reason to store a field again.
    const fits =
      old && ofField.every(({ name, derivation }) => name !== from && sourceProblem(derivation, old) === undefined);
    if (!fits) setField(edit, ofField[0]!.name, implied, false);
  }
};
