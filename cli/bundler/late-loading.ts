/**
 * Keeps rarely needed code from slowing every command's start (docs/design/tooling.md, "The plugin's start").
 * Node parses the whole bundle at startup, so this file makes parsing cheaper in two ways:
 *
 * - `latePackages` embeds a package as compressed bytes, which are unpacked at its first use;
 * - `withBytesInComments` moves embedded bytes into comments, which Node skips fastest.
 */
import { hash } from 'node:crypto';
import { zstdCompressSync } from 'node:zlib';
import { build, type BuildOptions, type Metafile, type Plugin } from 'esbuild';

const APTOS_SDK = '@aptos-labs/ts-sdk';
/** These share no module with the rest, and nothing reads their exports while the plugin starts. */
const LATE_PACKAGES = [
  APTOS_SDK,
  '@aws-sdk/client-s3',
  '@electric-sql/pglite',
  '@grpc/grpc-js',
  '@peculiar/x509',
  '@scs/client/release-4-planner',
  '@scs/protocol/release-10-rules',
  'hyparquet',
  'libpg-query',
  'libphonenumber-js/min',
  'pg',
  'pgsql-deparser',
  'socks-proxy-agent',
];

/**
 * Returns the source of a module that unpacks and runs `code` when an export is first read. The
 * exports are a Proxy on the prototype, because the bundler copies a module's own properties at
 * import. `require.evaluate` runs code through the cache of code-cache.ts. It exists only in the
 * kubectl plugin, so the library falls back to `node:vm`.
 */
const unpackedOnUse = (name: string, code: Uint8Array): string => `
  let real;
  const load = () => {
    const packed = Buffer.from('${zstdCompressSync(code).toString('base64')}', 'base64');
    const code = require('node:zlib').zstdDecompressSync(packed);
    const wrapped = '(function(module,exports,require){' + code + '\\n})';
    const evaluate = require.evaluate ?? require('node:vm').runInThisContext;
    const inner = { exports: {} };
    evaluate(wrapped, '${name}', '${hash('sha256', code)}')(inner, inner.exports, require);
    return inner.exports;
  };
  module.exports = Object.create(new Proxy({}, { get: (_, key) => (real ??= load())[key] }));`;

/**
 * Bundles each of LATE_PACKAGES by itself with `options`, and carries it compressed. `outputs`
 * gets the list of each one's files, which the outer bundle's metafile lacks.
 */
export const latePackages = (options: BuildOptions, outputs: Metafile['outputs']): Plugin => ({
  name: 'late packages',
  setup: (bundle) => {
    bundle.onResolve({ filter: new RegExp(`^(${LATE_PACKAGES.join('|')})$`) }, ({ path }) => ({
      path,
      namespace: 'late',
    }));
    bundle.onLoad({ filter: /./, namespace: 'late' }, async ({ path }) => {
      // `leanBundle` trims the ES modules of the SDK, and `require` would pick its other build.
      const contents = path === APTOS_SDK ? `export * from '${path}';` : `module.exports = require('${path}');`;
      const { outputFiles, metafile } = await build({
        ...options,
        stdin: { contents, resolveDir: import.meta.dirname },
        format: 'cjs',
        // Code that runs from V8's cache can't call `import()`.
        supported: { 'dynamic-import': false },
        write: false,
        metafile: true,
      });
      outputs[path] = Object.values(metafile.outputs)[0]!;
      return { contents: unpackedOnUse(path, outputFiles[0]!.contents) };
    });
  },
});

/** Matches `Buffer.from("...", "base64")` with 1,000 characters or more, and captures them. */
export const LONG_BASE64 = /Buffer\.from\(\s*"([A-Za-z0-9+/=]{1000}[^"]*)",\s*"base64"\s*\)/g;

/**
 * Returns an expression for these bytes. They lie in a comment of an empty function. The expression
 * takes that function's source, and cuts off the 7 characters before them and the 2 after them.
 */
export const inComment = (base64: string): string => `Buffer.from(String(()=>{//${base64}\n}).slice(7,-2),"base64")`;

/** Moves each long `Buffer.from('...', 'base64')` into a comment. */
export const withBytesInComments = (code: string): string =>
  code.replaceAll(LONG_BASE64, (_, text: string) => inComment(text));
