/** Builds the pod with which an administrator tries a machine, the policy and the images. */
import { readFile } from 'node:fs/promises';
import { stringify } from 'yaml';
import { guestAnnotations, guestResources } from '@scs/runtime';
import { guestContainer, guestPod, imagesByContainer } from './guest-pod.ts';
import { readInitdata } from './initdata.ts';

const VARIABLES = { 'enclave-sidecar': { SCS_ROLE: 'check' }, executor: { SCS_WARM: 'true' } };
const HAS_EVIDENCE = { readinessProbe: { httpGet: { path: '/evidence', port: 8080 }, periodSeconds: 3 } };

/** Returns YAML. Throws ScsError. */
export const checkPod = async (initdata: string, runtimeClassName: string, memoryGib: number): Promise<string> => {
  const containers = imagesByContainer((await readInitdata(initdata)).images).flatMap(([name, image]) =>
    name === 'reader'
      ? []
      : [{ ...guestContainer(name, image, VARIABLES[name]), ...(name === 'enclave-sidecar' && HAS_EVIDENCE) }],
  );
  const more = { runtimeClassName, restartPolicy: 'Never', resources: guestResources(memoryGib) };
  return stringify(
    guestPod('scs-check', containers, guestAnnotations(await readFile(initdata), runtimeClassName), more),
  ).trimEnd();
};
