/**
 * The messages of a parse task between a Vault and its reader's enclave, and the scoring of a
 * receipt (rules A3, K4).
 */
import * as z from 'zod';
import { fromHex } from '../core/encoding/bytes.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest, sha256Hex } from '../core/encoding/hash.ts';
import { Hex32 } from '../core/schemas.ts';
import { dayOf, ParseEvidence, REWARDED_DAYS, type QualityClaim } from './parse.ts';
import { ReceiptReading, type ReadReceipt } from './receipt-reading.ts';

/** The request, which is sealed to the enclave ahead of the picture. */
export const ParseOrder = z.strictObject({
  nonce: Hex32,
  day: z.int().min(0),
  /** X25519 key to which the answer is sealed. */
  replyKey: Hex32,
  /** The key, in hex, that the group's Vaults share to fingerprint receipts. */
  digestKey: z.hex().exactOptional(),
});
export type ParseOrder = z.infer<typeof ParseOrder>;

/**
 * Evidence comes with and without the claim, so that a fingerprint leaves the Vault only if someone
 * asks for the reward.
 */
export const ParseAnswer = z.strictObject({
  reading: ReceiptReading,
  bare: ParseEvidence,
  claimed: ParseEvidence.exactOptional(),
});
export type ParseAnswer = z.infer<typeof ParseAnswer>;

export const parseCommitment = (nonce: string, picture: Uint8Array, reading: ReceiptReading): string =>
  digest('parse-task', encodeCanonical({ nonce, picture: sha256Hex(picture), reading }));

const SHOP_NAME_LETTERS = 4;
const FINGERPRINT_HEX_DIGITS = 32;

/**
 * Returns a fingerprint that is equal for two pictures of one receipt. It uses only the start of
 * the shop's name, because the rest is read inconsistently.
 */
export const receiptFingerprint = (key: string, { merchant, date, time, total }: ReadReceipt): string | undefined => {
  if (!merchant || !date || !total) return undefined;
  const letters = merchant.value.toLowerCase().match(/\p{L}/gu) ?? [];
  const receipt = [letters.slice(0, SHOP_NAME_LETTERS), date.value, time?.value ?? '', total.value];
  return digest('receipt-mark', encodeCanonical([key, receipt])).slice(0, FINGERPRINT_HEX_DIGITS);
};

/** The masters see the scores, so their steps are coarse. */
const FULL_SCORE = 10_000;
const FRESHNESS = [
  { days: 7, score: FULL_SCORE },
  { days: 30, score: FULL_SCORE / 2 },
  { days: REWARDED_DAYS, score: 0 },
] as const;

const freshnessOf = (ageDays: number): number | undefined => {
  // East of Greenwich, a receipt may carry tomorrow's UTC date.
  if (ageDays < -1) return undefined;
  return FRESHNESS.find(({ days }) => ageDays <= days)?.score;
};

/** Scores the mean confidence of the fields, rounded to the nearest 10 %. */
const parsabilityOf = (fields: readonly { readonly confidence: number }[]): number => {
  const percentSum = fields.reduce((sum, { confidence }) => sum + confidence, 0);
  const tenths = Math.floor((percentSum + 5 * fields.length) / (10 * fields.length));
  return (FULL_SCORE / 10) * tenths;
};

/** A receipt starts with a quarter. A time, items, and items that add up each earn another. */
const completenessOf = ({ time, tax, items }: ReadReceipt, totalCents: number): number => {
  const itemsCents = items.reduce((sum, { cents }) => sum + cents, 0);
  const addsUp = itemsCents === totalCents || itemsCents + (tax?.value ?? 0) === totalCents;
  let quarters = 1;
  if (time !== undefined) quarters += 1;
  if (items.length > 0) quarters += 1;
  if (items.length > 0 && addsUp) quarters += 1;
  return (FULL_SCORE / 4) * quarters;
};

/**
 * Returns undefined if the receipt can earn nothing. It may lack a shop, date or total, or its date
 * may be too old or in the future.
 */
export const qualityClaim = (
  reading: ReceiptReading,
  { digestKey, day }: Pick<ParseOrder, 'digestKey' | 'day'>,
): QualityClaim | undefined => {
  if (reading.kind !== 'receipt' || digestKey === undefined) return undefined;
  const { merchant, date, total, items } = reading;
  const mark = receiptFingerprint(digestKey, reading);
  if (mark === undefined || !merchant || !date || !total) return undefined;
  const freshness = freshnessOf(day - dayOf(Date.parse(date.value)));
  if (freshness === undefined) return undefined;
  return {
    mark,
    key: sha256Hex(fromHex(digestKey)),
    day,
    parsability: parsabilityOf([merchant, date, total, ...items]),
    completeness: completenessOf(reading, total.value),
    freshness,
  };
};

/** Builds the enclave's answer. `sign` signs a statement of kind `parse.evidence`. */
export const parseAnswer = (
  order: ParseOrder,
  picture: Uint8Array,
  reading: ReceiptReading,
  sign: (statement: object) => string,
): ParseAnswer => {
  const task = parseCommitment(order.nonce, picture, reading);
  const claim = qualityClaim(reading, order);
  return {
    reading,
    bare: { task, signature: sign({ task }) },
    ...(claim && { claimed: { task, claim, signature: sign({ task, claim }) } }),
  };
};
