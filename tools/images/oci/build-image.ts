/**
 * Builds the OCI image of a Node program without Docker. esbuild bundles the program into one file,
 * which is stacked on a layer with Node and on layers with its native libraries.
 */
import { createRequire } from 'node:module';
import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { build as bundle, type Plugin } from 'esbuild';
import { leanBundle } from '../../../cli/bundler/lean-bundle.ts';
import { embeddedPostgres } from '../../../packages/planner/postgres-files.ts';
import { bundledPackages, legalFiles } from '../components.ts';
import { runtimeFiles } from '../system.ts';
import { type Architecture, type Image, type ImageConfig, storeImage, storeLayer } from './oci.ts';
import { textEntry, type TarEntry } from './tar.ts';

export type { Image } from './oci.ts';

/** A package to copy whole, or only its package.json and the files that match `only`. */
type CopiedPackage = string | { name: string; only: RegExp };
type ExtraFile = { path: string; source: string } | { path: string; text: string };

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
  packages?: readonly CopiedPackage[];
  /** Further patterns that the bundler leaves alone, such as optional imports. */
  external?: readonly string[];
  /** Extra files by their path in the image; `source` is relative to the repository. */
  files?: readonly ExtraFile[];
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

const packageName = (item: CopiedPackage): string => (typeof item === 'string' ? item : item.name);

const RELATIVE_IMPORT = /^\.{1,2}\//;

const substitutionPlugin = (instead: Readonly<Record<string, string>>): Plugin => {
  const substitutes = new Map(
    Object.entries(instead).map(([from, to]) => [join(repository, from), join(repository, to)]),
  );
  for (const file of substitutes.keys()) if (!existsSync(file)) throw new Error(`there is no ${file} to replace`);
  return {
    name: 'instead',
    setup: (build) => {
      build.onResolve({ filter: RELATIVE_IMPORT }, ({ path, importer }) => {
        const substitute = substitutes.get(resolve(dirname(importer), path));
        if (substitute === undefined || substitute === importer) return undefined;
        return { path: substitute };
      });
    },
  };
};

/** Lists the imports that the bundler must leave alone. */
const externalPatterns = ({ external = [], packages = [] }: ImageSpec): string[] => {
  const copiedPatterns = packages.map(packageName).flatMap((name) => [name, `${name}/*`]);
  return ['*.node', ...external, ...copiedPatterns];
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
  const plugins: Plugin[] = [embeddedPostgres, leanBundle];
  if (instead) plugins.unshift(substitutionPlugin(instead));
  const { outputFiles, metafile } = await bundle({
    absWorkingDir: repository,
    entryPoints: specs.map(({ entry }, i) => ({ in: entry, out: String(i) })),
    outdir: '.',
    write: false,
    metafile: true,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    legalComments: 'none',
    logLevel: 'silent',
    banner: { js: banner },
    define: { __filename: 'scsBundleFile', __dirname: 'scsBundleFolder', ...define },
    plugins,
    external: specs.flatMap(externalPatterns),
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
  if (customBundle) return { program: Buffer.from(customBundle.code), packages: customBundle.packages };
  const [bundled] = await bundleTogether([spec], spec);
  return bundled!;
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

const EXECUTE_BITS = 0o111;
/** Keeps only whether a file is executable, so that the machine's umask changes no digest. */
const normalizedMode = (mode: number): number => (mode & EXECUTE_BITS ? 0o755 : 0o644);

const filesUnder = (folder: string, at: string): TarEntry[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((item): TarEntry[] => {
    const source = join(folder, item.name);
    const path = `${at}/${item.name}`;
    if (item.isDirectory()) return filesUnder(source, path);
    if (item.isSymbolicLink()) return [{ path, mode: 0o777, link: readlinkSync(source) }];
    return [{ path, mode: normalizedMode(lstatSync(source).mode), file: source }];
  });

/** The files of an installed package, by their paths in an image. */
export const packageEntries = (item: CopiedPackage): TarEntry[] => {
  const root = `app/node_modules/${packageName(item)}`;
  const entries = filesUnder(packageFolder(packageName(item)), root);
  if (typeof item === 'string') return entries;
  return entries.filter(({ path }) => {
    const pathInPackage = path.slice(root.length + 1);
    return pathInPackage === 'package.json' || item.only.test(pathInPackage);
  });
};

/** A version may follow the extension, as in `libvips.so.8.17`. */
const NATIVE_LIBRARY = /\.(node|so|duckdb_extension)(\.\d+)*$/;
const isNativeLibrary = (entry: TarEntry): boolean => 'file' in entry && NATIVE_LIBRARY.test(entry.path);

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

const withoutLeadingSlash = (path: string): string => path.replace(/^\/+/, '');

const extraFileEntry = (file: ExtraFile): TarEntry => {
  const path = withoutLeadingSlash(file.path);
  if ('text' in file) return textEntry(path, file.text);
  const source = resolve(repository, file.source);
  return { path, mode: normalizedMode(statSync(source).mode), file: source };
};

const mountPointEntry = (folder: string): TarEntry => ({
  path: withoutLeadingSlash(folder),
  mode: 0o755,
  owner: userId,
  folder: true,
});

/** Lists the folders of all npm packages that have code in the image. */
const shippedPackages = ({ packagesInFiles = [], packages = [] }: ImageSpec, bundled: Bundled): string[] => {
  const inlined = new Set([...bundled.packages, ...packagesInFiles]);
  const copied = packages.map((item) => relative(repository, packageFolder(packageName(item))));
  return [...inlined, ...copied];
};

/**
 * Libraries seldom change, and programs often, so they get separate layers. Images with the same
 * packages share their layer.
 */
const layersAboveNode = (spec: ImageSpec, program: Buffer, shipped: readonly string[]): TarEntry[][] => {
  const { files = [], packages = [], folders = [] } = spec;
  const extraFiles = files.map(extraFileEntry);
  const isOverridden = ({ path }: TarEntry): boolean => extraFiles.some((entry) => entry.path === path);

  const packageLayer = packages.flatMap(packageEntries);
  const nativeLayer = extraFiles.filter(isNativeLibrary);
  const programLayer: TarEntry[] = [
    { path: 'app/main.mjs', mode: 0o644, bytes: program },
    ...legalFiles('app/', shipped).filter((entry) => !isOverridden(entry)),
    ...extraFiles.filter((entry) => !isNativeLibrary(entry)),
    ...folders.map(mountPointEntry),
  ];
  return [packageLayer, nativeLayer, programLayer].filter((layer) => layer.length > 0);
};

const configOf = ({ environment, args }: ImageSpec): ImageConfig => {
  const config: ImageConfig = {
    entrypoint: ENTRYPOINT,
    environment: { NODE_ENV: 'production', SSL_CERT_FILE: '/etc/ssl/certs/ca-certificates.crt', ...environment },
  };
  if (args !== undefined) config.args = args;
  return config;
};

/** An image before it is packed. A node that runs pods as processes takes it in this form. */
export type UnpackedImage = {
  ref: string;
  config: ImageConfig;
  /** The layers above that of Node and the system's libraries. */
  layers: readonly (readonly TarEntry[])[];
  /** The folders of its npm packages. */
  packages: readonly string[];
};

/** Collects an image's files. It bundles the program, unless the caller has done that. */
export const assembleImage = async (spec: ImageSpec, given?: Bundled): Promise<UnpackedImage> => {
  const bundled = given ?? (await bundleWithPackages(spec));
  const packages = shippedPackages(spec, bundled);
  const layers = layersAboveNode(spec, bundled.program, packages);
  return { ref: spec.ref ?? localRef(spec.name), config: configOf(spec), layers, packages };
};

/** Packs an image into the cache. The same sources give the same digest. */
export const packImage = async (
  { ref, config, layers }: UnpackedImage,
  architecture: Architecture = 'amd64',
): Promise<Image> => {
  const packed = await Promise.all([nodeLayer(architecture).then(storeLayer), ...layers.map(storeLayer)]);
  return storeImage(ref, { ...config, architecture }, packed);
};

export const packImages = (images: readonly UnpackedImage[]): Promise<Image[]> =>
  Promise.all(images.map((image) => packImage(image)));

/** Builds an image into the cache, and lists the folders of its npm packages. */
export const buildImage = async (
  spec: ImageSpec,
  architecture?: Architecture,
): Promise<Image & Pick<UnpackedImage, 'packages'>> => {
  const unpacked = await assembleImage(spec);
  return { ...(await packImage(unpacked, architecture)), packages: unpacked.packages };
};
