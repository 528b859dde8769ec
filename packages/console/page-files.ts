/**
 * Builds the console's page from packages/console/page. In the bundled plugin, the built files
 * replace this module.
 */
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, type Metafile, type Plugin } from 'esbuild';

/** Captures the text of `[text](target)`. */
const LINK = /\[([^\]]+)\]\([^)]+\)/g;

/** The sections of docs/troubleshooting.md, by reason. The page can't follow their links, so it gets no targets. */
const runbooks = (): string => {
  const text = readFileSync(join(import.meta.dirname, '../../docs/troubleshooting.md'), 'utf8');
  const sections = text.replace(LINK, '$1').split(/^#+ /m);
  return JSON.stringify(sections.map((section) => /^(\w+)\n(.+)/s.exec(section.trim())?.slice(1)).filter(Boolean));
};

const OWNERS_PAGE = ['owner/owner.html', 'owner/owner.tsx', 'owner/owner.css'];

const bundlePage = () =>
  build({
    absWorkingDir: join(import.meta.dirname, 'page'),
    entryPoints: ['index.html', 'icon.svg', 'main.tsx', 'style.css', ...OWNERS_PAGE],
    entryNames: '[name]',
    loader: { '.html': 'copy', '.svg': 'copy' },
    outdir: 'build',
    write: false,
    metafile: true,
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    logLevel: 'error',
  });

/** Returns the page's input files, with paths relative to packages/console/page. */
export const pageInputs = async (): Promise<Metafile> => (await bundlePage()).metafile;

/** Returns each file's name and its gzipped content in base64. */
export const pageFiles = async (): Promise<(readonly [string, string])[]> => {
  const { outputFiles } = await bundlePage();
  const files = [...outputFiles, { path: 'runbooks.json', text: runbooks() }];
  return files.map(({ path, text }) => [basename(path), gzipSync(text, { level: 9 }).toString('base64')]);
};

export const builtPage: Plugin = {
  name: 'page',
  setup: (bundle) =>
    bundle.onLoad({ filter: /\/console\/page-files\.ts$/ }, async () => ({
      contents: `export const pageFiles = async () => ${JSON.stringify(await pageFiles())};`,
    })),
};
