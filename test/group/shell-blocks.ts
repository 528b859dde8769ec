/** Runs the commands of a page of the manual, as a reader pastes them. */
import { readFile } from 'node:fs/promises';
import { expect } from 'vitest';
import { tryRun } from '../../tools/scripts/host/run.ts';

export interface Shell {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
}

export const shellBlocksOf = async (page: string): Promise<string[]> =>
  [...(await readFile(page, 'utf8')).matchAll(/^```sh\n(.*?)^```/gms)].map(([, block = '']) => block);

/** Every command of the block must succeed. Returns the standard output. */
export const runBlock = async (block: string, shell: Shell): Promise<string> => {
  const { code, stdout, stderr } = await tryRun('bash', ['-e', '-o', 'pipefail', '-c', block], shell);
  expect(code, `${block}${stdout}${stderr}`).toBe(0);
  return stdout;
};
