/**
 * A ConfigMap holds 1 MiB, and the proof of a task over many Vaults can be larger
 * (docs/design/lifecycle.md, "Tasks over many Vaults"). So the masters cut the proof's large files into pages, each
 * compressed in its own ConfigMap. `pages.json` in the result's ConfigMap counts them. Pages need no digests, because
 * the task's certified head covers each file.
 */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import * as z from 'zod';
import { concat, decodeCanonical } from '@scs/protocol/core';

export const PAGE_INDEX = 'pages.json';
export const pagedFiles = ['envelope.leaf', 'evidence.json', 'parts.json'] as const;
export type PagedFile = (typeof pagedFiles)[number];
/** The files are text, so a compressed page is always smaller than this. */
const PAGE_BYTES = 1024 * 1024;
/** Allows 128 MiB per file, enough for 1,024 Vaults at their limit of 128 KiB of evidence each. */
const MAX_PAGES = 128;
const PageIndex = z.partialRecord(z.enum(pagedFiles), z.int().min(1).max(MAX_PAGES));

export interface Page {
  readonly file: PagedFile;
  readonly number: number;
}
export const pageKey = ({ file, number }: Page): string => `${file}.${number}.br`;
/** The admission policy lets masters write only ConfigMaps whose names end like this. */
export const pageName = (uid: string, { file, number }: Page): string =>
  `${uid}-${file.split('.')[0]}-${number}-result`;

/** Lists the pages that an index counts. Throws RangeError, SyntaxError or ZodError. */
export const pagesIn = (index: Uint8Array): readonly Page[] => {
  const counts = PageIndex.parse(decodeCanonical(index));
  return pagedFiles.flatMap((file) => Array.from({ length: counts[file] ?? 0 }, (_, number) => ({ file, number })));
};

const QUICKLY = { params: { [constants.BROTLI_PARAM_QUALITY]: 4 } };
export const cutIntoPages = (bytes: Uint8Array): readonly Uint8Array[] =>
  Array.from({ length: Math.ceil(bytes.length / PAGE_BYTES) }, (_, i) =>
    brotliCompressSync(bytes.subarray(i * PAGE_BYTES, (i + 1) * PAGE_BYTES), QUICKLY),
  );
/** Throws if a page is damaged, or holds more than a page may. */
export const joinPages = (pages: readonly Uint8Array[]): Uint8Array =>
  concat(...pages.map((page) => brotliDecompressSync(page, { maxOutputLength: PAGE_BYTES })));
