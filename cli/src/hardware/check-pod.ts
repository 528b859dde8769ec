/** Builds the pod with which an administrator tries a machine, the policy and the images. */
import { readFile } from 'node:fs/promises';
import { stringify } from 'yaml';
import { guestAnnotations, guestResources, isPeerPod, PEER_POD_ANNOTATIONS } from '@scs/runtime';
import { refusal } from './agent-policy.ts';
import { guestContainer, guestPod, imagesByContainer } from './guest-pod.ts';
import { readInitdata } from './initdata.ts';

const VARIABLES = { 'enclave-sidecar': { SCS_ROLE: 'check' }, executor: { SCS_WARM: 'true' } };
const HAS_EVIDENCE = { readinessProbe: { httpGet: { path: '/evidence', port: 8080 }, periodSeconds: 3 } };

/** Refuses initdata with which a peer pod would only time out, or be blocked by its policy. */
const checkForPeerPods = (text: string, path: string): void => {
  const annotations = text.includes('policy_data :=') ? Object.keys(PEER_POD_ANNOTATIONS) : [];
  const lacking = ['aa.toml', ...annotations].find((name) => !text.includes(`"${name}"`));
  if (lacking)
    throw refusal(
      `${path} lacks ${lacking}, which a peer pod needs. Make policy and initdata again, from kubectl symphony group attest prepare on.`,
    );
};

/** Returns YAML. Throws ScsError. */
export const checkPod = async (initdata: string, runtimeClassName: string, memoryGib: number): Promise<string> => {
  const containers = imagesByContainer((await readInitdata(initdata)).images).flatMap(([name, image]) =>
    name === 'reader'
      ? []
      : [{ ...guestContainer(name, image, VARIABLES[name]), ...(name === 'enclave-sidecar' && HAS_EVIDENCE) }],
  );
  const bytes = await readFile(initdata);
  if (isPeerPod(runtimeClassName)) checkForPeerPods(bytes.toString(), initdata);
  const more = { runtimeClassName, restartPolicy: 'Never', resources: guestResources(memoryGib) };
  return stringify(guestPod('scs-check', containers, guestAnnotations(bytes, runtimeClassName), more)).trimEnd();
};
