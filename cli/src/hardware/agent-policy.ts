/**
 * Judges the policy of Kata's agent before its digest enters a genesis, where a mistake takes a vote to fix
 * (docs/design/attestation.md, "Kata's agent policy"). It reads the data that genpolicy appends to Kata's rules.
 *
 * Kata Containers runs an enclave's pod in a confidential VM, the guest. The policy says which
 * requests of the untrusted host the guest obeys, and Kata's tool genpolicy generates it. A good
 * policy keeps the host's own code out, and still admits our pods. Initdata is the file that
 * carries the policy into the guest.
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

/** These checks hold for any initdata, whichever program wrote it. Throws ScsError. */
export const checkAnyPolicy = (text: string, path: string): void => {
  if (!text.includes('package agent_policy')) throw refusal(`${path} holds no policy of Kata's agent. ${ADVICE}`);
  const unsafeRule = UNSAFE_RULE.exec(text)?.[1];
  if (unsafeRule)
    throw refusal(`${path} says "default ${unsafeRule} := true", with which the host can read the enclave.`);
  const packageDeclarations = text.match(/(^|\})package agent_policy/gm) ?? [];
  if (packageDeclarations.length > 1)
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

/** Matches a quoted string, a raw string or a comment of Rego, the policy's language. */
const STRING_OR_COMMENT = /"(?:\\.|[^"\\\n])*"|`[^`]*`|#.*/g;
const BRACKET_OR_QUOTE = /[()[\]{}"`]/g;
const CLOSING_BRACKETS: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}' };

/** Finds the usual damage: a log line before the policy, and a file that was cut or edited. */
const syntaxProblem = (text: string): string | undefined => {
  // Blank out strings and comments, and keep the line breaks.
  const code = text.replaceAll(STRING_OR_COMMENT, (part) => part.replaceAll(/[^\n]/g, ' '));
  const lineAt = (index: number): number => code.slice(0, index).split('\n').length;
  if (!/^\s*package agent_policy\b/.test(code)) return `line ${lineAt(code.search(/\S/))} comes before its package`;

  const openBrackets: { index: number; closing: string }[] = [];
  for (const match of code.matchAll(BRACKET_OR_QUOTE)) {
    const delimiter = match[0];
    const closing = CLOSING_BRACKETS[delimiter];
    if (closing) {
      openBrackets.push({ index: match.index, closing });
      continue;
    }
    const innermost = openBrackets.pop();
    if (innermost?.closing !== delimiter) return `line ${lineAt(match.index)} has a stray ${delimiter}`;
  }
  const [unclosed] = openBrackets;
  return unclosed ? `the bracket in line ${lineAt(unclosed.index)} is never closed` : undefined;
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

/** Examples of the names of our enclaves' pods. The policy must admit all of them. */
const SAMPLE_POD_NAMES = ['shoppers-warm-7', 'x-0b5e7c1a-aggregator-1'];

/**
 * Lists why the policy would deny our pods' annotations and names. Kata checks these for every
 * container, also the pause container.
 */
const podProblems = (container: Container): readonly string[] => {
  const annotations = container.OCI.Annotations;
  const problems = Object.keys(GUEST_ANNOTATIONS)
    .filter((key) => !(key in annotations))
    .map((key) => `it lacks the annotation ${key}`);
  const namePattern = annotations[`${CRI}.sandbox-name`] ?? '';
  if (!SAMPLE_POD_NAMES.every((name) => matches(namePattern, name))) problems.push("it fixes the pod's name");
  if (annotations[`${CRI}.sandbox-namespace`] !== '') problems.push("it fixes the pod's namespace");
  return problems;
};

/** Lists why the policy would deny a container its user, variables or mounts. */
const containerProblems = (name: ContainerName, data: PolicyData): readonly string[] => {
  const container = data.containers.find((one) => nameOf(one) === name);
  if (!container) return [`it has no container ${name}`];
  const { Process, Mounts } = container.OCI;
  const { fixed, mounts } = GUEST_CONTAINERS[name];
  const problems: string[] = [];
  if (Process.User.UID !== GUEST_USER || Process.User.GID !== GUEST_USER)
    problems.push(`${name} does not run as ${GUEST_USER}`);

  const variables = name === 'enclave-sidecar' ? { ...fixed, ...OPEN_VARIABLES } : fixed;
  for (const [variable, value] of Object.entries(variables)) {
    const pair = `${variable}=${value}`;
    if (!Process.Env.includes(pair) && !hostMaySet(data, pair)) problems.push(`${name} may not have ${pair}`);
  }
  for (const path of Object.keys(mounts))
    if (!Mounts.some(({ destination }) => destination === path)) problems.push(`${name} may not mount ${path}`);
  return problems;
};

/** Lists why the policy would deny the pods that run these images. */
const denialProblems = (data: PolicyData, images: readonly string[]): readonly string[] => {
  const names: ContainerName[] = ['enclave-sidecar', 'executor'];
  const hasReader = images.some((image) => image.includes(`/${GUEST_CONTAINERS.reader.image}`));
  if (hasReader) names.push('reader');
  return [...data.containers.flatMap(podProblems), ...names.flatMap((name) => containerProblems(name, data))];
};

/** Lists the ways in which the policy lets the host run its own code in the guest. */
const hostAccessProblems = (data: PolicyData): readonly string[] => {
  const { allowed_commands: commands, regex } = data.request_defaults.ExecProcessRequest;
  const allowsExec =
    commands.length > 0 || regex.length > 0 || data.containers.some((one) => one.exec_commands.length > 0);
  const problems: string[] = [];
  if (allowsExec) problems.push('it allows exec');
  for (const name of ['NODE_OPTIONS', 'LD_PRELOAD'])
    if (hostMaySet(data, `${name}=x`)) problems.push(`the host may set ${name}`);
  return problems;
};

const joinProblems = (problems: readonly string[]): string => [...new Set(problems)].join(';\n  ');

/** The requests that the rules of Kata 4.1.0 allow without a condition, and the one that `prepare` adds. */
const EXPECTED_REQUESTS: ReadonlySet<string> = new Set(
  'DestroySandbox GetOOMEvent GuestDetails OnlineCPUMem RemoveContainer RemoveStaleVirtiofsShareMounts SignalProcess StartContainer StatsContainer TtyWinResize WaitProcess GetDiagnosticData'
    .split(' ')
    .map((name) => `${name}Request`),
);
/** Matches a rule that always holds, such as `default X := true` or `X if { true }`. */
const OPEN_RULE = /^\s*(?:default\s+)?([A-Z]\w+)\s*(?::?=\s*true|(?:if\s*)?\{\s*true\s*\}|if\s+true)\s*(?:#.*)?$/gm;
/** Matches a switch of `request_defaults`. */
const OPEN_SWITCH = /"(\w+Request)"\s*:\s*true/g;

/**
 * Lists the requests that the policy allows beyond the expected ones. A list of forbidden requests
 * would miss those that Kata adds later. `text` is a policy, or initdata that has one.
 */
const openRequests = (text: string): readonly string[] => {
  const allowed = [...text.matchAll(OPEN_RULE), ...text.matchAll(OPEN_SWITCH)].map((match) => match[1]!);
  return [...new Set(allowed)].filter((request) => !EXPECTED_REQUESTS.has(request));
};

const openRequestText = (request: string, path: string): string => {
  const effect = request === 'ReadStreamRequest' ? "shows the host the enclaves' logs" : 'no enclave needs';
  return `${path} allows ${request}, which ${effect}. The masters can't see that. Set it to false, and make the initdata again.`;
};

/** Tells whoever checks existing initdata what its author has opened. */
export const openRequestWarnings = (text: string, path: string): readonly string[] =>
  openRequests(text).map((request) => openRequestText(request, path));

/** Judges a policy for new initdata, and returns warnings. It may open the `meant` requests. Throws ScsError. */
export const judgePolicy = (
  text: string,
  path: string,
  images: readonly string[],
  meant: readonly string[],
): readonly string[] => {
  checkAnyPolicy(text, path);
  const syntax = syntaxProblem(text);
  if (syntax) throw refusal(`No guest can parse ${path}: ${syntax}.`);
  const open = openRequests(text).find((request) => !meant.includes(request));
  if (open) throw refusal(`${openRequestText(open, path)} If you mean it, give --open-request ${open}.`);

  const [rules = '', json] = text.split(/^policy_data := /m);
  if (json === undefined && !rules.includes('policy_data.'))
    return [`${path} is not from genpolicy, so the plugin can't tell whether it admits the enclaves' pods.`];
  checkKataVersion(rules, path);
  const data = parseJsonAs(PolicyData, json ?? '');
  if (!data) throw refusal(`${path} does not end with the policy_data of genpolicy. ${ADVICE}`);

  const hostAccess = joinProblems(hostAccessProblems(data));
  if (hostAccess) throw refusal(`Under ${path} the host can read the enclave: ${hostAccess}.`);
  const denied = joinProblems(denialProblems(data, images));
  if (denied) throw refusal(`${path} would deny the enclaves' pods:\n  ${denied}.\n${ADVICE}`);
  return data.request_defaults.GetDiagnosticDataRequest
    ? []
    : [`${path} denies GetDiagnosticDataRequest, so an enclave that fails can't say why.`];
};
