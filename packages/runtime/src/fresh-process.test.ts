import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FreshProcesses, startFreshProcess } from './fresh-process.ts';

/** Writes down what it finds of earlier tasks, and leaves a secret in its memory and on disk. */
const program = (folder: string): string => `
  import { readdirSync, appendFileSync, writeFileSync } from 'node:fs';
  process.once('message', (task) => {
    const left = [...(globalThis.secrets ?? []), ...readdirSync('${folder}/scratch')];
    appendFileSync('${folder}/seen', JSON.stringify({ task, pid: process.pid, left }) + '\\n');
    globalThis.secrets = ['records of ' + task];
    writeFileSync('${folder}/scratch/records', 'records of ' + task);
    if (task === 'bad') process.exit(3);
    if (task !== 'long') process.exit(0);
    process.send('it runs');
  });
  process.send('loaded');
`;
interface Seen {
  readonly task: string;
  readonly pid: number;
  readonly left: readonly string[];
}
const setUp = () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-fresh-'));
  const [file, scratch, log] = ['program.mjs', 'scratch', 'seen'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  mkdirSync(scratch);
  writeFileSync(log, '');
  writeFileSync(file, program(folder));
  let waiting = Promise.withResolvers<void>();
  const processes = new FreshProcesses({
    start: () => {
      queueMicrotask(() => waiting.resolve());
      return startFreshProcess(file);
    },
    tidy: async () => {
      for (const name of await readdir(scratch)) await rm(join(scratch, name), { recursive: true });
    },
  });
  const stop = new AbortController();
  const ended = processes.run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await ended;
    rmSync(folder, { recursive: true, force: true });
  });
  return {
    processes,
    ended,
    stop,
    /** Resolves when a process waits for a task, once for each. */
    next: async () => {
      await waiting.promise;
      waiting = Promise.withResolvers();
    },
    seen: () =>
      readFileSync(log, 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line) as Seen),
  };
};

test('A2: a task finds nothing of the one before, in memory or on disk', async () => {
  const { processes, next, seen } = setUp();
  for (const task of ['first', 'second', 'third']) {
    await next();
    expect(processes.serve(task)).toBe(task);
  }
  await next();
  expect(seen().map(({ task, left }) => [task, left])).toEqual([
    ['first', []],
    ['second', []],
    ['third', []],
  ]);
  expect(new Set(seen().map(({ pid }) => pid)).size).toBe(3);
  expect(processes.serve('')).toBe('');
});

test('one task at a time; one that is wanted no more is ended, and gone when that is said', async () => {
  const { processes, next } = setUp();
  await next();
  expect([processes.serve('long'), processes.serve('other'), processes.serve('')]).toEqual(['long', 'long', 'long']);
  await processes.leave('other');
  expect(processes.serve('')).toBe('long');
  await processes.leave('long');
  expect(processes.serve('other')).toBe('other');
});

test('a task that fails for good ends the program with its exit code', async () => {
  const { processes, next, ended } = setUp();
  await next();
  processes.serve('bad');
  expect(await ended).toBe(3);
});

test('ends when stopped', async () => {
  const { next, stop, ended } = setUp();
  await next();
  stop.abort();
  expect(await ended).toBe(0);
});

test('no process starts after an abort that comes while files are removed', async () => {
  const stop = new AbortController();
  const processes = new FreshProcesses({
    start: () => expect.unreachable(),
    tidy: () => Promise.resolve(stop.abort()),
  });
  expect(await processes.run(stop.signal)).toBe(0);
});
