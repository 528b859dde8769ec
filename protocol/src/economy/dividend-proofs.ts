/**
 * The file of dividend proofs that a Vault gives to a producer (rule K6), for use with `kubectl
 * symphony account claim --dividends FILE`. It is plain JSON, with amounts in base units as
 * decimal strings and digests in hex.
 */
import * as z from 'zod';
import type { DividendClaim } from './dividends.ts';
import { fromHex, hex } from '../core/encoding/bytes.ts';

const u64 = z
  .string()
  .regex(/^(0|[1-9]\d{0,19})$/)
  .transform((text) => BigInt(text))
  .refine((n) => n < 2n ** 64n, 'above 64 bits');
const Proof = z.strictObject({
  /** The root that it belongs to: `dividends/<number>`. */
  number: u64,
  index: z.int().min(0),
  /** Base units of SYM. */
  amount: u64,
  /** Siblings from the leaf upwards. */
  path: z.array(z.string().regex(/^[0-9a-f]{64}$/)).max(53),
});
/** Limits a file to a few megabytes. */
const MAX_CLAIMS = 10_000;

export const DividendProofs = z.strictObject({
  account: z.string().regex(/^0x[0-9a-f]{64}$/),
  claims: z.array(Proof).max(MAX_CLAIMS),
});
export interface DividendProofs {
  /** The producer's address. The contract pays nobody else. */
  readonly account: string;
  readonly claims: readonly DividendClaim[];
}

/** Throws a ZodError that names the invalid field. */
export const parseDividendProofs = (value: unknown): DividendProofs => {
  const { account, claims } = DividendProofs.parse(value);
  return { account, claims: claims.map(({ path, ...claim }) => ({ ...claim, path: path.map(fromHex) })) };
};

/** Converts the proofs to a value for JSON.stringify. */
export const dividendProofsJson = ({ account, claims }: DividendProofs): z.input<typeof DividendProofs> => ({
  account,
  claims: claims.map(({ number, index, amount, path }) => ({
    number: `${number}`,
    index,
    amount: `${amount}`,
    path: path.map(hex),
  })),
});
