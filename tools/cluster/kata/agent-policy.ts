/**
 * Reads a guest's initdata, and decides as Kata's `rules.rego` does for the parts that a pod's
 * author controls. It runs no Rego: it reads the data that genpolicy appends to the rules.
 */
import { hash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import * as z from 'zod';

export const CRI = 'io.kubernetes.cri';

const Strings = z.array(z.string());
/** Kata's engine has Rust's patterns, which lack these features of JavaScript's. */
const Pattern = z
  .string()
  .refine((text) => !/\(\?<?[=!]|\\[1-9]/.test(text), 'a pattern has no lookaround or backreference');
const PolicyData = z.object({
  containers: z.array(
    z.object({
      OCI: z.object({
        Version: z.string(),
        Annotations: z.record(z.string(), z.string()),
        Process: z.object({ Args: Strings, Env: Strings, User: z.object({ UID: z.number(), GID: z.number() }) }),
        Root: z.object({ Readonly: z.boolean() }),
        Mounts: z.array(z.object({ destination: z.string(), options: Strings })),
      }),
    }),
  ),
  request_defaults: z.object({
    CreateContainerRequest: z.object({ allow_env_regex: z.array(Pattern) }),
    GetDiagnosticDataRequest: z.boolean(),
    ReadStreamRequest: z.boolean(),
  }),
});
export type PolicyData = z.infer<typeof PolicyData>;
/** The host asks for a container in these terms, and the policy lists the allowed ones in the same. */
export type Oci = PolicyData['containers'][number]['OCI'];

const Document = z.object({
  version: z.literal('0.1.0'),
  algorithm: z.enum(['sha256', 'sha384', 'sha512']),
  data: z.record(z.string(), z.string()),
});
const HubSettings = z.object({ image: z.object({ image_security_policy: z.string().optional() }).optional() });
const Requirements = z.array(z.object({ type: z.string() }));
const ImagePolicy = z.object({
  default: Requirements,
  transports: z.object({ docker: z.record(z.string(), Requirements).optional() }).optional(),
});

export interface Initdata {
  /** In hex. */
  readonly digest: string;
  /** Without a policy, the guest obeys every request. */
  readonly policy: PolicyData | undefined;
  mayPull(image: string): boolean;
}

export const NO_INITDATA: Initdata = { digest: '', policy: undefined, mayPull: () => true };

const policyIn = (rego: string): PolicyData => {
  const [, data] = rego.split(/^policy_data := /m);
  if (data === undefined) throw new Error('This fake of Kata runs no Rego, and needs the policy_data of genpolicy.');
  return PolicyData.parse(JSON.parse(data));
};

/** Takes the value of the annotation `cc_init_data`. Throws if no guest would start with it. */
export const readInitdata = async (annotation: string): Promise<Initdata> => {
  // The demo runs this node too, and installs no parser of TOML.
  const { parse } = await import('smol-toml');
  const bytes = gunzipSync(Buffer.from(annotation, 'base64'));
  const { algorithm, data } = Document.parse(parse(bytes.toString()));
  const imageRules = HubSettings.parse(parse(data['cdh.toml'] ?? '')).image?.image_security_policy;
  const images = imageRules === undefined ? undefined : ImagePolicy.parse(JSON.parse(imageRules));
  return {
    digest: hash(algorithm, bytes, 'hex'),
    policy: data['policy.rego'] === undefined ? undefined : policyIn(data['policy.rego']),
    mayPull: (image) =>
      (images?.transports?.docker?.[image] ?? images?.default ?? []).every(
        ({ type }) => type === 'insecureAcceptAnything',
      ),
  };
};

const annotationMismatches = (allowed: Oci['Annotations'], asked: Oci['Annotations']): string[] => {
  const namespace = allowed[`${CRI}.sandbox-namespace`];
  const fits = {
    name: new RegExp(allowed[`${CRI}.sandbox-name`] ?? '').test(asked[`${CRI}.sandbox-name`]!),
    namespace: namespace === '' || namespace === asked[`${CRI}.sandbox-namespace`],
  };
  return [
    ...Object.entries(fits).flatMap(([part, isAllowed]) => (isAllowed ? [] : `the pod's ${part}`)),
    ...Object.keys(asked).filter((key) => !key.startsWith(`${CRI}.`) && !(key in allowed)),
  ];
};

const isEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Lists what the policy forbids of a container. The pause container has no name. */
export const mismatches = ({ containers, request_defaults: defaults }: PolicyData, asked: Oci): string[] => {
  const nameOf = ({ Annotations }: Oci): string | undefined => Annotations[`${CRI}.container-name`];
  const allowed = containers.find(({ OCI }) => nameOf(OCI) === nameOf(asked))?.OCI;
  if (!allowed) return [`the container ${nameOf(asked)}`];
  const isOpen = (variable: string): boolean =>
    defaults.CreateContainerRequest.allow_env_regex.some((pattern) => new RegExp(pattern).test(variable));
  const exact = ({ Version, Process: { Args, User }, Root }: Oci) => Object.entries({ Version, Args, User, Root });
  return [
    ...exact(asked).flatMap(([field, value], i) => (isEqual(value, exact(allowed)[i]![1]) ? [] : field)),
    ...annotationMismatches(allowed.Annotations, asked.Annotations),
    ...asked.Process.Env.filter((variable) => !allowed.Process.Env.includes(variable) && !isOpen(variable)),
    ...asked.Mounts.filter((mount) => !allowed.Mounts.some((one) => isEqual(one, mount))).map((one) => one.destination),
  ];
};
