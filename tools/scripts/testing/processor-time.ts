/**
 * Runs before each test file, and notes the CPU time that the file takes. Unlike its
 * duration, that time hardly depends on what else runs on the machine.
 */
import { existsSync, readFileSync } from 'node:fs';
import { afterAll } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    processorSeconds?: number;
  }
}

const STATUS = '/proc/self/stat';
const TICKS_PER_SECOND = 100;

/** Adds utime, stime, cutime and cstime of proc(5): this process, and its children that ended. */
const processorSeconds = (): number => {
  const afterName = readFileSync(STATUS, 'utf8').split(') ').at(-1) ?? '';
  const ticks = afterName.split(' ').slice(11, 15).map(Number);
  return ticks.reduce((sum, count) => sum + count) / TICKS_PER_SECOND;
};

if (existsSync(STATUS)) {
  const before = processorSeconds();
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads the fixtures' names from this pattern.
  afterAll(({}, file) => {
    file.meta.processorSeconds = processorSeconds() - before;
  });
}
