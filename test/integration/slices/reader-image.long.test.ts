/** The reader's image has all that it needs, and no other image pays for it. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { aMadeUpReceipt } from '../../../executor/src/testing/made-up-receipts.ts';
import { pdfOf } from '../../../executor/src/testing/receipt-pictures.ts';
import { layOut } from '../../../tools/images/lay-out.ts';
import { imageSpec } from '../../../tools/images/specs.ts';
import { buildImage, bundleProgram, type ImageSpec } from '../../../tools/images/oci/build-image.ts';
import { blobFile } from '../../../tools/images/oci/oci.ts';
import { unshareFlags } from '../../../tools/scripts/host/unavailable.ts';

/**
 * Each fills a folder, and says what `unshare` runs there. The first has no /proc, of which ONNX
 * Runtime warns.
 */
const ways = {
  "the image's layers, as the root folder,": async (spec: ImageSpec, folder: string) => {
    const layers = (await buildImage(spec)).blobs.filter(({ mediaType }) => mediaType.endsWith('.tar'));
    for (const { digest } of layers) execFileSync('tar', ['-xf', blobFile(digest), '--no-same-owner', '-C', folder]);
    return [`--root=${folder}`, '/usr/local/bin/node'];
  },
  "the Dockerfile's files": async (spec: ImageSpec, folder: string) => {
    await layOut(spec, folder);
    return [process.execPath];
  },
};

test.each(Object.entries(ways))('%s read receipts without a network, and leave nothing behind', async (_, fill) => {
  const folder = mkdtempSync(join(tmpdir(), 'reader-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const command = await fill(await imageSpec('scs-reader'), folder);
  const files = () => readdirSync(folder, { recursive: true, encoding: 'utf8' }).toSorted();
  const before = files();
  const socketPath = join(folder, 'reader.sock');
  const inside = command.includes(`--root=${folder}`) ? '/' : folder;
  const env = {
    PATH: process.env['PATH'],
    HOME: inside,
    TMPDIR: inside,
    SCS_SOCKET: join(inside, 'reader.sock'),
    SCS_MODELS: 'app/models',
  };
  const child = spawn('unshare', [...unshareFlags('--net'), ...command, 'app/main.mjs'], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill());
  expect(String(await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]))).toContain('ready');

  const { rows, truth } = aMadeUpReceipt(0, 2);
  for (const file of [
    pdfOf([rows]),
    readFileSync(join(import.meta.dirname, '../../../executor/src/testing/receipt.heic')),
  ]) {
    const [response] = (await once(request({ socketPath, method: 'POST' }).end(file), 'response')) as [IncomingMessage];
    expect(await json(response)).toMatchObject({ total: { value: truth.total } });
  }
  expect(files()).toEqual([...before, 'reader.sock'].toSorted());
});

test("the executor's program has nothing of the reader", async () =>
  expect(
    String(await bundleProgram(await imageSpec('scs-executor'))).match(/onnxruntime|libvips|libheif|pdfium/),
  ).toBeNull());
