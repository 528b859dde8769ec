/** Finds the settings of a check's pod: those of the installed agent, or else the chart's defaults. */
import { readFile } from 'node:fs/promises';
import { checkPod, readConfig, type AgentConfig } from '@scs/operator/check-pod';
import { guestAnnotations, isPeerPod, PEER_POD_ANNOTATIONS } from '@scs/runtime';
import { printYaml } from '@scs/client/core';
import { refusal } from '../hardware/agent-policy.ts';
import { imagesByContainer } from '../hardware/guest-pod.ts';
import { readInitdata } from '../hardware/initdata.ts';

/** The environment of an agent's container. */
export type AgentVariables = Readonly<Record<string, string>>;

/** An agent demands these, and a check's pod uses none of them. */
const WITHOUT_GROUP: AgentVariables = {
  ...Object.fromEntries(['NAMESPACE', 'GENESIS', 'KEYS', 'TLS', 'IMAGE_VAULT'].map((name) => [`SCS_${name}`, 'none'])),
  SCS_MASTERS: 'none.invalid:1,none.invalid:1,none.invalid:1',
};

/** Refuses initdata with which a peer pod would only time out, or be blocked by its policy. */
const checkForPeerPods = (text: string, path: string): void => {
  const annotations = text.includes('policy_data :=') ? Object.keys(PEER_POD_ANNOTATIONS) : [];
  const lacking = ['aa.toml', ...annotations].find((name) => !text.includes(`"${name}"`));
  if (lacking)
    throw refusal(
      `${path} lacks ${lacking}, which a peer pod needs. Make policy and initdata again, from kubectl symphony group attest prepare on.`,
    );
};

export interface GuestSettings {
  readonly config: AgentConfig;
  readonly initdata: Buffer | undefined;
}

export const settingsOf = (variables: AgentVariables, initdata: Buffer | undefined): GuestSettings => {
  const config = readConfig(variables);
  return {
    config: { ...config, ...(initdata && { guest: guestAnnotations(initdata, config.runtimeClass) }) },
    initdata,
  };
};

/** Takes the images that the file allows. Throws ScsError. */
export const settingsFromFile = async (
  path: string,
  runtimeClass: string,
  variables = WITHOUT_GROUP,
): Promise<GuestSettings> => {
  const images = Object.fromEntries(imagesByContainer((await readInitdata(path)).images));
  const initdata = await readFile(path);
  if (isPeerPod(runtimeClass)) checkForPeerPods(initdata.toString(), path);
  const chosen = {
    SCS_IMAGE_SIDECAR: images['enclave-sidecar']!,
    SCS_IMAGE_EXECUTOR: images['executor']!,
    SCS_RUNTIME_CLASS: runtimeClass,
  };
  return settingsOf({ ...variables, ...chosen }, initdata);
};

/** Returns the YAML that `attest pod` prints. Throws ScsError. */
export const checkPodYaml = async (initdata: string, runtimeClass: string, memoryGib: number): Promise<string> => {
  const { config } = await settingsFromFile(initdata, runtimeClass);
  const pod = checkPod({ name: 'scs-check', config, node: undefined, vault: undefined, memoryGib });
  return printYaml(pod);
};
