/**
 * Resolves a Task on this machine, by the rules that the masters apply in a real group. It checks
 * the Task's plan, chooses its Vaults, and decides how they share the adding of noise.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { explain, formatEpsilon } from '@scs/protocol/core';
import type { Policy, Usage } from '@scs/protocol/governance';
import {
  sharedNoiseOf,
  sharesNoise,
  withClearSums,
  withRecordCap,
  withSharedNoise,
  type Plan,
} from '@scs/protocol/plan';
import type { Audience, TaskSpec } from '@scs/protocol/resources';
import { resolveTerms } from '@scs/protocol/rules';
import { encodeSqlPlan, isJoin, tablesIn, type SignedPlan } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/core';
import type { TaskRequest } from '@scs/client/sql';
import type { LocalSnapshot } from '@scs/executor';

export interface LocalVault {
  /** The enterprise and the name, such as north/patients. */
  readonly vault: string;
  /** The table that it has records of. */
  readonly domain: string;
  /** Its further tables. The snapshot is then opened with the file of each table. */
  readonly tables?: readonly string[] | undefined;
  /** A Vault without records still adds its noise. */
  readonly snapshot?:
    | (Pick<LocalSnapshot, 'run' | 'unboundedSums'> & Partial<Pick<LocalSnapshot, 'peopleByKey'>>)
    | undefined;
  /** As in a Vault's manifest. */
  readonly sharedNoise?: { readonly minimumColluding: number } | undefined;
}

export interface LocalTerms {
  readonly catalogue: Catalogue;
  readonly policy: Policy;
  /** Each of them answers every Task whose tables it has. */
  readonly vaults: readonly LocalVault[];
  /** The default is analytics. */
  readonly usage?: Usage;
  /** The fewest people in a cell that is shown. The policy's minimum applies where it is larger. */
  readonly minimum?: number;
}

export interface LocalTask {
  readonly plan: Plan;
  /** Sorted by name. */
  readonly vaults: readonly LocalVault[];
}

/** Nobody signs, pays for or seals a local Task, and resolving reads none of these. */
const UNSIGNED = {
  submitter: `0x${'0'.repeat(64)}`,
  resultKey: '0'.repeat(64),
  maxFee: '0',
  deadlineSeconds: 600,
  authorization: { nonce: '', expiry: '', publicKey: '', signature: '' },
};
const FIRST_EPOCH = 0;

/** The Vaults that have all these tables, each with the first of them as its domain. */
const vaultsOf = (wanted: readonly string[], vaults: readonly LocalVault[]): LocalVault[] => {
  const having = vaults.filter(({ domain, tables = [] }) => wanted.every((name) => [domain, ...tables].includes(name)));
  if (having.length === 0) throw new ScsError('QuorumUnreachable', `No Vault has records of ${wanted.join(' and ')}.`);
  return having.map((vault) => ({ ...vault, domain: wanted[0] ?? vault.domain }));
};

interface LocalRequest extends Pick<TaskRequest, 'text' | 'epsilon' | 'only'> {
  readonly plan: SignedPlan;
  readonly audience?: Audience;
}

/** Throws ScsError with the code that the masters would reject the Task with. */
export const resolveTask = (request: LocalRequest, terms: LocalTerms): LocalTask => {
  const { catalogue, policy, usage = 'analytics', minimum = 1 } = terms;
  const sides = isJoin(request.plan) ? request.plan.sides : [request.plan];
  const asked = terms.vaults.filter(({ vault }) => request.only?.includes(vault) ?? true);
  const vaults = sides
    .flatMap((side) => vaultsOf(tablesIn(side), asked))
    .toSorted((a, b) => (a.vault < b.vault ? -1 : 1));
  const quorum = vaults.length;
  const spec: TaskSpec = {
    ...UNSIGNED,
    ...(request.audience ? { class: 'compute', audience: request.audience } : { class: 'query' }),
    usage,
    sql: request.text,
    sqlPlan: encodeSqlPlan(request.plan),
    ...(isJoin(request.plan) && { join: { vaults: vaults.map(({ vault, domain }) => ({ vault, domain })) } }),
    privacy: { epsilon: formatEpsilon(request.epsilon), minimumResultCardinality: minimum },
    coordination: { quorum },
  };
  const resolution = resolveTerms(spec, catalogue, policy, FIRST_EPOCH);
  if (!resolution.ok) throw new ScsError(resolution.rejection.code, explain(resolution.rejection));
  const plan = withClearSums(withRecordCap(resolution.value.plan));
  const adders = vaults.map((one) => ({
    vault: one.vault,
    enterprise: one.vault.split('/', 1).join(),
    sharesNoise: sharesNoise(one, policy),
  }));
  const sharedNoise = sharedNoiseOf(plan, { vaults: adders, quorum, submitter: undefined }, policy);
  return { plan: withSharedNoise(plan, sharedNoise), vaults };
};
