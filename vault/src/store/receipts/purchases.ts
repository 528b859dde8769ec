/**
 * Decides whether two pictures may show one purchase (rule K4), by its date, time and total. The
 * shop is left out, because a picture without the logo gives the next line as its name.
 */
import { createHmac } from 'node:crypto';
import * as z from 'zod';
import { RELIABLE_CONFIDENCE } from '@scs/protocol/task';
import type { Sql } from '../database/database.ts';

const field = <T extends z.ZodType>(value: T) => z.object({ value, confidence: z.int() }).optional();
const Seen = z.object({ date: field(z.string()), time: field(z.string()), total: field(z.int()) });
type Seen = z.infer<typeof Seen>;

/** The date, time and total. Each has the value that was read, and the one that was confirmed. */
const Purchase = z.array(z.object({ values: z.array(z.string()), isSure: z.boolean() }));
export type Purchase = z.infer<typeof Purchase>;

/** A picture may lose the "pm". */
const onTwelveHours = (time: string): string => `${Number(time.slice(0, 2)) % 12}${time.slice(2)}`;

/** Only the reader makes a field sure, or typing could turn a duplicate into a new purchase. */
export const purchaseOf = (read: Seen, confirmed: Seen): Purchase =>
  (['date', 'time', 'total'] as const).map((name) => {
    const values = [read[name], confirmed[name]].flatMap((seen) => (seen ? [String(seen.value)] : []));
    return {
      values: [...new Set(name === 'time' ? values.map(onTwelveHours) : values)],
      isSure: (read[name]?.confidence ?? 0) >= RELIABLE_CONFIDENCE,
    };
  });

/** Two fields must agree. The third tells the purchases apart only if it is sure in both. */
export const areAlike = (one: Purchase, other: Purchase): boolean => {
  const unequal = [...one.keys()].filter((i) => !one[i]!.values.some((value) => other[i]!.values.includes(value)));
  return unequal.length <= 1 && unequal.every((i) => !one[i]!.isSure || !other[i]!.isSure);
};

export interface StoredPurchase {
  /** The ID of the receipt's document. */
  readonly id: bigint;
  readonly isKept: boolean;
  readonly read: Seen;
  readonly confirmed: Seen;
  readonly purchase: Purchase;
}

/**
 * The column `fields` of `receipts`, as JSON. DuckDB refuses half an emoji, which a typed name may end in. Escaped
 * backslashes are rewritten first, so that none is taken for the start of such a half.
 */
export const FIELDS_JSON = String.raw`regexp_replace(replace(fields, '\\', '\u005c'), '\\ud[89a-f]..', chr(65533), 'g')::JSON`;

export const purchasesOf = async (sql: Sql, subject: bigint): Promise<StoredPurchase[]> => {
  const brief = (json: string): string => `json_merge_patch(${json}, '{"text":null,"items":null}')::VARCHAR`;
  const rows = await sql.rows(
    `SELECT id, state, ${brief('reading')} AS reading, ${brief(FIELDS_JSON)} AS fields FROM receipts WHERE subject = ${subject}`,
  );
  return rows.map(({ id, state, reading, fields }) => {
    const read = Seen.parse(JSON.parse(String(reading)));
    const confirmed = Seen.parse(JSON.parse(String(fields)));
    return { id: id as bigint, isKept: state === 'kept', read, confirmed, purchase: purchaseOf(read, confirmed) };
  });
};

/** A removed receipt leaves only this form, which can still be compared. */
export const hashedPurchase = (purchase: Purchase, subject: bigint, subjectKey: string): Purchase => {
  const hash = (value: string): string =>
    createHmac('sha256', subjectKey).update(`purchase ${subject} ${value}`).digest('hex').slice(0, 16);
  return purchase.map(({ values, isSure }) => ({ values: values.map(hash), isSure }));
};

export const parsePurchase = (json: string): Purchase => Purchase.parse(JSON.parse(json));
