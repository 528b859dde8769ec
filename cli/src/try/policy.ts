/**
 * Reads `--policy`: the name of a shipped policy, a proposal, or the file of a group or genesis.
 */
import * as z from 'zod';
import { ceilingProblem, Change, changedPolicy, type Policy } from '@scs/protocol/governance';
import { parseYamlWithSchema, readText, ScsError, UsageError } from '@scs/client/core';
import { productionPolicy, studyPolicy } from '@scs/trial';
import type { Invocation } from '../shell/command.ts';

const CHOICES = "--policy takes production, study, or the file of a policy's proposal or of genesis build.";
const SHIPPED = { production: productionPolicy, study: studyPolicy };
const ShippedName = z.enum(['production', 'study']);

/**
 * Returns a file's policy, or a text that says why it has none. A proposal is applied to the
 * production policy.
 */
const policyInFile = async (file: string): Promise<Policy | string> => {
  const text = await readText(file, 'YAML').catch((cause: unknown) => {
    throw cause instanceof ScsError ? new UsageError(`${cause.message} ${CHOICES}`) : cause;
  });
  const read = <S extends z.ZodType>(schema: S) => parseYamlWithSchema(schema, text, file, 'PolicyInvalid');
  const { kind, policy } = read(z.looseObject({}).catch({}));
  if (kind === 'policy') return changedPolicy(productionPolicy(), read(Change.options[0]));
  if (policy === undefined) throw new UsageError(`${file} holds no policy. ${CHOICES}`);
  const { GroupPolicy, privacyConfigOf } = await import('../founding/group-file.ts');
  const { GenesisConfig } = await import('../genesis/config.ts');
  const { privacyOf } = await import('../genesis/build.ts');
  const { fees, privacy } = GenesisConfig.shape.policy.shape;
  const ofGroup = read(z.object({ policy: GroupPolicy })).policy;
  if (typeof ofGroup.privacy === 'string') {
    const shipped = ofGroup.privacy === 'study' ? studyPolicy() : productionPolicy();
    return { ...shipped, privacy: privacyOf(privacy.parse(privacyConfigOf(ofGroup))) };
  }
  const given = read(z.object({ policy: z.object({ fees: fees.exactOptional(), privacy }) })).policy;
  return { ...productionPolicy(), ...given, privacy: privacyOf(privacy.parse(privacyConfigOf(ofGroup))) };
};

/** Throws ScsError, also for a limit that the masters would refuse. */
export const policyOption = async ({ text }: Pick<Invocation<'policy'>, 'text'>): Promise<Policy | undefined> => {
  const name = text('policy');
  if (name === undefined) return undefined;
  const shipped = ShippedName.safeParse(name);
  if (shipped.success) return SHIPPED[shipped.data]();
  const policy = await policyInFile(name);
  const checked = typeof policy === 'string' ? policy : (ceilingProblem(policy) ?? policy);
  if (typeof checked === 'string') throw new ScsError('PolicyInvalid', `${name}: ${checked}.`);
  return checked;
};
