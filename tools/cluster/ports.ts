import { freePort } from '@scs/runtime/testing/ports.ts';

/** Free ports on the loopback address, all different. */
export const freePorts = (count: number): Promise<number[]> => Promise.all(Array.from({ length: count }, freePort));
