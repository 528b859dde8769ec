/** Renders a transaction's writes as the Aptos API's `changes`. No value means a deletion. */
import { unlessMalformed } from '@scs/protocol/core';
import { BcsReader } from '../bcs-reader.ts';
import { addressText, bytesOf, hex, sha3 } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import type { Modules, ReadEntry } from '../vm/modules.ts';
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

const resourceChange = (entry: Entry, value: Uint8Array | undefined, layouts: Layouts): Change => {
  const type = readStructTag(new BcsReader(entry.rest));
  const address = addressText(entry.address);
  if (value === undefined) return { address, type: 'delete_resource', resource: typeText(type) };
  return { address, type: 'write_resource', data: renderResource(type, value, layouts) };
};

const moduleChange = (entry: Entry, value: Uint8Array | undefined, modules: Modules, read: ReadEntry): Change => {
  const name = new BcsReader(entry.rest).string();
  const address = addressText(entry.address);
  if (value === undefined) return { address, type: 'delete_module', module: `${address}::${name}` };
  return { address, type: 'write_module', data: { bytecode: hex(value), abi: modules.abi(read, entry.address, name) } };
};

const tableItemChange = (entry: Entry, value: Uint8Array | undefined): Change => {
  const item = { handle: hex(entry.address), key: hex(entry.rest), data: null };
  if (value === undefined) return { ...item, type: 'delete_table_item' };
  return { ...item, type: 'write_table_item', value: hex(value) };
};

/** Returns undefined for the VM's internal entries. */
const changeOf = (
  key: string,
  value: Uint8Array | undefined,
  modules: Modules,
  read: ReadEntry,
): Change | undefined => {
  const entry = splitKey(bytesOf(key));
  if (entry?.kind === 'resource') return resourceChange(entry, value, layoutsOf(modules, read));
  if (entry?.kind === 'module') return moduleChange(entry, value, modules, read);
  if (entry?.kind === 'tableItem') return tableItemChange(entry, value);
  return undefined;
};

/** Rebuilds a transaction's changes from the store. */
export const renderChanges = (chain: DevnetChain, version: number): readonly Change[] => {
  const read: ReadEntry = (key) => chain.store.read(key, version);
  const changes: Change[] = [];
  for (const [key, value] of chain.store.writesOf(version)) {
    const change = changeOf(key, value, chain.modules, read);
    if (change) changes.push({ state_key_hash: hex(sha3(bytesOf(key))), ...change });
  }
  return changes;
};
