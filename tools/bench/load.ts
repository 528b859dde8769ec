/** Other work on the machine distorts figures, so they are recorded only when it is idle. */
import { cpus } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { machineBusyMs } from './machine.ts';

/** This leaves room for an idle demo cluster, which two of the benchmarks need. */
const MAX_BUSY_SHARE = 1 / 3;
const SAMPLE_MS = 3000;
/** The processes of a benchmark take a moment to end. */
const MAX_SAMPLES = 5;

/** Returns the share of all cores that is in use, from 0 to 1. */
export type LoadProbe = () => Promise<number>;

/** The load average would not do: it still counts the previous benchmark minutes later. */
export const busyShare: LoadProbe = async () => {
  const start = machineBusyMs();
  await setTimeout(SAMPLE_MS);
  return (machineBusyMs() - start) / (SAMPLE_MS * cpus().length);
};

export const percent = (share: number): string => `${Math.round(share * 100)} %`;

/** Returns the busy share once the machine is idle, and throws if it stays busy. */
export const requireIdle = async (when: string, probe: LoadProbe): Promise<number> => {
  let share = await probe();
  for (let samples = 1; share > MAX_BUSY_SHARE && samples < MAX_SAMPLES; samples++) share = await probe();
  if (share <= MAX_BUSY_SHARE) return share;
  throw new Error(
    `No figures are written under load: other work uses ${percent(share)} of the cores ${when}, and the limit is ` +
      `${percent(MAX_BUSY_SHARE)}. Stop that work, or only print them: node tools/bench/main.ts --no-write`,
  );
};
