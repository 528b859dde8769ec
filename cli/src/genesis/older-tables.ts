/**
 * `table new` knows no group, and writes the settings of the newest protocol. A group below
 * version 8 gets its tables without them.
 */
import { isDeepStrictEqual } from 'node:util';
import { DECLARED_KEYS, type ColumnDefinition } from '@scs/protocol/catalogue';
import { INTRODUCED_IN, someOf, versionHas } from '@scs/protocol/core';
import { groupHas, rulesInForce, tryFindGenesis } from '@scs/client/cluster';
import { parseTableFile, type TableAdapter } from '@scs/client/tables';
import type { Invocation } from '../shell/command.ts';

const NEW_SETTINGS = [...DECLARED_KEYS, 'common', 'long', 'period', 'key'] as const;
const MAX_NAMED_COLUMNS = 8;

const olderColumn = (given: ColumnDefinition): ColumnDefinition => {
  const column = { ...given };
  for (const setting of NEW_SETTINGS) delete column[setting];
  const { derivation: rule } = column;
  if (rule.kind === 'values' && rule.values.includes('')) {
    const values = rule.values.filter((value) => value !== '');
    column.derivation = values.length > 0 ? { ...rule, values } : { kind: 'text', from: rule.from };
    // An unlisted text is NULL, and Vaults would refuse its row.
    delete column.nullable;
  }
  return column;
};

/** It loads `ingest` late, because most commands start without it. */
export const olderTables = async (): Promise<TableAdapter> => {
  const { isKeyHeading } = await import('@scs/ingest');
  // Without the hint, only the type `key` lets a statement count invoices.
  const withKeyType = (column: ColumnDefinition): ColumnDefinition =>
    column.key && column.derivation.kind === 'text' && isKeyHeading(column.name)
      ? { ...column, derivation: { kind: 'key', from: column.derivation.from } }
      : column;
  return (table) => ({ ...table, columns: table.columns.map(withKeyType).map(olderColumn) });
};

const newerColumnsIn = (text: string): string[] =>
  parseTableFile(text).changes.flatMap(({ table }) =>
    table.columns
      .filter((column) => !isDeepStrictEqual(column, olderColumn(column)))
      .map(({ name }) => `${table.name}.${name}`),
  );

/** Warns of what it leaves out. Undefined if the table file can stay as it is. */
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

/** The same for the group's version. If no cluster answers, that is the version of the genesis. */
export const adapterForGroup = async (invocation: Invocation, text: string): Promise<TableAdapter | undefined> => {
  const genesis = newerColumnsIn(text).length > 0 && (await tryFindGenesis(invocation));
  if (!genesis || versionHas(genesis.protocolVersion, 'declaredTypes')) return undefined;
  const { isCurrent } = await rulesInForce(invocation, genesis);
  if (isCurrent && (await groupHas(invocation, genesis, 'declaredTypes'))) return undefined;
  if (!isCurrent)
    invocation.err("This goes by the genesis' version. For the one in force, name the cluster with --context.");
  return adapterForVersion(text, genesis.protocolVersion, invocation.err);
};
