/** The third-party components that we ship, for licence notices and the bill of materials. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';
import { legalFileNames, licenceProblem } from './licences.ts';

export interface Component {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly licence: string | undefined;
  /** The published package's digests in hex, by algorithm. */
  readonly digest: Readonly<Record<string, string>>;
}
export interface Pin {
  readonly version: string;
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
  const [algorithm = '', sum = ''] = integrity.split('-');
  const digest = { [algorithm]: Buffer.from(sum, 'base64').toString('hex') };
  return { name, version, purl: `pkg:npm/${name.replace('@', '%40')}@${version}`, licence: license, digest };
};

const manifestIn = (folder: string) =>
  JSON.parse(read(folder, 'package.json')) as { name: string; version: string; license?: string };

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
 * The folders of the packages that have code in a bundle. `from` is the bundler's working folder in
 * the repository.
 */
export const bundledPackages = ({ outputs }: Metafile, from = '.'): string[] => {
  const files = Object.values(outputs).flatMap(({ inputs }) =>
    Object.entries(inputs).filter(([, input]) => input.bytesInOutput > 0),
  );
  return [
    ...new Set(files.flatMap(([file]) => /^[^:]*node_modules\/(@[^/]+\/)?[^/]+/.exec(join(from, file))?.[0] ?? [])),
  ];
};

const licenceOf = (folder: string): string => {
  const { name, version, license } = manifestIn(folder);
  const problem = licenceProblem(join(repository, folder));
  if (problem !== undefined) throw new Error(`${name} ${version} can't be shipped: ${problem}.`);
  const texts = legalFileNames(join(repository, folder)).map((file) => read(folder, file).trim());
  return [`===== ${name} ${version}${license ? ` (${license})` : ''}`, ...texts].join('\n\n');
};

/**
 * Returns the project's and the packages' licence files as archive entries, with `prefix` before
 * their names. Throws if a package is not open source.
 */
export const legalFiles = (
  prefix: string,
  packages: readonly string[],
): { path: string; mode: number; bytes: Buffer }[] =>
  Object.entries({
    LICENSE: read('LICENSE'),
    NOTICE: read('NOTICE'),
    ...(packages.length > 0 && {
      THIRD_PARTY_LICENSES: `${[...new Set(packages.toSorted().map(licenceOf))].join('\n\n\n')}\n`,
    }),
  }).map(([name, text]) => ({ path: prefix + name, mode: 0o644, bytes: Buffer.from(text) }));
