/**
 * Decides which columns the Vault supplies (rule S1). It supplies a field that its owner declares,
 * or that each standing import had. Nothing here reads a record.
 */
import { isServed, lineageOf, recordAttributesOf, type Catalogue } from '@scs/protocol/catalogue';
import { versionHas } from '@scs/protocol/core';
import { tablesUsed } from '@scs/protocol/plan';
import type { TablesReport, VaultSpec } from '@scs/protocol/resources';
import type { ColumnRead } from '@scs/protocol/rules';
import { MAX_UNSUPPLIED, RECEIPT_DOMAIN, wholeTable, type TaskRecord } from '@scs/protocol/task';
import { missingSummary } from '../import/missing.ts';
import type { Sql } from '../store/database/database.ts';
import { laterFields, standingImports } from '../store/imports/shapes.ts';
import { eventsOf } from '../store/tasks/task-events.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { Catalogues } from '../masters/catalogues.ts';
import { certifiedProtocolVersion } from '../masters/certified.ts';
import type { ReleaseContext } from './release.ts';

export interface SupplyContext {
  readonly store: VaultStore;
  readonly manifest: Pick<VaultSpec, 'domains' | 'receipts'>;
  readonly catalogues?: Pick<Catalogues, 'waiting'> | undefined;
}

interface Lack {
  readonly field: string;
  /** A vote added it, or only some files had it, and the owner has declared nothing. */
  readonly isAwaited: boolean;
}

/**
 * Lists the fields that the Vault does not supply. Returns undefined if the table has neither an
 * import nor a declaration.
 */
const lackingFields = async (
  sql: Sql,
  { store, manifest }: SupplyContext,
  table: string,
  until?: number,
): Promise<Lack[] | undefined> => {
  const declared = manifest.domains.find(({ name }) => name === table)?.fields;
  const standing = await standingImports(sql, table, until);
  // Receipts become records without an import.
  if (standing.length === 0 && !declared) return manifest.receipts && table === RECEIPT_DOMAIN ? [] : undefined;
  const stored = recordAttributesOf(store.catalogue, table).filter(({ identifier }) => !identifier);
  // A file of identifiers alone only says who a person is.
  const imports = standing.filter(({ fields }) => !fields?.length || stored.some(({ name }) => fields.includes(name)));
  const doubted = stored
    .filter(({ name, field }) => !declared?.some((one) => one === name || one === field || name.endsWith(`.${one}`)))
    .filter(({ name }) => imports.length === 0 || !imports.every(({ fields }) => fields?.includes(name)));
  const later = doubted.length > 0 && !declared ? await laterFields(sql, table) : [];
  return doubted.flatMap(({ name }) => {
    const had = imports.map(({ fields }) => fields?.includes(name) ?? (!declared && !later.includes(name)));
    if (had.length > 0 && had.every(Boolean)) return [];
    return { field: name, isAwaited: !declared && (later.includes(name) || had.includes(true)) };
  });
};

/** Lists the names that a task may read in the table, with their fields and the fields' tables. */
const columnsOf = (catalogue: Catalogue, table: string) => {
  const lineage = lineageOf(catalogue, table);
  const derived = catalogue.queryAttributes
    .filter((column) => isServed(column) && lineage.includes(column.domain))
    .map(({ name, derivation, crossDomain }) => ({ name, field: derivation.from, home: crossDomain?.from ?? table }));
  const direct = recordAttributesOf(catalogue, table).filter((field) => isServed(field) && field.directlyQueryable);
  return [...derived, ...direct.map(({ name }) => ({ name, field: name, home: table }))];
};

/** Lists the unsupplied columns as TABLE.COLUMN. Returns undefined as `lackingFields` does. */
const lackingColumns = async (sql: Sql, context: SupplyContext, table: string, until?: number) => {
  const ofTable = await lackingFields(sql, context, table, until);
  if (!ofTable) return undefined;
  const columns: { readonly column: string; readonly isAwaited: boolean }[] = [];
  for (const { name, field, home } of columnsOf(context.store.catalogue, table)) {
    const lacks = home === table ? ofTable : await lackingFields(sql, context, home, until);
    const lack = lacks?.find((one) => one.field === field);
    if (lack) columns.push({ column: `${table}.${name}`, isAwaited: lack.isAwaited });
  }
  return columns;
};

/**
 * Reports unsupplied columns, missing imports and a waiting change of tables. Throws StoreError.
 */
export const tablesReport = (context: SupplyContext): Promise<TablesReport> =>
  context.store.database.read(async (sql) => {
    const report: TablesReport = { isChangeWaiting: Boolean(context.catalogues?.waiting), unsupplied: {}, awaited: [] };
    for (const table of context.store.domains) {
      const lacking = (await lackingColumns(sql, context, table)) ?? [];
      if (lacking.length > 0) report.unsupplied[table] = lacking.map(({ column }) => column).toSorted();
      report.awaited.push(...lacking.filter(({ isAwaited }) => isAwaited).map(({ column }) => column));
    }
    const missing = await missingSummary(sql, context.store.domains);
    return { ...report, ...(missing && { missing }) };
  });

/**
 * Returns the part of a reservation's answer that names unsupplied columns. Call it before
 * reserving, so that no import counts that the snapshot lacks.
 */
export const unsuppliedFor = async (
  record: TaskRecord,
  reads: readonly ColumnRead[],
  context: SupplyContext & Pick<ReleaseContext, 'masters'>,
): Promise<{ unsupplied?: string[] }> => {
  const { store, masters } = context;
  const read = new Set(reads.map(({ table, column }) => `${table}.${column}`));
  const earlier = await store.reservation(record.uid);
  const byTable = new Map<string, string[]>();
  await store.database.read(async (sql) => {
    const until = earlier && (await eventsOf(sql, earlier))[0]?.time;
    for (const table of tablesUsed(record.plan!, store.vault)) {
      const lacking = (await lackingColumns(sql, context, table, until))?.map(({ column }) => column);
      const named = lacking?.filter((column) => read.has(column)) ?? [wholeTable(table)];
      if (named.length > 0) byTable.set(table, named);
    }
  });
  if (byTable.size === 0 || !versionHas((await certifiedProtocolVersion(masters)) ?? 0, 'unsuppliedColumns')) return {};
  const columns = [...byTable.values()].flat();
  return { unsupplied: columns.length <= MAX_UNSUPPLIED ? columns : [...byTable.keys()].map(wholeTable) };
};
