/** The third-party components that we ship, for licence notices and the bill of materials. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';
import { legalFileNames, licenceProblem } from './licences.ts';

export interface Component {
  readonly name: string;
  readonly version: string;
  /** The package URL, such as `pkg:npm/yaml@2.8.1`. */
  readonly purl: string;
  readonly licence: string | undefined;
  /** The published package's digests in hex, by algorithm. */
  readonly digest: Readonly<Record<string, string>>;
}

/** A package's entry in package-lock.json. */
export interface Pin {
  readonly version: string;
  /** The digest, as ALGORITHM-BASE64. */
  readonly integrity: string;
  readonly license?: string;
}

const repository = join(import.meta.dirname, '../..');
const read = (...path: readonly string[]): string => readFileSync(join(repository, ...path), 'utf8');
const locked = (JSON.parse(read('package-lock.json')) as { packages: Readonly<Record<string, Pin>> }).packages;

/** The lock file's entry of a package, which may be for another platform and so not installed. */
export const lockedPin = (name: string): Pin => {
  const pin = locked[`node_modules/${name}`];
  if (pin === undefined) throw new Error(`package-lock.json does not name ${name}.`);
  return pin;
};

export const pinnedComponent = (name: string, { version, integrity, license }: Pin): Component => {
  const [algorithm = '', base64 = ''] = integrity.split('-');
  const digest = { [algorithm]: Buffer.from(base64, 'base64').toString('hex') };
  return { name, version, purl: `pkg:npm/${name.replace('@', '%40')}@${version}`, licence: license, digest };
};

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

const manifestIn = (folder: string): Manifest => JSON.parse(read(folder, 'package.json')) as Manifest;

/**
 * `folder` is the lock file's key. Throws if another version is installed, because that build would
 * not be reproducible.
 */
export const npmComponent = (folder: string): Component => {
  const { name, version } = manifestIn(folder);
  const pin = locked[folder];
  if (pin?.version !== version)
    throw new Error(
      `${folder} has version ${version}, which package-lock.json doesn't name. Remove node_modules, and run make again.`,
    );
  return pinnedComponent(name, pin);
};

/**
 * Matches a path up to its innermost package, such as `cli/node_modules/@scope/name`. It skips the
 * virtual files of esbuild's plugins, whose paths begin with `namespace:`.
 */
const PACKAGE_FOLDER = /^[^:]*node_modules\/(@[^/]+\/)?[^/]+/;

/**
 * The folders of the packages that have code in a bundle. `from` is the bundler's working folder in
 * the repository.
 */
export const bundledPackages = ({ outputs }: Metafile, from = '.'): string[] => {
  const inputs = Object.values(outputs).flatMap((output) => Object.entries(output.inputs));
  const folders = new Set<string>();
  for (const [file, { bytesInOutput }] of inputs) {
    const folder = PACKAGE_FOLDER.exec(join(from, file))?.[0];
    if (bytesInOutput > 0 && folder !== undefined) folders.add(folder);
  }
  return [...folders];
};

const licenceOf = (folder: string): string => {
  const { name, version, license } = manifestIn(folder);
  const problem = licenceProblem(join(repository, folder));
  if (problem !== undefined) throw new Error(`${name} ${version} can't be shipped: ${problem}.`);
  const texts = legalFileNames(join(repository, folder)).map((file) => read(folder, file).trim());
  const licenceName = license ? ` (${license})` : '';
  return [`===== ${name} ${version}${licenceName}`, ...texts].join('\n\n');
};

const thirdPartyLicences = (packages: readonly string[]): string => {
  const distinctSections = [...new Set(packages.toSorted().map(licenceOf))];
  return `${distinctSections.join('\n\n\n')}\n`;
};

/**
 * Returns the project's and the packages' licence files as archive entries, with `prefix` before
 * their names. Throws if a package is not open source.
 */
export const legalFiles = (
  prefix: string,
  packages: readonly string[],
): { path: string; mode: number; bytes: Buffer }[] => {
  const files = [
    { name: 'LICENSE', text: read('LICENSE') },
    { name: 'NOTICE', text: read('NOTICE') },
  ];
  if (packages.length > 0) files.push({ name: 'THIRD_PARTY_LICENSES', text: thirdPartyLicences(packages) });
  return files.map(({ name, text }) => ({ path: prefix + name, mode: 0o644, bytes: Buffer.from(text) }));
};
