/**
 * The images that the embedded cluster itself needs: pause, CoreDNS, and a plain Node for its
 * tests.
 */
import { realpathSync } from 'node:fs';
import { librariesOf } from '../images/testing/libraries.ts';
import { pauseImage } from './node-config.ts';
import { type Image, storeImage, storeLayer } from '../images/oci/oci.ts';
import type { TarEntry } from '../images/oci/tar.ts';
import { systemFiles, type UnpackedImage } from '../images/oci/build-image.ts';

/** An image of one program of this machine and its libraries. */
const programImage = async (ref: string, program: string, path: string, args: readonly string[]): Promise<Image> => {
  const entries: TarEntry[] = [
    ...systemFiles(),
    { path: path.slice(1), mode: 0o755, file: realpathSync(program) },
    ...(await librariesOf([program])),
  ];
  return storeImage(ref, { entrypoint: [path], args }, [await storeLayer(entries)]);
};

export const corednsImage = 'scs.local/coredns:1.8.4';

/** The pause image, which holds a pod's namespaces open by sleeping. */
export const buildPauseImage = (): Promise<Image> => programImage(pauseImage, '/bin/sleep', '/pause', ['infinity']);

export const buildCorednsImage = (coredns: string): Promise<Image> =>
  programImage(corednsImage, coredns, '/coredns', ['-conf', '/etc/coredns/Corefile']);

/** A plain Node image (runs what a pod's command says), for tests of the cluster itself. */
export const NODE_IMAGE: UnpackedImage = {
  ref: 'scs.local/node:26',
  config: { entrypoint: ['/usr/local/bin/node'] },
  layers: [],
  packages: [],
};
