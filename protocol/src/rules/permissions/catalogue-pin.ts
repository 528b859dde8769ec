/**
 * Ties an approval to the tables that it was planned with (C5). The planner turns a pattern into a
 * list of a column's values, so the same text counts other people under another catalogue.
 */
import * as z from 'zod';
import type { Catalogue } from '../../catalogue/catalogue.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digest } from '../../core/encoding/hash.ts';
import { decodeSignedPlan } from '../../sql/encoding.ts';
import { isJoin } from '../../sql/join/plan.ts';
import { linkedColumn } from '../../sql/linked-columns.ts';
import { scannedColumns, tablesIn, type Scanning } from '../../sql/plan-tables.ts';
import { tableOf, tablesOf } from '../../sql/tables.ts';

/** The digest of each table's definition, by the table's name. */
export const CataloguePin = z.record(z.string().max(100), z.string().regex(/^[0-9a-f]{64}$/));
export type CataloguePin = z.infer<typeof CataloguePin>;

const byName = <T extends { readonly name: string }>(items: readonly T[]): T[] =>
  items.toSorted((a, b) => (a.name < b.name ? -1 : 1));

/** Covers what decides a text's meaning. Owners keep these digests, so the encoding is frozen. */
const definitionDigest = (catalogue: Catalogue, table: string): string => {
  const { rows, maxRows, subject, unshared, key, links } = catalogue.domains.find(({ name }) => name === table) ?? {};
  const { columns = [], identifiers = [] } = tableOf(catalogue, table) ?? {};
  const definition = {
    rows,
    maxRows,
    subject,
    unshared,
    key,
    links,
    columns: byName(columns).map(({ attribute }) => {
      const { name, derivation, granularity, groupable, nullable, measure } = attribute;
      return { name, derivation, granularity, groupable, nullable, measure };
    }),
    identifiers: byName(identifiers).map(({ column }) => column),
  };
  return digest('table-definition', encodeCanonical(definition));
};

/** The tables that the plans scan, and those that they reach by links. */
const tablesBehind = (sqlPlans: readonly string[], catalogue: Catalogue): string[] => {
  const known = tablesOf(catalogue);
  const parts = sqlPlans
    .map((sqlPlan) => decodeSignedPlan(sqlPlan))
    .flatMap((plan): Scanning[] => (isJoin(plan) ? plan.sides : [plan]));
  return parts.flatMap((part) =>
    tablesIn(part).flatMap((table) => {
      const linked = scannedColumns(part, table).flatMap((column) => linkedColumn(known, table, column)?.reads ?? []);
      return [table, ...linked.map((read) => read.table)];
    }),
  );
};

/**
 * Pins the tables that the plans read. `named` adds the tables of the SQL text, since the planner
 * may drop one. Throws PlanError.
 */
export const cataloguePin = (
  catalogue: Catalogue,
  sqlPlans: readonly string[],
  named: readonly string[] = [],
): CataloguePin => {
  const tables = [...new Set([...tablesBehind(sqlPlans, catalogue), ...named])].toSorted();
  return Object.fromEntries(tables.map((table) => [table, definitionDigest(catalogue, table)]));
};

/** The tables that the pin lacks, or that `catalogue` defines otherwise. Throws PlanError. */
export const tablesDiffering = (pin: CataloguePin, sqlPlans: readonly string[], catalogue: Catalogue): string[] => {
  const current = cataloguePin(catalogue, sqlPlans, Object.keys(pin));
  return Object.keys(current).filter((table) => current[table] !== pin[table]);
};
