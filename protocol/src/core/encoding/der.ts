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

const readNode = (bytes: Uint8Array, offset: number): { node: DerNode; end: number } | undefined => {
  const tag = bytes[offset];
  // The length's first byte is the length itself below 0x80, and else counts the bytes that follow.
  const first = bytes[offset + 1];
  if (tag === undefined || first === undefined || (tag & 0x1f) === 0x1f) return undefined;
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  if (first === 0x80 || lengthBytes > 3) return undefined;
  let length = lengthBytes === 0 ? first : 0;
  for (let i = 0; i < lengthBytes; i++) length = length * 256 + (bytes[offset + 2 + i] ?? 0);
  if (lengthBytes > 0 && length < (lengthBytes === 1 ? 0x80 : 256 ** (lengthBytes - 1))) return undefined;
  const start = offset + 2 + lengthBytes;
  const end = start + length;
  return end > bytes.length
    ? undefined
    : { node: { tag, value: bytes.subarray(start, end), whole: bytes.subarray(offset, end) }, end };
};

/** Returns the nodes in `bytes`, or undefined unless they fill it exactly. */
export const derNodes = (bytes: Uint8Array): readonly DerNode[] | undefined => {
  const nodes: DerNode[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const read = readNode(bytes, offset);
    if (!read || nodes.length >= MAX_NODES) return undefined;
    nodes.push(read.node);
    offset = read.end;
  }
  return nodes;
};

const singleNode = (bytes: Uint8Array): DerNode | undefined => {
  const nodes = derNodes(bytes);
  return nodes?.length === 1 ? nodes[0] : undefined;
};

/** Formats an object identifier in dotted form. */
const oid = (value: Uint8Array): string => {
  const parts: number[] = [];
  let current = 0;
  for (const byte of value) {
    current = current * 128 + (byte & 0x7f);
    if ((byte & 0x80) !== 0) continue;
    if (parts.length === 0)
      parts.push(Math.min(2, Math.floor(current / 40)), current - 40 * Math.min(2, Math.floor(current / 40)));
    else parts.push(current);
    current = 0;
  }
  return parts.join('.');
};

const SEQUENCE = 0x30;
const BIT_STRING = 0x03;
const EXTENSIONS = 0xa3;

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
  const list = wrapper && singleNode(wrapper.value);
  const extensions = new Map<string, Uint8Array>();
  for (const extension of (list && derNodes(list.value)) ?? []) {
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
  const list = bytes && singleNode(bytes);
  const pairs = ((list && derNodes(list.value)) ?? []).map(({ value }) => derNodes(value) ?? []);
  return new Map(pairs.flatMap(([name, value]) => (name && value ? [[oid(name.value), value.whole] as const] : [])));
};

/** Reads a non-negative DER INTEGER of up to four bytes, or returns undefined. */
export const derSmallInteger = (bytes: Uint8Array): number | undefined => {
  const node = singleNode(bytes);
  if (node?.tag !== 0x02 || node.value.length < 1 || node.value.length > 4 || (node.value[0]! & 0x80) !== 0)
    return undefined;
  return node.value.reduce((n, byte) => n * 256 + byte, 0);
};
/**
 * Returns the content of a DER OCTET STRING. Bare bytes are accepted too, because AMD's hwID has no
 * wrapper.
 */
export const derOctets = (bytes: Uint8Array, length: number): Uint8Array | undefined => {
  if (bytes.length === length) return bytes;
  const node = singleNode(bytes);
  return node?.tag === 0x04 && node.value.length === length ? node.value : undefined;
};
