/**
 * Detects enterprises that are down, which are skipped as aggregators (rule M4;
 * docs/design/lifecycle.md, "Waiting for pods"). Masters can't probe an enterprise, so they rely on the log. An
 * enterprise is down in either case:
 *
 * 1. It has Vaults, and all of them are absent or have not answered this task.
 * 2. It failed to start a pod in time within the last `windows.maxTask`, and has started no such
 *    pod since. This mark expires, because a skipped enterprise is never asked for a pod.
 */
import type { TaskRecord } from '../../task/task-record.ts';
import { isVaultAbsent } from '../execution/absent-vaults.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import { domainNames, offeringIndex } from '../common/domain-index.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

type Role = 'slice' | 'aggregator';
const ROLES: readonly Role[] = ['slice', 'aggregator'];

export const recordMissingPod = (
  draft: Draft,
  task: TaskRecord,
  role: Role,
  enterprise: string,
  ctx: RuleContext,
): void => {
  draft.put('outage', `${role}/${enterprise}`, {
    until: ctx.time + policyOf(ctx, task.policyVersion).windows.maxTaskMs,
  });
};

/**
 * A running slice does not prove that aggregators can run, so it clears only the mark for slices.
 */
export const recordRunningPod = (draft: Draft, role: Role, enterprise: string): void => {
  for (const cleared of role === 'slice' ? [role] : ROLES)
    if (draft.get('outage', `${cleared}/${enterprise}`)) draft.drop('outage', `${cleared}/${enterprise}`);
};

const silentEnterprises = (state: ReadableState, { parts }: TaskRecord): ReadonlySet<string> => {
  const asked = new Map(parts.map((part) => [part.vault, part.state]));
  const silent = new Set<string>();
  const heard = new Set<string>();
  for (const name of domainNames(state).flatMap((domain) => state.get('index', offeringIndex(domain)) ?? [])) {
    const vault = state.must('vault', name);
    const isSilent = isVaultAbsent(vault) || asked.get(name) === 'absent';
    (isSilent ? silent : heard).add(vault.enterprise);
  }
  return new Set([...silent].filter((enterprise) => !heard.has(enterprise)));
};

/** The enterprises among `candidates` that are down. */
export const enterprisesDown = (
  task: TaskRecord,
  candidates: readonly string[],
  { state, time }: RuleContext,
): readonly string[] => {
  const silent = silentEnterprises(state, task);
  const missedPod = (enterprise: string): boolean =>
    ROLES.some((role) => time < (state.get('outage', `${role}/${enterprise}`)?.until ?? 0));
  return candidates.filter((enterprise) => silent.has(enterprise) || missedPod(enterprise));
};
