import { addressBytes, bcsString, concat, keyOf } from '../bytes.ts';
import { MoveTypeError, parseType, type StructType } from '../vm/move-types.ts';
import { structTagBytes } from '../vm/type-tags.ts';

/**
 * The kinds of state entry. A state key has a 32-byte address, one byte for the kind, and then the
 * entry's name. The kind's byte is its index in this list.
 */
const kinds = ['module', 'checksum', 'resource', 'tableItem', 'tableInfo'] as const;
export type EntryKind = (typeof kinds)[number];

export const entryPrefix = (address: Uint8Array, kind: EntryKind): Uint8Array =>
  concat(address, Uint8Array.of(kinds.indexOf(kind)));
export const moduleKey = (address: Uint8Array, name: string): string =>
  keyOf(concat(entryPrefix(address, 'module'), bcsString(name)));
export const resourceKey = (address: Uint8Array, type: StructType): string => keyOf(address) + resourceName(type);
/** Caches each type's part of the key, because the same few types are read constantly. */
const resourceNames = new WeakMap<StructType, string>();
const resourceName = (type: StructType): string => {
  const known =
    resourceNames.get(type) ?? keyOf(concat(Uint8Array.of(kinds.indexOf('resource')), structTagBytes(type)));
  resourceNames.set(type, known);
  return known;
};
export const tableItemKey = (handle: Uint8Array, key: Uint8Array): string =>
  keyOf(concat(entryPrefix(handle, 'tableItem'), key));

/** Splits a key, or returns undefined for an unknown kind. */
export const splitKey = (key: Uint8Array): { address: Uint8Array; kind: EntryKind; rest: Uint8Array } | undefined => {
  const kind = kinds[key[32] ?? -1];
  return kind === undefined ? undefined : { address: key.subarray(0, 32), kind, rest: key.subarray(33) };
};

/** Parses a struct type. Throws `MoveTypeError` for other types. */
export const structType = (text: string): StructType => {
  const type = parseType(text);
  if (type.kind !== 'struct') throw new MoveTypeError(`Not a struct type: ${text}`);
  return type;
};

/** Parses an address literal. Throws if it is invalid. */
export const knownAddress = (text: string): Uint8Array => {
  const bytes = addressBytes(text);
  if (bytes === undefined) throw new Error(`Not an address: ${text}`);
  return bytes;
};
