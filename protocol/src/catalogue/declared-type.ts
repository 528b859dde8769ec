/** The parts of a database's type that a stored value does not show. No slice reads them. */
import * as z from 'zod';

export const DeclaredType = z.strictObject({
  sqlType: z
    .string()
    .max(20)
    .regex(/^(integer|numeric|real|float8|enum|citext|char\([1-9][0-9]*\)|time|uuid|other)$/)
    .exactOptional()
    .describe('The type of PostgreSQL by whose rules SQL compares and divides it.'),
  collation: z.string().min(1).max(100).exactOptional().describe('The locale by which its database orders it.'),
  timeZone: z
    .string()
    .max(64)
    .regex(/^[A-Za-z][A-Za-z0-9_/+-]*$/)
    .exactOptional()
    .describe('It holds instants, on the clock of this zone.'),
});
export type DeclaredType = z.infer<typeof DeclaredType>;

export const DECLARED_KEYS = DeclaredType.keyof().options;

export const isNumberType = ({ sqlType = '' }: DeclaredType): boolean =>
  ['integer', 'numeric', 'real', 'float8'].includes(sqlType);
