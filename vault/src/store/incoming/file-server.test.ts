import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { aFolder } from '../../testing/a-store.ts';
import { EncryptedFile } from './encrypted-file.ts';
import { FileServer } from './file-server.ts';

test('a part that is sent again while the volume stalls is stored once', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  await using server = await FileServer.start();
  await using file = await EncryptedFile.open(join(folder, 'copy'), 'ab'.repeat(32));
  using served = server.serve(file, true);
  const put = () => request(served.url, { method: 'PUT', agent: false, headers: { expect: '100-continue' } });

  const stalled = Promise.withResolvers<void>();
  const volume = Promise.withResolvers<void>();
  const append = file.append.bind(file);
  vi.spyOn(file, 'append').mockImplementationOnce(async (chunk) => {
    stalled.resolve();
    await volume.promise;
    await append(chunk);
  });
  const first = put().on('error', () => undefined);
  first.write('one,');
  await stalled.promise;
  first.destroy();

  const again = put();
  await once(again, 'continue');
  volume.resolve();
  await once(again.end('one,two'), 'response');
  expect(String(await file.read(0, file.size))).toBe('one,two');
});
