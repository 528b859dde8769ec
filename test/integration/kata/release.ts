/**
 * A release for a cluster whose pods are processes. Its plugin, kit and charts are a real release's.
 * The archives of its images are placeholders, and the node gets the real programs under their digests.
 */
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shebangFor } from '../../../cli/build.ts';
import { enclaveImages } from '@scs/cli/internal/source/images.ts';
import { aRelease } from '@scs/cli/testing/a-release.ts';
import { cachedPluginCode } from '../../../tools/demo/bundles.ts';
import { buildImages } from '../../../tools/demo/cluster-under-test.ts';
import { localRef, type UnpackedImage } from '../../../tools/images/oci/build-image.ts';
import { textEntry } from '../../../tools/images/oci/tar.ts';
import { imageNames } from '../../../tools/images/specs.ts';
import { version, writeArtefact } from '../../../tools/release/artefact.ts';
import { releaseChart } from '../../../tools/release/charts.ts';
import { releaseKit } from '../../../tools/release/kit.ts';
import { PLUGIN } from '../../../tools/release/plugin.ts';

export const REGISTRY = 'registry.example/scs';

const writePlugin = async (folder: string) => {
  const program = textEntry(PLUGIN, `${shebangFor(process.execPath)}\n${await cachedPluginCode()}`, 0o755);
  return writeArtefact(folder, `${PLUGIN}-${version}-linux-amd64.tar.gz`, [program]);
};

/** Returns the images, with their names in the registry. */
export const writeRelease = async (folder: string): Promise<UnpackedImage[]> => {
  const enclaves = await enclaveImages(await aRelease(folder, 'c0'.repeat(20)));
  const digests = imageNames.map(
    (name) => enclaves.find((image) => image.name === name) ?? { name, digest: `sha256:${hash('sha256', name)}` },
  );
  const archives = digests.map((image) => ({ image }));
  const [{ images }, ...artefacts] = await Promise.all([
    buildImages(['scs-reader', 'scs-devnet']),
    releaseKit(folder),
    writePlugin(folder),
    releaseChart(folder, 'scs', archives),
    releaseChart(folder, 'scs-enterprise', archives),
  ]);
  writeFileSync(join(folder, 'SHA256SUMS'), artefacts.map(({ sha256, path }) => `${sha256}  ${path}\n`).join(''));
  return images.map((image) => {
    const { name, digest } = digests.find((one) => localRef(one.name) === image.ref)!;
    return { ...image, ref: `${REGISTRY}/${name}@${digest}` };
  });
};
