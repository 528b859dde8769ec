/**
 * Estimates what Aptos would count against its limits on execution and IO, by its gas schedule of
 * v1.48 (ADR 0108). The VM has Aptos' prices for instructions and natives, and its own for storage.
 */
import { bytesOf } from './bytes.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { splitKey } from './state/state-keys.ts';
import type { RawEvent } from './vm/vm.ts';

/** Both are in Aptos' internal gas. */
export interface AptosGas {
  readonly execution: number;
  readonly io: number;
}

/** An overlay that also keeps the size of each entry that a call read from below. */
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

const PER_VM_GAS = 1_000;
const PAGE_BYTES = 4_096;
/** Aptos' prices, in its internal gas. */
const APTOS = {
  transaction: { base: 27_600_000, perByte: 11_580, freeBytes: 600 },
  read: { base: 3_023_850, perByte: 1_510 },
  write: { base: 895_680, perByte: 890 },
};
/** In VM gas. The VM prices a new table item as a change. */
const VM = {
  read: { base: 1_000, perByte: 3 },
  create: { base: 10_000, perByte: 50 },
  change: { base: 2_000, perByte: 30 },
  freeBytes: 1_024,
};

const priced = ({ base, perByte }: { base: number; perByte: number }, bytes: number): number =>
  base + perByte * Math.max(0, bytes);
const kindOf = (key: string) => splitKey(bytesOf(key))?.kind;
/** The VM's internal entries are not state on Aptos. */
export const isState = (key: string): boolean => ['module', 'resource', 'tableItem'].includes(kindOf(key) ?? '');

/** Replaces the VM's storage charges in a call's gas with Aptos' own prices. */
export const aptosGas = (
  { reads, writes }: WatchedState,
  call: { readonly vmGas: bigint; readonly bytes: number; readonly events: readonly RawEvent[] },
): AptosGas => {
  let vmGas = Number(call.vmGas);
  let execution = priced(APTOS.transaction, call.bytes - APTOS.transaction.freeBytes);
  let io = APTOS.write.perByte * call.events.reduce((sum, { data }) => sum + data.length, call.bytes);
  for (const [key, bytes = 0] of reads) {
    const price = priced(APTOS.read, Math.ceil(bytes / PAGE_BYTES) * PAGE_BYTES);
    // Aptos loads a table's item in a native function, so that read counts as execution.
    if (kindOf(key) === 'tableItem') execution += price;
    if (kindOf(key) !== 'resource') continue;
    io += price;
    vmGas -= priced(VM.read, bytes);
  }
  for (const [key, value] of writes) {
    const bytes = key.length + (value?.length ?? 0);
    if (isState(key)) io += priced(APTOS.write, bytes);
    const isNew = kindOf(key) !== 'tableItem' && reads.get(key) === undefined;
    if (value) vmGas -= priced(isNew ? VM.create : VM.change, bytes - VM.freeBytes);
  }
  return { execution: execution + PER_VM_GAS * Math.max(0, vmGas), io };
};
