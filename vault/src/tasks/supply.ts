/**
 * Decides which columns the Vault supplies (rule S1). It supplies a field that its owner declares,
 * or that each standing import had. An import stands until it is undone or replaced in full.
 * A field is what the Vault stores, and a column is a name by which a task reads a field. Nothing
 * here reads a record.
 */
import { outsideColumnsOf } from '@scs/ingest';
import { isServed, lineageOf, recordAttributesOf, type Catalogue } from '@scs/protocol/catalogue';
import { tablesUsed } from '@scs/protocol/plan';
import type { TablesReport, VaultSpec } from '@scs/protocol/resources';
import type { ColumnRead } from '@scs/protocol/rules';
import { MAX_UNSUPPLIED, RECEIPT_DOMAIN, wholeTable, type TaskRecord } from '@scs/protocol/task';
import { missingSummary } from '../import/missing.ts';
import type { Sql } from '../store/database/database.ts';
import { importCount } from '../store/imports/import-count.ts';
import { laterFields, standingImports, type StandingImport } from '../store/imports/shapes.ts';
import { eventsOf } from '../store/tasks/task-events.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { AcceptedTerms } from '../permissions/accepted-terms.ts';
import type { Catalogues } from '../masters/catalogues.ts';

export interface SupplyContext {
  readonly store: VaultStore;
  readonly manifest: Pick<VaultSpec, 'domains' | 'receipts'>;
  readonly catalogues?: Pick<Catalogues, 'waiting'> | undefined;
  readonly terms?: Pick<AcceptedTerms, 'waitingPolicy'> | undefined;
}

interface LackingField {
  readonly field: string;
  /**
   * True if the owner has declared no fields for the table, and either the group added this field
   * to the catalogue later or only some imports had it.
   */
  readonly isAwaited: boolean;
}
interface LackingColumn extends Pick<LackingField, 'isAwaited'> {
  /** As TABLE.COLUMN. */
  readonly column: string;
}
interface ReadableColumn {
  readonly name: string;
  /** The stored field from which it derives, and that field's table. */
  readonly field: string;
  readonly home: string;
}

/**
 * Says whether all, some or none of the imports had a field. A stored import of release 6 or earlier lists no fields,
 * and counts as `ifUnnoted`.
 */
const importsWith = (
  field: string,
  imports: readonly StandingImport[],
  ifUnnoted: boolean,
): 'all' | 'some' | 'none' => {
  const count = imports.filter(({ fields }) => fields?.includes(field) ?? ifUnnoted).length;
  if (count === 0) return 'none';
  return count === imports.length ? 'all' : 'some';
};

/**
 * Lists the fields that the Vault does not supply. Returns undefined if the table has neither an
 * import nor a declaration.
 */
const lackingFields = async (
  sql: Sql,
  { store, manifest }: SupplyContext,
  table: string,
  until?: number,
): Promise<LackingField[] | undefined> => {
  const declared = manifest.domains.find(({ name }) => name === table)?.fields;
  const standing = await standingImports(sql, table, until);
  // Receipts become records without an import.
  if (standing.length === 0 && !declared) return manifest.receipts && table === RECEIPT_DOMAIN ? [] : undefined;
  const stored = recordAttributesOf(store.catalogue, table).filter(({ identifier }) => !identifier);
  // A file of identifiers alone only says who a person is.
  const imports = standing.filter(({ fields }) => !fields?.length || stored.some(({ name }) => fields.includes(name)));
  const undeclared = stored.filter(
    ({ name, field }) => !declared?.some((one) => one === name || one === field || name.endsWith(`.${one}`)),
  );
  const unproven = undeclared.map(({ name }) => name).filter((field) => importsWith(field, imports, false) !== 'all');
  if (unproven.length === 0) return [];
  if (declared) return unproven.map((field) => ({ field, isAwaited: false }));

  // Without a declaration, an import that noted no fields counts for the table's original ones.
  const addedByVotes = await laterFields(sql, table);
  const lacking: LackingField[] = [];
  for (const field of unproven) {
    const isOriginal = !addedByVotes.includes(field);
    const coverage = importsWith(field, imports, isOriginal);
    if (coverage !== 'all') lacking.push({ field, isAwaited: !isOriginal || coverage === 'some' });
  }
  return lacking;
};

/** Lists the names that a task may read in the table, with their fields and the fields' tables. */
const readableColumns = (catalogue: Catalogue, table: string): ReadableColumn[] => {
  const lineage = lineageOf(catalogue, table);
  const derived = catalogue.queryAttributes
    .filter((column) => isServed(column) && lineage.includes(column.domain))
    .map(({ name, derivation, crossDomain }) => ({ name, field: derivation.from, home: crossDomain?.from ?? table }));
  const direct = recordAttributesOf(catalogue, table).filter((field) => isServed(field) && field.directlyQueryable);
  return [...derived, ...direct.map(({ name }) => ({ name, field: name, home: table }))];
};

/** Lists the unsupplied columns as TABLE.COLUMN. Returns undefined as `lackingFields` does. */
const lackingColumns = async (
  sql: Sql,
  context: SupplyContext,
  table: string,
  until?: number,
): Promise<LackingColumn[] | undefined> => {
  const ofTable = await lackingFields(sql, context, table, until);
  if (!ofTable) return undefined;
  const columns: LackingColumn[] = [];
  for (const { name, field, home } of readableColumns(context.store.catalogue, table)) {
    const lacks = home === table ? ofTable : await lackingFields(sql, context, home, until);
    const lack = lacks?.find((one) => one.field === field);
    if (lack) columns.push({ column: `${table}.${name}`, isAwaited: lack.isAwaited });
  }
  return columns;
};

/**
 * Reports unsupplied, clamped and dropped columns, missing imports, the import count and waiting votes. Throws
 * StoreError.
 */
export const tablesReport = (context: SupplyContext): Promise<TablesReport> =>
  context.store.database.read(async (sql) => {
    const report: TablesReport = { isChangeWaiting: Boolean(context.catalogues?.waiting), unsupplied: {}, awaited: [] };
    const policy = context.terms?.waitingPolicy;
    if (policy) report.policyChanges = [...policy.changes];
    for (const table of context.store.domains) {
      const lacking = (await lackingColumns(sql, context, table)) ?? [];
      if (lacking.length > 0) report.unsupplied[table] = lacking.map(({ column }) => column).toSorted();
      report.awaited.push(...lacking.filter(({ isAwaited }) => isAwaited).map(({ column }) => column));
      const outside = outsideColumnsOf(context.store.catalogue, table, await standingImports(sql, table));
      if (outside) report.outside = { ...report.outside, [table]: outside };
    }
    const missing = await missingSummary(sql, context.store.domains);
    return { ...report, ...(missing && { missing }), imports: await importCount(sql) };
  });

/**
 * Returns the part of a reservation's answer that names unsupplied columns. Call it before
 * reserving, so that no import counts that the snapshot lacks.
 */
export const unsuppliedFor = async (
  record: TaskRecord,
  reads: readonly ColumnRead[],
  context: SupplyContext,
): Promise<{ unsupplied?: string[] }> => {
  const { store } = context;
  const read = new Set(reads.map(({ table, column }) => `${table}.${column}`));
  const earlier = await store.reservation(record.uid);
  const byTable = new Map<string, string[]>();
  await store.database.read(async (sql) => {
    // A repeated answer counts only the imports up to the time of the reservation.
    const until = earlier && (await eventsOf(sql, earlier))[0]?.time;
    for (const table of tablesUsed(record.plan!, store.vault)) {
      const lacking = (await lackingColumns(sql, context, table, until))?.map(({ column }) => column);
      const named = lacking?.filter((column) => read.has(column)) ?? [wholeTable(table)];
      if (named.length > 0) byTable.set(table, named);
    }
  });
  if (byTable.size === 0) return {};
  const columns = [...byTable.values()].flat();
  return { unsupplied: columns.length <= MAX_UNSUPPLIED ? columns : [...byTable.keys()].map(wholeTable) };
};
