/** Looks up published Move modules in the state: their bytecode, functions and structs. */
import * as z from 'zod';
import { addressBytes, keyOf, sha3 } from '../bytes.ts';
import { parseType, substitute, type MoveType, type StructType } from './move-types.ts';
import { moduleKey } from '../state/state-keys.ts';
import type { Vm } from './vm.ts';

/** A module's ABI, which has the same form in the VM and in the Aptos API. */
const Abi = z.object({
  address: z.string(),
  name: z.string(),
  friends: z.array(z.unknown()),
  exposed_functions: z.array(
    z.object({
      name: z.string(),
      visibility: z.string(),
      is_entry: z.boolean(),
      is_view: z.boolean(),
      generic_type_params: z.array(z.unknown()),
      params: z.array(z.string()),
      return: z.array(z.string()),
    }),
  ),
  structs: z.array(
    z.object({
      name: z.string(),
      is_native: z.boolean(),
      abilities: z.array(z.string()),
      generic_type_params: z.array(z.unknown()),
      fields: z.array(z.object({ name: z.string(), type: z.string() })),
    }),
  ),
});
export type ModuleAbi = z.infer<typeof Abi>;
export type FunctionAbi = ModuleAbi['exposed_functions'][number];
export type StructField = { readonly name: string; readonly type: MoveType };
/** Reads a state entry at a version that the caller chose. */
export type ReadEntry = (key: string) => Uint8Array | undefined;

export type Modules = {
  readonly bytecode: (read: ReadEntry, address: Uint8Array, name: string) => Uint8Array | undefined;
  readonly abi: (read: ReadEntry, address: Uint8Array, name: string) => ModuleAbi | undefined;
  readonly function: (read: ReadEntry, address: Uint8Array, module: string, name: string) => FunctionAbi | undefined;
  /** Returns a struct's fields with type arguments substituted, or undefined if it is unknown. */
  readonly fields: (read: ReadEntry, type: StructType) => readonly StructField[] | undefined;
};

const maxCachedModules = 500;

const decodeAbi = (vm: Vm, bytecode: Uint8Array): ModuleAbi => {
  const decoded = vm.moduleAbi(bytecode);
  if (!decoded.ok) throw new Error(`The VM can't decode a module that it stored: ${decoded.error}`);
  return Abi.parse(JSON.parse(decoded.value));
};

const cachingDecoder = (vm: Vm): ((bytecode: Uint8Array) => ModuleAbi) => {
  const byDigest = new Map<string, ModuleAbi>();
  // The store returns the same array each time, so this avoids hashing it again.
  const byIdentity = new WeakMap<Uint8Array, ModuleAbi>();
  return (bytecode) => {
    const known = byIdentity.get(bytecode);
    if (known !== undefined) return known;
    const digest = keyOf(sha3(bytecode));
    let abi = byDigest.get(digest);
    if (abi === undefined) {
      abi = decodeAbi(vm, bytecode);
      if (byDigest.size >= maxCachedModules) byDigest.clear();
      byDigest.set(digest, abi);
    }
    byIdentity.set(bytecode, abi);
    return abi;
  };
};

/** Reads modules' ABIs, decoding each bytecode once. */
export const openModules = (vm: Vm): Modules => {
  const decode = cachingDecoder(vm);
  const bytecode: Modules['bytecode'] = (read, address, name) => read(moduleKey(address, name));
  const abi: Modules['abi'] = (read, address, name) => {
    const code = bytecode(read, address, name);
    return code === undefined ? undefined : decode(code);
  };
  return {
    bytecode,
    abi,
    function: (read, address, module, name) =>
      abi(read, address, module)?.exposed_functions.find((f) => f.name === name),
    fields: (read, type) => {
      const address = addressBytes(type.address);
      if (address === undefined) return undefined;
      const struct = abi(read, address, type.module)?.structs.find((s) => s.name === type.name);
      return struct?.fields.map((f): StructField => ({ name: f.name, type: substitute(parseType(f.type), type.args) }));
    },
  };
};
