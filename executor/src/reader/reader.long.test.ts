/**
 * The real models on made-up receipts, in each format and position; and files that must be refused.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32, deflateSync } from 'node:zlib';
import * as fc from 'fast-check';
import sharp from 'sharp';
import { expect, onTestFinished, test } from 'vitest';
import { READING_LIMITS, ReceiptReading } from '@scs/protocol/task';
import { readerModels } from '../../scripts/fetch-models.ts';
import { aMadeUpReceipt, type Truth } from '../testing/made-up-receipts.ts';
import { pdfOf, pictureOf, rawPdf } from '../testing/receipt-pictures.ts';
import { MODEL_FILES } from './models.ts';
import { pagesOf } from './pages.ts';
import { openReader } from './reader.ts';
import { Unreadable } from './unreadable.ts';

const reader = await openReader(await readerModels());
const read = async (bytes: Uint8Array) => ReceiptReading.parse(await reader.read(bytes));
const fieldsOf = ({ merchant, date, total, items }: Truth) => ({
  merchant: { value: merchant },
  date: { value: date },
  total: { value: total },
  items,
});
const { rows, truth } = aMadeUpReceipt(0, 2);
const jpeg = await pictureOf(rows);
/** The same picture after `heif-enc -q 25`. */
const heic = readFileSync(join(import.meta.dirname, '../testing/receipt.heic'));
const blank = (width: number, height: number) => sharp({ create: { width, height, channels: 3, background: 'white' } });
const tiffOf = (pages: number) =>
  sharp({ create: { width: 8, height: 8 * pages, pageHeight: 8, channels: 3, background: 'white' } })
    .tiff()
    .toBuffer();

test.each<[string, string, () => Buffer | Promise<Buffer>]>([
  ['jpeg', 'photographed', () => pictureOf(rows, 0, true)],
  ['png', 'upside down', () => sharp(jpeg).rotate(180).png().toBuffer()],
  ['webp', 'on its side', () => sharp(jpeg).rotate(90).webp().toBuffer()],
  ['tiff', 'askew', () => sharp(jpeg).rotate(235).tiff().toBuffer()],
  ['heic', 'upright', () => heic],
  ['pdf', 'on two pages', () => pdfOf([rows.slice(0, 5), rows.slice(5)])],
])('a receipt as %s, %s', async (format, _, make) =>
  expect(await read(await make())).toMatchObject({ format, ...fieldsOf(truth) }),
);

test('a long receipt loses no item where tiles meet', async () => {
  const long = aMadeUpReceipt(30, 60);
  expect(await read(await pictureOf(long.rows))).toMatchObject(fieldsOf(long.truth));
});

test('a reading is the same after other files, and what has no text is no receipt', async () => {
  const first = await read(jpeg);
  expect(await read(await tiffOf(2))).toMatchObject({ kind: 'no_receipt', pages: 2, text: '' });
  expect(await read(await blank(1, 1).png().toBuffer())).toMatchObject({ kind: 'no_receipt' });
  expect(await read(jpeg)).toEqual(first);
});

const hugePng = async (): Promise<Buffer> => {
  const png = await blank(8, 8).png().toBuffer();
  for (const at of [16, 20]) png.writeUInt32BE(30_000, at);
  png.writeUInt32BE(crc32(png.subarray(12, 29)), 29);
  return png;
};
const hugeHeic = (): Buffer => {
  const copy = Buffer.from(heic);
  for (const { index } of heic.toString('latin1').matchAll(/ispe/g))
    for (const at of [8, 12]) copy.writeUInt32BE(9000, index + at);
  return copy;
};
const page = { content: '', height: 100 };
const password = `/Encrypt<</Filter/Standard/V 1/R 2/P -4/O(${'o'.repeat(32)})/U(${'u'.repeat(32)})>>/ID[(a)(a)]`;
const swelling = () => deflateSync(Buffer.alloc(300 * 1024 ** 2), { level: 1 }).toString('latin1');
test.each<[string, string, () => Buffer | Promise<Buffer>]>([
  ['format', 'is empty', () => Buffer.alloc(0)],
  ['format', 'no JPEG', () => Buffer.from('<svg width="9" height="9"/>')],
  ['size', '32 MiB', () => Buffer.alloc(READING_LIMITS.bytes + 1)],
  ['size', '30000 by 30000', hugePng],
  ['size', '9000 by 9000', hugeHeic],
  ['size', '20000 by 20000', () => rawPdf([{ ...page, filter: '/Subtype/Image/Width 20000/Height 20000' }])],
  ['size', '21 pages', () => rawPdf(Array.from({ length: 21 }, () => page))],
  ['size', '22 pages', () => tiffOf(22)],
  ['size', 'too much memory', () => rawPdf([{ ...page, content: swelling(), filter: '/Filter/FlateDecode' }])],
  ['locked', 'password', () => rawPdf([page], 'Courier', password)],
  ['damaged', 'JPEG file is cut short', () => jpeg.subarray(0, jpeg.length / 2)],
  ['damaged', 'HEIC file is cut short', () => heic.subarray(0, heic.length / 2)],
  ['damaged', 'PDF file is cut short', () => rawPdf([])],
])('refused for %s: %s', async (cause, words, make) =>
  expect(await read(await make())).toEqual({ kind: 'unreadable', cause, message: expect.stringContaining(words) }),
);

test('a file with changed bytes gives whole pages or is refused', async () => {
  const files = [
    heic,
    pdfOf([rows]),
    ...(await Promise.all(
      (['jpeg', 'png', 'webp', 'tiff'] as const).map((format) => blank(9, 9).toFormat(format).toBuffer()),
    )),
  ];
  for (const file of files)
    for (const [at, byte] of await fc.sample(fc.noBias(fc.tuple(fc.nat(Math.min(600, file.length - 1)), fc.nat(255))), {
      seed: 1,
      numRuns: 8,
    }))
      try {
        for await (const { width, height, grey } of pagesOf(Buffer.from(file.with(at, byte))))
          expect(grey.length).toBe(width * height);
      } catch (error) {
        if (!(error instanceof Unreadable)) throw error;
      }
});

test('other weights than the pinned ones are refused', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'models-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, MODEL_FILES.detection.name), 'other');
  await expect(openReader(folder)).rejects.toThrow(MODEL_FILES.detection.sha256);
});
