/** An interrupted import goes on when it is repeated. */
import { fork } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { aFolder, DOMAIN, PRODUCER } from '../testing/a-store.ts';
import { importFrom, runVaultCommand } from './client.ts';
import { removeAbandonedUploads, useIncoming } from './uploads.ts';

const ROWS = Array.from({ length: 300 }, (_, i) => `c${i},${PRODUCER},tea\n`);
const FILE = Buffer.from(`subject,producer,purchase.commodity\n${ROWS.join('')}`);

const aVault = async () => {
  const { folder, remove } = await aFolder();
  const data = join(folder, 'data');
  onTestFinished(remove);
  return {
    data,
    start: async (dieAt = '') => {
      const child = fork(new URL('../testing/import-child.ts', import.meta.url), [folder, dieAt]);
      const ended = once(child, 'exit');
      onTestFinished(async () => void (child.kill('SIGKILL') && (await ended)));
      await once(child, 'message');
      return { ended };
    },
    /** Sends `content` from where the Vault asks for it, and returns how many bytes that took. */
    send: async (content = FILE) => {
      const input = new PassThrough();
      let sent = 0;
      const say = (line: string): void => {
        if (!line.startsWith('resume at ')) return;
        const rest = content.subarray(Number(line.split(' ')[2]));
        sent = rest.length;
        input.end(rest);
      };
      const upload = { digest: hash('sha256', FILE), bytes: FILE.length };
      const outcome = await importFrom({ data, kind: 'records', query: { domain: DOMAIN }, input, upload, say }).catch(
        ({ code }: { code: string }) => ({ code }),
      );
      return { ...outcome, sent };
    },
  };
};

test('no byte is sent twice and no row is stored twice, though the connection breaks and the Vault is killed twice', async () => {
  const { data, start, send } = await aVault();
  const first = await start('import records:uncommitted');
  expect(await send(Buffer.alloc(FILE.length))).toMatchObject({ code: 'FileChanged' });
  expect(await send(FILE.subarray(0, 1000))).toEqual({ code: 'FormatInvalid', sent: 1000 });
  expect(await send()).toEqual({ code: 'VaultStopped', sent: FILE.length - 1000 });
  await first.ended;

  const second = await start('import records:after');
  expect(await send()).toEqual({ code: 'VaultStopped', sent: 0 });
  await second.ended;

  await start();
  expect(await send()).toEqual({ ok: true, fresh: false, rows: '0', sent: 0 });
  const reports: unknown[] = [];
  await runVaultCommand(data, 'imports', (line) => reports.push(JSON.parse(line)));
  expect(reports).toMatchObject([{ stored: '300', producers: [{ records: '300' }] }]);
  expect(await readdir(join(data, 'incoming'))).toEqual([]);
});

test('an upload stays for a day, and for as long as any import reads it', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  for (const name of ['upload-left', 'upload-read']) await writeFile(join(folder, name), '');
  const after = async (hours: number) => {
    await removeAbandonedUploads(folder, Date.now() + hours * 3_600_000);
    return readdir(folder);
  };
  {
    await using _first = useIncoming(join(folder, 'upload-read'));
    await useIncoming(join(folder, 'upload-read'))[Symbol.asyncDispose]();
    expect(await after(23)).toEqual(['upload-left', 'upload-read']);
    expect(await after(25)).toEqual(['upload-read']);
  }
  expect(await readdir(folder)).toEqual([]);
});
