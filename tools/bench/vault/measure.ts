/** Measures wall time and this process's CPU time. Other load affects wall time far more. */
import { processorMs } from '../machine.ts';
export interface Timing {
  readonly wallMs: number;
  readonly processorMs: number;
}
export const NOTHING: Timing = { wallMs: 0, processorMs: 0 };
export const plus = (a: Timing, b: Timing): Timing => ({
  wallMs: a.wallMs + b.wallMs,
  processorMs: a.processorMs + b.processorMs,
});
export const minus = (a: Timing, b: Timing): Timing => ({
  wallMs: a.wallMs - b.wallMs,
  processorMs: a.processorMs - b.processorMs,
});
export const measureTiming = async (work: () => Promise<unknown>): Promise<Timing> => {
  const wall = performance.now();
  const processor = processorMs();
  await work();
  return { wallMs: performance.now() - wall, processorMs: processorMs() - processor };
};
/** The best of `runs`, by CPU time; `prepare` comes before each and does not count. */
export const bestOf = async (
  runs: number,
  work: () => Promise<unknown>,
  prepare: () => Promise<unknown> = () => Promise.resolve(),
): Promise<Timing> => {
  await prepare();
  let best = await measureTiming(work);
  for (let i = 1; i < runs; i++) {
    await prepare();
    const next = await measureTiming(work);
    if (next.processorMs < best.processorMs) best = next;
  }
  return best;
};
export interface TimingPair {
  readonly what: string;
  /** The number of items for a rate, or 1 for a duration. */
  readonly count: number;
  readonly vault: Timing;
  readonly bare?: Timing;
}
