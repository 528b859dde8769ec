/**
 * Embeds the engine of `serve`. A single executable has no second file to start a thread from, so
 * the plugin carries the engine as a bundle of its own.
 */
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { build, type Plugin } from 'esbuild';
import { ENGINE_MAIN } from '@scs/pg-server/engine-thread';
import { embeddedPostgres } from '../../packages/planner/postgres-files.ts';
import { leanBundle } from './lean-bundle.ts';
import { OLDEST_NODE } from './oldest-node.ts';

/**
 * Makes the thread take PostgreSQL's files from `workerData`. The kubectl plugin embeds these files
 * already, so the engine's bundle needs no second copy.
 */
const handedFiles: Plugin = {
  name: 'handed files',
  setup: (bundle) =>
    bundle.onLoad({ filter: /\/planner\/postgres-files\.ts$/ }, () => ({
      contents: `import { workerData } from 'node:worker_threads';
        export const postgresFile = async (name) => { const file = workerData[name]; delete workerData[name]; return file; };`,
    })),
};

/** Returns the source of a module that carries the engine, and replaces start-engine-thread.ts. */
const embeddingModule = async (): Promise<string> => {
  const { outputFiles } = await build({
    absWorkingDir: join(import.meta.dirname, '../..'),
    entryPoints: [ENGINE_MAIN],
    write: false,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: `node${OLDEST_NODE}`,
    minifyWhitespace: true,
    logLevel: 'error',
    legalComments: 'none',
    plugins: [handedFiles, embeddedPostgres, leanBundle],
  });
  return `import { Worker } from 'node:worker_threads';
    import zlib from 'node:zlib';
    import { postgresFile } from '../../packages/planner/postgres-files.ts';
    export const startEngineThread = async () => {
      const code = zlib.zstdDecompressSync(Buffer.from('${zstdCompressSync(outputFiles[0]!.contents).toString('base64')}', 'base64'));
      const workerData = {};
      for (const name of ['parser', 'server', 'shared', 'dataFolder']) workerData[name] = await postgresFile(name);
      const transferList = Object.values(workerData).map((file) => file.buffer);
      return new Worker(code.toString(), { eval: true, workerData, transferList, execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 6 } });
    };`;
};

export const embeddedEngine: Plugin = {
  name: 'engine',
  setup: (bundle) =>
    bundle.onLoad({ filter: /\/start-engine-thread\.ts$/ }, async () => ({
      contents: await embeddingModule(),
      resolveDir: import.meta.dirname,
    })),
};
