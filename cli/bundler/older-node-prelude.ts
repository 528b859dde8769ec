/**
 * Lets the bundles run on Node 20 and 22, and costs Node 24 only a comment to skip
 * (docs/design/clients.md, "Reaching the cluster").
 */
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, type Metafile } from 'esbuild';

/** The first version with `process.getBuiltinModule`, `crypto.hash` and `zlib.crc32`. */
export const OLDEST_NODE = '20.16';

/** `code` must run before the rest of a bundle or of a thread, and needs `require`. */
export const olderNodePrelude = async (): Promise<{ code: string; output: Metafile['outputs'][string] }> => {
  const { outputFiles, metafile } = await build({
    absWorkingDir: join(import.meta.dirname, '../..'),
    entryPoints: ['cli/bundler/older-node.cjs'],
    bundle: true,
    platform: 'node',
    target: `node${OLDEST_NODE}`,
    minify: true,
    legalComments: 'none',
    write: false,
    metafile: true,
  });
  const packed = gzipSync(outputFiles[0]!.contents, { level: 9 }).toString('base64');
  return {
    code: `if (!require('node:zlib').zstdDecompressSync || !globalThis.DisposableStack)
  new Function('require', require('node:zlib').gunzipSync(Buffer.from("${packed}", "base64")))(require);
`,
    output: Object.values(metafile.outputs)[0]!,
  };
};
