/**
 * A minimal, strict DER reader for the extensions of X.509 certificates. It requires definite,
 * minimal lengths and allows no trailing bytes.
 */
export interface DerNode {
  readonly tag: number;
  readonly value: Uint8Array;
  /** The node's bytes, including tag and length. */
  readonly whole: Uint8Array;
}
const MAX_NODES = 4096;

// Tags of nodes.
const INTEGER = 0x02;
const BIT_STRING = 0x03;
const OCTET_STRING = 0x04;
const SEQUENCE = 0x30;
const EXTENSIONS = 0xa3;
/** A tag with all of these bits continues in further bytes, which this reader refuses. */
const LONG_TAG_BITS = 0x1f;

const HIGH_BIT = 0x80;
const LOW_BITS = 0x7f;
const MAX_LENGTH_BYTES = 3;

/**
 * Reads a node's length, and the offset at which its value starts. A first byte below 128 is the
 * length itself. Otherwise its low bits count the bytes that hold the length.
 */
const readLength = (bytes: Uint8Array, offset: number): { length: number; start: number } | undefined => {
  const first = bytes[offset];
  if (first === undefined) return undefined;
  if (first < HIGH_BIT) return { length: first, start: offset + 1 };
  const lengthBytes = first & LOW_BITS;
  if (lengthBytes === 0 || lengthBytes > MAX_LENGTH_BYTES) return undefined;
  let length = 0;
  for (let i = 1; i <= lengthBytes; i++) length = length * 256 + (bytes[offset + i] ?? 0);
  const hasShorterForm = length < HIGH_BIT || length < 256 ** (lengthBytes - 1);
  return hasShorterForm ? undefined : { length, start: offset + 1 + lengthBytes };
};

const readNode = (bytes: Uint8Array, offset: number): DerNode | undefined => {
  const tag = bytes[offset];
  if (tag === undefined || (tag & LONG_TAG_BITS) === LONG_TAG_BITS) return undefined;
  const extent = readLength(bytes, offset + 1);
  if (!extent) return undefined;
  const end = extent.start + extent.length;
  if (end > bytes.length) return undefined;
  return { tag, value: bytes.subarray(extent.start, end), whole: bytes.subarray(offset, end) };
};

/** Returns the nodes in `bytes`, or undefined unless they fill it exactly. */
export const derNodes = (bytes: Uint8Array): readonly DerNode[] | undefined => {
  const nodes: DerNode[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const node = readNode(bytes, offset);
    if (!node || nodes.length >= MAX_NODES) return undefined;
    nodes.push(node);
    offset += node.whole.length;
  }
  return nodes;
};

const singleNode = (bytes: Uint8Array): DerNode | undefined => {
  const nodes = derNodes(bytes);
  return nodes?.length === 1 ? nodes[0] : undefined;
};

/** Returns the children of the one node in `bytes`, or none if that is missing or malformed. */
const childrenOf = (bytes: Uint8Array | undefined): readonly DerNode[] => {
  const parent = bytes && singleNode(bytes);
  if (!parent) return [];
  return derNodes(parent.value) ?? [];
};

/**
 * Formats an object identifier in dotted form (X.690, 8.19). Its numbers are in base 128, and the
 * high bit says that another digit follows.
 */
const oid = (value: Uint8Array): string => {
  const numbers: number[] = [];
  let current = 0;
  for (const byte of value) {
    current = current * 128 + (byte & LOW_BITS);
    if ((byte & HIGH_BIT) !== 0) continue;
    numbers.push(current);
    current = 0;
  }
  // The first two parts are packed as 40 * first + second, and the first is at most 2.
  const [packed, ...rest] = numbers;
  if (packed === undefined) return '';
  const first = Math.min(2, Math.floor(packed / 40));
  return [first, packed - 40 * first, ...rest].join('.');
};

/**
 * Returns a certificate's extension values by object identifier. Returns undefined if it is not
 * strict DER or repeats an extension.
 */
export const certificateExtensions = (certificate: Uint8Array): ReadonlyMap<string, Uint8Array> | undefined => {
  const outer = singleNode(certificate);
  const parts = outer?.tag === SEQUENCE ? derNodes(outer.value) : undefined;
  const [body, algorithm, signature] = parts ?? [];
  if (parts?.length !== 3 || body?.tag !== SEQUENCE || algorithm?.tag !== SEQUENCE || signature?.tag !== BIT_STRING)
    return undefined;
  const wrapper = derNodes(body.value)?.find(({ tag }) => tag === EXTENSIONS);
  const extensions = new Map<string, Uint8Array>();
  for (const extension of childrenOf(wrapper?.value)) {
    // An optional flag `critical` may stand between the name and the value.
    const fields = derNodes(extension.value);
    const name = fields?.[0];
    const value = fields?.at(-1);
    if (!name || !value || name === value || extensions.has(oid(name.value))) return undefined;
    extensions.set(oid(name.value), value.value);
  }
  return extensions;
};

/** Reads a sequence of (object identifier, value) pairs, skipping malformed ones. */
export const derByName = (bytes: Uint8Array | undefined): ReadonlyMap<string, Uint8Array> => {
  const values = new Map<string, Uint8Array>();
  for (const pair of childrenOf(bytes)) {
    const [name, value] = derNodes(pair.value) ?? [];
    if (name && value) values.set(oid(name.value), value.whole);
  }
  return values;
};

/** Reads a non-negative DER INTEGER of up to four bytes, or returns undefined. */
export const derSmallInteger = (bytes: Uint8Array): number | undefined => {
  const node = singleNode(bytes);
  if (node?.tag !== INTEGER || node.value.length < 1 || node.value.length > 4) return undefined;
  const isNegative = (node.value[0]! & HIGH_BIT) !== 0;
  if (isNegative) return undefined;
  return node.value.reduce((n, byte) => n * 256 + byte, 0);
};
/**
 * Returns the content of a DER OCTET STRING. Bare bytes are accepted too, because AMD's hwID has no
 * wrapper.
 */
export const derOctets = (bytes: Uint8Array, length: number): Uint8Array | undefined => {
  if (bytes.length === length) return bytes;
  const node = singleNode(bytes);
  return node?.tag === OCTET_STRING && node.value.length === length ? node.value : undefined;
};
