/**
 * The joiner's whole computation, apart from how the rows reach it. Each side is one Vault's rows,
 * sorted by pseudonym and split into the same ranges. The sides are joined one range at a time.
 */
import type { Hash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { circuitOf, type ResolvedJoin } from '@scs/protocol/sql';
import type { JoinedVault } from '@scs/protocol/plan';
import type { JoinSideSize } from '@scs/protocol/task';
import type { Instantiate } from './oblivious/engine.ts';
import { ObliviousJoin } from './oblivious/oblivious-join.ts';
import { programOf } from './oblivious/program.ts';
import { partReader, type ReadPart } from './sealed-parts.ts';

export interface JoinSide extends JoinedVault {
  readonly size: JoinSideSize;
  /**
   * The Vault's noise for each number of the answer, followed by its noised count of the people who
   * have more records than the plan's cap.
   */
  readonly noise: readonly bigint[];
  readonly read: ReadPart;
  /** If given, this hash is updated with exactly the bytes that are joined. */
  readonly hash?: Hash;
}

/**
 * Returns the output's numbers with the noise of every side. Throws RowsUnsorted, and throws once
 * `signal` has aborted.
 */
export const joinSides = async (
  plan: ResolvedJoin,
  sides: readonly JoinSide[],
  { signal, instantiate }: { readonly signal?: AbortSignal; readonly instantiate?: Instantiate } = {},
): Promise<bigint[]> => {
  const sizes = sides.map(({ size }) => size);
  const readers = sides.map(({ size, read }) => partReader(size, read));
  using join = new ObliviousJoin(programOf(plan, circuitOf(plan, sides)), sizes, instantiate);
  for (let range = 0; range < sizes[0]!.ranges; range++) {
    for (const [side, fill] of readers.entries()) {
      await fill(join.inboxes[side]!);
      sides[side]!.hash?.update(join.inboxes[side]!);
    }
    join.addRange();
    await setImmediate();
    signal?.throwIfAborted();
  }
  return join.finish(sides.map(({ noise }) => noise).reduce((sums, noise) => sums.map((sum, i) => sum + noise[i]!)));
};
