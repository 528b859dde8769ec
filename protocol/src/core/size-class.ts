/**
 * Pads sealed data, because encryption does not hide length (rules B4, M5). A message is padded to
 * its size with the widest numbers, which depends only on plan and evidence. A file is padded to
 * one of eight sizes per doubling.
 */
import { encodeCanonical } from './encoding/canonical.ts';

const MESSAGE_STEP = 1024;
const MARK = 0x80;
/** The widest possible noised sum. Any product of two 64-bit numbers fits in 39 digits. */
export const WIDEST_SUM = -(10n ** 38n);

const roundUp = (length: number, step: number): number => Math.ceil(length / step) * step;

/**
 * Encodes `value` canonically and appends a marker and zeros. The size is that of `widestTwin`,
 * which is the same message with the widest numbers.
 */
export const encodePadded = (value: unknown, widestTwin: unknown): Uint8Array => {
  const bytes = encodeCanonical(value);
  const size = roundUp(Math.max(bytes.length, encodeCanonical(widestTwin).length) + 1, MESSAGE_STEP);
  const made = new Uint8Array(size);
  made.set(bytes);
  made[bytes.length] = MARK;
  return made;
};
/** Inverts `encodePadded`. Throws RangeError if there is no padding. */
export const stripPadding = (bytes: Uint8Array): Uint8Array => {
  const end = bytes.findLastIndex((byte) => byte !== 0);
  if (end < 0 || bytes[end] !== MARK) throw new RangeError('the padding is missing');
  return bytes.subarray(0, end);
};

/** Rounds up to a multiple of `step`, and from 16 steps on to one of eight sizes per doubling. */
export const paddedCount = (count: number, step: number): number =>
  count > 16 * step ? paddedCount(count, 2 * step) : Math.max(step, roundUp(count, step));

const SMALLEST_FILE = 65_536;
/** Returns a file's padded size. From half a MiB on, padding adds at most an eighth. */
export const paddedFileSize = (length: number): number => paddedCount(length, SMALLEST_FILE);

const SMALLEST_MS = 32;
/**
 * Rounds a duration up to its bucket. From a quarter of a second on, this adds at most an eighth.
 */
export const paddedDurationMs = (ms: number): number => paddedCount(ms, SMALLEST_MS);
