/**
 * Adapts a table file to a group below protocol version 8, by removing the column settings that
 * came with that version (`declaredTypes`). `table new` always writes them, because it does not
 * know the group. A column's `derivation` says how its value is computed from a stored field.
 */
import { isDeepStrictEqual } from 'node:util';
import { DECLARED_KEYS, type ColumnDefinition } from '@scs/protocol/catalogue';
import { INTRODUCED_IN, someOf, versionHas } from '@scs/protocol/core';
import { groupHas, rulesInForce, tryFindGenesis } from '@scs/client/cluster';
import { parseTableFile, type TableAdapter } from '@scs/client/tables';
import type { Invocation } from '../shell/command.ts';

const NEW_SETTINGS = [...DECLARED_KEYS, 'common', 'long', 'period', 'key'] as const;
const MAX_NAMED_COLUMNS = 8;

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

/** Lists the columns of a table file that have newer settings, as TABLE.COLUMN. */
const newerColumnsIn = (text: string): string[] =>
  parseTableFile(text).changes.flatMap(({ table }) =>
    table.columns
      .filter((column) => !isDeepStrictEqual(column, olderColumn(column)))
      .map(({ name }) => `${table.name}.${name}`),
  );

/**
 * Returns the adapter that a table file needs under this protocol version, and warns of the
 * settings that it leaves out. Undefined if the file can stay as it is.
 */
export const adapterForVersion = async (
  text: string,
  version: number,
  warn: (line: string) => void,
): Promise<TableAdapter | undefined> => {
  const columns = versionHas(version, 'declaredTypes') ? [] : newerColumnsIn(text);
  if (columns.length === 0) return undefined;
  warn(
    `Warning: below protocol version ${INTRODUCED_IN.declaredTypes}, a column has no ${NEW_SETTINGS.join(', ')} or listed "". They are left out of ${someOf(columns, MAX_NAMED_COLUMNS)}, so answers may differ from a trial's (docs/operate/upgrade-notes.md#table-files-below-version-8).`,
  );
  return olderTables();
};

/** Like `adapterForVersion`, for the group's version, or the genesis' if no cluster answers. */
export const adapterForGroup = async (invocation: Invocation, text: string): Promise<TableAdapter | undefined> => {
  if (newerColumnsIn(text).length === 0) return undefined;
  const genesis = await tryFindGenesis(invocation);
  if (!genesis || versionHas(genesis.protocolVersion, 'declaredTypes')) return undefined;
  const { isCurrent } = await rulesInForce(invocation, genesis);
  if (isCurrent && (await groupHas(invocation, genesis, 'declaredTypes'))) return undefined;
  if (!isCurrent)
    invocation.err("This goes by the genesis' version. For the one in force, name the cluster with --context.");
  return adapterForVersion(text, genesis.protocolVersion, invocation.err);
};
