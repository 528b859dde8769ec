/**
 * Opens the user's browser. Other users can read a program's arguments, so the link is passed in a
 * private file.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ConsoleSettings } from './settings.ts';

const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer' };

/** Returns a function that removes the file. */
export const openInBrowser = async (
  link: string,
  { variable, err }: Pick<ConsoleSettings, 'variable' | 'err'>,
): Promise<() => Promise<void>> => {
  const folder = await mkdtemp(join(tmpdir(), 'scs-console-'));
  const file = join(folder, 'open.html');
  await writeFile(file, `<!doctype html><title>Symphony</title><meta http-equiv="refresh" content="0;url=${link}">`, {
    mode: 0o600,
  });
  spawn(variable('BROWSER') ?? OPENERS[process.platform] ?? 'xdg-open', [file], { stdio: 'ignore', detached: true })
    .on('error', () => err('No browser could be started. Open the link yourself.'))
    .unref();
  return () => rm(folder, { recursive: true, force: true });
};
