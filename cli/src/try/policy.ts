/**
 * Reads `--policy`: the name of a shipped policy, a proposal, or the file of a group or genesis.
 */
import * as z from 'zod';
import { ceilingProblem, Change, changedPolicy, type Policy } from '@scs/protocol/governance';
import { parseWithSchema, parseYaml, parseYamlWithSchema, readText, ScsError, UsageError } from '@scs/client/core';
import { productionPolicy, studyPolicy } from '@scs/trial';
import type { Invocation } from '../shell/command.ts';

const CHOICES =
  "--policy takes production, study, consumer, or the file of a policy's proposal or of group genesis build.";
const SHIPPED = { production: productionPolicy, study: studyPolicy };
const ShippedName = z.enum(['production', 'study']);

const [PolicyProposal] = Change.options;
/** Gives a document's top-level fields, or none if it is no object. */
const TopLevelFields = z.looseObject({}).catch({});

interface PolicyFile {
  readonly path: string;
  readonly text: string;
}

const parseAs = <S extends z.ZodType>(schema: S, { path, text }: PolicyFile): z.infer<S> =>
  parseYamlWithSchema(schema, text, path, 'PolicyInvalid');

const invalidPolicy = (path: string, problem: string): ScsError =>
  new ScsError('PolicyInvalid', `${path}: ${problem}.`);

/** Applies a proposal to the production policy. */
const proposedPolicy = (file: PolicyFile): Policy => {
  const policyOrProblem = changedPolicy(productionPolicy(), parseAs(PolicyProposal, file));
  if (typeof policyOrProblem === 'string') throw invalidPolicy(file.path, policyOrProblem);
  return policyOrProblem;
};

/**
 * Reads the field `policy` of a group's or a genesis' file. Its `privacy` either names a preset or
 * has its own limits. Presets and fees get the same values as in `group new`.
 */
const configuredPolicy = async (file: PolicyFile): Promise<Policy> => {
  const { feesConfigOf, GroupPolicy, privacyConfigOf } = await import('../founding/group-file.ts');
  const { GenesisConfig } = await import('../genesis/config.ts');
  const { privacyOf } = await import('../genesis/build.ts');
  const { fees: Fees, privacy: Privacy } = GenesisConfig.shape.policy.shape;
  const Expanded = z.object({ policy: z.object({ fees: Fees, privacy: Privacy }) });
  const { profile, policy } = parseAs(z.looseObject({ policy: GroupPolicy }), file);
  const expanded = { policy: { fees: feesConfigOf(policy, profile === 'pilot'), privacy: privacyConfigOf(policy) } };
  const { places } = parseYaml(file.text, file.path, 'PolicyInvalid');
  const { fees, privacy } = parseWithSchema(Expanded, expanded, file.path, 'PolicyInvalid', places).policy;
  return { ...productionPolicy(), fees, privacy: privacyOf(privacy) };
};

const policyInFile = async (path: string): Promise<Policy> => {
  const text = await readText(path, 'YAML').catch((cause: unknown) => {
    throw cause instanceof ScsError ? new UsageError(`${cause.message} ${CHOICES}`) : cause;
  });
  const file = { path, text };
  const { kind, policy } = parseAs(TopLevelFields, file);
  if (kind === 'policy') return proposedPolicy(file);
  if (policy === undefined) throw new UsageError(`${path} holds no policy. ${CHOICES}`);
  return configuredPolicy(file);
};

/** Throws ScsError, also for a limit that the masters would refuse. */
export const policyOption = async ({ text }: Pick<Invocation<'policy'>, 'text'>): Promise<Policy | undefined> => {
  const name = text('policy');
  if (name === undefined) return undefined;
  const shipped = ShippedName.safeParse(name);
  if (shipped.success) return SHIPPED[shipped.data]();
  if (name === 'consumer') return configuredPolicy({ path: name, text: 'policy: { privacy: consumer }' });
  const policy = await policyInFile(name);
  const problem = ceilingProblem(policy);
  if (problem !== undefined) throw invalidPolicy(name, problem);
  return policy;
};
