import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withLock } from './lock.ts';

test('a lock is free once its holder is killed', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-lock-'));
  const file = join(folder.path, 'lock');
  const script = `
    const { withLock } = await import(process.argv[1]);
    await withLock(process.argv[2], () => new Promise(() => console.log('held')));`;
  const holder = spawn(process.execPath, [
    '--input-type=module',
    '-e',
    script,
    join(import.meta.dirname, 'lock.ts'),
    file,
  ]);
  await once(holder.stdout, 'data');
  const next = withLock(file, () => Promise.resolve('taken'));
  holder.kill('SIGKILL');
  expect(await next).toBe('taken');
});
