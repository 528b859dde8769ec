import { setFlagsFromString } from 'node:v8';

/**
 * Lets the heap double between two full collections, for a process that passes large buffers on. V8 counts buffers as
 * growth of the heap, and allows a process that mostly waits only a few megabytes of it. So each range of a snapshot
 * would cost a full collection (docs/design/storage.md, "Garbage collection").
 */
export const allowHeapToDouble = (): void => setFlagsFromString('--heap-growing-percent=100');
