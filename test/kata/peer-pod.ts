/**
 * Models what happens to a pod of the class `kata-remote`: the webhook of cloud-api-adaptor
 * (`remove-resourcespec.go`), then Kata's runtime (`configuration-remote.toml.in`, `oci/utils.go`).
 */
import type { enclavePods } from './enclave-pods.ts';

type Spec = (typeof enclavePods)['slice'];
const hypervisor = (name: string): string => `io.katacontainers.config.hypervisor.${name}`;
const ENABLED = [
  'machine_type',
  'default_memory',
  'default_vcpus',
  'image',
  'default_gpus',
  'gpu_model',
  'cc_init_data',
];

/** Reads processors or mebibytes. */
const UNITS: Readonly<Record<string, number>> = { '': 1, m: 0.001, Mi: 1, Gi: 1024 };
const amount = (quantity: string | number = 0): number =>
  parseFloat(String(quantity)) * UNITS[String(quantity).replace(/^[\d.]+/, '')]!;

export const asPeerPod = (annotations: Readonly<Record<string, string>>, spec: Spec) => {
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  const total = (kind: 'requests' | 'limits', resource: string): number =>
    containers.reduce((sum, { resources }) => sum + amount(resources?.[kind]?.[resource]), 0);
  const asked = (resource: string): number =>
    total('requests', resource) && Math.ceil(Math.max(total('requests', resource), total('limits', resource)));
  const added = Object.entries({ default_vcpus: asked('cpu'), default_memory: asked('memory') });
  const keys = [...Object.keys(annotations), ...added.filter(([, size]) => size > 0).map(([name]) => hypervisor(name))];
  const withPodLimit = (resource: string): number => asked(resource) + amount(spec.resources?.limits?.[resource]);
  return {
    refusedByRuntime: keys.filter((key) => !ENABLED.map(hypervisor).includes(key)),
    /** The rule `allow_anno` denies a container unless the policy names each of these keys. */
    seenByPolicy: keys.filter((key) => key !== hypervisor('cc_init_data')),
    vm: { processors: withPodLimit('cpu'), mebibytes: withPodLimit('memory') },
  };
};
