/**
 * The project's images, as both tools/images/oci/build-image.ts and the Dockerfiles build them.
 * Production images have no Move VM. `scs-devnet` is for development and tests only.
 */
import { join } from 'node:path';
import { mkdirSync } from 'node:fs';
import { writeFramework } from '../../contracts/devnet/framework.ts';
import { modelFiles, readerModels } from '../../executor/scripts/fetch-models.ts';
import { pluginWithPackages } from '../release/plugin.ts';
import { cacheFolder } from '../scripts/host/paths.ts';
import { buildPage } from '../../vault/build-page.ts';
import { bundledPackages } from './components.ts';
import type { ImageSpec } from './oci/build-image.ts';
import { DUCKDB_LOADER, duckdbParts, moveParts, readerParts } from './oci/native-parts.ts';
import { duckdbExtension, extensionNames, type ExtensionName } from '../../vault/scripts/fetch-extensions.ts';

type Maker = (extensions: readonly ExtensionName[]) => Promise<Omit<ImageSpec, 'name'>> | Omit<ImageSpec, 'name'>;

/** The specs by name. They are functions because some files must be fetched or compiled first. */
const makers: Readonly<Record<string, Maker>> = {
  'scs-master': () => ({ entry: 'operator/src/master/main.ts', folders: ['/var/lib/scs'] }),
  'scs-agent': () => ({ entry: 'operator/src/agent/main.ts' }),
  'scs-signer': () => ({ entry: 'operator/src/signer-image.ts' }),
  'scs-enclave-sidecar': () => ({ entry: 'enclave-sidecar/src/main.ts' }),
  'scs-executor': () => ({ entry: 'executor/src/main.ts', ...duckdbParts }),
  'scs-reader': async () => {
    const models = await readerModels();
    return {
      entry: 'executor/src/parse-main.ts',
      ...readerParts,
      files: modelFiles.map((name) => ({ path: `/app/models/${name}`, source: join(models, name) })),
    };
  },
  'scs-vault': async (extensions) => {
    const page = await buildPage();
    return {
      entry: 'vault/src/main.ts',
      ...duckdbParts,
      files: [
        ...(await Promise.all(
          extensions.map(async (name) => ({
            path: `/app/${name}.duckdb_extension`,
            source: await duckdbExtension(name),
          })),
        )),
        ...page.files.map(({ name, text }) => ({ path: `/app/rights/${name}`, text })),
      ],
      packagesInFiles: bundledPackages(page.metafile, 'vault/page'),
      folders: ['/var/lib/scs'],
    };
  },
  'scs-plugin': () => ({
    entry: 'cli/src/main.ts',
    bundle: pluginWithPackages,
    packages: [DUCKDB_LOADER, ...duckdbParts.packages!],
  }),
  'scs-devnet': async () => ({
    entry: 'contracts/devnet/main.ts',
    external: ['@initia/builder.js'],
    ...moveParts,
    files: [
      ...(moveParts.files ?? []).filter((file) => file.path.includes('libmovevm')),
      { path: '/app/framework.json', source: await compiledFramework() },
      { path: '/app/NOTICE', source: 'NOTICE' },
    ],
    environment: { ...moveParts.environment, SCS_DEVNET_FRAMEWORK: '/app/framework.json' },
    folders: ['/var/lib/devnet'],
  }),
};

export const imageNames = Object.keys(makers);
/** Throws on a name that is not ours. `extensions` are DuckDB's, for the Vault. */
export const imageSpec = async (name: string, extensions = extensionNames): Promise<ImageSpec> => {
  const make = makers[name];
  if (!make) throw new Error(`there is no image ${name}; there are ${imageNames.join(', ')}`);
  return { name, ...(await make(extensions)) };
};
/** The images that the charts of masters and enterprises install. */
export const chartImageNames = imageNames.filter((name) => name !== 'scs-plugin' && name !== 'scs-signer');

/** Compiled here, so that no compiler is in the image. */
const compiledFramework = async (): Promise<string> => {
  const folder = join(cacheFolder(), 'images');
  mkdirSync(folder, { recursive: true });
  const file = join(folder, 'devnet-framework.json');
  await writeFramework(file);
  return file;
};
