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

/**
 * Returns a fingerprint that is equal for two pictures of one receipt. It uses only the start of
 * the shop's name, because the rest is read inconsistently.
 */
export const receiptFingerprint = (key: string, { merchant, date, time, total }: ReadReceipt): string | undefined => {
  if (!merchant || !date || !total) return undefined;
  const letters = merchant.value.toLowerCase().match(/\p{L}/gu) ?? [];
  const receipt = [letters.slice(0, 4), date.value, time?.value ?? '', total.value];
  return digest('receipt-mark', encodeCanonical([key, receipt])).slice(0, 32);
};

/** The masters see these scores, so the steps are coarse. */
const FRESHNESS = [
  { days: 7, score: 10_000 },
  { days: 30, score: 5_000 },
  { days: REWARDED_DAYS, score: 0 },
] as const;

/**
 * Returns undefined if the receipt can earn nothing. It may lack a shop, date or total, or its date
 * may be too old or in the future.
 */
export const qualityClaim = (
  reading: ReceiptReading,
  { digestKey, day }: Pick<ParseOrder, 'digestKey' | 'day'>,
): QualityClaim | undefined => {
  if (reading.kind !== 'receipt' || digestKey === undefined) return undefined;
  const { merchant, date, time, total, tax, items } = reading;
  const mark = receiptFingerprint(digestKey, reading);
  if (mark === undefined || !merchant || !date || !total) return undefined;
  const age = day - dayOf(Date.parse(date.value));
  const freshness = FRESHNESS.find(({ days }) => age <= days)?.score;
  // East of Greenwich, a receipt may carry tomorrow's UTC date.
  if (freshness === undefined || age < -1) return undefined;
  const fields = [merchant, date, total, ...items];
  const confidenceSum = fields.reduce((sum, field) => sum + field.confidence, 0);
  const itemsTotal = items.reduce((sum, { cents }) => sum + cents, 0);
  const addsUp = items.length > 0 && (itemsTotal === total.value || itemsTotal + (tax?.value ?? 0) === total.value);
  return {
    mark,
    key: sha256Hex(fromHex(digestKey)),
    day,
    // The mean confidence, rounded to the nearest 10 %, on a scale of 10,000.
    parsability: 1_000 * Math.floor((confidenceSum + 5 * fields.length) / (10 * fields.length)),
    completeness: 2_500 * (1 + [time !== undefined, items.length > 0, addsUp].filter(Boolean).length),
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
