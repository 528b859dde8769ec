/** Finds and kills processes through /proc, so that it works after their parents were killed. */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

const KILL_TIMEOUT_MS = 10_000;

export const hasCode = (error: unknown, ...codes: readonly unknown[]): boolean =>
  error instanceof Error && 'code' in error && codes.includes(error.code);

export const allPids = (): number[] =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);

export const readProc = (pid: number, file: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return ''; // the process has exited, or is another user's
  }
};

/** /proc/PID/stat reads `PID (COMMAND) STATE PARENT ...`, and the command may contain spaces. */
export const parentOf = (pid: number): number => {
  const stat = readProc(pid, 'stat');
  const afterCommand = stat.slice(stat.lastIndexOf(')') + 2);
  const [_state, parent = '0'] = afterCommand.split(' ');
  return Number(parent);
};

const isZombie = (pid: number): boolean => readProc(pid, 'stat').includes(') Z ');

/** Lists the other processes whose environment variable names this folder, or a path in it. */
export const markedProcesses = (variable: string, folder: string): number[] => {
  const isMark = (entry: string): boolean => `${entry}/`.startsWith(`${variable}=${folder}/`);
  return allPids().filter((pid) => pid !== process.pid && readProc(pid, 'environ').split('\0').some(isMark));
};

/** Kills a process, or with a negative number a process group, unless it is gone. */
export const kill = (pid: number): void => {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if (!hasCode(error, 'ESRCH')) throw error;
  }
};

/** Kills until `find` gives no living process, since one may start another meanwhile. */
export const killAll = async (find: () => number[]): Promise<void> => {
  const deadline = Date.now() + KILL_TIMEOUT_MS;
  for (;;) {
    const alive = find().filter((pid) => !isZombie(pid));
    if (alive.length === 0) return;
    if (Date.now() > deadline) throw new Error(`these processes do not end: ${alive.join(' ')}`);
    alive.forEach(kill);
    await delay(50);
  }
};
