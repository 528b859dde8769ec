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
/** Views and events are the only attributes that both know. */
const KNOWN_KINDS: ReadonlySet<number> = new Set([1, 4]);

const Attributes = bcs.vector(bcs.struct('Attribute', { kind: bcs.u8(), args: bcs.vector(bcs.string()) }));
export const ModuleMetadata = bcs.struct('ModuleMetadata', {
  errors: bcs.map(bcs.u64(), bcs.struct('ErrorDescription', { name: bcs.string(), description: bcs.string() })),
  structs: bcs.map(bcs.string(), Attributes),
  functions: bcs.map(bcs.string(), Attributes),
});

type Entry = readonly [key: string, value: Uint8Array];
const HEADER_BYTES = 8;
const METADATA_TABLE = 0x10;

/** Replaces each entry of the module's metadata. Throws BcsError for a malformed module. */
export const mapMetadata = (module: Uint8Array, change: (entry: Entry) => Entry): Uint8Array => {
  const reader = new BcsReader(module);
  const start = reader.bytes(HEADER_BYTES);
  const tables = reader.vector(() => ({ kind: reader.u8(), offset: reader.uleb128(), length: reader.uleb128() }));
  const content = reader.bytes(reader.remaining);
  const metadataTable = tables.find(({ kind }) => kind === METADATA_TABLE);
  if (metadataTable === undefined) return module;
  const entryReader = new BcsReader(
    content.subarray(metadataTable.offset, metadataTable.offset + metadataTable.length),
  );
  const entries: Uint8Array[] = [];
  while (entryReader.remaining > 0) {
    const [key, value] = change([keyOf(entryReader.lengthPrefixed()), entryReader.lengthPrefixed()]);
    entries.push(bcsBytes(Buffer.from(key)), bcsBytes(value));
  }
  const changed = concat(...entries);
  const addedBytes = changed.length - metadataTable.length;
  // The tables after the metadata move by the bytes that it gained.
  const headers = tables.map(({ kind, offset, length }) =>
    concat(
      Uint8Array.of(kind),
      uleb128(offset > metadataTable.offset ? offset + addedBytes : offset),
      uleb128(kind === METADATA_TABLE ? changed.length : length),
    ),
  );
  return concat(
    start,
    bcsVector(headers),
    content.subarray(0, metadataTable.offset),
    changed,
    content.subarray(metadataTable.offset + metadataTable.length),
  );
};

const forVm = (module: Uint8Array): Uint8Array =>
  mapMetadata(module, ([key, value]) => {
    if (key !== APTOS_KEY) return [key, value];
    const knownOnly = (attributesByName: ReadonlyMap<string, readonly { kind: number; args: string[] }[]>) =>
      new Map(
        [...attributesByName]
          .map(([name, list]) => [name, list.filter(({ kind }) => KNOWN_KINDS.has(kind))] as const)
          .filter(([, list]) => list.length > 0),
      );
    const { errors, structs, functions } = ModuleMetadata.parse(value);
    return [
      VM_KEY,
      ModuleMetadata.serialize({ errors, structs: knownOnly(structs), functions: knownOnly(functions) }).toBytes(),
    ];
  });

/** Translates the metadata of modules being published. The VM rejects malformed ones itself. */
export const callForVm = (call: FunctionCall): FunctionCall => {
  const [metadata, code] = call.arguments;
  if (call.module !== 'code' || call.name !== 'publish_package_txn' || metadata === undefined || code === undefined)
    return call;
  try {
    const reader = new BcsReader(code);
    const modules = reader.vector(() => reader.lengthPrefixed());
    return { ...call, arguments: [metadata, bcsVector(modules.map((module) => bcsBytes(forVm(module))))] };
  } catch {
    return call;
  }
};
