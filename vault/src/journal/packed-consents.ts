/** Encodes the consents of an import's journal entry (rule B8). */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { packSubjectIds, unpackSubjectIds } from './subject-ids.ts';

/** This many consents take less than 64 KB, even if no two times are alike. */
export const CONSENTS_PER_ENTRY = 4_000;
const TIME_BYTES = 8;

/** `times` is the Base64 of deflated little-endian int64 values, one for each of `ids`. */
const PackedConsents = z.object({
  usage: z.string().regex(/^[a-z]{1,20}$/),
  granted: z.boolean(),
  ids: z.string(),
  times: z.string(),
});
export type PackedConsents = z.infer<typeof PackedConsents>;
export const JournaledConsents = z.object({
  packed: z.array(PackedConsents).default([]),
  /** Lists the changed ends of consents (`store/subjects/consent-ends.ts`). */
  ends: z.string().optional(),
});
export type ConsentRow = readonly [id: bigint, usage: string, granted: boolean, time: bigint];

/** Collects consents of one usage and state, in the order of their accounts. */
export class ConsentPacker {
  readonly #ids = new Uint32Array(CONSENTS_PER_ENTRY);
  readonly #times = new DataView(new ArrayBuffer(CONSENTS_PER_ENTRY * TIME_BYTES));
  #count = 0;

  add(id: number, time: bigint): void {
    this.#times.setBigInt64(this.#count * TIME_BYTES, time, true);
    this.#ids[this.#count++] = id;
  }
  /** Returns the consents that were added since the last call, if there are any. */
  take(usage: string, granted: boolean): readonly PackedConsents[] {
    if (this.#count === 0) return [];
    const ids = packSubjectIds(this.#ids.subarray(0, this.#count));
    const times = new Uint8Array(this.#times.buffer, 0, this.#count * TIME_BYTES);
    this.#count = 0;
    return [{ usage, granted, ids, times: deflateRawSync(times, { level: 1 }).toString('base64') }];
  }
}

const unpack = ({ usage, granted, ...packed }: PackedConsents): readonly ConsentRow[] => {
  const ids = unpackSubjectIds(packed.ids);
  const times = inflateRawSync(Buffer.from(packed.times, 'base64'));
  if (times.length !== ids.length * TIME_BYTES) throw new RangeError('malformed consents');
  return Array.from(ids, (id, i) => [BigInt(id), usage, granted, times.readBigInt64LE(i * TIME_BYTES)]);
};

/** Returns an entry's rows of the table `consents`. Throws if they are malformed. */
export const consentRowsOf = ({ packed }: z.infer<typeof JournaledConsents>): readonly ConsentRow[] =>
  packed.flatMap(unpack);
