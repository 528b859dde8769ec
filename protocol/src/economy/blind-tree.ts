/**
 * A Vault's dividend tree that hides its contents (rule K6). The policy fixes the number of leaves.
 * A secret chooses each real leaf's position, and fills its sibling and all empty nodes with
 * blinding hashes. So the count, a claim's index and its path reveal nothing about other subjects.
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
const PLACES_PER_PAGE = 512;
const DRAWS_PER_STEP = 4096;
const PAGES_PER_STEP = 32;

/**
 * Returns the function that hashes a tag, the secret, a uint32 and a uint64 below 2^32, into one
 * character per byte. It reuses its input, because a large tree calls it millions of times.
 */
const keyedHash = (tag: Uint8Array, secret: Uint8Array): ((a: number, b: number) => string) => {
  const input = concat(tag, secret, new Uint8Array(12));
  const numbers = new DataView(input.buffer, input.length - 12);
  return (a, b) => {
    numbers.setUint32(0, a);
    numbers.setUint32(8, b);
    return sha3Characters(input);
  };
};
type Blind = (level: number, at: number) => Uint8Array;
const blindOf = (secret: Uint8Array): Blind => {
  const hash = keyedHash(BLIND, secret);
  return (level, at) => bytesOfCharacters(hash(level, at));
};
const leadingUint32 = (hash: string): number =>
  ((hash.charCodeAt(0) << 24) | (hash.charCodeAt(1) << 16) | (hash.charCodeAt(2) << 8) | hash.charCodeAt(3)) >>> 0;

/** Returns the levels at which pages begin. */
const pageLevels = (bits: number): number[] =>
  Array.from({ length: Math.ceil(bits / PAGE_HEIGHT) }, (_, i) => i * PAGE_HEIGHT);

/** The number of the page with this node. Numbers below 2^32 are left for the pages of places. */
const nodePage = (level: number, at: number): number => (level + 1) * 2 ** 32 + Math.floor(at / PAGE_WIDTH);
/** Returns the number of the page that has the position of the share with this index. */
export const placePage = (index: number): number => Math.floor(index / PLACES_PER_PAGE);
export const placeIn = (page: Uint8Array, index: number): number =>
  new DataView(page.buffer, page.byteOffset).getUint32(4 * (index % PLACES_PER_PAGE));
/** Returns the numbers of the pages on a position's path, from the leaf upwards. */
export const pathPages = (bits: number, place: number): number[] =>
  pageLevels(bits).map((level) => nodePage(level, place >>> level));

/** The real nodes of one level within a subtree, by offset. */
type Row = readonly (Uint8Array | undefined)[];

/** Returns a subtree's rows, from its page up to its root. `first` is the page's first position. */
const rowsOf = (blind: Blind, bits: number, level: number, first: number, page: Uint8Array): Row[] => {
  const lowest: (Uint8Array | undefined)[] = [];
  for (let i = 0; i < page.length; i += NODE_BYTES) lowest[page[i]!] = page.subarray(i + 1, i + NODE_BYTES);
  const rows: Row[] = [lowest];
  for (let up = 0; up < Math.min(PAGE_HEIGHT, bits - level); up++) {
    const row = rows[up]!;
    const above = [] as (Uint8Array | undefined)[];
    const nodeAt = (i: number): Uint8Array => row[i] ?? blind(level + up, (first >>> up) + i);
    for (let i = 0; i < row.length; i += 2) above.push((row[i] ?? row[i + 1]) && sha3(NODE, nodeAt(i), nodeAt(i + 1)));
    rows.push(above);
  }
  return rows;
};

/** Returns the siblings from the leaf upwards. `pages` are those that `pathPages` names. */
export const blindPath = (
  secret: Uint8Array,
  bits: number,
  place: number,
  pages: readonly Uint8Array[],
): Uint8Array[] => {
  const blind = blindOf(secret);
  return pageLevels(bits).flatMap((level, i) => {
    const at = place >>> level;
    const offset = at % PAGE_WIDTH;
    return rowsOf(blind, bits, level, at - offset, pages[i]!)
      .slice(0, -1)
      .map((row, up) => row[(offset >>> up) ^ 1]?.slice() ?? blind(level + up, (at >>> up) ^ 1));
  });
};

/**
 * Derives a distinct even position for each share, and adds the pages of places. Returns each
 * share's index plus one, at half of its position.
 */
function* drawPlaces(
  secret: Uint8Array,
  bits: number,
  count: number,
  pages: Map<number, Uint8Array>,
): Generator<undefined, Uint32Array> {
  const half = 2 ** (bits - 1);
  if (count > half) throw new RangeError(`${count} shares do not fit in ${half} places`);
  const owners = new Uint32Array(half);
  const places = new DataView(new ArrayBuffer(4 * count));
  const hash = keyedHash(PLACE, secret);
  for (let draw = 0, placed = 0; placed < count; draw++) {
    const drawn = leadingUint32(hash(0, draw)) % half;
    if (owners[drawn] === 0) {
      places.setUint32(4 * placed, 2 * drawn);
      owners[drawn] = ++placed;
    }
    if (draw % DRAWS_PER_STEP === DRAWS_PER_STEP - 1) yield;
  }
  for (let index = 0; index < count; index += PLACES_PER_PAGE)
    pages.set(placePage(index), new Uint8Array(places.buffer, 4 * index, 4 * Math.min(PLACES_PER_PAGE, count - index)));
  return owners;
}

type PlacedNode = readonly [at: number, hash: Uint8Array];

function* placedLeaves(owners: Uint32Array, shares: readonly Transfer[]): Generator<PlacedNode> {
  for (let i = 0; i < owners.length; i++)
    if (owners[i] !== 0) yield [2 * i, sha3(LEAF, dividendLeaf(shares[owners[i]! - 1]!))];
}
/** Cuts a level's nodes, in ascending order, into pages. Yields each with its first position. */
function* paged(nodes: Iterable<PlacedNode>): Generator<readonly [first: number, page: Uint8Array]> {
  const page = new Uint8Array(PAGE_WIDTH * NODE_BYTES);
  let first = 0;
  let length = 0;
  for (const [at, hash] of nodes) {
    if (at >= first + PAGE_WIDTH) {
      if (length > 0) yield [first, page.slice(0, length)];
      [first, length] = [at - (at % PAGE_WIDTH), 0];
    }
    page[length] = at - first;
    page.set(hash, length + 1);
    length += NODE_BYTES;
  }
  if (length > 0) yield [first, page.slice(0, length)];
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
  const pages = new Map<number, Uint8Array>();
  const blind = blindOf(secret);
  let nodes: Iterable<PlacedNode> = placedLeaves(yield* drawPlaces(secret, bits, shares.length, pages), shares);
  for (const level of pageLevels(bits)) {
    const above: PlacedNode[] = [];
    for (const [first, page] of paged(nodes)) {
      pages.set(nodePage(level, first), page);
      above.push([first / PAGE_WIDTH, rowsOf(blind, bits, level, first, page).at(-1)![0]!]);
      if (above.length % PAGES_PER_STEP === 0) yield;
    }
    nodes = above;
  }
  const [top] = nodes;
  return { root: hex(top?.[1] ?? blind(bits, 0)), pages };
}
