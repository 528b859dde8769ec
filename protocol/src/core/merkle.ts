/**
 * A persistent Merkle map that holds the certified state (rules N6, X2). It is a binary trie over
 * the SHA3-256 of each key, in which a subtree with one entry collapses to that entry. A path is
 * therefore about log2(entries) long, and the root depends only on the content.
 *
 *   leaf  = SHA3(0x00 || SHA3(key) || SHA3(value))
 *   node  = SHA3(0x01 || left || right)
 *   empty = 32 zero bytes
 */
import { equalBytes, hex, utf8 } from './encoding/bytes.ts';
import { bytesOfCharacters, sha3, sha3Characters } from './encoding/hash.ts';
import { RecentCache } from './recent-cache.ts';

/** Loads a value that was evicted from memory, given its hex SHA3-256. Throws if it can't. */
export type EvictedValueLoader = (key: string, digest: string) => Uint8Array;

/** A hash of 32 bytes, with one character per byte. */
type Hash = string;
interface Leaf {
  readonly kind: 'leaf';
  readonly key: string;
  /** The hashed key. Its bits lead from the root to this leaf, and 0 means left. */
  readonly path: Hash;
  value: Uint8Array | { readonly digest: Hash; readonly read: EvictedValueLoader };
  hash: Hash | undefined;
}
interface Branch {
  readonly kind: 'branch';
  readonly left: Node | undefined;
  readonly right: Node | undefined;
  hash: Hash | undefined;
}
type Node = Leaf | Branch;
const branch = (left: Node | undefined, right: Node | undefined): Branch => ({
  kind: 'branch',
  left,
  right,
  hash: undefined,
});

const EMPTY: Hash = '\0'.repeat(32);
const LEAF = 0;
const NODE = 1;

const bitAt = (path: Hash, depth: number): number => (path.charCodeAt(depth >> 3) >> (7 - (depth & 7))) & 1;

/** Caches hashed keys, because the rules read and write the same keys repeatedly. */
const paths = new RecentCache<Hash>(4096);
const pathOf = (key: string): Hash => paths.get(key) ?? paths.keep(key, sha3Characters(utf8(key)));

const pair = new Uint8Array(65);
const hashPair = (tag: number, first: Hash, second: Hash): Hash => {
  pair[0] = tag;
  for (let i = 0; i < 32; i++) {
    pair[1 + i] = first.charCodeAt(i);
    pair[33 + i] = second.charCodeAt(i);
  }
  return sha3Characters(pair);
};
const digestOf = ({ value }: Leaf): Hash => ('read' in value ? value.digest : sha3Characters(value));
const valueOf = ({ key, value }: Leaf): Uint8Array =>
  'read' in value ? value.read(key, hex(bytesOfCharacters(value.digest))) : value;

/**
 * Computes hashes lazily and caches them, so a block with many writes hashes each changed node
 * once.
 */
const hashOf = (node: Node | undefined): Hash => {
  if (!node) return EMPTY;
  node.hash ??=
    node.kind === 'leaf'
      ? hashPair(LEAF, node.path, digestOf(node))
      : hashPair(NODE, hashOf(node.left), hashOf(node.right));
  return node.hash;
};
const hashBytes = (node: Node | undefined): Uint8Array => bytesOfCharacters(hashOf(node));

const insert = (node: Node | undefined, leaf: Leaf, depth: number): Node => {
  if (!node) return leaf;
  if (node.kind === 'leaf') {
    if (node.key === leaf.key) return leaf;
    // Move the other leaf one level down and try again, until the two paths part.
    return insert(bitAt(node.path, depth) === 0 ? branch(node, undefined) : branch(undefined, node), leaf, depth);
  }
  return bitAt(leaf.path, depth) === 0
    ? branch(insert(node.left, leaf, depth + 1), node.right)
    : branch(node.left, insert(node.right, leaf, depth + 1));
};

const without = (node: Node | undefined, key: string, path: Hash, depth: number): Node | undefined => {
  if (!node) return undefined;
  if (node.kind === 'leaf') return node.key === key ? undefined : node;
  const goesLeft = bitAt(path, depth) === 0;
  const left = goesLeft ? without(node.left, key, path, depth + 1) : node.left;
  const right = goesLeft ? node.right : without(node.right, key, path, depth + 1);
  if (!left && !right) return undefined;
  if (!left && right?.kind === 'leaf') return right;
  if (!right && left?.kind === 'leaf') return left;
  return branch(left, right);
};

function* leavesOf(root: Node | undefined): Generator<Leaf> {
  const pending: (Node | undefined)[] = [root];
  while (pending.length > 0) {
    const node = pending.pop();
    if (node?.kind === 'leaf') yield node;
    else if (node) pending.push(node.right, node.left);
  }
}

/** Returns the subtree under a bit prefix. */
const nodeAt = (root: Node | undefined, prefix: string): Node | undefined => {
  let node = root;
  for (let depth = 0; depth < prefix.length && node?.kind === 'branch'; depth++)
    node = prefix[depth] === '0' ? node.left : node.right;
  if (node?.kind !== 'leaf') return node;
  const { path } = node;
  for (let depth = 0; depth < prefix.length; depth++)
    if (String(bitAt(path, depth)) !== prefix[depth]) return undefined;
  return node;
};

/**
 * Descends while both versions have a branch. Below that, one side has at most one entry, and the
 * leaves are compared.
 */
function* differences(before: Node | undefined, after: Node | undefined): Generator<string> {
  if (before === after) return;
  if (before?.kind === 'branch' && after?.kind === 'branch') {
    yield* differences(before.left, after.left);
    yield* differences(before.right, after.right);
    return;
  }
  const old = new Map([...leavesOf(before)].map((leaf) => [leaf.key, leaf]));
  for (const leaf of leavesOf(after)) {
    if (hashOf(old.get(leaf.key)) !== hashOf(leaf)) yield leaf.key;
    old.delete(leaf.key);
  }
  yield* old.keys();
}

/** The sibling hashes from the root downwards: at most 256, of 32 bytes each. */
export interface MerklePath {
  readonly siblings: readonly Uint8Array[];
}

export class MerkleMap {
  readonly #root: Node | undefined;
  private constructor(root: Node | undefined) {
    this.#root = root;
  }
  static readonly empty = new MerkleMap(undefined);

  #leaf(key: string): Leaf | undefined {
    const path = pathOf(key);
    let node = this.#root;
    for (let depth = 0; node?.kind === 'branch'; depth++) node = bitAt(path, depth) === 0 ? node.left : node.right;
    return node?.key === key ? node : undefined;
  }
  get(key: string): Uint8Array | undefined {
    const leaf = this.#leaf(key);
    return leaf && valueOf(leaf);
  }
  has(key: string): boolean {
    return this.#leaf(key) !== undefined;
  }
  /** Returns the SHA3-256 of the value, in hex. */
  digestOf(key: string): string | undefined {
    const leaf = this.#leaf(key);
    return leaf && hex(bytesOfCharacters(digestOf(leaf)));
  }

  /**
   * Drops the value from memory and keeps its digest, in every version that shares the entry. Reads
   * still return the same results.
   */
  evict(key: string, read: EvictedValueLoader): void {
    const leaf = this.#leaf(key);
    if (leaf) leaf.value = { digest: digestOf(leaf), read };
  }
  reload(key: string): void {
    const leaf = this.#leaf(key);
    if (leaf) leaf.value = valueOf(leaf);
  }
  isEvicted(key: string): boolean {
    const leaf = this.#leaf(key);
    return leaf !== undefined && 'read' in leaf.value;
  }

  set(key: string, value: Uint8Array): MerkleMap {
    return new MerkleMap(insert(this.#root, { kind: 'leaf', key, path: pathOf(key), value, hash: undefined }, 0));
  }

  delete(key: string): MerkleMap {
    return new MerkleMap(without(this.#root, key, pathOf(key), 0));
  }

  root(): Uint8Array {
    return hashBytes(this.#root);
  }

  /** Returns the path that proves `key` under `root()`, or undefined if the key is absent. */
  prove(key: string): MerklePath | undefined {
    const path = pathOf(key);
    const siblings: Uint8Array[] = [];
    let node = this.#root;
    for (let depth = 0; node?.kind === 'branch'; depth++) {
      const goesLeft = bitAt(path, depth) === 0;
      siblings.push(hashBytes(goesLeft ? node.right : node.left));
      node = goesLeft ? node.left : node.right;
    }
    return node?.key === key ? { siblings } : undefined;
  }

  /** Yields the entries for a snapshot, in the deterministic order of their hashed keys. */
  *entries(): Generator<readonly [string, Uint8Array]> {
    for (const leaf of leavesOf(this.#root)) yield [leaf.key, valueOf(leaf)];
  }
  *keys(): Generator<string> {
    for (const { key } of leavesOf(this.#root)) yield key;
  }

  /**
   * Returns the hash of the subtree whose hashed keys begin with these bits (see merkle-parts.ts).
   */
  hashAt(prefix: string): Uint8Array {
    return hashBytes(nodeAt(this.#root, prefix));
  }
  /** Returns the hashes of the subtree's halves, or undefined if it has under two entries. */
  halvesAt(prefix: string): readonly [Uint8Array, Uint8Array] | undefined {
    const node = nodeAt(this.#root, prefix);
    return node?.kind === 'branch' ? [hashBytes(node.left), hashBytes(node.right)] : undefined;
  }
  *entriesAt(prefix: string): Generator<readonly [string, Uint8Array]> {
    for (const leaf of leavesOf(nodeAt(this.#root, prefix))) yield [leaf.key, valueOf(leaf)];
  }

  /**
   * Yields the keys that were set or deleted since an earlier version. Shared subtrees are skipped,
   * so the cost is proportional to the changes.
   */
  changedSince(before: MerkleMap): Generator<string> {
    return differences(before.#root, this.#root);
  }
}

/**
 * Verifies that `path` leads from this key and value to `root`. This mirrors `scs::merkle::verify`.
 */
export const verifyEntryPath = (root: Uint8Array, key: string, value: Uint8Array, path: MerklePath): boolean =>
  verifyDigestPath(root, key, sha3(value), path);

/** Checks a path when only the SHA3-256 of the value is known. */
export const verifyDigestPath = (root: Uint8Array, key: string, digest: Uint8Array, path: MerklePath): boolean => {
  if (path.siblings.length > 256) return false;
  const keyPath = sha3Characters(utf8(key));
  const node = Uint8Array.of(NODE);
  let hash = sha3(Uint8Array.of(LEAF), bytesOfCharacters(keyPath), digest);
  for (let depth = path.siblings.length - 1; depth >= 0; depth--) {
    const sibling = path.siblings[depth]!;
    if (sibling.length !== 32) return false;
    hash = bitAt(keyPath, depth) === 0 ? sha3(node, hash, sibling) : sha3(node, sibling, hash);
  }
  return equalBytes(hash, root);
};
