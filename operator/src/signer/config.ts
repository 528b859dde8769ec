/** The signer's settings, which its chart passes in the environment. */
import * as z from 'zod';
import { parseEpsilon, parseSym } from '@scs/protocol/core';
import { InheritedText, type Inherited } from '../kube/inherited.ts';
import type { Limits } from './spending/limits.ts';

const text = z.string().min(1);
const fee = z
  .string()
  .regex(/^\d{1,11}([.]\d{1,8})?$/, 'an amount of SYM, such as 12.5')
  .transform(parseSym);
const epsilon = z
  .string()
  .regex(/^\d{1,6}([.]\d{1,6})?$/, 'a decimal, such as 0.5')
  .transform(parseEpsilon);

const Environment = z.object({
  SCS_NAMESPACE: text,
  SCS_TASK_NAMESPACE: text,
  SCS_GROUP_NAMESPACE: text.optional(),
  SCS_GROUP_KUBECONFIG: text.optional(),
  SCS_SYSTEM_NAMESPACE: text.optional(),
  SCS_KEYS: text,
  SCS_GENESIS: text,
  SCS_METADATA: InheritedText,
  SCS_POLICY: text,
  SCS_MAX_FEE_PER_TASK: fee,
  SCS_MAX_FEE_PER_DAY: fee,
  SCS_MAX_EPSILON_PER_TASK: epsilon,
  SCS_MAX_EPSILON_PER_DAY: epsilon.optional(),
  SCS_SCHEDULED_PERCENT: z.coerce.number().min(0).max(100).default(50),
  SCS_HEALTH_PORT: z.coerce.number().int().min(0).max(65_535).default(8081),
});

export interface GroupConfig {
  /** The submitter's namespace in the masters' cluster. */
  readonly groupNamespace: string;
  /** Without it, the masters run in the signer's own cluster. */
  readonly groupKubeconfig: string | undefined;
  readonly systemNamespace: string | undefined;
  readonly keysFolder: string;
  readonly genesisFile: string;
  readonly inherited?: Inherited;
}

export interface SignerConfig extends GroupConfig {
  /** The signer's own namespace, which holds its records. */
  readonly namespace: string;
  readonly taskNamespace: string;
  /** The name of the admission policy, and of its binding. */
  readonly policy: string;
  readonly limits: Limits;
  readonly healthPort: number;
}

/** Throws an Error that names each wrong variable. */
export const readConfig = (environment: NodeJS.ProcessEnv): SignerConfig => {
  const parsed = Environment.safeParse(environment);
  if (!parsed.success) throw new Error(`the environment is not valid:\n${z.prettifyError(parsed.error)}`);
  const env = parsed.data;
  return {
    namespace: env.SCS_NAMESPACE,
    taskNamespace: env.SCS_TASK_NAMESPACE,
    groupNamespace: env.SCS_GROUP_NAMESPACE ?? env.SCS_TASK_NAMESPACE,
    groupKubeconfig: env.SCS_GROUP_KUBECONFIG,
    systemNamespace: env.SCS_SYSTEM_NAMESPACE,
    keysFolder: env.SCS_KEYS,
    genesisFile: env.SCS_GENESIS,
    inherited: env.SCS_METADATA,
    policy: env.SCS_POLICY,
    limits: {
      feePerTask: env.SCS_MAX_FEE_PER_TASK,
      feePerDay: env.SCS_MAX_FEE_PER_DAY,
      epsilonPerTask: env.SCS_MAX_EPSILON_PER_TASK,
      epsilonPerDay: env.SCS_MAX_EPSILON_PER_DAY,
      scheduledPercent: env.SCS_SCHEDULED_PERCENT,
    },
    healthPort: env.SCS_HEALTH_PORT,
  };
};
