/**
 * A plan together with how its columns derive from a snapshot's: all that a slice needs (rule S6).
 */
import * as z from 'zod';
import { DerivationRule } from '../catalogue/catalogue.ts';
import { Hex32 } from '../core/schemas.ts';
import { scannedColumns, tableNamed, tablesIn, type KnownTables, type Scanning } from './plan-tables.ts';
import { SqlPlan } from './plan.ts';
import { LinkPath } from './tables.ts';

/**
 * Loosens the schema of `from` for some kinds of derivation. A Vault's own attribute derives from a
 * column whose name is not valid in a catalogue.
 */
const source = { from: z.string().max(100) };
const [bucket, boolean, threshold, hash, aggregate, ...others] = DerivationRule.options;

export const ColumnSource = z.strictObject({
  name: z.string().max(256),
  /** The column's table. As in a scan, it is absent for the plan's `domain`. */
  table: z.string().max(100).exactOptional(),
  derivation: z.discriminatedUnion('kind', [
    bucket.extend(source),
    boolean.extend(source),
    threshold.extend(source),
    hash.extend(source),
    aggregate.extend(source),
    ...others,
  ]),
  /** The column comes from a table without people (docs/design/imports.md, "Linked tables"). */
  linked: LinkPath.exactOptional(),
  /** The key of a hashed attribute in the epoch of admission. */
  hashKey: Hex32.exactOptional(),
});
export type ColumnSource = z.infer<typeof ColumnSource>;

export const ResolvedSql = SqlPlan.extend({ sources: z.array(ColumnSource).max(2000) });
export type ResolvedSql = z.infer<typeof ResolvedSql>;

export const sourcesOf = (
  plan: Scanning,
  known: KnownTables,
  hashKeyOf: (attribute: string) => string,
): ColumnSource[] =>
  tablesIn(plan).flatMap((table) =>
    scannedColumns(plan, table).map((name) => {
      const { attribute, linked } = tableNamed(known, table).columns.find((column) => column.name === name)!;
      const { derivation } = attribute;
      return {
        name,
        ...(table !== plan.domain && { table }),
        derivation,
        ...(linked && { linked }),
        ...(derivation.kind === 'hash' && { hashKey: hashKeyOf(attribute.name) }),
      };
    }),
  );

/**
 * Adds the source of each scanned column. The plan must have passed its checks with these tables.
 */
export const withSources = <Plan extends Scanning>(
  plan: Plan,
  known: KnownTables,
  hashKeyOf: (attribute: string) => string,
): Plan & Pick<ResolvedSql, 'sources'> => ({ ...plan, sources: sourcesOf(plan, known, hashKeyOf) });
