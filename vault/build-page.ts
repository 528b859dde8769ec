/** Builds the subjects' page from vault/page, for the Vault's image and for tests in a browser. */
import { basename, join } from 'node:path';
import { build } from 'esbuild';

export const buildPage = async () => {
  const { outputFiles, metafile } = await build({
    absWorkingDir: join(import.meta.dirname, 'page'),
    entryPoints: ['main.tsx', 'static/*'],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: 'build',
    write: false,
    metafile: true,
    bundle: true,
    minify: true,
    format: 'esm',
    logLevel: 'error',
  });
  return { files: outputFiles.map(({ path, text }) => ({ name: basename(path), text })), metafile };
};
