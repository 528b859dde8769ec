/** For tests: the slices' and the joiner's own code on given rows, without masters or network. */
import { hash, randomBytes } from 'node:crypto';
import { rowLayout, type ResolvedJoin } from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, JOIN_TAG_BYTES, joinRowBytes } from '@scs/protocol/task';
import { rowFields, type Group } from '@scs/protocol/testing/sql/sql-join.ts';
import { paddedRows, sealedSide, sideIndex, type VaultRows } from '../join/in-process.ts';
import { joinSides, type JoinSide } from '../join/join-sides.ts';
import type { Instantiate } from '../join/oblivious/engine.ts';

export interface TestSubject {
  /** A name, or the digest itself. */
  readonly identifier?: string | Uint8Array | undefined;
  /** The groups of the side's only carry, the greatest first. */
  readonly groups: readonly Group[];
}

/** The rows that an executor would hand in. */
export const rowsOf = (plan: ResolvedJoin, domain: string, subjects: readonly TestSubject[]): Uint8Array => {
  const layout = rowLayout(plan, sideIndex(plan, domain));
  const rowBytes = joinRowBytes(layout.length);
  const rows = new Uint8Array(subjects.length * rowBytes);
  for (const [row, { identifier = new Uint8Array(), groups }] of subjects.entries()) {
    const digest = typeof identifier === 'string' ? hash('sha256', identifier, 'buffer') : identifier;
    rows.set(digest.subarray(0, JOIN_KEY_BYTES), row * rowBytes);
    new Float64Array(rows.buffer, row * rowBytes + JOIN_KEY_BYTES).set(rowFields(layout, [groups]));
  }
  return rows;
};

export interface TestRows extends VaultRows {
  readonly noise?: readonly bigint[];
  /** A broken slice changes each padded range before it seals it. */
  readonly alter?: (range: Uint8Array) => Uint8Array;
}
export interface JoinSettings {
  readonly ranges?: number;
  readonly pseudonymKey?: Uint8Array;
  readonly instantiate?: Instantiate;
  /** Hears of each sealed part when the joiner asks for it. */
  readonly onRead?: (vault: string, part: number, bytes: number) => void;
}

/** Returns the output's numbers, which are exact unless a Vault has noise. */
export const joinRows = (
  plan: ResolvedJoin,
  vaults: readonly TestRows[],
  { ranges = 1, pseudonymKey = randomBytes(32), onRead, ...options }: JoinSettings = {},
): Promise<bigint[]> => {
  const sides = vaults.map(({ noise, alter = (range) => range, ...own }): JoinSide => {
    const rows = paddedRows(plan, own, pseudonymKey, ranges);
    const side = sealedSide(plan, { ...rows, padded: rows.padded.map(alter) });
    const read: JoinSide['read'] = async (part) => {
      const opened = await side.read(part);
      onRead?.(side.vault, part, opened.length + JOIN_TAG_BYTES);
      return opened;
    };
    return { ...side, read, noise: noise ?? side.noise };
  });
  return joinSides(plan, sides, options);
};
