import { unlessMalformed } from '@scs/protocol/core';
import { BcsReader } from '../bcs-reader.ts';
import { addressText, bytesOf, hex, sha3 } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import type { ModuleAbi, ReadEntry } from '../vm/modules.ts';
import { decodeValue, type Json, type Layouts } from '../vm/move-json.ts';
import { typeText, type StructType } from '../vm/move-types.ts';
import { layoutsOf } from '../api/render.ts';
import { splitKey } from './state-keys.ts';
import { readStructTag } from '../vm/type-tags.ts';

type Change = { readonly [name: string]: unknown };
type Entry = NonNullable<ReturnType<typeof splitKey>>;

/** Renders a resource for the API. A value with an unknown layout is shown as hex. */
export const renderResource = (type: StructType, value: Uint8Array, layouts: Layouts): { type: string; data: Json } => {
  const data = unlessMalformed(() => decodeValue(value, type, layouts)) ?? { bytes: hex(value) };
  return { type: typeText(type), data };
};

const renderEntry = (
  entry: Entry,
  value: Uint8Array | undefined,
  base: Change,
  layouts: Layouts,
  abiOf: (name: string) => ModuleAbi | undefined,
): Change => {
  const written = value !== undefined;
  switch (entry.kind) {
    case 'resource': {
      const type = readStructTag(new BcsReader(entry.rest));
      const at = { ...base, address: addressText(entry.address) };
      return written
        ? { ...at, type: 'write_resource', data: renderResource(type, value, layouts) }
        : { ...at, type: 'delete_resource', resource: typeText(type) };
    }
    case 'module': {
      const name = new BcsReader(entry.rest).string();
      const at = { ...base, address: addressText(entry.address) };
      return written
        ? { ...at, type: 'write_module', data: { bytecode: hex(value), abi: abiOf(name) } }
        : { ...at, type: 'delete_module', module: `${addressText(entry.address)}::${name}` };
    }
    default: {
      const at = { ...base, handle: hex(entry.address), key: hex(entry.rest), data: null };
      return written ? { ...at, type: 'write_table_item', value: hex(value) } : { ...at, type: 'delete_table_item' };
    }
  }
};

/** Rebuilds a transaction's changes from the store, without the VM's internal entries. */
export const renderChanges = (chain: DevnetChain, version: number): readonly Change[] => {
  const read: ReadEntry = (key) => chain.store.read(key, version);
  const layouts = layoutsOf(chain.modules, read);
  return [...chain.store.writesOf(version)].flatMap(([key, value]) => {
    const entry = splitKey(bytesOf(key));
    if (entry === undefined || entry.kind === 'checksum' || entry.kind === 'tableInfo') return [];
    const abiOf = (name: string): ModuleAbi | undefined => chain.modules.abi(read, entry.address, name);
    return [renderEntry(entry, value, { state_key_hash: hex(sha3(bytesOf(key))) }, layouts, abiOf)];
  });
};
