/**
 * A fake of Kata's genpolicy, with its rules and settings. No package registry has the real one.
 * It writes the part of a policy that the plugin and the fake guest read.
 */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { V1Pod } from '@kubernetes/client-node';
import { parse } from 'yaml';
import { CRI } from './agent-policy.ts';
import { containersOf, ociOf } from './oci.ts';

/** Nothing evaluates these. The plugin tells Kata's version by the line about `p_mount`. */
const RULES = `package agent_policy

default AllowRequestsFailingPolicy := false
default CreateContainerRequest := false
default ExecProcessRequest := false
default GetDiagnosticDataRequest := false
default ReadStreamRequest := false
default SetPolicyRequest := false

CreateContainerRequest if {
    some p_mount in policy_data.containers[_].OCI.Mounts
    p_mount.source != ""
}
`;

const SETTINGS = {
  kata_config: { oci_version: '1.1.0' },
  request_defaults: {
    CreateContainerRequest: { allow_env_regex: ['^JOB_COMPLETION_INDEX=[0-9]+$', '^TERM=xterm$'] },
    CopyFileRequest: ['$(sfprefix)'],
    ExecProcessRequest: { allowed_commands: [], regex: [] },
    CloseStdinRequest: false,
    GetDiagnosticDataRequest: false,
    ReadStreamRequest: false,
    UpdateEphemeralMountsRequest: false,
    WriteStreamRequest: false,
  },
};

/** Writes the program `genpolicy`, `rules.rego` and `genpolicy-settings.json` into a folder. */
export const writeKataTools = (folder: string): void => {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'rules.rego'), RULES);
  writeFileSync(join(folder, 'genpolicy-settings.json'), JSON.stringify(SETTINGS, undefined, 2));
  const program = `#!/bin/sh\nexec '${process.execPath}' '${import.meta.filename}' "$@"\n`;
  writeFileSync(join(folder, 'genpolicy'), program, { mode: 0o755 });
};

interface Operation {
  readonly op: string;
  readonly path: string;
  readonly value: unknown;
}

/** Applies one operation of a JSON Patch. It knows only those that replace a field or extend a list. */
const applyOperation = (settings: object, { op, path, value }: Operation): void => {
  const keys = path.split('/').slice(1);
  const last = keys.pop()!;
  const parent = keys.reduce((object, key) => (Reflect.get(object, key) ?? {}) as object, settings);
  if (op === 'add' && last === '-' && Array.isArray(parent)) parent.push(value);
  else if (op === 'replace' && last in parent) Reflect.set(parent, last, value);
  else throw new Error(`This fake of genpolicy can't ${op} ${path}.`);
};

/** `folder` has the rules, the settings and their drop-ins. */
export const generatePolicy = (pod: V1Pod, folder: string): string => {
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const settings = JSON.parse(read('genpolicy-settings.json')) as typeof SETTINGS;
  for (const dropIn of globSync('genpolicy-settings.d/*.json', { cwd: folder }).toSorted())
    for (const operation of JSON.parse(read(dropIn)) as Operation[]) applyOperation(settings, operation);
  const containers = [undefined, ...containersOf(pod)].map((container) => {
    const OCI = ociOf(pod, container, settings.kata_config.oci_version);
    OCI.Annotations[`${CRI}.sandbox-name`] = `^${pod.metadata?.name}$`;
    return { OCI, exec_commands: [] };
  });
  const data = { containers, request_defaults: settings.request_defaults };
  return `${read('rules.rego')}\npolicy_data := ${JSON.stringify(data, undefined, 2)}\n`;
};

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      'yaml-file': { type: 'string', short: 'y' },
      'json-settings-path': { type: 'string', short: 'j' },
      'silent-unsupported-fields': { type: 'boolean' },
      'raw-out': { type: 'boolean' },
    },
  });
  const { 'yaml-file': file, 'json-settings-path': folder } = values;
  if (!file || !folder || !values['raw-out']) throw new Error('This fake of genpolicy needs -y, -j and --raw-out.');
  process.stdout.write(generatePolicy(parse(readFileSync(file, 'utf8')) as V1Pod, folder));
}
