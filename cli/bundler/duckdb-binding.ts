/** Makes a bundle look for DuckDB's native library when it first needs it (src/shell/duckdb.ts). */
import type { Plugin } from 'esbuild';

export const foundDuckDb: Plugin = {
  name: 'DuckDB',
  setup: (bundle) => {
    bundle.onResolve({ filter: /^@duckdb\/node-bindings$/ }, ({ path }) => ({ path, namespace: 'duckdb' }));
    bundle.onLoad({ filter: /./, namespace: 'duckdb' }, () => ({
      contents: "import { loadDuckDb } from '../src/shell/duckdb.ts'; module.exports = loadDuckDb();",
      resolveDir: import.meta.dirname,
    }));
  },
};
