/** Starts the thread of an engine. The plugin's bundler replaces this module, by its name. */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

export const ENGINE_MAIN = join(import.meta.dirname, 'engine/main.ts');

export const startEngineThread = (): Promise<Worker> => Promise.resolve(new Worker(ENGINE_MAIN, { execArgv: [] }));
