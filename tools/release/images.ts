/** Releases the images that the tests run, each as an OCI archive with its list of components. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { WHEEL_SHA256, WHEEL_VERSION } from '../../executor/scripts/fetch-models.ts';
import { lockedPin, npmComponent, pinnedComponent, type Component } from '../images/components.ts';
import { imageSpec } from '../images/specs.ts';
import { runtimeComponents } from '../images/system.ts';
import { buildImage, type ImageSpec } from '../images/oci/build-image.ts';
import { DUCKDB_LOADER } from '../images/oci/native-parts.ts';
import { archiveEntries, compressImage, storeIndex, type Image } from '../images/oci/oci.ts';
import {
  DUCKDB_VERSION,
  duckdbExtension,
  extensionNames,
  EXTENSIONS,
  packageOf,
  pathInWheel,
  type ExtensionName,
} from '../../vault/scripts/fetch-extensions.ts';
import { sha256Of, version, writeArtefact, type Artefact } from './artefact.ts';
import { fetchedAsLocked } from './executables.ts';

/** These images are built for ARM too: their only native code is Node, and the plugin's DuckDB. */
const ALSO_ON_ARM = ['scs-master', 'scs-agent', 'scs-signer', 'scs-plugin'];

/**
 * `group measure` and `verify --rebuild` read this image's program from its last layer. That small layer stays
 * uncompressed, because a voter's plugin of release 10 may run on a Node without Zstandard.
 */
const MEASURED = 'scs-enclave-sidecar';

const ARM_DUCKDB = `${DUCKDB_LOADER}-linux-arm64`;

/** Adds DuckDB for ARM to an image. npm has installed only this machine's DuckDB. */
const withArmDuckDb = (spec: ImageSpec): ImageSpec => {
  const folder = fetchedAsLocked(ARM_DUCKDB);
  const files = readdirSync(folder).map((file) => ({
    path: `/app/node_modules/${ARM_DUCKDB}/${file}`,
    source: join(folder, file),
  }));
  return { ...spec, packages: [DUCKDB_LOADER], files };
};

/** Builds the image for ARM too, and joins both under one digest. */
const withArmVariant = async (spec: ImageSpec, amd64Image: Image): Promise<Image> => {
  const armSpec = spec.name === 'scs-plugin' ? withArmDuckDb(spec) : spec;
  const armImage = await compressImage(await buildImage(armSpec, 'arm64'));
  return storeIndex([
    { architecture: 'amd64', image: amd64Image },
    { architecture: 'arm64', image: armImage },
  ]);
};

const pypiComponent = (
  name: string,
  wheelVersion: string,
  licence: string,
  sha256: string,
  subpath = '',
): Component => ({
  name,
  version: wheelVersion,
  purl: `pkg:pypi/${name}@${wheelVersion}${subpath}`,
  licence,
  digest: { sha256 },
});

const extensionComponent = async (name: ExtensionName): Promise<Component> => {
  const file = await duckdbExtension(name);
  if ((await sha256Of(file)) !== EXTENSIONS[name])
    throw new Error(
      `${file} lacks the checksum that vault/scripts/fetch-extensions.ts names. Remove it, and it is fetched again.`,
    );
  return pypiComponent(packageOf(name), DUCKDB_VERSION, 'MIT', EXTENSIONS[name], `#${pathInWheel(name)}`);
};

/** Returns the packages from which an image takes single files, such as models or libraries. */
const componentsOfExtraFiles = async (name: string): Promise<Component[]> => {
  if (name === 'scs-reader') return [pypiComponent('rapidocr', WHEEL_VERSION, 'Apache-2.0', WHEEL_SHA256)];
  if (name === 'scs-devnet') return [{ ...npmComponent('node_modules/@initia/builder.js'), licence: 'BUSL-1.1' }];
  if (name === 'scs-plugin') return [pinnedComponent(ARM_DUCKDB, lockedPin(ARM_DUCKDB))];
  if (name === 'scs-vault') return Promise.all(extensionNames.map(extensionComponent));
  return [];
};

/**
 * Builds an image and writes its archive. The commit appears only in the archive's index, so an
 * image keeps its digest while its content is unchanged.
 */
export const releaseImage = async (out: string, name: string, commit: string | undefined): Promise<Artefact> => {
  const spec = { ...(await imageSpec(name)), ref: `scs.local/${name}:${version}` };
  const built = await buildImage(spec);
  const amd64Image = await compressImage(built, { keepsLastLayer: name === MEASURED });
  const hasArm = ALSO_ON_ARM.includes(name);
  const image = hasArm ? await withArmVariant(spec, amd64Image) : amd64Image;

  const components = runtimeComponents('amd64');
  if (hasArm) components.push(...runtimeComponents('arm64'));
  components.push(...built.packages.map(npmComponent));
  components.push(...(await componentsOfExtraFiles(name)));

  const annotations = commit === undefined ? {} : { 'org.opencontainers.image.revision': commit };
  const entries = archiveEntries([{ ...image, annotations }]);
  const archive = await writeArtefact(out, `images/${name}.tar`, entries, components);
  return { ...archive, image: { name, digest: image.digest, mediaType: image.manifest.mediaType } };
};
