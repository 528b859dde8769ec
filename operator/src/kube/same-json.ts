import { isDeepStrictEqual } from 'node:util';
import { bodyOf } from './wire.ts';

/**
 * Whether `found`, which is parsed JSON, is what a write of `wanted` would store. Key order and
 * undefined fields don't count.
 */
export const sameJson = (found: unknown, wanted: unknown): boolean =>
  isDeepStrictEqual(found ?? null, JSON.parse(bodyOf(wanted ?? null)));
