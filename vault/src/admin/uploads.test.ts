/** An interrupted import goes on when it is repeated. */
import { fork } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { EncryptedFile } from '../store/incoming/encrypted-file.ts';
import { aFolder, DOMAIN, PRODUCER } from '../testing/a-store.ts';
import { callAdminSocket, importFrom } from './client.ts';
import { receiveUpload, removeAbandonedUploads } from './uploads.ts';

const ROWS = Array.from({ length: 300 }, (_, i) => `c${i},${PRODUCER},tea\n`);
const FILE = Buffer.from(`subject,producer,purchase.commodity\n${ROWS.join('')}`);

const aVault = async () => {
  const { folder, remove } = await aFolder();
  const data = join(folder, 'data');
  onTestFinished(remove);
  return {
    data,
    start: async (dieAt = '') => {
      const child = fork(new URL('../testing/children/import-child.ts', import.meta.url), [folder, dieAt]);
      const ended = once(child, 'exit');
      onTestFinished(async () => void (child.kill('SIGKILL') && (await ended)));
      await once(child, 'message');
      return { ended };
    },
    /** Sends `content` from where the Vault asks for it, and returns how many bytes that took. */
    send: async (content = FILE, meanwhile = (): Promise<unknown> => Promise.resolve()) => {
      const input = new PassThrough();
      let sent = 0;
      const say = (line: string): void => {
        if (!line.startsWith('resume at ')) return;
        const rest = content.subarray(Number(line.split(' ')[2]));
        sent = rest.length;
        void meanwhile().then(() => input.end(rest));
      };
      const upload = { digest: hash('sha256', FILE), bytes: FILE.length };
      const outcome = await importFrom({ data, kind: 'records', query: { domain: DOMAIN }, input, upload, say }).catch(
        ({ code }: { code: string }) => ({ code }),
      );
      return { ...outcome, sent };
    },
  };
};

if (LONG_RUN)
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
    expect(await readdir(join(data, 'incoming'))).toEqual([expect.stringMatching(/^upload-/)]);
    expect(await send()).toEqual({ ok: true, fresh: false, rows: '0', sent: 0 });
    const reports: unknown[] = [];
    await callAdminSocket(data, 'imports', { say: (line) => reports.push(JSON.parse(line)) });
    expect(reports).toMatchObject([{ stored: '300', producers: [{ records: '300' }] }]);
    expect(await readdir(join(data, 'incoming'))).toEqual([]);
  });

test('a kept part is unreadable, and an erasure removes it without stopping a running upload', async () => {
  const { data, start, send } = await aVault();
  const incoming = join(data, 'incoming');
  const erase = () => callAdminSocket(data, 'erase', { body: JSON.stringify({ subject: 'nobody yet' }) });
  await start();
  await send(FILE.subarray(0, 1000));
  const [name = '', ...others] = await readdir(incoming);
  expect(others).toEqual([]);
  expect(await readFile(join(incoming, name), 'latin1')).not.toContain(PRODUCER);
  await erase();
  expect(await readdir(incoming)).toEqual([]);

  expect(await send(FILE, erase)).toEqual({ ok: true, fresh: true, rows: '300', sent: FILE.length });
});

test('a part stays for a day', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  await writeFile(join(folder, 'upload-left'), '');
  const after = async (hours: number) => {
    await removeAbandonedUploads(folder, Date.now() + hours * 3_600_000);
    return readdir(folder);
  };
  expect(await after(23)).toEqual(['upload-left']);
  expect(await after(25)).toEqual([]);
});

test('a file of several chunks is whole after it went on in the middle of a block', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const content = Buffer.alloc(2_500_000, FILE);
  const key = 'ab'.repeat(32);
  await using whole = await EncryptedFile.open(join(folder, 'whole'), key);
  const upload = {
    digest: hash('sha256', content),
    bytes: content.length,
    part: join(folder, 'part'),
    key,
  };
  const receive = (bytes: Buffer) => receiveUpload(whole, upload, Readable.from([bytes]), () => undefined);
  await expect(receive(content.subarray(0, 1_100_003))).rejects.toMatchObject({ code: 'FormatInvalid' });
  await receive(content.subarray(1_100_003));
  expect(content.equals(await whole.read(0, Infinity))).toBe(true);
});
