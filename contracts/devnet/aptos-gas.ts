/**
 * Estimates how much of Aptos' limits on execution and IO a call would use, by the gas schedule of v1.48
 * (docs/design/settlement.md, "The size of a batch"). The devnet's VM charges Aptos' prices for instructions and native
 * functions, but its own prices for storage. The estimate therefore swaps the storage charges.
 */
import { bytesOf } from './bytes.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { splitKey, type EntryKind } from './state/state-keys.ts';
import type { RawEvent } from './vm/vm.ts';

/** Both are in Aptos' internal gas. */
export interface AptosGas {
  readonly execution: number;
  readonly io: number;
}

/**
 * A buffer for one call's writes, on top of the state `below`. `reads` has the size of each entry
 * that the call read from that state, or undefined if the entry did not exist.
 */
export type WatchedState = Overlay & { readonly reads: ReadonlyMap<string, number | undefined> };
export const watched = (below: Overlay['read']): WatchedState => {
  const reads = new Map<string, number | undefined>();
  const top = overlay((key) => {
    const value = below(key);
    reads.set(key, value?.length);
    return value;
  });
  return { ...top, reads };
};

const APTOS_GAS_PER_VM_GAS = 1_000;
const PAGE_BYTES = 4_096;
/** Aptos' prices, in its internal gas. */
const APTOS = {
  transaction: { base: 27_600_000, perByte: 11_580, freeBytes: 600 },
  read: { base: 3_023_850, perByte: 1_510 },
  write: { base: 895_680, perByte: 890 },
};
/** The VM's storage prices, in VM gas. The VM prices a new table item as a change. */
const VM = {
  read: { base: 1_000, perByte: 3 },
  create: { base: 10_000, perByte: 50 },
  change: { base: 2_000, perByte: 30 },
  freeBytes: 1_024,
};

const priced = ({ base, perByte }: { base: number; perByte: number }, bytes: number): number =>
  base + perByte * Math.max(0, bytes);
const kindOf = (key: string): EntryKind | undefined => splitKey(bytesOf(key))?.kind;
/** The VM's internal entries are not state on Aptos. */
export const isState = (key: string): boolean => ['module', 'resource', 'tableItem'].includes(kindOf(key) ?? '');

interface MeteredCall {
  readonly vmGas: bigint;
  /** The size of the transaction. */
  readonly bytes: number;
  readonly events: readonly RawEvent[];
}

/** Returns the part of a call's VM gas that the VM charged for storage. */
const vmStorageGas = ({ reads, writes }: WatchedState): number => {
  let gas = 0;
  for (const [key, bytes = 0] of reads) {
    if (kindOf(key) === 'resource') gas += priced(VM.read, bytes);
  }
  for (const [key, value] of writes) {
    if (!value) continue;
    const isNew = kindOf(key) !== 'tableItem' && reads.get(key) === undefined;
    gas += priced(isNew ? VM.create : VM.change, key.length + value.length - VM.freeBytes);
  }
  return gas;
};

/** Prices the reads of one kind of entry. Aptos charges for whole pages. */
const aptosReadGas = ({ reads }: WatchedState, kind: EntryKind): number => {
  let gas = 0;
  for (const [key, bytes = 0] of reads) {
    if (kindOf(key) === kind) gas += priced(APTOS.read, Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES);
  }
  return gas;
};

/** Prices the writing of the transaction itself, its events and its state entries. */
const aptosWriteGas = ({ writes }: WatchedState, call: MeteredCall): number => {
  const eventBytes = call.events.reduce((sum, { data }) => sum + data.length, 0);
  let gas = APTOS.write.perByte * (call.bytes + eventBytes);
  for (const [key, value] of writes) {
    if (isState(key)) gas += priced(APTOS.write, key.length + (value?.length ?? 0));
  }
  return gas;
};

/** Replaces the VM's storage charges in a call's gas with Aptos' own prices. */
export const aptosGas = (state: WatchedState, call: MeteredCall): AptosGas => {
  const intrinsic = priced(APTOS.transaction, call.bytes - APTOS.transaction.freeBytes);
  const instructions = APTOS_GAS_PER_VM_GAS * Math.max(0, Number(call.vmGas) - vmStorageGas(state));
  return {
    // Aptos loads a table's item in a native function, so that read counts as execution.
    execution: intrinsic + aptosReadGas(state, 'tableItem') + instructions,
    io: aptosReadGas(state, 'resource') + aptosWriteGas(state, call),
  };
};
