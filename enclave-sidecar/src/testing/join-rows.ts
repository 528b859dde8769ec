/** For tests: the slices' and the joiner's own code on given rows, without masters or network. */
import { hash, randomBytes } from 'node:crypto';
import { outputSize, rowLayout, type JoinMember, type ResolvedJoin } from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, joinRowBytes, joinSizeClass } from '@scs/protocol/task';
import { rowFields, type Group } from '@scs/protocol/testing/sql-join.ts';
import { partialShapes, rowPooling } from '@scs/proto';
import { joinSides, type JoinSide } from '../join/join-sides.ts';
import type { Instantiate } from '../join/oblivious/engine.ts';
import { pseudonymousRanges } from '../join/pseudonyms.ts';
import { openPart, sealedParts } from '../join/sealed-parts.ts';

export const sideIndex = ({ sides }: ResolvedJoin, domain: string): number =>
  sides.findIndex((side) => side.domain === domain);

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

export interface VaultRows extends JoinMember {
  /** The executor's rows of each range of subjects. */
  readonly rows: readonly Uint8Array[];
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
  vaults: readonly VaultRows[],
  { ranges = 1, pseudonymKey = randomBytes(32), onRead, ...options }: JoinSettings = {},
): Promise<bigint[]> => {
  const sides = vaults.map(({ vault, domain, rows, noise, alter = (range) => range }): JoinSide => {
    const side = sideIndex(plan, domain);
    const fields = rowLayout(plan, side).length;
    const subjects = rows.reduce((sum, { length }) => sum + length / joinRowBytes(fields), 0);
    const [size, key] = [{ sizeClass: joinSizeClass(subjects), ranges, fields }, randomBytes(32)];
    const pool = rowPooling(partialShapes(plan, side));
    const parts = [...sealedParts(pseudonymousRanges(rows, pseudonymKey, size, pool).map(alter), key, size)];
    const read = (part: number): Promise<Uint8Array> => {
      onRead?.(vault, part, parts[part]!.length);
      return Promise.resolve(openPart(key, part, parts[part]!));
    };
    return { vault, domain, size, read, noise: noise ?? Array.from({ length: outputSize(plan) }, () => 0n) };
  });
  return joinSides(plan, sides, options);
};
