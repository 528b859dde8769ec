/**
 * Selects the proposer and the primary. Both depend only on the last three blocks, so masters at
 * the same height agree regardless of when they started. Safety depends on neither.
 */
import { MASTERS } from '@scs/protocol/core';
import type { Block } from '@scs/protocol/log';

/** The last three blocks. A master that restored a snapshot has fewer. */
export type RecentBlocks = readonly Pick<Block, 'height' | 'proposer'>[];

const ROTATION_BLOCKS = BigInt(MASTERS);
/** Every 16th rotation skips nobody, so that a returning master gets its turn again. */
const FULL_ROTATION_EVERY = 16n;
/** The primary changes rarely, because its work on the chain takes longer than a block. */
const PRIMARY_TERM_BLOCKS = 64n;

const rotationFrom = (first: bigint): readonly number[] =>
  Array.from({ length: MASTERS }, (_, i) => Number((first + BigInt(i)) % ROTATION_BLOCKS));

/**
 * Moves a master to the end if it alone proposed none of the recent blocks. Moving two would leave
 * all the work to one master.
 */
const withAbsentLast = (recent: RecentBlocks, order: readonly number[]): readonly number[] => {
  const absent = order.filter((master) => recent.every(({ proposer }) => proposer !== master));
  return recent.length === MASTERS && absent.length === 1
    ? [...order.filter((master) => master !== absent[0]), ...absent]
    : order;
};

/** Returns the proposers of a height in order. Each waits one timeout longer than the previous. */
export const proposerOrderAt = (recent: RecentBlocks, height: bigint): readonly number[] => {
  const order = rotationFrom(height);
  const skipsNobody = (height / ROTATION_BLOCKS) % FULL_ROTATION_EVERY === 0n;
  return skipsNobody ? order : withAbsentLast(recent, order);
};
/** Returns the primary, which submits batches and writes statuses. The others check later. */
export const primaryAt = (recent: RecentBlocks, height: bigint): number =>
  withAbsentLast(recent, rotationFrom(height / PRIMARY_TERM_BLOCKS))[0]!;

export const afterBlock = (recent: RecentBlocks, { height, proposer }: RecentBlocks[number]): RecentBlocks => [
  ...recent.filter((before) => before.height > height - ROTATION_BLOCKS),
  { height, proposer },
];
/** Returns the readable recent blocks that end at this height. */
export const recentBlocksAt = (
  height: bigint,
  blockAt: (height: bigint) => RecentBlocks[number] | undefined,
): RecentBlocks => {
  let recent: RecentBlocks = [];
  for (const at of [height - 2n, height - 1n, height]) {
    try {
      const block = blockAt(at);
      if (block) recent = afterBlock(recent, block);
    } catch {
      // A damaged block must not prevent the start. Its real readers report it.
    }
  }
  return recent;
};
