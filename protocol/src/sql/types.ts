/** The types of a plan's values, which the checker and the compiler share. */

/**
 * Types follow PostgreSQL, with its NULLs and its three-valued logic, except that nothing fails.
 *
 *   integer   saturates at plus or minus 10^18
 *   decimal   has nine digits after the point, rounds half away from zero, and saturates likewise
 *   date      saturates at 0001-01-01 and 9999-12-31
 *   text      is one of a public list or open (free-text.ts), and is ordered by its bytes
 *   timestamp has microseconds and no zone, and saturates at the ends of those two days
 *
 * A column can also have the type `key`. A key is only grouped by, joined on and counted.
 */
export const valueTypes = ['boolean', 'integer', 'decimal', 'date', 'timestamp', 'text'] as const;
export type ValueType = (typeof valueTypes)[number];
export type ColumnType = ValueType | 'key';

export const isNumber = (type: ColumnType | undefined): boolean => type === 'integer' || type === 'decimal';
export const isTime = (type: ColumnType | undefined): boolean => type === 'date' || type === 'timestamp';

/** The type to which all of these convert, if there is one. */
export const commonType = (types: readonly ColumnType[]): ValueType | undefined => {
  const [first] = types;
  if (first === undefined || first === 'key') return undefined;
  if (types.every((type) => type === first)) return first;
  return types.every(isNumber) ? 'decimal' : undefined;
};

/** Splits the arguments of `case`. The last result is that of ELSE. */
export const caseParts = <T>(args: readonly T[]): { readonly conditions: T[]; readonly results: T[] } => ({
  conditions: args.filter((_, i) => i % 2 === 0 && i < args.length - 1),
  results: args.filter((_, i) => i % 2 === 1 || i === args.length - 1),
});
