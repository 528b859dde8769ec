/**
 * Renders the pages of a PDF with PDFium. Each file gets its own WebAssembly instance, with limits
 * on memory and time.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { runInNewContext } from 'node:vm';
import { PDFiumLibrary } from '@hyzyla/pdfium';
import type { Picture } from './picture.ts';
import { limitPages, limitPixels, Unreadable } from './unreadable.ts';

/** TypeScript declares it only for browsers. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object, imports: object) => { exports: object };
};

const MEMORY_BYTES = 512 * 1024 ** 2;
const STEP_MS = 30_000;
const compiled = new WebAssembly.Module(
  readFileSync(createRequire(import.meta.url).resolve('@hyzyla/pdfium/pdfium.wasm')),
);
const tooHeavy = (): Unreadable =>
  new Unreadable('size', 'The PDF takes too much memory or time to draw. Send a picture of the receipt.');

const freshLibrary = (): Promise<PDFiumLibrary> =>
  PDFiumLibrary.init({
    instantiateWasm: (imports: { env: { emscripten_resize_heap: (bytes: number) => boolean } }, done) => {
      const grow = (bytes: number): boolean => {
        if (bytes >>> 0 > MEMORY_BYTES) throw tooHeavy();
        return imports.env.emscripten_resize_heap(bytes);
      };
      const instance = new WebAssembly.Instance(compiled, {
        ...imports,
        env: { ...imports.env, emscripten_resize_heap: grow },
      });
      done(instance);
      return instance.exports;
    },
  });

/** PDFium does all its work before it returns a promise, so a script timeout can interrupt it. */
const withScriptTimeout = async <T>(step: () => T | Promise<T>): Promise<T> => {
  try {
    return await (runInNewContext('step()', { step }, { timeout: STEP_MS }) as T | Promise<T>);
  } catch (error) {
    if (/password/i.test(String(error))) throw new Unreadable('locked', 'The PDF has a password. Save it without one.');
    throw String(error).includes('timed out') ? tooHeavy() : error;
  }
};

/** Renders each page with about this many pixels. Throws Unreadable, or PDFium's error. */
export const pdfPages = async function* (file: Buffer, pixels: number): AsyncGenerator<Picture, void> {
  // Refuse oversized embedded images before PDFium decodes them.
  for (const [, one, other] of file
    .toString('latin1')
    .matchAll(/\/(?:Width|Height) (\d{1,9})\b[^>]{0,200}?\/(?:Width|Height) (\d{1,9})\b/g))
    limitPixels(Number(one), Number(other));
  const library = await freshLibrary();
  const document = await withScriptTimeout(() => library.loadDocument(file));
  const count = await withScriptTimeout(() => document.getPageCount());
  limitPages(count);
  for (let index = 0; index < count; index++) {
    const { width, height, data } = await withScriptTimeout(() => {
      const page = document.getPage(index);
      const { originalWidth, originalHeight } = page.getOriginalSize();
      return page.render({ scale: Math.sqrt(pixels / (originalWidth * originalHeight)), colorSpace: 'Gray' });
    });
    yield { width, height, grey: data };
  }
};
