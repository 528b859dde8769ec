/**
 * A Vault's dividend tree that hides its contents (rule K6). The policy fixes the number of leaves.
 * A secret chooses each real leaf's position, and fills its sibling and all empty nodes with
 * blinding hashes. So the count, a claim's index and its path reveal nothing about other subjects.
 *
 * The tree has 2^`bits` leaves, at level 0. A node's position counts from the left of its level,
 * so its sibling is at `position ^ 1` and its parent at `position >>> 1`. A share is one account's
 * dividend, and its place is the position of its leaf. A node is real if a share lies below it.
 *
 * The tree is kept as pages of at most about 2 KB, so that a proof reads only a few of them:
 * - A page of nodes is the lowest row of a subtree that is six levels high. It lists each real node
 *   as its offset in the row (one byte) and its hash. A proof recomputes the rest of that subtree.
 * - A page of places lists the positions of consecutive shares, as big-endian uint32.
 */
import { concat, hex, utf8 } from '../core/encoding/bytes.ts';
import { bytesOfCharacters, sha3, sha3Characters } from '../core/encoding/hash.ts';
import { dividendLeaf } from './dividends.ts';
import type { Transfer } from './settlement-layout.ts';

const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);
const BLIND = utf8('SCS::dividend-blind::v1');
const PLACE = utf8('SCS::dividend-place::v1');

const PAGE_HEIGHT = 6;
const PAGE_WIDTH = 2 ** PAGE_HEIGHT;
const NODE_BYTES = 1 + 32;
const PLACE_BYTES = 4;
const PLACES_PER_PAGE = 512;
/** The amounts of work after which `buildBlindTree` yields. */
const DRAWS_PER_STEP = 4096;
const PAGES_PER_STEP = 32;

/**
 * Returns the function that hashes a tag, the secret, a uint32 and a uint64 below 2^32, into one
 * character per byte. It reuses its input, because a large tree calls it millions of times.
 */
const keyedHash = (tag: Uint8Array, secret: Uint8Array): ((uint32: number, uint64: number) => string) => {
  const numberBytes = 4 + 8;
  const input = concat(tag, secret, new Uint8Array(numberBytes));
  const numbers = new DataView(input.buffer, input.length - numberBytes);
  return (uint32, uint64) => {
    numbers.setUint32(0, uint32);
    numbers.setUint32(8, uint64); // Its upper four bytes stay zero.
    return sha3Characters(input);
  };
};

/** Returns the hash that stands in for a node that is not real. */
type BlindingHash = (level: number, position: number) => Uint8Array;
const blindingHashOf = (secret: Uint8Array): BlindingHash => {
  const hash = keyedHash(BLIND, secret);
  return (level, position) => bytesOfCharacters(hash(level, position));
};

const leadingUint32 = (hash: string): number =>
  ((hash.charCodeAt(0) << 24) | (hash.charCodeAt(1) << 16) | (hash.charCodeAt(2) << 8) | hash.charCodeAt(3)) >>> 0;

/** Returns the levels at which pages begin. */
const pageLevels = (bits: number): number[] =>
  Array.from({ length: Math.ceil(bits / PAGE_HEIGHT) }, (_, i) => i * PAGE_HEIGHT);

/** The number of the page with this node. Numbers below 2^32 are left for the pages of places. */
const nodePage = (level: number, position: number): number => (level + 1) * 2 ** 32 + Math.floor(position / PAGE_WIDTH);
/** Returns the number of the page that has the position of the share with this index. */
export const placePage = (index: number): number => Math.floor(index / PLACES_PER_PAGE);
export const placeIn = (page: Uint8Array, index: number): number =>
  new DataView(page.buffer, page.byteOffset).getUint32(PLACE_BYTES * (index % PLACES_PER_PAGE));
/** Returns the numbers of the pages on a position's path, from the leaf upwards. */
export const pathPages = (bits: number, place: number): number[] =>
  pageLevels(bits).map((level) => nodePage(level, place >>> level));

/** The real nodes of one level within a subtree, by offset. */
type Row = readonly (Uint8Array | undefined)[];

interface NodePage {
  readonly level: number;
  /** The position that offset 0 stands for. */
  readonly start: number;
  readonly bytes: Uint8Array;
}

const decodeRow = (bytes: Uint8Array): Row => {
  const row: (Uint8Array | undefined)[] = [];
  for (let i = 0; i < bytes.length; i += NODE_BYTES) {
    const offset = bytes[i]!;
    row[offset] = bytes.subarray(i + 1, i + NODE_BYTES);
  }
  return row;
};

/** Hashes each pair with a real node into its parent. `row` begins at `start` of `level`. */
const parentRow = (blind: BlindingHash, row: Row, level: number, start: number): Row => {
  const parents: (Uint8Array | undefined)[] = [];
  for (let offset = 0; offset < row.length; offset += 2) {
    if (!row[offset] && !row[offset + 1]) {
      parents.push(undefined);
      continue;
    }
    const left = row[offset] ?? blind(level, start + offset);
    const right = row[offset + 1] ?? blind(level, start + offset + 1);
    parents.push(sha3(NODE, left, right));
  }
  return parents;
};

/** Returns a subtree's rows, from its page up to its root. */
const subtreeRows = (blind: BlindingHash, bits: number, { level, start, bytes }: NodePage): Row[] => {
  const height = Math.min(PAGE_HEIGHT, bits - level);
  const rows = [decodeRow(bytes)];
  for (let up = 0; up < height; up++) rows.push(parentRow(blind, rows[up]!, level + up, start >>> up));
  return rows;
};

/** Returns the siblings from the leaf upwards. `pages` are those that `pathPages` names. */
export const blindPath = (
  secret: Uint8Array,
  bits: number,
  place: number,
  pages: readonly Uint8Array[],
): Uint8Array[] => {
  const blind = blindingHashOf(secret);
  return pageLevels(bits).flatMap((level, i) => {
    const position = place >>> level;
    const offset = position % PAGE_WIDTH;
    const page = { level, start: position - offset, bytes: pages[i]! };
    const rowsBelowRoot = subtreeRows(blind, bits, page).slice(0, -1);
    return rowsBelowRoot.map((row, up) => {
      const realSibling = row[(offset >>> up) ^ 1];
      return realSibling ? realSibling.slice() : blind(level + up, (position >>> up) ^ 1);
    });
  });
};

interface Placement {
  /** For each pair of leaves, the index of its share plus one, or 0 if it has none. */
  readonly owners: Uint32Array;
  /** The place of each share, encoded as in the pages. */
  readonly places: Uint8Array;
}

/** Draws a distinct pair of leaves for each of `count` shares. The share takes the left leaf. */
function* drawPlaces(secret: Uint8Array, bits: number, count: number): Generator<undefined, Placement> {
  const pairCount = 2 ** (bits - 1);
  if (count > pairCount) throw new RangeError(`${count} shares do not fit in ${pairCount} places`);
  const owners = new Uint32Array(pairCount);
  const places = new DataView(new ArrayBuffer(PLACE_BYTES * count));
  const hash = keyedHash(PLACE, secret);
  let share = 0;
  for (let draw = 0; share < count; draw++) {
    const pair = leadingUint32(hash(0, draw)) % pairCount;
    if (owners[pair] === 0) {
      places.setUint32(PLACE_BYTES * share, 2 * pair);
      owners[pair] = share + 1;
      share++;
    }
    if (draw % DRAWS_PER_STEP === DRAWS_PER_STEP - 1) yield;
  }
  return { owners, places: new Uint8Array(places.buffer) };
}

const pagesOfPlaces = (places: Uint8Array): Map<number, Uint8Array> => {
  const pageBytes = PLACE_BYTES * PLACES_PER_PAGE;
  const pages = new Map<number, Uint8Array>();
  for (let start = 0; start < places.length; start += pageBytes)
    pages.set(placePage(start / PLACE_BYTES), places.subarray(start, start + pageBytes));
  return pages;
};

interface RealNode {
  readonly position: number;
  readonly hash: Uint8Array;
}

function* realLeaves(owners: Uint32Array, shares: readonly Transfer[]): Generator<RealNode> {
  for (let pair = 0; pair < owners.length; pair++) {
    const owner = owners[pair]!;
    if (owner !== 0) yield { position: 2 * pair, hash: sha3(LEAF, dividendLeaf(shares[owner - 1]!)) };
  }
}

/** Cuts a level's nodes, in ascending order, into pages. Empty pages are left out. */
function* pagesOfNodes(level: number, nodes: Iterable<RealNode>): Generator<NodePage> {
  const buffer = new Uint8Array(PAGE_WIDTH * NODE_BYTES);
  let start = 0;
  let length = 0;
  for (const { position, hash } of nodes) {
    if (position >= start + PAGE_WIDTH) {
      if (length > 0) yield { level, start, bytes: buffer.slice(0, length) };
      start = position - (position % PAGE_WIDTH);
      length = 0;
    }
    buffer[length] = position - start;
    buffer.set(hash, length + 1);
    length += NODE_BYTES;
  }
  if (length > 0) yield { level, start, bytes: buffer.slice(0, length) };
}

export interface BlindTree {
  readonly root: string;
  /** The pages by their number, in ascending order. */
  readonly pages: ReadonlyMap<number, Uint8Array>;
}

/**
 * Builds a tree with 2^`bits` leaves, where `bits` is at most 31. It yields periodically, because a
 * large tree takes seconds. The same secret and shares give the same tree. Throws RangeError if an
 * amount is not above zero, or if the shares don't fit.
 */
export function* buildBlindTree(
  secret: Uint8Array,
  bits: number,
  shares: readonly Transfer[],
): Generator<undefined, BlindTree> {
  if (shares.some(({ amount }) => amount <= 0n)) throw new RangeError('dividends are above zero');
  const blind = blindingHashOf(secret);
  const { owners, places } = yield* drawPlaces(secret, bits, shares.length);
  const pages = pagesOfPlaces(places);
  let nodes: Iterable<RealNode> = realLeaves(owners, shares);
  for (const level of pageLevels(bits)) {
    const subtreeRoots: RealNode[] = [];
    for (const page of pagesOfNodes(level, nodes)) {
      pages.set(nodePage(level, page.start), page.bytes);
      const topRow = subtreeRows(blind, bits, page).at(-1)!;
      subtreeRoots.push({ position: page.start / PAGE_WIDTH, hash: topRow[0]! });
      if (subtreeRoots.length % PAGES_PER_STEP === 0) yield;
    }
    nodes = subtreeRoots;
  }
  // A tree without shares has no real root.
  const [root] = nodes;
  return { root: hex(root?.hash ?? blind(bits, 0)), pages };
}
