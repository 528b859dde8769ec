/**
 * Builds the library of packages/client as the files of an npm package (docs/guides/library.md).
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { bundleModule } from './bundle.ts';
import { OLDEST_NODE } from './oldest-node.ts';

const DECLARATIONS = `
/** Reads the group's catalogue and policy, so that a wrong option shows here. */
export declare function connect(options?: ConnectOptions): Promise<Client>;

export type ScsError = CodedError;
export declare const ScsError: abstract new (code: string, message: string) => ScsError;
`;

const API = join(import.meta.dirname, '../../packages/client/src/api');
const ESTIMATES = join(import.meta.dirname, '../../packages/statistics/src/estimates.ts');
const HEADING_AND_IMPORTS = /^\/\*\*.*\*\/\n(import type \{[^}]*\} from '[^']+';\n)*/;

/** Concatenates the library's type files, which hold only types and import only each other. */
const libraryTypes = (): string =>
  [ESTIMATES, ...readdirSync(API).map((name) => join(API, name))]
    .toSorted()
    .map((file) => readFileSync(file, 'utf8').replace(HEADING_AND_IMPORTS, ''))
    .join('');

/** The fields of a package.json beside the library's files. */
export const libraryManifest = {
  name: 'kubectl-symphony',
  version: manifest.version,
  license: manifest.license,
  exports: { '.': { types: './index.d.mts', default: './index.mjs' } },
  engines: { node: `>=${OLDEST_NODE}` },
};

/**
 * Returns the library's code and types by file name. The library has no package that the plugin
 * lacks, so the plugin's licence files cover it.
 */
export const libraryFiles = async (): Promise<Readonly<Record<string, string>>> => ({
  'index.mjs': await bundleModule('packages/client/src/index.ts'),
  'index.d.mts': libraryTypes() + DECLARATIONS,
});

/** Writes a folder that `npm install` takes, and returns it. */
export const buildLibrary = async (folder: string): Promise<string> => {
  const files = { ...(await libraryFiles()), 'package.json': `${JSON.stringify(libraryManifest, null, 2)}\n` };
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
};
