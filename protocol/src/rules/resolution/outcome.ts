/** The result types that all steps of resolution share. */
import type { CanonicalAttribute, QueryAttribute } from '../../catalogue/catalogue.ts';
import type { Rejection } from '../../core/rejection.ts';

/** A value, or the reason why it could not be resolved. */
export type Resolved<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly rejection: Rejection };
export const resolved = <T>(value: T): Resolved<T> => ({ ok: true, value });
export const refused = <T>(rejection: Rejection): Resolved<T> => ({ ok: false, rejection });
export const invalid = <T>(problem: string): Resolved<T> => refused({ code: 'SpecInvalid', problem });
/** Returns all values, or the first rejection. */
export const all = <T>(results: readonly Resolved<T>[]): Resolved<readonly T[]> => {
  const values: T[] = [];
  for (const result of results) {
    if (!result.ok) return result;
    values.push(result.value);
  }
  return resolved(values);
};

/**
 * A query attribute and the canonical attribute that it derives from. A canonical attribute that is
 * queried directly has no query attribute (rule S1).
 */
export interface Derived {
  /** The table in which the task names it. */
  readonly table: string;
  readonly attribute: QueryAttribute | undefined;
  readonly canonical: CanonicalAttribute;
  /** The Vault that defines the attribute, if it is not in the catalogue (rule S3). */
  readonly vault?: string;
  /** True if its values come from another domain's records (rule S4). */
  readonly crosses: boolean;
}

/** A column or an identifier that a task reads, by the names that `describe` shows. */
export interface ColumnRead {
  readonly table: string;
  readonly column: string;
  /** The other table from which its values come, if any (rule S4). */
  readonly from?: string;
}
