import type { StateAccess } from '../vm/vm-bindings.ts';

/** Buffers writes on top of another state until they are committed or discarded. */
export type Overlay = StateAccess & { readonly writes: Map<string, Uint8Array | undefined> };

export const overlay = (below: StateAccess['read']): Overlay => {
  const writes = new Map<string, Uint8Array | undefined>();
  return {
    writes,
    read: (key) => (writes.has(key) ? writes.get(key) : below(key)),
    write: (key, value) => void writes.set(key, value),
    remove: (key) => void writes.set(key, undefined),
  };
};
