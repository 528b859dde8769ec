import { mkdir } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { aFolder } from '../testing/a-store.ts';
import { importFrom } from './client.ts';
import { socketPath } from './socket.ts';

test.each([
  ['before it answers', ''],
  ['in mid-import', 'reading the file\nstoring 3 rows\n'],
  ['within its last line', 'storing 3 rows\n{"ok":tr'],
])('an import whose Vault stops %s says so, and what to do', async (_, said) => {
  const { folder: data, remove } = await aFolder();
  await mkdir(join(data, 'incoming'));
  const stop = (response: ServerResponse) =>
    said ? response.write(said, () => response.destroy()) : response.destroy();
  const key = `${JSON.stringify({ ok: true, key: 'ab'.repeat(32) })}\n`;
  const server = createServer(
    ({ url = '' }, response) => void (url.startsWith('/upload-key') ? response.end(key) : stop(response)),
  ).listen(socketPath(data));
  onTestFinished(() => remove().finally(() => server.close()));
  await expect(
    importFrom({ data, kind: 'records', query: {}, input: Readable.from(['who\n']), say: () => undefined }),
  ).rejects.toMatchObject({ code: 'VaultStopped', message: expect.stringContaining('same command again') as unknown });
});
