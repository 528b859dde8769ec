/** Memory and CPU time of running processes, from /proc. */
import { readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100; // USER_HZ, fixed on Linux

export interface ProcessUsage {
  /** Bytes. */
  readonly resident: number;
  readonly peak: number;
  /** Milliseconds of user and system time. */
  readonly processor: number;
}

/** Reads a field that /proc gives in kibibytes, and returns it in bytes. */
const bytesOf = (status: string, field: string): number =>
  Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) * 1024;

/** Reads the CPU time of a process, and of its children that have ended, from its `stat`. */
export const statOf = (stat: string): { readonly ownMs: number; readonly childrenMs: number } => {
  // The command's name stands in parentheses and may hold spaces; fields are counted behind it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const msFrom = (i: number): number => ((Number(fields[i]) + Number(fields[i + 1])) * 1000) / TICKS_PER_SECOND;
  // These are utime with stime, and cutime with cstime: fields 14 to 17 in proc(5).
  return { ownMs: msFrom(11), childrenMs: msFrom(13) };
};

/** Throws when the process is gone. */
export const usageOf = (pid: number): ProcessUsage => {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return {
    resident: bytesOf(status, 'VmRSS'),
    peak: bytesOf(status, 'VmHWM'),
    processor: statOf(readFileSync(`/proc/${pid}/stat`, 'utf8')).ownMs,
  };
};

const added = (a: ProcessUsage, b: ProcessUsage): ProcessUsage => ({
  resident: a.resident + b.resident,
  peak: a.peak + b.peak,
  processor: a.processor + b.processor,
});

/** Adds up a process and the descendants that its main thread has started. */
export const usageOfTree = (pid: number): ProcessUsage => {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return children.map(Number).map(usageOfTree).reduce(added, usageOf(pid));
};

/** Usage by name; several processes of one name are added up. */
export const usageByName = (
  processes: readonly { readonly name: string; readonly pid: number }[],
): ReadonlyMap<string, ProcessUsage> => {
  const totals = new Map<string, ProcessUsage>();
  for (const { name, pid } of processes) {
    const before = totals.get(name);
    totals.set(name, before ? added(before, usageOf(pid)) : usageOf(pid));
  }
  return totals;
};
