/**
 * Reads a table file as a vote below protocol version 8 stored it, without the column settings that came with that
 * version. A column's `derivation` says how its value is computed from a stored field.
 */
import { DECLARED_KEYS, type ColumnDefinition } from '@scs/protocol/catalogue';
import type { TableAdapter } from '@scs/client/tables';

const NEW_SETTINGS = [...DECLARED_KEYS, 'common', 'long', 'period', 'key'] as const;

/** Removes the newer settings, and the empty text from a list of values. */
const olderColumn = (given: ColumnDefinition): ColumnDefinition => {
  const column = { ...given };
  for (const setting of NEW_SETTINGS) delete column[setting];
  const { derivation: rule } = column;
  if (rule.kind === 'values' && rule.values.includes('')) {
    const values = rule.values.filter((value) => value !== '');
    column.derivation = values.length > 0 ? { ...rule, values } : { kind: 'text', from: rule.from };
    // The empty text is now unlisted, and reads as NULL. So the column must allow NULL, or Vaults
    // would refuse such rows.
    delete column.nullable;
  }
  return column;
};

/**
 * Returns the adapter that rewrites a table for a group below version 8. It loads `ingest` late,
 * because most commands start without it.
 */
export const olderTables = async (): Promise<TableAdapter> => {
  const { isKeyHeading } = await import('@scs/ingest');
  // A text column such as invoice_id loses its setting `key`. It gets the type `key` instead, so
  // that a statement can still count invoices.
  const withKeyType = (column: ColumnDefinition): ColumnDefinition =>
    column.key && column.derivation.kind === 'text' && isKeyHeading(column.name)
      ? { ...column, derivation: { kind: 'key', from: column.derivation.from } }
      : column;
  return (table) => ({ ...table, columns: table.columns.map(withKeyType).map(olderColumn) });
};
