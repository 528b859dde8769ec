import { createRequire } from 'node:module';
import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { build as bundle, type Plugin } from 'esbuild';
import { leanBundle } from '../../../cli/bundler/lean-bundle.ts';
import { embeddedPostgres } from '../../../packages/planner/postgres-files.ts';
import { bundledPackages, legalFiles } from '../components.ts';
import { runtimeFiles } from '../system.ts';
import { type Architecture, type Image, storeImage, storeLayer } from './oci.ts';
import { textEntry, type TarEntry } from './tar.ts';

export type { Image } from './oci.ts';

/** An image of the project: a single-file Node program on the shared Node layer. */
export type ImageSpec = {
  /** Such as `scs-vault`. */
  name: string;
  /** Full reference; default `scs.local/<name>:dev`. */
  ref?: string;
  /** The program's entry point (TypeScript or JavaScript), relative to the repository. */
  entry: string;
  /** Bundles a program that has a build of its own. */
  bundle?: () => Promise<{ code: string; packages: string[] }>;
  /**
   * Packages that can't be bundled (native add-ons, or those that load one), copied whole to
   * /app/node_modules.
   */
  packages?: readonly (string | { name: string; only: RegExp })[];
  /** Further patterns that the bundler leaves alone, such as optional imports. */
  external?: readonly string[];
  /** Extra files by their path in the image; `source` is relative to the repository. */
  files?: readonly ({ path: string; source: string } | { path: string; text: string })[];
  /** The folders of the packages whose code is in `files`, for their licences. */
  packagesInFiles?: readonly string[];
  /** Folders that belong to the user 65532, for volumes to be mounted on. */
  folders?: readonly string[];
  /** Names that the bundler replaces by these expressions. */
  define?: Readonly<Record<string, string>>;
  args?: readonly string[];
  environment?: Readonly<Record<string, string>>;
  /**
   * Module substitutions for tests, with paths relative to the repository. A substitute may import
   * the original.
   */
  instead?: Readonly<Record<string, string>>;
};

const repository = resolve(import.meta.dirname, '../../..');
export const userId = 65532;
export const localRef = (name: string): string => `scs.local/${name}:dev`;

/**
 * By default V8 shrinks the young generation of a quiet program to 1 MiB, and each collection then
 * waits for helper threads that a busy node keeps waiting. V8 cuts the size to what the container's
 * memory limit allows.
 */
export const ENTRYPOINT = [
  '/usr/local/bin/node',
  '--min-semi-space-size=16',
  '--no-parallel-scavenge',
  '/app/main.mjs',
];

/**
 * Gives bundled CommonJS `require`, `__filename` and `__dirname`. Only undeclared globals are
 * replaced, so a module keeps its own.
 */
const banner = `import { createRequire as scsCreateRequire } from 'node:module';
import { fileURLToPath as scsFileURLToPath } from 'node:url';
const require = scsCreateRequire(import.meta.url);
const scsBundleFile = scsFileURLToPath(import.meta.url);
const scsBundleFolder = scsFileURLToPath(new URL('.', import.meta.url));`;

const packageName = (item: string | { name: string }): string => (typeof item === 'string' ? item : item.name);

const replacing = (instead: Readonly<Record<string, string>>): Plugin => {
  const substitutes = new Map(
    Object.entries(instead).map(([from, to]) => [join(repository, from), join(repository, to)]),
  );
  for (const file of substitutes.keys()) if (!existsSync(file)) throw new Error(`there is no ${file} to replace`);
  return {
    name: 'instead',
    setup: (build) => {
      build.onResolve({ filter: /^\.{1,2}\// }, ({ path, importer }) => {
        const to = substitutes.get(resolve(dirname(importer), path));
        return to === undefined || to === importer ? undefined : { path: to };
      });
    },
  };
};

/** A program in one file of JavaScript, and the folders of the packages in it. */
export type Bundled = { program: Buffer; packages: string[] };

/**
 * Bundles several programs, and parses the files that they share only once. Each gets the bytes
 * that it would get alone, unless it imports a package that only another one leaves external.
 */
export const bundleTogether = async (
  specs: readonly ImageSpec[],
  { define, instead }: Pick<ImageSpec, 'define' | 'instead'> = {},
): Promise<Bundled[]> => {
  const { outputFiles, metafile } = await bundle({
    absWorkingDir: repository,
    entryPoints: specs.map(({ entry }, i) => ({ in: entry, out: String(i) })),
    outdir: '.',
    write: false,
    metafile: true,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node24',
    legalComments: 'none',
    logLevel: 'silent',
    banner: { js: banner },
    define: { __filename: 'scsBundleFile', __dirname: 'scsBundleFolder', ...define },
    plugins: [...(instead ? [replacing(instead)] : []), embeddedPostgres, leanBundle],
    external: specs.flatMap(({ external = [], packages = [] }) => [
      '*.node',
      ...external,
      ...packages.flatMap((item) => [packageName(item), `${packageName(item)}/*`]),
    ]),
  });
  return specs.map(({ entry }, i) => {
    const name = `${i}.js`;
    const file = outputFiles.find(({ path }) => basename(path) === name);
    const output = metafile.outputs[name];
    if (!file || !output) throw new Error(`nothing came out of bundling ${entry}`);
    return { program: Buffer.from(file.contents), packages: bundledPackages({ ...metafile, outputs: { output } }) };
  });
};

/** Throws with the bundler's messages. */
export const bundleWithPackages = async (spec: ImageSpec): Promise<Bundled> => {
  const customBundle = await spec.bundle?.();
  return customBundle
    ? { program: Buffer.from(customBundle.code), packages: customBundle.packages }
    : (await bundleTogether([spec], spec))[0]!;
};

export const bundleProgram = async (spec: ImageSpec): Promise<Buffer> => (await bundleWithPackages(spec)).program;

/** The folder of an installed package, wherever npm put it. */
const packageFolder = (name: string): string => {
  const searchPaths = createRequire(join(repository, 'package.json')).resolve.paths(name) ?? [];
  const workspaces = ['contracts', 'vault', 'executor', 'operator', 'enclave-sidecar', 'cli', 'test'].map((folder) =>
    join(repository, folder, 'node_modules'),
  );
  const folder = [...workspaces, ...searchPaths]
    .map((root) => join(root, name))
    .find((candidate) => existsSync(join(candidate, 'package.json')));
  if (folder === undefined) throw new Error(`package ${name} is not installed`);
  return realpathSync(folder);
};

const filesUnder = (folder: string, at: string): TarEntry[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((item): TarEntry[] => {
    const source = join(folder, item.name);
    const path = `${at}/${item.name}`;
    if (item.isDirectory()) return filesUnder(source, path);
    if (item.isSymbolicLink()) return [{ path, mode: 0o777, link: readlinkSync(source) }];
    return [{ path, mode: lstatSync(source).mode & 0o111 ? 0o755 : 0o644, file: source }];
  });

/** The files of an installed package, by their paths in an image. */
export const packageEntries = (item: string | { name: string; only: RegExp }): TarEntry[] => {
  const root = `app/node_modules/${packageName(item)}`;
  const entries = filesUnder(packageFolder(packageName(item)), root);
  return typeof item === 'string'
    ? entries
    : entries.filter(({ path }) => path === `${root}/package.json` || item.only.test(path.slice(root.length + 1)));
};

const isBinary = (entry: TarEntry): entry is TarEntry & { file: string } =>
  'file' in entry && /\.(node|so|duckdb_extension)(\.\d+)*$/.test(entry.path);

export const systemFiles = (): TarEntry[] => [
  textEntry('etc/passwd', `root:x:0:0:root:/:/sbin/nologin\nscs:x:${userId}:${userId}:scs:/home/scs:/sbin/nologin\n`),
  textEntry('etc/group', `root:x:0:\nscs:x:${userId}:\n`),
  textEntry('etc/nsswitch.conf', 'passwd: files\ngroup: files\nhosts: files dns\n'),
  { path: 'tmp', mode: 0o1777, folder: true },
  { path: 'home/scs', mode: 0o755, owner: userId, folder: true },
];

export const nodeLayer = async (architecture: Architecture = 'amd64'): Promise<TarEntry[]> => [
  ...systemFiles(),
  ...(await runtimeFiles(architecture)),
];

/**
 * Builds an image into the cache, and lists the folders of its npm packages. The same sources give
 * the same digest.
 */
export const buildImage = async (
  spec: ImageSpec,
  architecture: Architecture = 'amd64',
  bundling: Promise<Bundled> = bundleWithPackages(spec),
): Promise<Image & { packages: readonly string[] }> => {
  const [base, bundled] = await Promise.all([nodeLayer(architecture).then(storeLayer), bundling]);
  const copied = spec.packages ?? [];
  const packages = [
    ...new Set([...bundled.packages, ...(spec.packagesInFiles ?? [])]),
    ...copied.map((item) => relative(repository, packageFolder(packageName(item)))),
  ];
  const extra = (spec.files ?? []).map((file): TarEntry => {
    const path = file.path.replace(/^\/+/, '');
    if ('text' in file) return textEntry(path, file.text);
    const source = resolve(repository, file.source);
    return { path, mode: statSync(source).mode & 0o111 ? 0o755 : 0o644, file: source };
  });
  // Libraries seldom change, and programs often. Images with the same packages share their layer.
  const libraries = [copied.flatMap(packageEntries), extra.filter(isBinary)].filter(({ length }) => length > 0);
  const app: TarEntry[] = [
    { path: 'app/main.mjs', mode: 0o644, bytes: bundled.program },
    ...legalFiles('app/', packages).filter(({ path }) => !extra.some((entry) => entry.path === path)),
    ...extra.filter((entry) => !isBinary(entry)),
    ...(spec.folders ?? []).map((folder): TarEntry => ({
      path: folder.replace(/^\/+/, ''),
      mode: 0o755,
      owner: userId,
      folder: true,
    })),
  ];
  const layers = [base, ...(await Promise.all([...libraries, app].map((entries) => storeLayer(entries))))];
  const image = storeImage(
    spec.ref ?? localRef(spec.name),
    {
      architecture,
      entrypoint: ENTRYPOINT,
      environment: { NODE_ENV: 'production', SSL_CERT_FILE: '/etc/ssl/certs/ca-certificates.crt', ...spec.environment },
      ...(spec.args === undefined ? {} : { args: spec.args }),
    },
    layers,
  );
  return { ...image, packages };
};
