/**
 * The parts of a confidential guest's pod on which agent and plugin must agree
 * (docs/design/attestation.md, "Kata's agent policy").
 */
import zlib from 'node:zlib';

const HYPERVISOR = 'io.katacontainers.config.hypervisor';
/** By default, the guest does not serve attestation evidence to containers. */
export const GUEST_ANNOTATIONS = { [`${HYPERVISOR}.kernel_params`]: 'agent.guest_components_rest_api=attestation' };
/** The webhook of peer pods adds these to a pod. Kata's policy compares only their keys. */
export const PEER_POD_ANNOTATIONS = { [`${HYPERVISOR}.default_vcpus`]: '2', [`${HYPERVISOR}.default_memory`]: '3072' };
/** The API server accepts at most 256 KiB of annotations. */
const MAX_CHARACTERS = 250_000;

export const isPeerPod = (runtimeClass?: string): boolean => runtimeClass?.startsWith('kata-remote') === true;

/**
 * The runtime of peer pods refuses `kernel_params`, and their image serves evidence anyway. Throws
 * an Error if the initdata is too large for an annotation.
 */
export const guestAnnotations = (initdata: Uint8Array, runtimeClass?: string): Readonly<Record<string, string>> => {
  const packed = zlib.gzipSync(initdata).toString('base64');
  if (packed.length > MAX_CHARACTERS)
    throw new Error(
      `hardware.initdata takes ${packed.length} characters when packed, and a pod carries ${MAX_CHARACTERS}.`,
    );
  return { [`${HYPERVISOR}.cc_init_data`]: packed, ...(!isPeerPod(runtimeClass) && GUEST_ANNOTATIONS) };
};

/** Each size of guest has a measurement of its own, so memory grows in large steps. */
const GUEST_STEP_GIB = 3;

/**
 * Returns the pod's own resources, from which Kata sizes the guest. A guest's memory is pinned, so
 * the pod requests all of it. The executor runs two threads.
 */
export const guestResources = (leastGib: number) => {
  const memory = `${GUEST_STEP_GIB * Math.ceil(leastGib / GUEST_STEP_GIB)}Gi`;
  return { requests: { memory }, limits: { cpu: '2', memory } };
};
