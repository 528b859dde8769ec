/**
 * Judges the policy of Kata's agent before its digest enters a genesis, where a mistake takes a
 * vote to fix (ADR 0088). It reads the data that genpolicy appends to Kata's rules.
 */
import { parseJsonAs } from '@scs/protocol/core';
import * as z from 'zod';
import { GUEST_ANNOTATIONS } from '@scs/runtime';
import { ScsError } from '@scs/client/core';
import { GUEST_CONTAINERS, GUEST_USER, OPEN_VARIABLES, type ContainerName } from './guest-pod.ts';

export const refusal = (message: string): ScsError => new ScsError('InitdataInvalid', message);
const ADVICE =
  'Run genpolicy in the folder that kubectl symphony group attest prepare writes (docs/operate/hardware.md).';
/** Kata's sample policies have these rules. Each lets the host run its own program in the guest. */
const UNSAFE_RULE =
  /^\s*default\s+(AllowRequestsFailingPolicy|CreateContainerRequest|ExecProcessRequest|SetPolicyRequest)\s*:?=\s*true/m;

/** These checks hold for any initdata, also that of earlier releases. Throws ScsError. */
export const checkAnyPolicy = (text: string, path: string): void => {
  if (!text.includes('package agent_policy')) throw refusal(`${path} holds no policy of Kata's agent. ${ADVICE}`);
  const unsafeRule = UNSAFE_RULE.exec(text)?.[1];
  if (unsafeRule)
    throw refusal(`${path} says "default ${unsafeRule} := true", with which the host can read the enclave.`);
  if (text.match(/(^|\})package agent_policy/gm)?.[1] !== undefined)
    throw refusal(`${path} holds several policies, which no guest can parse. ${ADVICE}`);
};

/**
 * Refuses rules from before Kata 4.1.0. They name no version, so this looks for either of two lines
 * that the fix of GHSA-fmg6-v47x-52wr brought.
 */
export const checkKataVersion = (rules: string, path: string): void => {
  if (!/p_mount\.source != ""|root_path == i_storage\.mount_point/.test(rules))
    throw refusal(
      `${path} has rules from before Kata 4.1.0, under which the host can choose what a container mounts (GHSA-fmg6-v47x-52wr).`,
    );
};

/** Finds the usual damage: a log line before the policy, and a file that was cut or edited. */
const syntaxProblem = (text: string): string | undefined => {
  // Blank out strings and comments, and keep the line breaks.
  const code = text.replaceAll(/"(?:\\.|[^"\\\n])*"|`[^`]*`|#.*/g, (part) => part.replaceAll(/[^\n]/g, ' '));
  const lineAt = (index: number): number => code.slice(0, index).split('\n').length;
  if (!/^\s*package agent_policy\b/.test(code)) return `line ${lineAt(code.search(/\S/))} comes before its package`;
  const openBrackets: number[] = [];
  for (const { 0: delimiter, index } of code.matchAll(/[()[\]{}"`]/g))
    if ('([{'.includes(delimiter)) openBrackets.push(index);
    else if (!['()', '[]', '{}'].includes(code[openBrackets.pop() ?? -1] + delimiter))
      return `line ${lineAt(index)} has a stray ${delimiter}`;
  return openBrackets.length > 0 ? `the bracket in line ${lineAt(openBrackets[0]!)} is never closed` : undefined;
};

const strings = z.array(z.string());
const Container = z.object({
  OCI: z.object({
    Annotations: z.record(z.string(), z.string()),
    Process: z.object({ Env: strings.default([]), User: z.object({ UID: z.number(), GID: z.number() }) }),
    Mounts: z.array(z.object({ destination: z.string() })),
  }),
  exec_commands: z.array(strings),
});
const PolicyData = z.object({
  containers: z.array(Container),
  request_defaults: z.object({
    CreateContainerRequest: z.object({ allow_env_regex: strings }),
    ExecProcessRequest: z.object({ allowed_commands: z.array(z.unknown()), regex: strings }),
    GetDiagnosticDataRequest: z.boolean().optional(),
  }),
});
type PolicyData = z.infer<typeof PolicyData>;
type Container = z.infer<typeof Container>;

const CRI = 'io.kubernetes.cri';
const nameOf = ({ OCI }: Container): string | undefined => OCI.Annotations[`${CRI}.container-name`];
const matches = (pattern: string, text: string): boolean => {
  try {
    return new RegExp(pattern).test(text);
  } catch {
    return false; // Rust knows more syntax, and the settings that we write use none of it.
  }
};
/** Whether the policy lets the host set `variable`, which is written as NAME=VALUE. */
const hostMaySet = ({ request_defaults: defaults }: PolicyData, variable: string): boolean =>
  defaults.CreateContainerRequest.allow_env_regex.some((pattern) => matches(pattern, variable));

/**
 * Lists why the policy would deny our pods' annotations and names. Kata checks these for every
 * container, also the pause container.
 */
const podProblems = ({ OCI: { Annotations: annotations } }: Container): readonly (string | false)[] => [
  ...Object.keys(GUEST_ANNOTATIONS).map((key) => !(key in annotations) && `it lacks the annotation ${key}`),
  !['shoppers-warm-7', 'x-0b5e7c1a-aggregator-1'].every((name) =>
    matches(annotations[`${CRI}.sandbox-name`] ?? '', name),
  ) && "it fixes the pod's name",
  annotations[`${CRI}.sandbox-namespace`] !== '' && "it fixes the pod's namespace",
];

const containerProblems = (name: ContainerName, data: PolicyData): readonly (string | false)[] => {
  const container = data.containers.find((one) => nameOf(one) === name);
  if (!container) return [`it has no container ${name}`];
  const { Process, Mounts } = container.OCI;
  const { fixed, mounts } = GUEST_CONTAINERS[name];
  return [
    (Process.User.UID !== GUEST_USER || Process.User.GID !== GUEST_USER) && `${name} does not run as ${GUEST_USER}`,
    ...Object.entries({ ...fixed, ...(name === 'enclave-sidecar' && OPEN_VARIABLES) })
      .map(([variable, value]) => `${variable}=${value}`)
      .map((pair) => !Process.Env.includes(pair) && !hostMaySet(data, pair) && `${name} may not have ${pair}`),
    ...Object.keys(mounts).map(
      (path) => !Mounts.some(({ destination }) => destination === path) && `${name} may not mount ${path}`,
    ),
  ];
};

/** Lists the ways in which the policy lets the host run its own code in the guest. */
const hostAccessProblems = (data: PolicyData): readonly (string | false)[] => {
  const { allowed_commands: commands, regex } = data.request_defaults.ExecProcessRequest;
  return [
    [commands, regex, ...data.containers.map((one) => one.exec_commands)].some(({ length }) => length > 0) &&
      'it allows exec',
    ...['NODE_OPTIONS', 'LD_PRELOAD'].map((name) => hostMaySet(data, `${name}=x`) && `the host may set ${name}`),
  ];
};

/** Judges a policy for new initdata, and returns warnings. Throws ScsError. */
export const judgePolicy = (text: string, path: string, images: readonly string[]): readonly string[] => {
  checkAnyPolicy(text, path);
  const syntax = syntaxProblem(text);
  if (syntax) throw refusal(`No guest can parse ${path}: ${syntax}.`);
  const [rules = '', json] = text.split(/^policy_data := /m);
  if (json === undefined && !rules.includes('policy_data.'))
    return [`${path} is not from genpolicy, so the plugin can't tell whether it admits the enclaves' pods.`];
  checkKataVersion(rules, path);
  const data = parseJsonAs(PolicyData, json ?? '');
  if (!data) throw refusal(`${path} does not end with the policy_data of genpolicy. ${ADVICE}`);
  const joinProblems = (problems: readonly (string | false)[]): string =>
    [...new Set(problems.filter(Boolean))].join(';\n  ');
  const hostAccess = joinProblems(hostAccessProblems(data));
  if (hostAccess) throw refusal(`Under ${path} the host can read the enclave: ${hostAccess}.`);
  const hasReader = images.some((image) => image.includes(`/${GUEST_CONTAINERS.reader.image}`));
  const names: readonly ContainerName[] = ['enclave-sidecar', 'executor', ...(hasReader ? (['reader'] as const) : [])];
  const denied = joinProblems([
    ...data.containers.flatMap(podProblems),
    ...names.flatMap((name) => containerProblems(name, data)),
  ]);
  if (denied) throw refusal(`${path} would deny the enclaves' pods:\n  ${denied}.\n${ADVICE}`);
  return data.request_defaults.GetDiagnosticDataRequest
    ? []
    : [`${path} denies GetDiagnosticDataRequest, so an enclave that fails can't say why.`];
};
