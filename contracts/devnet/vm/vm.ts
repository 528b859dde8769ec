/**
 * Runs Move code in the native library libmovevm, which takes and returns its values in BCS, Move's
 * binary encoding. `lend` passes our bytes to the library for one call. `takeBytes` copies bytes
 * that the library returns, and frees them.
 */
import { bcs } from '@mysten/bcs';
import { emptyVector, lend, openLibrary, type UnmanagedVector } from '../../toolchain/native-library.ts';
import { bcsBytes, bcsString, bcsVector, concat, u64Bytes } from '../bytes.ts';
import { bindFunctions, registerCallbacks, StateBridge, type GasLeft, type StateAccess } from './vm-bindings.ts';

/** The block context of a transaction. The time is in microseconds since 1970. */
export type VmEnvironment = { readonly height: number; readonly timeUs: number; readonly transactionHash: Uint8Array };

/** A call of an entry or view function. Each type argument and argument is BCS. */
export type FunctionCall = {
  readonly address: Uint8Array;
  readonly module: string;
  readonly name: string;
  readonly typeArguments: readonly Uint8Array[];
  readonly arguments: readonly Uint8Array[];
};

/** `data` is the VM's own JSON; `move-json.ts` turns it into Aptos' form. */
export type RawEvent = { readonly type: string; readonly data: string };
export type VmOutcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };
export type GasMetered<T> = { readonly gasUsed: bigint; readonly outcome: VmOutcome<T> };

export type Vm = {
  readonly initialize: (
    state: StateAccess,
    env: VmEnvironment,
    modules: readonly Uint8Array[],
  ) => VmOutcome<readonly RawEvent[]>;
  readonly execute: (
    state: StateAccess,
    env: VmEnvironment,
    senders: readonly Uint8Array[],
    call: FunctionCall,
    gas: bigint,
  ) => GasMetered<readonly RawEvent[]>;
  readonly view: (state: StateAccess, env: VmEnvironment, call: FunctionCall, gas: bigint) => GasMetered<string>;
  /** Returns the ABI as JSON text. */
  readonly moduleAbi: (bytecode: Uint8Array) => VmOutcome<string>;
  readonly close: () => void;
};

const VmConfig = bcs.struct('VmConfig', {
  allowUnstable: bcs.bool(),
  scriptCacheCapacity: bcs.u64(),
  moduleCacheCapacity: bcs.u64(),
});
const Events = bcs.vector(bcs.struct('Event', { type: bcs.string(), data: bcs.string() }));
const ViewOutput = bcs.struct('ViewOutput', { ret: bcs.string() });

const environmentBytes = (env: VmEnvironment): Uint8Array =>
  concat(
    u64Bytes(BigInt(env.height)),
    u64Bytes(BigInt(env.timeUs)),
    u64Bytes(1n), // The next account number.
    env.transactionHash,
    env.transactionHash, // The session id.
  );
const callBytes = (call: FunctionCall): Uint8Array =>
  concat(
    call.address,
    bcsString(call.module),
    bcsString(call.name),
    bcsVector(call.typeArguments),
    bcsVector(call.arguments.map(bcsBytes)),
    Uint8Array.of(0), // The arguments are BCS, not JSON.
  );

const textOf = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString('utf8');
const decodeEvents = (bytes: Uint8Array): readonly RawEvent[] => Events.parse(bytes);
const decodeViewResult = (bytes: Uint8Array): string => ViewOutput.parse(bytes).ret;

/** A native function returns its result, and writes any error's text into its parameter. */
type NativeCall = (error: UnmanagedVector) => UnmanagedVector;
/** `error` is empty if the call succeeded. */
type NativeOutput = { readonly result: Uint8Array | undefined; readonly error: string };

const outcomeOf = <T>({ result, error }: NativeOutput, decode: (bytes: Uint8Array) => T): VmOutcome<T> => {
  if (error !== '') return { ok: false, error };
  if (result === undefined) return { ok: false, error: 'The VM gave no result' };
  return { ok: true, value: decode(result) };
};

/**
 * Opens the in-process Move VM. Calls are synchronous and not reentrant. Callers must set a gas
 * limit and validate identifiers and type tags (`transaction.ts`), because the library ends the
 * process on a malformed one.
 */
export const openVm = (): Vm => {
  const { lib, takeBytes } = openLibrary('libmovevm');
  const native = bindFunctions(lib);
  const bridge = new StateBridge();
  const { db, api, unregister } = registerCallbacks(bridge, native.newVector);
  // "Unstable" is how this compiler marks all of language 2.1.
  const vm = native.allocate(
    lend(VmConfig.serialize({ allowUnstable: true, scriptCacheCapacity: 16, moduleCacheCapacity: 500 }).toBytes()),
  );

  const run = (nativeCall: NativeCall): NativeOutput => {
    const error = emptyVector();
    const result = takeBytes(nativeCall(error));
    return { result, error: textOf(takeBytes(error)) };
  };
  const runOn = (state: StateAccess, nativeCall: NativeCall): NativeOutput =>
    bridge.withState(state, () => run(nativeCall));

  return {
    initialize: (state, env, modules) => {
      const bundle = lend(bcsVector(modules.map(bcsBytes)));
      const envSlice = lend(environmentBytes(env));
      const publishers = lend(bcsVector([]));
      const output = runOn(state, (error) => native.initialize(vm, db, api, envSlice, bundle, publishers, error));
      return outcomeOf(output, decodeEvents);
    },
    execute: (state, env, senders, call, gas) => {
      const gasLeft: GasLeft = [gas];
      const envSlice = lend(environmentBytes(env));
      const sendersSlice = lend(bcsVector(senders));
      const callSlice = lend(callBytes(call));
      const output = runOn(state, (error) =>
        native.execute(vm, gasLeft, db, api, envSlice, sendersSlice, callSlice, error),
      );
      return { outcome: outcomeOf(output, decodeEvents), gasUsed: gas - BigInt(gasLeft[0]) };
    },
    view: (state, env, call, gas) => {
      const gasLeft: GasLeft = [gas];
      const envSlice = lend(environmentBytes(env));
      const callSlice = lend(callBytes(call));
      const output = runOn(state, (error) => native.view(vm, gasLeft, db, api, envSlice, callSlice, error));
      return { outcome: outcomeOf(output, decodeViewResult), gasUsed: gas - BigInt(gasLeft[0]) };
    },
    moduleAbi: (bytecode) => {
      const output = run((error) => native.decodeModule(error, lend(bytecode)));
      return output.error === '' ? { ok: true, value: textOf(output.result) } : { ok: false, error: output.error };
    },
    close: () => {
      native.release(vm);
      unregister();
    },
  };
};
