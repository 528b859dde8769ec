/**
 * The format of a record in a journal's copy:
 *
 *   length of the rest (u32) | sequence (u64) | head (32 bytes) | sealed entry
 */
import { concat, fromHex, hex } from '@scs/protocol/core';
import type { JournalEntry, JournalHead } from './chain.ts';
import type { EntrySeal } from './copy.ts';

const LENGTH_BYTES = 4;
const SEQUENCE_BYTES = 8;
const HEAD_BYTES = 32;
const HEAD_OFFSET = LENGTH_BYTES + SEQUENCE_BYTES;
const PREFIX_BYTES = HEAD_OFFSET + HEAD_BYTES;

export interface RawRecord extends JournalHead {
  readonly sealed: Uint8Array;
}
/** Names the file or object whose records start at `sequence`. The names sort by sequence. */
export const segmentName = (sequence: bigint): string => `${sequence.toString().padStart(20, '0')}.journal`;
/** Returns undefined if `name` is not a segment's name. */
export const segmentFirstSequence = (name: string): bigint | undefined => {
  const match = /^(\d{20})\.journal$/.exec(name);
  return match ? BigInt(match[1]!) : undefined;
};

export const encodeJournalRecord = (entry: JournalEntry, seal: EntrySeal): Uint8Array => {
  const sealed = seal.seal(entry);
  const lengthAndSequence = Buffer.alloc(HEAD_OFFSET);
  lengthAndSequence.writeUInt32BE(SEQUENCE_BYTES + HEAD_BYTES + sealed.length, 0);
  lengthAndSequence.writeBigUInt64BE(entry.sequence, LENGTH_BYTES);
  return concat(lengthAndSequence, fromHex(entry.head), sealed);
};

/** Returns the complete records and the number of bytes that they occupy. */
export const parseJournalRecords = (
  bytes: Buffer,
): { readonly records: readonly RawRecord[]; readonly completeBytes: number } => {
  const records: RawRecord[] = [];
  let at = 0;
  while (at + PREFIX_BYTES <= bytes.length) {
    const end = at + LENGTH_BYTES + bytes.readUInt32BE(at);
    if (end > bytes.length || end < at + PREFIX_BYTES) break;
    records.push({
      sequence: bytes.readBigUInt64BE(at + LENGTH_BYTES),
      head: hex(bytes.subarray(at + HEAD_OFFSET, at + PREFIX_BYTES)),
      sealed: bytes.subarray(at + PREFIX_BYTES, end),
    });
    at = end;
  }
  return { records, completeBytes: at };
};
