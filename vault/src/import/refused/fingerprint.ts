/**
 * A corrected file and the next night's file have the same name, so only their content tells them
 * apart (rule C4). A file corrects a refused one in any of these cases:
 * - It has the same bytes, because the mapping was at fault.
 * - It has the same bytes below the header.
 * - It has each of the refused file's decisions, as far as they are legible.
 */
import { createHmac, hash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { ConsentMapping } from '@scs/protocol/resources';
import { readFileChunks, type FilePlace } from '@scs/ingest';
import {
  legibleDecisions,
  ROWS_PER_TURN,
  unlessRefused,
  type ImportFile,
  type LegibleDecision,
} from '@scs/ingest/staging';
import type { VaultStore } from '../../store/vault-store.ts';

export interface ConsentFile {
  readonly file: ImportFile;
  readonly mapping: ConsentMapping | undefined;
  /** It is a read of a database or a lake, where a person's row may change between reads. */
  readonly isTable: boolean;
}
/** All values are keyed hashes. */
export interface Fingerprint {
  readonly digests: readonly string[];
  /** The rows that a correction of this file must bring. A restore may leave none. */
  readonly owes: readonly string[];
  readonly brings: ReadonlySet<string>;
}

/** No file brings this row, and every file brings the next. */
export const ILLEGIBLE = 'illegible';
const ANY_ROW = 'any';
const HASH_DIGITS = 20;
export const keyedHash = ({ keys }: VaultStore, ...parts: readonly unknown[]): string =>
  hash('sha256', keys.subjectKey + JSON.stringify(parts)).slice(0, HASH_DIGITS);

/** Hashes the content with and without its first line. */
const contentDigests = async ({ keys }: VaultStore, path: FilePlace): Promise<string[]> => {
  const whole = createHmac('sha256', keys.subjectKey);
  const body = createHmac('sha256', keys.subjectKey);
  let isBelowHeader = false;
  let hasBody = false;
  for await (const chunk of readFileChunks(path)) {
    whole.update(chunk);
    const start: number = isBelowHeader ? 0 : chunk.indexOf('\n') + 1;
    isBelowHeader ||= start > 0;
    if (!isBelowHeader) continue;
    body.update(chunk.subarray(start));
    hasBody ||= /\w/.test(chunk.toString('latin1', start));
  }
  return (hasBody ? [whole, body] : [whole]).map((digest) => digest.digest('hex'));
};

/** A revocation must come again as one. Any state corrects a grant or an unknown word. */
const owedState = ({ state }: LegibleDecision): string => (state === 'revoked' || state === 'ends' ? state : '');

export const fingerprintOf = async (
  store: VaultStore,
  { file, mapping, isTable }: ConsentFile,
): Promise<Fingerprint> => {
  const digests = (await unlessRefused(contentDigests(store, file.path))) ?? [];
  const decisions = await legibleDecisions(store, file, mapping);
  const brings = new Set([ANY_ROW]);
  if (!decisions?.length) return { digests, owes: [ILLEGIBLE], brings };

  const owed = new Set([ANY_ROW]);
  for (const [i, decision] of decisions.entries()) {
    if (i % ROWS_PER_TURN === 0) await setImmediate();
    const rowHash = (state: string, time: string): string =>
      keyedHash(store, decision.subject, decision.usage, state, time);
    for (const state of new Set(['', owedState(decision)]))
      brings.add(rowHash(state, '')).add(rowHash(state, decision.time));
    if (!isTable) owed.add(rowHash(owedState(decision), decision.time));
    else if (decision.state !== 'granted') owed.add(rowHash('', ''));
  }
  const owes = [...owed];
  // A restore loses the rows' hashes, and the last digest then still finds most corrections.
  const outline = decisions.map((one) => [one.subject, one.usage, one.time || owedState(one)].join('\n'));
  return { digests: [...digests, keyedHash(store, outline.toSorted())], owes, brings };
};

export const corrects = ({ digests, brings }: Fingerprint, refused: Omit<Fingerprint, 'brings'>): boolean =>
  refused.digests.some((digest) => digests.includes(digest)) ||
  (refused.owes.length > 0 && refused.owes.every((row) => brings.has(row)));
