/**
 * Runs a join across Vaults in one process, without masters or a network (docs/design/clients.md, "Trials"). Each
 * Vault's rows are prepared and encrypted as its slice would do it, and then go through the joiner's code.
 */
import { randomBytes } from 'node:crypto';
import { outputSize, rowLayout, type JoinMember, type ResolvedJoin } from '@scs/protocol/sql';
import { joinRowBytes, joinSizeClass, pseudonymRanges, type JoinSideSize } from '@scs/protocol/task';
import { partialShapes, rowPooling } from '@scs/proto';
import { joinSides, type JoinSide } from './join-sides.ts';
import { pseudonymousRanges } from './pseudonyms.ts';
import { openPart, sealedParts } from './sealed-parts.ts';

export interface VaultRows extends JoinMember {
  /** The executor's rows of each range of subjects. */
  readonly rows: readonly Uint8Array[];
}
export interface PaddedRows extends JoinMember {
  readonly size: JoinSideSize;
  readonly padded: IteratorObject<Uint8Array>;
}

/** Returns the index of the join's side that reads the table `domain`. */
export const sideIndex = ({ sides }: ResolvedJoin, domain: string): number =>
  sides.findIndex((side) => side.domain === domain);

const subjectsIn = (plan: ResolvedJoin, { domain, rows }: VaultRows): number =>
  rows.reduce((bytes, { length }) => bytes + length, 0) / joinRowBytes(rowLayout(plan, sideIndex(plan, domain)).length);

/**
 * Replaces the identifiers in a Vault's rows by pseudonyms under `key`, and sorts the rows. The
 * pseudonyms are split into `ranges` intervals, and each is padded to the same number of rows.
 */
export const paddedRows = (plan: ResolvedJoin, vaultRows: VaultRows, key: Uint8Array, ranges: number): PaddedRows => {
  const { vault, domain, rows } = vaultRows;
  const side = sideIndex(plan, domain);
  const size = { sizeClass: joinSizeClass(subjectsIn(plan, vaultRows)), ranges, fields: rowLayout(plan, side).length };
  return { vault, domain, size, padded: pseudonymousRanges(rows, key, size, rowPooling(partialShapes(plan, side))) };
};

/** Encrypts the rows into the parts that the joiner reads. The side's noise is all zeros. */
export const sealedSide = (plan: ResolvedJoin, { vault, domain, size, padded }: PaddedRows): JoinSide => {
  const key = randomBytes(32);
  const parts = [...sealedParts(padded, key, size)];
  const noise = Array.from({ length: outputSize(plan) }, () => 0n);
  return { vault, domain, size, noise, read: async (part) => openPart(key, part, parts[part]!) };
};

/** Returns the output's numbers without noise. */
export const joinInProcess = (plan: ResolvedJoin, vaults: readonly VaultRows[]): Promise<bigint[]> => {
  const key = randomBytes(32);
  const ranges = pseudonymRanges(Math.max(...vaults.map((vaultRows) => subjectsIn(plan, vaultRows))));
  return joinSides(
    plan,
    vaults.map((vaultRows) => sealedSide(plan, paddedRows(plan, vaultRows, key, ranges))),
  );
};
