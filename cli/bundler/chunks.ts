/**
 * Packs the chunks of a split bundle into one file, which compiles a chunk when it is first imported
 * (docs/design/tooling.md, "The plugin's bundle"). Each lies compressed in a comment, because Node passes over those
 * fastest. The file has four parts:
 *
 *   scsCache   keeps V8's compiled code between runs (code-cache.ts)
 *   scsBytes   a function for each embedded file, which returns its bytes
 *   scsChunks  a function for each chunk, which returns its digest and compressed code
 *   scsLoad    the chunks' `require`
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { constants, zstdCompressSync } from 'node:zlib';
import { transform, type Metafile, type OutputFile } from 'esbuild';
import { inComment, LONG_BASE64 } from './late-loading.ts';
import { OLDEST_NODE } from './oldest-node.ts';

/** The name of the chunk with which the program starts. */
export const FIRST_CHUNK = 'main';

/**
 * The code that unpacks and runs a chunk at its first import. Chunks import each other without
 * cycles, so a chunk is complete before another one gets it.
 */
const LOADER = `
const scsLoaded = new Map();
const scsLoad = (name) => {
  if (!Object.hasOwn(scsChunks, name)) return require(name);
  if (!scsLoaded.has(name)) {
    const [digest, packed] = scsChunks[name]();
    const code = require('node:zlib').zstdDecompressSync(packed).toString();
    const chunk = { exports: {} };
    scsCache.evaluate(code, name, digest)(chunk, scsLoad, scsBytes);
    scsLoaded.set(name, chunk.exports);
  }
  return scsLoaded.get(name);
};
scsLoad.evaluate = scsCache.evaluate;
scsLoad('./${FIRST_CHUNK}.js');
`;

/** Converts a chunk to CommonJS, which can be run from memory, and in a single executable. */
const commonJsOf = async ({ text }: OutputFile, wrapsCommonJs: boolean): Promise<string> => {
  const { code } = await transform(text.replace(/^#!.*\n/, ''), {
    format: 'cjs',
    target: `node${OLDEST_NODE}`,
    supported: { 'dynamic-import': false },
    minifyWhitespace: true,
    logOverride: { 'empty-import-meta': 'error' },
  });
  // The bundler gives the chunk of a CommonJS package a default export and no named ones.
  return `'use strict';${code}${wrapsCommonJs ? 'module.exports=module.exports.default;' : ''}`;
};

/** Returns code-cache.ts as a script that defines `scsCache`. */
const codeCache = async (): Promise<string> => {
  const source = readFileSync(join(import.meta.dirname, 'code-cache.ts'));
  const { code } = await transform(source, {
    loader: 'ts',
    format: 'iife',
    globalName: 'scsCache',
    minifyWhitespace: true,
  });
  return code;
};

const compressed = (code: string): string =>
  zstdCompressSync(code, { params: { [constants.ZSTD_c_compressionLevel]: 9 } }).toString('base64');

/**
 * Appends the files that `code` embeds to `embeddedFiles`, and returns code that reads them from
 * `scsBytes`. They are compressed already, and their chunk often needs only one of them.
 */
const extractEmbeddedFiles = (code: string, embeddedFiles: string[]): string =>
  code.replaceAll(LONG_BASE64, (_, base64: string) => {
    embeddedFiles.push(base64);
    return `scsBytes[${embeddedFiles.length - 1}]()`;
  });

/** Returns the source of one property of `scsChunks`. */
const chunkEntry = (name: string, code: string): string => {
  const wrapped = `(function(module,require,scsBytes){${code}\n})`;
  return `"./${name}":()=>["${hash('sha256', wrapped)}",${inComment(compressed(wrapped))}]`;
};

/**
 * Returns one script with all chunks and their loader. The script needs Zstandard, and `require`
 * for Node's own modules.
 */
export const packChunks = async (files: readonly OutputFile[], { inputs, outputs }: Metafile): Promise<string> => {
  const commonJsChunks = Object.entries(outputs)
    .filter(([, { entryPoint = '' }]) => inputs[entryPoint]?.format === 'cjs')
    .map(([path]) => basename(path));
  const chunks = await Promise.all(
    files.map(async (file) => ({
      name: basename(file.path),
      code: await commonJsOf(file, commonJsChunks.includes(basename(file.path))),
    })),
  );
  const embeddedFiles: string[] = [];
  const chunkEntries = chunks.map(({ name, code }) => chunkEntry(name, extractEmbeddedFiles(code, embeddedFiles)));
  const fileEntries = embeddedFiles.map((base64) => `()=>${inComment(base64)}`);
  return `${await codeCache()}
const scsBytes = [${fileEntries.join(',\n')}];
const scsChunks = {${chunkEntries.join(',\n')}};${LOADER}`;
};
