import type { ImageSpec } from './build-image.ts';

/** The files that native libraries need next to the bundle. Spread them into an `ImageSpec`. */
type Parts = Pick<ImageSpec, 'packages' | 'files' | 'environment'>;

/** The plugin does not bundle this package, which chooses the platform's library. */
export const DUCKDB_LOADER = '@duckdb/node-bindings';

/** Only DuckDB's native library is copied, because `@duckdb/node-api` is bundled. */
export const duckdbParts: Parts = { packages: [`@duckdb/node-bindings-linux-${process.arch}`] };

/**
 * The libraries that decode and read pictures. The LGPL requires libvips and libheif to remain
 * replaceable files.
 */
export const readerParts: Parts = {
  packages: [
    { name: 'onnxruntime-node', only: new RegExp(`^(dist/.*\\.js$|bin/napi-v6/linux/${process.arch}/)`) },
    { name: 'onnxruntime-common', only: /^dist\/cjs\/.*\.js(on)?$/ },
    { name: '@hyzyla/pdfium', only: /^((LICENSE|THIRD_PARTY_NOTICES)\.md|dist\/(index\.esm\.js|pdfium\.wasm))$/ },
    { name: 'libheif-js', only: /^libheif-wasm\/(LICENSE|libheif-bundle\.js)$/ },
    'sharp',
    'detect-libc',
    'semver',
    '@img/colour',
    `@img/sharp-linux-${process.arch}`,
    `@img/sharp-libvips-linux-${process.arch}`,
  ],
};

const moveArchitecture = process.arch === 'arm64' ? 'aarch64' : 'x86_64';
const moveLibrary = (name: string): { path: string; source: string } => ({
  path: `/app/library/${name}.${moveArchitecture}.so`,
  source: `node_modules/@initia/builder.js/library/${name}.${moveArchitecture}.so`,
});

/**
 * The Move VM and compiler, which Node calls through koffi. Because of their licence, they serve
 * only development and tests.
 */
export const moveParts: Parts = {
  packages: [
    { name: 'koffi', only: /^(index\.c?js|src\/koffi\/.*\.c?js)$/ },
    { name: `@koromix/koffi-linux-${process.arch}`, only: /^(index\.js|linux_\w+\/koffi\.node)$/ },
  ],
  files: [moveLibrary('libmovevm'), moveLibrary('libcompiler')],
  environment: { SCS_MOVE_LIBRARY_DIR: '/app/library' },
};
