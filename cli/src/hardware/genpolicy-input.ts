/**
 * Writes the folder in which Kata's genpolicy makes the policy for all of SCS's enclaves.
 *
 * Kata Containers runs each enclave in a confidential VM. Its tool genpolicy reads a pod's
 * manifest, and generates a policy that lets the host start only such pods in the VM.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileWriteError, readText } from '@scs/client/core';
import { stringify } from 'yaml';
import { checkKataVersion } from './agent-policy.ts';
import { GUEST_CONTAINERS, guestContainer, guestPod, imagesByContainer, OPEN_PATTERNS } from './guest-pod.ts';

export const GENPOLICY = 'genpolicy -y pod.yaml -j . --silent-unsupported-fields --raw-out > policy.rego';

/** A drop-in of genpolicy's settings is a JSON Patch (RFC 6902). */
const settingsPatch = (ociVersion: string): readonly object[] => [
  { op: 'replace', path: '/kata_config/oci_version', value: ociVersion },
  // This request lets the host read a failed container's termination message, but no log.
  { op: 'replace', path: '/request_defaults/GetDiagnosticDataRequest', value: true },
  ...OPEN_PATTERNS.map((value) => ({
    op: 'add',
    path: '/request_defaults/CreateContainerRequest/allow_env_regex/-',
    value,
  })),
];

/** `kata` is the folder of Kata's rules and settings. Throws ScsError. */
export const writeGenpolicyInput = async (
  folder: string,
  kata: string,
  ociVersion: string,
  images: readonly string[],
): Promise<void> => {
  const rules = await readText(join(kata, 'rules.rego'), "Kata's rules");
  checkKataVersion(rules, join(kata, 'rules.rego'));
  // genpolicy writes a policy for each pod, so one pod has all containers. Its name is a pattern.
  const containers = imagesByContainer(images).map(([name, image]) =>
    guestContainer(name, image, GUEST_CONTAINERS[name].fixed),
  );
  const files = {
    'rules.rego': rules,
    'genpolicy-settings.json': await readText(join(kata, 'genpolicy-settings.json'), "genpolicy's settings"),
    'genpolicy-settings.d/50-symphony.json': `${JSON.stringify(settingsPatch(ociVersion), null, 2)}\n`,
    'pod.yaml': stringify(guestPod('.*', containers), { aliasDuplicateObjects: false }),
  };
  try {
    await mkdir(join(folder, 'genpolicy-settings.d'), { recursive: true });
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  } catch (cause) {
    throw fileWriteError(cause, folder);
  }
};
