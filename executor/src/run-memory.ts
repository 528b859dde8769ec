/**
 * Manages the WebAssembly memory of this process's runs. A run computes a plan on one range of
 * subjects. The next run reuses the memory, because fresh pages cost more time than the
 * computation.
 *
 * V8 frees a run's other buffers only when it collects the small objects that own them. So this
 * file counts those bytes, and forces a collection before they could fill the pod.
 */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { growMemory, newMemory, type Memory } from './kernel/batch.ts';
import { SLICE_MEMORY_BYTES } from './scan/capacity.ts';

/** The memory of the last run, which the next may reuse. */
let spare: Memory | undefined;
/** The bytes that runs have allocated or dropped, and that only a garbage collection frees. */
let uncollectedBytes = 0;

/** A collection takes longer than a small task, so a memory up to this size is wiped instead. */
const MAX_WIPED_BYTES = 64 * 1024 ** 2;
/** A process without a task for so long gives that memory back. */
const IDLE_MS = 30_000;
let idleTimer: NodeJS.Timeout | undefined;

/** Frees all that earlier runs have left, and with it their records. */
export const freeRunMemory = async (): Promise<void> => {
  spare = undefined;
  uncollectedBytes = 0;
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  // Native finalizers run in the next turn of the event loop.
  await setImmediate();
};

/** Call it after each task, so that the next one finds none of its records in its memory. */
export const clearRunMemory = async (): Promise<void> => {
  clearTimeout(idleTimer);
  if (spare && uncollectedBytes === 0 && spare.buffer.byteLength <= MAX_WIPED_BYTES) {
    new Uint8Array(spare.buffer).fill(0);
    idleTimer = setTimeout(() => void freeRunMemory(), IDLE_MS).unref();
  } else {
    await freeRunMemory();
  }
};

/** Memory of at least `bytes`, for a run that allocates `otherBytes` beside it. */
export const takeMemory = async (bytes: number, otherBytes: number): Promise<Memory> => {
  // A collection within the padded time could make the run late.
  clearTimeout(idleTimer);
  const spareBytes = spare?.buffer.byteLength ?? 0;
  const spareFits = spareBytes < bytes || spareBytes + otherBytes <= SLICE_MEMORY_BYTES;
  const reused = spareFits ? spare : undefined;
  spare = undefined;
  const newBytes = reused ? Math.max(0, bytes - spareBytes) : bytes;
  const peakBytes = uncollectedBytes + spareBytes + newBytes + otherBytes;
  if (peakBytes > SLICE_MEMORY_BYTES) await freeRunMemory();
  else if (!reused) uncollectedBytes += spareBytes;
  uncollectedBytes += otherBytes;
  if (reused) growMemory(reused, bytes);
  return reused ?? newMemory(bytes);
};

/** Offers the memory to the next run. The caller must not read or write it afterwards. */
export const returnMemory = (memory: Memory): void => {
  uncollectedBytes += spare?.buffer.byteLength ?? 0;
  spare = memory;
};

const SYSTEM_PAGE_BYTES = 4_096;

/** Has the system provide all pages now, and changes no byte. Their number is public. */
export const touchPages = (memory: ArrayBuffer): void => {
  const bytes = new Uint8Array(memory);
  for (let at = 0; at < bytes.length; at += SYSTEM_PAGE_BYTES) Atomics.or(bytes, at, 0);
};
