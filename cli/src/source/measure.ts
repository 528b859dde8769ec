/**
 * Prints the values that a policy must allow for a release's images, and the release's commit
 * (docs/design/attestation.md, "From a result to its commit"). A simulated enclave attests a measurement of its
 * program. On hardware, a file called initdata pins the images, and an enclave attests that file's digest as its host
 * data.
 */
import { ScsError, UsageError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { readInitdata, writeInitdata } from '../hardware/initdata.ts';
import { formatOf } from '../shell/options.ts';
import { enclaveImages, foreignImage, referencesOf, refersTo, simulatedSidecar, type EnclaveImage } from './images.ts';

type MeasureOption = 'initdata' | 'out' | 'registry' | 'policy' | 'open-request' | 'registry-ca' | 'registry-proxy';

interface Measured {
  readonly images: readonly EnclaveImage[];
  readonly field: keyof typeof TEXTS;
  readonly value: string;
}
const TEXTS = {
  measurement: {
    label: 'measurement',
    caveat: "This is for simulated enclaves, and covers the sidecar's program alone. For hardware, see --help.",
  },
  hostData: {
    label: 'host data',
    caveat:
      "The policy also needs the measurement of Kata's firmware and kernel, which kubectl symphony group attest check prints.",
  },
} as const;

/** Returns the initdata's host data. It must pin only images of the release. */
const measureInitdata = async (file: string, images: readonly EnclaveImage[], release: string): Promise<Measured> => {
  const { hostData, images: pinned } = await readInitdata(file);
  const foreign = foreignImage(pinned, images);
  if (foreign)
    throw new ScsError('ImageForeign', `${file} allows ${foreign}, which is no enclave image of ${release}.`);
  return {
    images: images.filter((image) => pinned.some((one) => refersTo(one, image))),
    field: 'hostData',
    value: hostData,
  };
};

/**
 * Returns the host data of the initdata that is given or written, or else the simulated
 * measurement.
 */
const measure = async (release: string, invocation: Invocation<MeasureOption>): Promise<Measured> => {
  const { text, required } = invocation;
  const givenInitdata = text('initdata');
  const writesInitdata = (['policy', 'registry', 'out'] as const).some((option) => text(option) !== undefined);
  if (writesInitdata && givenInitdata !== undefined)
    throw new UsageError('Give --initdata to check a file, or --policy, --registry and --out to write one.');
  const file = writesInitdata ? required('out') : givenInitdata;
  if (file === undefined) {
    const { image, measurement } = await simulatedSidecar(release);
    return { images: [image], field: 'measurement', value: measurement };
  }
  const images = await enclaveImages(release);
  if (writesInitdata) await writeInitdata(file, referencesOf(images, required('registry')), invocation);
  return measureInitdata(file, images, release);
};

/** Returns the commit that all images name, if there is one. */
const commonCommit = (images: readonly EnclaveImage[]): string | undefined => {
  const commit = images[0]?.commit;
  return images.every((image) => image.commit === commit) ? commit : undefined;
};

/** Throws ScsError. */
export const measureRelease = async (
  release: string,
  invocation: Invocation<'output' | MeasureOption>,
): Promise<void> => {
  const { out, err } = invocation;
  const format = formatOf(invocation, ['text', 'value', 'json']);
  const { images, field, value } = await measure(release, invocation);
  const commit = commonCommit(images);
  if (!commit)
    err('Warning: the images do not all name one commit. Build them together, in a git checkout without changes.');
  const allow = commit ? `${value}=${commit}` : value;
  if (format === 'value') return out(allow);
  if (format === 'json') return out(JSON.stringify({ images, [field]: value, commit, allow }, null, 2));
  const { label, caveat } = TEXTS[field];
  for (const { name, digest } of images) out(`image        ${name}@${digest}`);
  out(`${label.padEnd(12)} ${value}`);
  if (commit) out(`commit       ${commit}, as the archives say`);
  out(`\nGive this to group genesis build or to group propose:\n  --allow ${allow}\n${caveat}`);
};
