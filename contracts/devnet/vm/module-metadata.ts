/**
 * Translates a module's attributes, which mark views and events. Aptos' compilers and the devnet's
 * VM use the same format under different keys, and the VM rejects unknown keys and attributes.
 */
import { bcs } from '@mysten/bcs';
import { BcsReader } from '../bcs-reader.ts';
import { bcsBytes, bcsVector, concat, keyOf, uleb128 } from '../bytes.ts';
import type { FunctionCall } from './vm.ts';

export const APTOS_KEY = 'aptos::metadata_v1';
export const VM_KEY = 'initia::metadata_v0';
const VIEW_KIND = 1;
const EVENT_KIND = 4;
/** These are the only attributes that both know. */
const KNOWN_KINDS: ReadonlySet<number> = new Set([VIEW_KIND, EVENT_KIND]);

const Attributes = bcs.vector(bcs.struct('Attribute', { kind: bcs.u8(), args: bcs.vector(bcs.string()) }));
export const ModuleMetadata = bcs.struct('ModuleMetadata', {
  errors: bcs.map(bcs.u64(), bcs.struct('ErrorDescription', { name: bcs.string(), description: bcs.string() })),
  structs: bcs.map(bcs.string(), Attributes),
  functions: bcs.map(bcs.string(), Attributes),
});

type Entry = readonly [key: string, value: Uint8Array];
const HEADER_BYTES = 8;
const METADATA_TABLE = 0x10;

const mapEntries = (table: Uint8Array, change: (entry: Entry) => Entry): Uint8Array => {
  const reader = new BcsReader(table);
  const parts: Uint8Array[] = [];
  while (reader.remaining > 0) {
    const key = keyOf(reader.lengthPrefixed());
    const value = reader.lengthPrefixed();
    const [newKey, newValue] = change([key, value]);
    parts.push(bcsBytes(Buffer.from(newKey)), bcsBytes(newValue));
  }
  return concat(...parts);
};

/**
 * Replaces each entry of the module's metadata. A compiled module has a header, a directory of its
 * tables, and then their content. Throws BcsError for a malformed module.
 */
export const mapMetadata = (module: Uint8Array, change: (entry: Entry) => Entry): Uint8Array => {
  const reader = new BcsReader(module);
  const header = reader.bytes(HEADER_BYTES);
  const tables = reader.vector(() => ({ kind: reader.u8(), offset: reader.uleb128(), length: reader.uleb128() }));
  const content = reader.bytes(reader.remaining);
  const metadataTable = tables.find(({ kind }) => kind === METADATA_TABLE);
  if (metadataTable === undefined) return module;

  const start = metadataTable.offset;
  const end = start + metadataTable.length;
  const changed = mapEntries(content.subarray(start, end), change);
  const addedBytes = changed.length - metadataTable.length;
  // The tables after the metadata move by the bytes that it gained.
  const directory = tables.map(({ kind, offset, length }) =>
    concat(
      Uint8Array.of(kind),
      uleb128(offset > start ? offset + addedBytes : offset),
      uleb128(kind === METADATA_TABLE ? changed.length : length),
    ),
  );
  return concat(header, bcsVector(directory), content.subarray(0, start), changed, content.subarray(end));
};

type Attribute = { kind: number; args: string[] };

/** Drops the unknown attributes, and the names that have no others. */
const knownOnly = (attributesByName: ReadonlyMap<string, readonly Attribute[]>): Map<string, Attribute[]> => {
  const kept = new Map<string, Attribute[]>();
  for (const [name, attributes] of attributesByName) {
    const known = attributes.filter(({ kind }) => KNOWN_KINDS.has(kind));
    if (known.length > 0) kept.set(name, known);
  }
  return kept;
};

const entryForVm = ([key, value]: Entry): Entry => {
  if (key !== APTOS_KEY) return [key, value];
  const { errors, structs, functions } = ModuleMetadata.parse(value);
  const metadata = { errors, structs: knownOnly(structs), functions: knownOnly(functions) };
  return [VM_KEY, ModuleMetadata.serialize(metadata).toBytes()];
};

/** Translates the metadata of modules being published. The VM rejects malformed ones itself. */
export const callForVm = (call: FunctionCall): FunctionCall => {
  const [metadata, code] = call.arguments;
  if (call.module !== 'code' || call.name !== 'publish_package_txn' || metadata === undefined || code === undefined)
    return call;
  try {
    const reader = new BcsReader(code);
    const modules = reader.vector(() => reader.lengthPrefixed());
    const translated = modules.map((module) => mapMetadata(module, entryForVm));
    return { ...call, arguments: [metadata, bcsVector(translated.map(bcsBytes))] };
  } catch {
    return call;
  }
};
