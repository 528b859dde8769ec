/**
 * A newcomer with a fresh clone and empty caches. If root runs this test, the newcomer is the user
 * nobody. The tests build on each other's downloads.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { killAll, markedProcesses, readProc } from '../../tools/cluster/process-table.ts';
import { POD_MARK } from '../../tools/cluster/processes/layout.ts';
import { repository } from '../../tools/demo/folders.ts';
import { python3 } from '../../tools/scripts/host/interpreter.ts';
import { run } from '../../tools/scripts/host/run.ts';
import { followTutorials } from '../release/tutorials.ts';

const TIMEOUT_MS = 40 * 60_000;
const NOBODY = 65_534;
const isRoot = process.getuid?.() === 0;
const AS_NEWCOMER = isRoot
  ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', '--no-new-privs']
  : [];
/** The machine's way to its package registries. */
const NETWORK_SETTINGS = /_proxy$|^PIP_|^npm_config_registry$|SSL_CERT|_CA_(CERTS|BUNDLE)$/i;

const home = mkdtempSync(join(tmpdir(), 'scs-newcomer-'));
const clone = join(home, 'scs');
const bin = join(home, 'bin');
const outOfReach = isRoot ? [repository, homedir()] : [repository];
const env = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => NETWORK_SETTINGS.test(name))),
  HOME: home,
  PATH: [bin, ...process.env['PATH']!.split(':')]
    .filter((folder) => !outOfReach.some((one) => folder.startsWith(one)))
    .join(':'),
};

const shell = (script: string): Promise<string> =>
  run('env', [...AS_NEWCOMER, 'bash', '-e', '-o', 'pipefail', '-c', script], { cwd: clone, env });
const newcomersProcesses = (): number[] => markedProcesses('HOME', home);
const commandsLeft = (): string[] => newcomersProcesses().map((pid) => readProc(pid, 'cmdline'));

/** Signals the demo's process group, as a terminal does, once a pod runs. */
const signalDemo = async (signal: NodeJS.Signals): Promise<void> => {
  const make = spawn('env', [...AS_NEWCOMER, 'make', 'demo'], {
    cwd: clone,
    env,
    detached: true,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const ended = once(make, 'exit');
  const hasPodOrEnded = () => make.exitCode !== null || markedProcesses(POD_MARK, home).length > 0;
  await expect.poll(hasPodOrEnded, { timeout: TIMEOUT_MS, interval: 1_000 }).toBe(true);
  expect(make.exitCode).toBeNull();
  process.kill(-make.pid!, signal);
  await ended;
};

beforeAll(async () => {
  // pyenv's shims may be out of reach, and the system's own Python too old.
  mkdirSync(bin);
  symlinkSync(realpathSync(python3()), join(bin, 'python3'));
  await run('git', ['clone', '--quiet', '--depth=1', `file://${repository}`, clone]);
  if (isRoot) await run('chown', ['-R', `${NOBODY}:${NOBODY}`, home]);
});
afterAll(async () => {
  try {
    await shell('make clean-cluster');
  } finally {
    await killAll(newcomersProcesses);
    rmSync(home, { recursive: true, force: true });
  }
});

test(
  'the demo, the tutorials and the tour work, and make clean-cluster ends them',
  { timeout: TIMEOUT_MS },
  async () => {
    const narration = await followTutorials({ shell, demoFolder: join(home, '.local/state/symphony-scs/group-demo') });
    expect(narration).toContain('nothing isolates');
    expect(commandsLeft()).not.toEqual([]);
    await shell('make clean-cluster');
    expect(commandsLeft()).toEqual([]);
  },
);

test('Ctrl-C leaves no process', async () => {
  await signalDemo('SIGINT');
  expect(commandsLeft()).toEqual([]);
});

test('make clean-cluster leaves no process of a killed demo', async () => {
  await signalDemo('SIGKILL');
  expect(commandsLeft()).not.toEqual([]);
  await shell('make clean-cluster');
  expect(commandsLeft()).toEqual([]);
});

test('the whole-system test passes', { timeout: TIMEOUT_MS }, async () => {
  expect(await shell('make e2e ONLY=system')).toMatch(/^[1-9]\d* passed, 0 failed, 0 skipped$/m);
});
