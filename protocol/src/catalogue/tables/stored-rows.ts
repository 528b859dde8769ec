/**
 * Refuses a definition of a table that does not fit the rows that Vaults have stored already.
 * `base` is the catalogue before the change, and `edit` holds the changed one.
 */
import { isServed, RECEIPT_DOMAIN, type Catalogue, type Domain, type QueryAttribute } from '../catalogue.ts';
import { domainNamed, isWithoutPeople, ownerLinkOf, storedFields } from '../links.ts';
import { staysFilled } from './column-difference.ts';
import type { TableDefinition } from './definition.ts';
import type { TableEdit } from './edit.ts';

const ADVICE = 'keep that, or give the table another name';

/**
 * Whether the new columns read the same fields as the old ones. A field's successor counts too: a
 * field of another type is new, and no stored row has a value in it.
 */
const keepsFields = (
  edit: TableEdit,
  base: Catalogue,
  oldColumns: readonly string[] = [],
  newColumns: readonly string[] = [],
): boolean => {
  if (oldColumns.length !== newColumns.length) return false;
  const oldFields = storedFields(base, edit.table, oldColumns);
  const newFields = storedFields(edit.catalogue, edit.table, newColumns);
  return oldFields.every((old, i) => newFields[i] === old || newFields[i] === edit.canonical.get(old)?.successor);
};

/** Refuses a change that gives stored rows to other people, or discloses them as nobody's. */
const checkKeepsPeople = (edit: TableEdit, base: Catalogue, old: Domain, definition: TableDefinition): void => {
  if (isWithoutPeople(old) !== isWithoutPeople(definition))
    return edit.refuse('rows', `its stored rows belong to ${isWithoutPeople(old) ? 'nobody' : 'people'}; ${ADVICE}`);
  const oldLink = ownerLinkOf(old);
  const newLink = ownerLinkOf(definition);
  if (oldLink?.table === newLink?.table && keepsFields(edit, base, oldLink?.columns, newLink?.columns)) return;
  const source = oldLink?.columns.join(', ') ?? 'a column';
  edit.refuse('subject', `its stored rows have their person from ${source}; ${ADVICE}`);
};

/** Under another key, a link to the table could match two stored rows. */
const checkKeepsKey = (edit: TableEdit, base: Catalogue, old: Domain, definition: TableDefinition): void => {
  const isReliedOn = isWithoutPeople(old) || base.domains.some((other) => ownerLinkOf(other)?.table === edit.table);
  if (isReliedOn && !keepsFields(edit, base, old.key, definition.key))
    edit.refuse('key', `links rely on its key ${old.key?.join(', ')}; ${ADVICE}`);
};

/** Only imports count the matches, so a lower limit would silently hide stored rows from joins. */
const checkMaxMatches = (edit: TableEdit, base: Catalogue, old: Domain, definition: TableDefinition): void => {
  if (!isWithoutPeople(definition)) return;
  for (const { columns, maxMatches = Infinity } of definition.links ?? []) {
    const oldLink = old.links?.find((link) => keepsFields(edit, base, link.columns, columns));
    if (maxMatches < (oldLink?.maxMatches ?? Infinity))
      edit.refuse(
        'links',
        'stored rows may have more matches, so maxMatches can only rise; give the table another name',
      );
  }
};

export const checkStoredRows = (edit: TableEdit, base: Catalogue, definition: TableDefinition): void => {
  const old = domainNamed(base, edit.table);
  if (!old) return;
  checkKeepsPeople(edit, base, old, definition);
  checkKeepsKey(edit, base, old, definition);
  checkMaxMatches(edit, base, old, definition);
};

/**
 * Refuses `nullable: false` where stored rows may be NULL. Questions would silently miss a stored
 * row that is NULL, and only imports check rows.
 */
export const checkNotNull = (
  edit: TableEdit,
  base: Catalogue,
  oldColumns: ReadonlyMap<string, QueryAttribute>,
): void => {
  const { table } = edit;
  const isNewTable = !domainNamed(base, table);
  // Vaults fill the table of receipts from pictures, and it inherits its family's columns.
  const hasReceipts = table === RECEIPT_DOMAIN || RECEIPT_DOMAIN.startsWith(`${table}.`);
  for (const column of edit.query.values()) {
    const { name, domain, nullable = true } = column;
    if (nullable || domain !== table || !isServed(column)) continue;
    const isFilled = isNewTable || staysFilled(column, oldColumns.get(name));
    if (hasReceipts || !isFilled)
      edit.refuse(name, `${name} may be NULL in stored rows; leave out nullable, or give the table another name`);
  }
};
