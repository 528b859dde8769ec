/** The reader's image has all that it needs, and no other image pays for it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { aMadeUpReceipt } from '../../executor/src/testing/made-up-receipts.ts';
import { pdfOf } from '../../executor/src/testing/receipt-pictures.ts';
import { layOut } from '../../images/lay-out.ts';
import { imageSpec } from '../../images/specs.ts';
import { bundleProgram } from '../cluster/images.ts';

test("the image's files read receipts without a network, and leave nothing behind", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'reader-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await layOut(await imageSpec('scs-reader'), folder);
  const socketPath = join(folder, 'reader.sock');
  const env = { PATH: process.env['PATH'], HOME: folder, TMPDIR: folder, SCS_SOCKET: socketPath, SCS_MODELS: 'app/models' };
  const user = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const child = spawn('unshare', [...user, '--net', process.execPath, 'app/main.mjs'], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill());
  expect(String(await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]))).toContain('ready');

  const { rows, truth } = aMadeUpReceipt(0, 2);
  for (const file of [pdfOf([rows]), readFileSync(join(import.meta.dirname, '../../executor/src/testing/receipt.heic'))]) {
    const [response] = (await once(request({ socketPath, method: 'POST' }).end(file), 'response')) as [IncomingMessage];
    expect(await json(response)).toMatchObject({ total: { value: truth.total } });
  }
  expect(readdirSync(folder)).toEqual(['app', 'reader.sock']);
});

test("the executor's program has nothing of the reader", async () =>
  expect(String(await bundleProgram(await imageSpec('scs-executor'))).match(/onnxruntime|libvips|libheif|pdfium/)).toBeNull());
