import { mkdtempDisposableSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orScratchFull, recordsFolder, requireMemory, subfolder } from './scratch.ts';

test('A2: the folder of records is private, begins empty, and takes nothing else with it', async () => {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'scs-scratch-'));
  writeFileSync(join(scratch.path, 'socket'), '');
  await subfolder(await recordsFolder(scratch.path));
  const folder = await recordsFolder(scratch.path);
  expect(readdirSync(folder.path)).toEqual([]);
  expect(statSync(folder.path).mode & 0o777).toBe(0o700);
  await folder[Symbol.asyncDispose]();
  expect(readdirSync(scratch.path)).toEqual(['socket']);
});

test.runIf(process.platform === 'linux')('A2: a tmpfs is memory, and another file system is refused', async () => {
  await expect(requireMemory('/dev/shm')).resolves.toBeUndefined();
  await expect(requireMemory('/proc')).rejects.toMatchObject({ code: 'ScratchNotMemory' });
});

const failure = (code: string): Error => Object.assign(new Error('no'), { code });

test('a full volume names the value to raise', async () =>
  await expect(orScratchFull(Promise.reject(failure('ENOSPC')))).rejects.toMatchObject({
    code: 'ScratchFull',
    message: expect.stringContaining('slices.scratch'),
  }));

test.each([failure('EACCES'), new Error('no code'), 'no error'])('%s is no full volume', async (error) => {
  await expect(orScratchFull(Promise.reject(error))).rejects.toBe(error);
});
