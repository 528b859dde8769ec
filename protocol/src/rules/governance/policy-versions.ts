/** Builds the next policy version from all proposals accepted in one epoch (rule G1). */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { versionHas, type ProtocolFeature } from '../../core/protocol-version.ts';
import { changedPolicy, policyDifference } from '../../governance/policy-change.ts';
import { usages, type Policy } from '../../governance/policy.ts';
import type { ChangeOf } from '../../governance/proposal.ts';
import { ceilingProblem, lossUnder, noYearlyLimitWarning, yearlyMicroRho } from '../../governance/yearly-limit.ts';
import { grantedWith } from '../budget/granted.ts';
import { lapsedBefore, scheduleProblem } from '../budget/schedule.ts';
import { policyInForce, type GroupState } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { lockoutProblem } from './lockout.ts';
import type { ProposalKindRules } from './proposal-kind.ts';
import { has, featureInactiveFault } from '../common/versions.ts';

/** The whole record must fit into the status of its PolicyVersion. */
const MAX_BYTES = 32_768;
/** `adoptPolicy` adds at most this much. */
const GRANTED_BYTES = 256;

/** A master of an earlier release can't read a policy that has one of these parameters (X4). */
const FEATURE_OF_PARAMETER: Readonly<Record<string, ProtocolFeature>> = {
  'epoch.retention': 'forgetting',
  'privacy.vaultsPerPerson': 'vaultsPerPerson',
  'privacy.colludingEnterprises': 'sharedNoise',
  'privacy.demo': 'yearlyLimits',
  'privacy.yearlyLimit.epsilon': 'yearlyLimits',
  ...Object.fromEntries(usages.map((usage) => [`privacy.yearlyLimit.shares.${usage}`, 'yearlyLimits'] as const)),
  'privacy.yearlyLimit.schedule': 'budgetSchedules',
  'economy.dividends.payout': 'payoutPeriods',
  'economy.quality.receiptsPerWeek': 'weeklyRewards',
  'windows.grace': 'graceBeyondQuorum',
  'enclave.amdProcessors': 'amdProcessors',
  'enclave.amdRevoked': 'azureAndRevocations',
  'enclave.azure.paravisors': 'azureAndRevocations',
  'enclave.azure.statelessTpm': 'azureAndRevocations',
};

const nextVersion = ({ state }: Pick<GroupState, 'state'>): number => state.must('meta').policyVersion + 1;
const latestPolicy = (group: GroupState): Policy =>
  group.state.get('policy', String(nextVersion(group)))?.policy ?? policyInForce(group);

/** Only a demo may go above the ceiling, or give up its yearly limit. */
const limitProblem = (before: Policy, after: Policy): string | undefined =>
  before.privacy.yearlyLimit && !after.privacy.yearlyLimit && !after.privacy.demo
    ? 'privacy.yearlyLimit can be changed, but only a policy with privacy.demo set to true may remove it'
    : ceilingProblem(after);

/** Tells the voters what a change of the privacy limits means for a person. */
const lossLines = (before: Policy, after: Policy, changes: readonly string[], group: GroupState): readonly string[] => {
  const isChanged =
    yearlyMicroRho(before) !== yearlyMicroRho(after) ||
    changes.some((line) => /^privacy\.(yearlyLimit|subjectLimitMicroRho|demo)/.test(line));
  if (!isChanged || !has(group.state, 'yearlyLimits')) return [];
  const warning = noYearlyLimitWarning(after);
  return [
    `a person's privacy loss in a year: ${lossUnder(before, yearlyMicroRho(before))} -> ${lossUnder(after, yearlyMicroRho(after))}`,
    `a person's privacy loss so far, with this change: at most ${lossUnder(after, grantedWith(group, after).microRho)}`,
    ...(warning ? [warning] : []),
  ];
};

export const policyKind: ProposalKindRules<ChangeOf<'policy'>> = {
  about: ({ set = {}, allow = [], retire = [], allowHostData, retireHostData }) => [
    ...Object.keys(set).toSorted(),
    ...(allowHostData || retireHostData ? ['enclave.hostData'] : []),
    ...[...allow.map(({ measurement }) => measurement), ...retire].map((measurement) => `measurement ${measurement}`),
  ],
  enact: (draft, change, ctx, { proposal: { name, reason }, votes }) => {
    const before = latestPolicy(ctx);
    const after = changedPolicy(before, change);
    if (typeof after === 'string') return after;
    // Sidecars of earlier releases still run, and read all other parameters from the genesis.
    if (
      !has(draft, 'proposals') &&
      Object.keys(change.set ?? {}).some((parameter) => !parameter.startsWith('enclave.'))
    )
      return featureInactiveFault('a change of more than the allowed enclaves', 'proposals').message;
    for (const [parameter, feature] of Object.entries(FEATURE_OF_PARAMETER))
      if (change.set?.[parameter] !== undefined && !has(draft, feature))
        return featureInactiveFault(parameter, feature).message;
    if (policyDifference(before, after).length === 0) return 'it changes nothing: the policy says so already';
    const version = nextVersion(ctx);
    const proposals = [...(draft.get('policy', String(version))?.proposals ?? []), { name, reason, votes }];
    const record = { policy: { ...after, version }, epoch: draft.must('meta').epoch + 1, time: ctx.time, proposals };
    if (encodeCanonical(record).length + (has(draft, 'yearlyLimits') ? GRANTED_BYTES : 0) > MAX_BYTES)
      return 'the next policy version has no room for more proposals; wait for the next epoch';
    draft.put('policy', String(version), record);
    return limitProblem(before, after) ?? scheduleProblem(ctx, after) ?? lockoutProblem(before, after, ctx);
  },
  difference: (_, change, ctx) => {
    const before = latestPolicy(ctx);
    const after = changedPolicy(before, change);
    if (typeof after === 'string') return [];
    const changes = policyDifference(before, after);
    return [...changes, ...lossLines(before, after, changes, ctx)];
  },
};

/**
 * Activates the next policy, after the closed epoch's rewards were paid under the old one. That
 * epoch's protocol `version` shapes the record, so that its release can replay the block (X4).
 */
export const adoptPolicy = (draft: Draft, { genesis }: Pick<GroupState, 'genesis'>, version: number): void => {
  const policyVersion = nextVersion({ state: draft });
  const record = draft.get('policy', String(policyVersion));
  if (!record) return;
  if (versionHas(version, 'yearlyLimits'))
    draft.put('policy', String(policyVersion), {
      ...record,
      granted: grantedWith({ genesis, state: draft }, record.policy),
      ...lapsedBefore({ genesis, state: draft }, record.policy),
    });
  const meta = draft.must('meta');
  draft.put('meta', '', { ...meta, policyVersion });
  draft.put('epoch', String(meta.epoch), { ...draft.must('epoch', String(meta.epoch)), policyVersion });
};
