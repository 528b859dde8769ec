/**
 * Keeps unused dependencies out of a bundle. Load time matters, because the plugin starts for every
 * command and a slice's programs start for every task.
 *
 * Two conventions in the sources help. `import * as z` lets the bundler drop the unused parts of
 * zod. Outside the plugin our own modules avoid `import()`, which makes a bundle without chunks
 * keep every export of their dependencies.
 */
import type { Plugin } from 'esbuild';

/** The Aptos SDK needs these hashes only for keyless accounts, and loading them is slow. */
const POSEIDON = Array.from({ length: 16 }, (_, i) => `poseidon${i + 1}`)
  .map((name) => `export const ${name} = (...inputs) => require('./${name}.js').${name}(...inputs);`)
  .join('\n');

/** The SDK's own HTTP client is slow to load, and only a request to the chain needs it. */
const APTOS_CLIENT = "export default (...request) => require('./index.node.js').default(...request);";

export const leanBundle: Plugin = {
  name: 'lean',
  setup: (build) => {
    // gRPC loads this only for its channelz and ORCA services, which we don't use.
    build.onResolve({ filter: /^@grpc\/proto-loader$/ }, () => ({ external: true }));
    build.onLoad({ filter: /\/poseidon-lite\/index\.js$/ }, () => ({ contents: POSEIDON }));
    build.onLoad({ filter: /\/aptos-client\/dist\/node\/index\.node\.mjs$/ }, () => ({ contents: APTOS_CLIENT }));
    build.onLoad({ filter: /\/zod\/v4\/locales\/index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js';",
    }));
  },
};
