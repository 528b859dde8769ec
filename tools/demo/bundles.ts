/** The bundled programs that the demo, tests and benchmarks run. Each is built once for a state of the checkout. */
import { hash } from 'node:crypto';
import { bundlePlugin, writePlugin } from '../../cli/build.ts';
import { bundleProgram, bundleTogether, type Bundled, type ImageSpec } from '../images/oci/build-image.ts';
import { imageSpec } from '../images/specs.ts';
import { cachedBuild } from '../scripts/host/cached-build.ts';

export const cachedPluginCode = (): Promise<string> => cachedBuild('plugin', async () => (await bundlePlugin()).code);

/** Does what `buildPlugin` does. */
export const writeCachedPlugin = async (file: string, interpreter?: string): Promise<string> =>
  writePlugin(await cachedPluginCode(), file, interpreter);

/** Returns the program of the image with this name. */
export const cachedProgram = (name: string): Promise<Buffer> =>
  cachedBuild(name, async () => bundleProgram(await imageSpec(name)));

/** Bundles the programs of specs that `imageSpec` gave. */
export const cachedBundles = (specs: readonly ImageSpec[]): Promise<Bundled[]> => {
  const names = specs.map(({ name }) => name).join();
  return cachedBuild(`images-${hash('sha256', names).slice(0, 12)}`, () => bundleTogether(specs));
};
