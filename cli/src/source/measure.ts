/**
 * Prints the values that a policy must allow for a release's images, and the release's commit (ADR
 * 0052).
 */
import { ScsError, UsageError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { readInitdata, writeInitdata } from '../hardware/initdata.ts';
import { formatOf } from '../shell/options.ts';
import { enclaveImages, foreignImage, referencesOf, refersTo, simulatedSidecar, type EnclaveImage } from './images.ts';

interface Measured {
  readonly images: readonly EnclaveImage[];
  readonly field: keyof typeof TEXTS;
  readonly value: string;
}
/** The label and the closing caveat for each kind of value. */
const TEXTS = {
  measurement: [
    'measurement',
    "This is for simulated enclaves, and covers the sidecar's program alone. For hardware, see --help.",
  ],
  hostData: [
    'host data',
    "The policy also needs the measurement of Kata's firmware and kernel, which kubectl symphony group attest check prints.",
  ],
} as const;

/**
 * Returns the host data of the initdata that is given or written, or else the simulated
 * measurement.
 */
const measured = async (
  release: string,
  invocation: Invocation<'initdata' | 'out' | 'registry' | 'policy' | 'registry-ca' | 'registry-proxy'>,
): Promise<Measured> => {
  const { text, required } = invocation;
  const givenInitdata = text('initdata');
  const writes = (['policy', 'registry', 'out'] as const).some((option) => text(option) !== undefined);
  if (writes && givenInitdata !== undefined)
    throw new UsageError('Give --initdata to check a file, or --policy, --registry and --out to write one.');
  const file = writes ? required('out') : givenInitdata;
  if (file === undefined) {
    const { image, measurement } = await simulatedSidecar(release);
    return { images: [image], field: 'measurement', value: measurement };
  }
  const images = await enclaveImages(release);
  if (writes) await writeInitdata(file, referencesOf(images, required('registry')), invocation);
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

/** Throws ScsError. */
export const measureRelease = async (
  release: string,
  invocation: Invocation<'output' | 'initdata' | 'out' | 'registry' | 'policy' | 'registry-ca' | 'registry-proxy'>,
): Promise<void> => {
  const { out, err } = invocation;
  const format = formatOf(invocation, ['text', 'value', 'json']);
  const { images, field, value } = await measured(release, invocation);
  const [firstCommit, ...otherCommits] = new Set(images.map((image) => image.commit));
  const commit = otherCommits.length === 0 ? firstCommit : undefined;
  if (!commit)
    err('Warning: the images do not all name one commit. Build them together, in a git checkout without changes.');
  const allow = commit ? `${value}=${commit}` : value;
  if (format === 'value') return out(allow);
  if (format === 'json') return out(JSON.stringify({ images, [field]: value, commit, allow }, null, 2));
  const [label, caveat] = TEXTS[field];
  for (const { name, digest } of images) out(`image        ${name}@${digest}`);
  out(`${label.padEnd(12)} ${value}`);
  if (commit) out(`commit       ${commit}, as the archives say`);
  out(`\nGive this to genesis build or to propose:\n  --allow ${allow}\n${caveat}`);
};
