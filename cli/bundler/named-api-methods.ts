/**
 * The Kubernetes client has a megabyte of generated methods in the classes that we use, and a
 * bundler drops no method. This drops those that our sources never name.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'esbuild';

const GENERATED_API_FILES = /\/client-node\/dist\/gen\/(apis\/CoreV1Api|types\/(Observable|ObjectParam)API)\.js$/;

/** Matches a whole method of the generated Kubernetes client, and captures its name. */
const API_METHOD =
  /^ {4}(?:async )?((?:connect|create|delete|list|patch|read|replace)[A-Z]\w*?)(?:WithHttpInfo)?\(.*\n(?: {8}.*\n)* {4}\}\n/gm;

/** Returns every word of our sources. A method and its variant `WithHttpInfo` count as one. */
const wordsOfSources = (): ReadonlySet<string> => {
  const sources = globSync('../../{cli,packages/*}/src/**/*.ts', { cwd: import.meta.dirname });
  return new Set(
    sources.flatMap((file) =>
      readFileSync(join(import.meta.dirname, file), 'utf8')
        .replaceAll('WithHttpInfo', '')
        .split(/\W+/),
    ),
  );
};

export const namedApiMethods: Plugin = {
  name: 'named API methods',
  setup: (bundle) => {
    const words = wordsOfSources();
    bundle.onLoad({ filter: GENERATED_API_FILES }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll(API_METHOD, (method, name: string) =>
        words.has(name) ? method : '',
      ),
    }));
  },
};
