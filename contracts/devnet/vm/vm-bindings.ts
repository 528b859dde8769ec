/**
 * The C interface of the Move VM, bound with koffi. The VM has no storage of its own. Each call
 * gets two structs of callbacks: `db` reads and writes the state, and `api` asks the host chain.
 */
import koffi from 'koffi';
import {
  ByteSliceViewType,
  ErrorOutType,
  U8SliceViewType,
  UnmanagedVectorType,
  copyBytes,
} from '../../toolchain/native-library.ts';
import type { ByteSliceView, NativeLibrary, U8SliceView, UnmanagedVector } from '../../toolchain/native-library.ts';
import { keyOf } from '../bytes.ts';

/** The state that the VM uses during one call. Keys are its access paths as latin1 strings. */
export type StateAccess = {
  readonly read: (key: string) => Uint8Array | undefined;
  readonly write: (key: string, value: Uint8Array) => void;
  readonly remove: (key: string) => void;
};

/** The VM can ask its host for these, and the devnet supports none. */
const hostFunctions = ['query', 'account', 'toShare', 'toAmount', 'unbond', 'price'];
type CallbackStruct = Readonly<Record<string, unknown>>;

/**
 * The gas that a call may still use. It is a one-element array, so that the VM can write back how
 * much is left. koffi returns a number if the value is small enough.
 */
export type GasLeft = [bigint | number];
type Run = (
  vm: unknown,
  gas: GasLeft,
  db: CallbackStruct,
  api: CallbackStruct,
  env: ByteSliceView,
  senders: ByteSliceView,
  call: ByteSliceView,
  error: UnmanagedVector,
) => UnmanagedVector;
type RunView = (
  vm: unknown,
  gas: GasLeft,
  db: CallbackStruct,
  api: CallbackStruct,
  env: ByteSliceView,
  call: ByteSliceView,
  error: UnmanagedVector,
) => UnmanagedVector;
type Initialize = (
  vm: unknown,
  db: CallbackStruct,
  api: CallbackStruct,
  env: ByteSliceView,
  bundle: ByteSliceView,
  publishers: ByteSliceView,
  error: UnmanagedVector,
) => UnmanagedVector;
type Decode = (error: UnmanagedVector, bytes: ByteSliceView) => UnmanagedVector;
type NewVector = (nil: boolean, bytes: Uint8Array | null, length: number) => UnmanagedVector;

type NativeFunctions = {
  readonly allocate: (config: ByteSliceView) => unknown;
  readonly release: (vm: unknown) => void;
  readonly newVector: NewVector;
  readonly initialize: Initialize;
  readonly execute: Run;
  readonly view: RunView;
  readonly decodeModule: Decode;
};

export const bindFunctions = (lib: NativeLibrary['lib']): NativeFunctions => {
  const pointers = (names: readonly string[]) => koffi.struct(Object.fromEntries(names.map((n) => [n, 'void*'])));
  const db = pointers(['state', 'read', 'write', 'remove', 'scan']);
  const api = pointers(['state', ...hostFunctions]);
  const gas = koffi.inout(koffi.pointer('uint64_t'));
  const slice = ByteSliceViewType;
  const vector = UnmanagedVectorType;
  const error = ErrorOutType;
  return {
    allocate: lib.func('allocate_vm', 'void*', [slice]),
    release: lib.func('release_vm', 'void', ['void*']),
    newVector: lib.func('new_unmanaged_vector', vector, ['bool', 'const uint8_t*', 'size_t']),
    initialize: lib.func('initialize', vector, ['void*', db, api, slice, slice, slice, error]),
    execute: lib.func('execute_contract', vector, ['void*', gas, db, api, slice, slice, slice, error]),
    view: lib.func('execute_view_function', vector, ['void*', gas, db, api, slice, slice, error]),
    decodeModule: lib.func('decode_module_bytes', vector, [error, slice]),
  };
};

/** A callback returns one of these codes. */
const success = 0;
const failure = 1;

/**
 * Gives the callbacks the state of the running call. An exception must not cross into the native
 * library, so it is saved, the VM gets a failure code, and `withState` rethrows it.
 */
export class StateBridge {
  #state: StateAccess | undefined;
  #errors: unknown[] = [];

  withState<T>(state: StateAccess, callVm: () => T): T {
    this.#state = state;
    this.#errors = [];
    const result = callVm();
    this.#state = undefined;
    if (this.#errors.length > 0) throw this.#errors[0];
    return result;
  }

  /** Runs a callback's body, and returns its code for the VM. */
  serve(body: (state: StateAccess) => void): number {
    try {
      if (this.#state === undefined) throw new Error('The VM touched storage outside a call');
      body(this.#state);
      return success;
    } catch (error) {
      this.#errors.push(error);
      return failure;
    }
  }
}

const bytesIn = (slice: U8SliceView): Uint8Array => copyBytes(slice.ptr, Number(slice.len));

type Callbacks = { readonly db: CallbackStruct; readonly api: CallbackStruct; readonly unregister: () => void };

export const registerCallbacks = (bridge: StateBridge, newVector: NewVector): Callbacks => {
  const read = (_context: unknown, key: U8SliceView, valueOut: unknown): number =>
    bridge.serve((state) => {
      const value = state.read(keyOf(bytesIn(key)));
      const vector = value === undefined ? newVector(true, null, 0) : newVector(false, value, value.length);
      koffi.encode(valueOut, UnmanagedVectorType, vector);
    });
  const write = (_context: unknown, key: U8SliceView, value: U8SliceView): number =>
    bridge.serve((state) => state.write(keyOf(bytesIn(key)), bytesIn(value)));
  const remove = (_context: unknown, key: U8SliceView): number =>
    bridge.serve((state) => state.remove(keyOf(bytesIn(key))));

  const slice = U8SliceViewType;
  const out = koffi.pointer(UnmanagedVectorType);
  const storage = {
    read: koffi.register(read, koffi.pointer(koffi.proto('int32_t', ['void*', slice, out, out]))),
    write: koffi.register(write, koffi.pointer(koffi.proto('int32_t', ['void*', slice, slice, out]))),
    remove: koffi.register(remove, koffi.pointer(koffi.proto('int32_t', ['void*', slice, out]))),
  };
  const unsupported = koffi.register(() => failure, koffi.pointer(koffi.proto('int32_t', ['void*'])));
  return {
    db: { state: null, ...storage, scan: unsupported },
    api: { state: null, ...Object.fromEntries(hostFunctions.map((name) => [name, unsupported])) },
    unregister: () => {
      for (const callback of [...Object.values(storage), unsupported]) koffi.unregister(callback);
    },
  };
};
