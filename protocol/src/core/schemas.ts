/** Schemas of the scalar values that resources and commands share. */
import * as z from 'zod';

export const Address = z
  .string()
  .regex(/^0x[0-9a-f]{64}$/)
  .max(66);
/** An actor's address, or its name. A name begins with a letter. */
export const ActorReference = z
  .string()
  .regex(/^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$/)
  .max(66);
/** A key or a digest. A resource needs `PublicKey` or `DigestHex`, which state their length. */
export const Hex32 = z.string().regex(/^[0-9a-f]{64}$/);
export const Signature = z.string().regex(/^[0-9a-f]{128}$/);
export const PublicKey = Hex32.max(64);
export const Hex = (maxBytes: number) =>
  z
    .string()
    .regex(/^([0-9a-f]{2})*$/)
    .max(2 * maxBytes);
export const DigestHex = Hex32.max(64);
/** Money and privacy budgets travel as decimal strings, never as floats. */
export const Decimal = z
  .string()
  .regex(/^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$/)
  .max(21);
export const Timestamp = z.string().max(40).meta({ format: 'date-time' });
export const Day = z
  .string()
  .regex(/^[0-9]{4}-[0-9]{2}-[0-9]{2}$/)
  .max(10);
/** The days that a Vault says its records cover. */
export const CoveredPeriod = z.object({
  first: Day.describe('The first day, as YYYY-MM-DD.'),
  last: Day.describe('The last day, as YYYY-MM-DD.'),
});
/** An amount in base units of SYM. */
export const Sym = z
  .bigint()
  .min(0n)
  .max(2n ** 63n);
export const KubeName = z
  .string()
  .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/)
  .max(253);
/** `namespace/name` of a Vault. */
export const VaultName = z
  .string()
  .regex(/^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$/)
  .max(127);
export const Uid = z
  .string()
  .regex(/^[0-9a-f-]{1,64}$/)
  .max(64);
export const TimeZone = z
  .string()
  .regex(/^[A-Za-z][A-Za-z0-9/_+-]*$/)
  .max(64);
