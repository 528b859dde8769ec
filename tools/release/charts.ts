/**
 * Packages a chart with the release's image digests as defaults. `helm package` is not used because
 * it writes timestamps.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { legalFiles } from '../images/components.ts';
import { bundleProgram } from '../images/oci/build-image.ts';
import { textEntry } from '../images/oci/tar.ts';
import { imageSpec } from '../images/specs.ts';
import { folderEntries, repository, version, writeArtefact, type Artefact } from './artefact.ts';

const SIDECAR = 'scs-enclave-sidecar';
export const chartNames = ['scs', 'scs-enterprise', 'scs-signer'] as const;

export const releaseChart = async (
  out: string,
  chart: string,
  images: readonly Pick<Artefact, 'image'>[],
): Promise<Artefact> => {
  const path = `${chart}/values.yaml`;
  const sidecar = images.find(({ image }) => image?.name === SIDECAR)?.image?.digest;
  const measurement = hash('sha384', await bundleProgram(await imageSpec(SIDECAR)), 'hex');
  const values = readFileSync(join(repository, 'charts', path), 'utf8').replaceAll(
    /(?<=: )(scs-[a-z-]+):\d\S*$/gm,
    (_, name: string) => {
      const digest = images.find(({ image }) => image?.name === name)?.image?.digest;
      if (digest === undefined) throw new Error(`charts/${path} names the image ${name}, which the release lacks.`);
      return `${name}@${digest}`;
    },
  );
  return writeArtefact(out, `${chart}-${version}.tgz`, [
    ...folderEntries(`charts/${chart}`, chart).filter((entry) => entry.path !== path),
    textEntry(path, values.replace('measurements: {}', `measurements: { "${sidecar}": "${measurement}" }`)),
    ...legalFiles(`${chart}/`, []),
  ]);
};
