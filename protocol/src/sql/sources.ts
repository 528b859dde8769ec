/**
 * A plan together with how its columns derive from a snapshot's: all that a slice needs (rule S6).
 */
import * as z from 'zod';
import { DerivationRule } from '../catalogue/catalogue.ts';
import { SqlPlan } from './plan.ts';
import type { Table } from './tables.ts';

/** A Vault's own attribute derives from a column whose name no catalogue can have. */
const source = { from: z.string().max(100) };
const [bucket, boolean, threshold, hash, aggregate, ...others] = DerivationRule.options;

export const ColumnSource = z.strictObject({
  name: z.string().max(256),
  derivation: z.discriminatedUnion('kind', [
    bucket.extend(source),
    boolean.extend(source),
    threshold.extend(source),
    hash.extend(source),
    aggregate.extend(source),
    ...others,
  ]),
  /** The key of a hashed attribute in the epoch of admission. */
  hashKey: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .exactOptional(),
});
export type ColumnSource = z.infer<typeof ColumnSource>;

export const ResolvedSql = SqlPlan.extend({ sources: z.array(ColumnSource).max(2000) });
export type ResolvedSql = z.infer<typeof ResolvedSql>;

/** The names of the columns that any scan reads, in order. */
export const scannedColumns = ({ relations }: Pick<SqlPlan, 'relations'>): readonly string[] =>
  [...new Set(relations.flatMap((relation) => (relation.op === 'scan' ? relation.columns : [])))].toSorted();

export const sourcesOf = (
  plan: Pick<SqlPlan, 'relations'>,
  table: Pick<Table, 'columns'>,
  hashKeyOf: (attribute: string) => string,
): ColumnSource[] =>
  scannedColumns(plan).map((name) => {
    const { derivation } = table.columns.find((column) => column.name === name)!.attribute;
    return { name, derivation, ...(derivation.kind === 'hash' && { hashKey: hashKeyOf(name) }) };
  });

/** The plan must have passed `checkPlan` with this table. */
export const withSources = (
  plan: SqlPlan,
  table: Pick<Table, 'columns'>,
  hashKeyOf: (attribute: string) => string,
): ResolvedSql => ({ ...plan, sources: sourcesOf(plan, table, hashKeyOf) });
