/**
 * Decodes a file into greyscale pages. Its first bytes determine the format, and limits are checked
 * before anything is decoded.
 */
import sharp, { type Sharp } from 'sharp';
import { READING_LIMITS, type ReadReceipt } from '@scs/protocol/task';
import { heicPicture } from './heic.ts';
import type { Picture } from './picture.ts';
import { limitPages, limitPixels, Unreadable } from './unreadable.ts';

type Format = ReadReceipt['format'];
/** The limit is on a page's area, so that a long receipt keeps its width. */
const PAGE_PIXELS = 8_000_000;
const MAGIC_BYTES: readonly (readonly [Format, (start: string) => boolean])[] = [
  ['jpeg', (start) => start.startsWith('\xff\xd8\xff')],
  ['png', (start) => start.startsWith('\x89PNG')],
  ['webp', (start) => /^RIFF.{4}WEBP/s.test(start)],
  ['tiff', (start) => ['II*\0', 'MM\0*', 'II+\0', 'MM\0+'].includes(start.slice(0, 4))],
  ['heic', (start) => /^.{4}ftyp(.{4}){0,8}he[iv][cxms]/s.test(start)],
  ['pdf', (start) => start.includes('%PDF-')],
];

// By default, libvips also reads SVG and other formats, and caches images. Turn both off.
sharp.block({ operation: ['VipsForeignLoad'] });
sharp.unblock({ operation: ['Jpeg', 'Png', 'Webp', 'Tiff'].map((format) => `VipsForeignLoad${format}Buffer`) });
sharp.cache(false);
sharp.concurrency(1);

/** Throws Unreadable. */
export const formatOf = (file: Buffer): Format => {
  if (file.length > READING_LIMITS.bytes)
    throw new Unreadable('size', `The file is larger than ${READING_LIMITS.bytes / 1024 ** 2} MiB. Make it smaller.`);
  const [format] = MAGIC_BYTES.find(([, fits]) => fits(file.toString('latin1', 0, 1024))) ?? [];
  if (format) return format;
  throw new Unreadable(
    'format',
    file.length === 0 ? 'The file is empty.' : 'The file is no JPEG, PNG, WebP, TIFF, HEIC or PDF. Save it as one.',
  );
};

const greyOf = async (image: Sharp): Promise<Picture> => {
  const { width, height } = (await image.metadata()).autoOrient;
  limitPixels(width, height);
  const { data, info } = await image
    .autoOrient()
    .flatten({ background: 'white' })
    .resize({ width: Math.ceil(width * Math.min(1, Math.sqrt(PAGE_PIXELS / (width * height)))) })
    .greyscale()
    .raw()
    .toBuffer({ resolveWithObject: true });
  return { width: info.width, height: info.height, grey: data };
};

const decoded = async function* (file: Buffer, format: Format): AsyncGenerator<Picture, void> {
  if (format === 'pdf') yield* (await import('./pdf.ts')).pdfPages(file, PAGE_PIXELS / 2);
  else if (format === 'heic') {
    const { width, height, grey } = await heicPicture(file);
    yield greyOf(sharp(grey, { raw: { width, height, channels: 1 } }));
  } else {
    // Many cameras write files that cause decoder warnings, so only errors count.
    const open = (page: number): Sharp => sharp(file, { page, failOn: 'error', limitInputPixels: false });
    const count = format === 'tiff' ? ((await open(0).metadata()).pages ?? 1) : 1;
    limitPages(count);
    for (let page = 0; page < count; page++) yield greyOf(open(page));
  }
};

/** Yields the pages one at a time, and always at least one. Throws Unreadable. */
export const pagesOf = async function* (file: Buffer): AsyncGenerator<Picture, void> {
  const format = formatOf(file);
  const damaged = new Unreadable(
    'damaged',
    `The ${format.toUpperCase()} file is cut short or damaged. Save or send it again.`,
  );
  let count = 0;
  try {
    for await (const page of decoded(file, format)) {
      if (page.grey.length === 0) throw damaged;
      count++;
      yield page;
    }
  } catch (error) {
    throw error instanceof Unreadable ? error : damaged;
  }
  if (count === 0) throw damaged;
};
