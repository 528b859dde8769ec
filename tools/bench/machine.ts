/** Describes the machine well enough to judge the figures, without identifying it. */
import { arch, availableParallelism, cpus, totalmem } from 'node:os';

export const machine = (): string => {
  const model = cpus()[0]?.model.replace(/\s+/g, ' ').trim() ?? 'unknown processor';
  const memory = Math.round(totalmem() / 2 ** 30);
  return `${availableParallelism()} cores (${model}, ${arch()}), ${memory} GiB of memory, Node ${process.versions.node}`;
};

/**
 * CPU time of this process and its threads, which other work on the machine hardly changes.
 */
export const processorMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/** Returns the CPU time of all processes on all cores since boot. */
export const machineBusyMs = (): number =>
  cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0);
