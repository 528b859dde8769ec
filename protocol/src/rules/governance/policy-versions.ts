/** Builds the next policy version from all proposals accepted in one epoch (rule G1). */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { versionHas, type ProtocolFeature } from '../../core/protocol-version.ts';
import { changedPolicy, policyDifference } from '../../governance/policy-change.ts';
import { usages, type Policy } from '../../governance/policy.ts';
import type { ChangeOf, ProposalRecord } from '../../governance/proposal.ts';
import { ceilingProblem, lossUnder, noYearlyLimitWarning, yearlyMicroRho } from '../../governance/yearly-limit.ts';
import { grantedWith } from '../budget/granted.ts';
import { lapsedBefore, scheduleProblem } from '../budget/schedule.ts';
import { policyInForce, type GroupState, type RuleContext } from '../common/context.ts';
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
/** Returns the policy that is staged for the next epoch, or else the one in force. */
const latestPolicy = (group: GroupState): Policy =>
  group.state.get('policy', String(nextVersion(group)))?.policy ?? policyInForce(group);

/** Only a demo may go above the ceiling, or give up its yearly limit. */
const limitProblem = (before: Policy, after: Policy): string | undefined => {
  const removesLimit = before.privacy.yearlyLimit && !after.privacy.yearlyLimit;
  if (removesLimit && !after.privacy.demo)
    return 'privacy.yearlyLimit can be changed, but only a policy with privacy.demo set to true may remove it';
  return ceilingProblem(after);
};

/** Matches a line of `policyDifference` that changes a person's privacy limits. */
const PRIVACY_LIMIT_LINE = /^privacy\.(yearlyLimit|subjectLimitMicroRho|demo)/;

/** Tells the voters what a change of the privacy limits means for a person. */
const lossLines = (before: Policy, after: Policy, changes: readonly string[], group: GroupState): readonly string[] => {
  const isChanged =
    yearlyMicroRho(before) !== yearlyMicroRho(after) || changes.some((line) => PRIVACY_LIMIT_LINE.test(line));
  if (!isChanged || !has(group.state, 'yearlyLimits')) return [];
  const warning = noYearlyLimitWarning(after);
  return [
    `a person's privacy loss in a year: ${lossUnder(before, yearlyMicroRho(before))} -> ${lossUnder(after, yearlyMicroRho(after))}`,
    `a person's privacy loss so far, with this change: at most ${lossUnder(after, grantedWith(group, after).microRho)}`,
    ...(warning ? [warning] : []),
  ];
};

/** Lists the settings that the change decides. An epoch accepts only one proposal for each. */
const topicsOf = ({
  set = {},
  allow = [],
  retire = [],
  allowHostData,
  retireHostData,
}: ChangeOf<'policy'>): string[] => {
  const topics = Object.keys(set).toSorted();
  if (allowHostData || retireHostData) topics.push('enclave.hostData');
  for (const { measurement } of allow) topics.push(`measurement ${measurement}`);
  for (const measurement of retire) topics.push(`measurement ${measurement}`);
  return topics;
};

/** Refuses a parameter that the protocol version in force can't change. */
const versionProblem = (draft: Draft, { set = {} }: ChangeOf<'policy'>): string | undefined => {
  // Sidecars of earlier releases still run, and read all other parameters from the genesis.
  const changesOnlyEnclaves = Object.keys(set).every((parameter) => parameter.startsWith('enclave.'));
  if (!has(draft, 'proposals') && !changesOnlyEnclaves)
    return featureInactiveFault('a change of more than the allowed enclaves', 'proposals').message;
  for (const [parameter, feature] of Object.entries(FEATURE_OF_PARAMETER))
    if (set[parameter] !== undefined && !has(draft, feature)) return featureInactiveFault(parameter, feature).message;
  return undefined;
};

/** Stores the policy as the next version, and adds the proposal to it. Says why if it can't. */
const stagePolicy = (
  draft: Draft,
  policy: Policy,
  { proposal: { name, reason }, votes }: ProposalRecord,
  ctx: RuleContext,
): string | undefined => {
  const version = nextVersion(ctx);
  const earlierProposals = draft.get('policy', String(version))?.proposals ?? [];
  const proposals = [...earlierProposals, { name, reason, votes }];
  const record = { policy: { ...policy, version }, epoch: draft.must('meta').epoch + 1, time: ctx.time, proposals };
  const reservedBytes = has(draft, 'yearlyLimits') ? GRANTED_BYTES : 0;
  if (encodeCanonical(record).length + reservedBytes > MAX_BYTES)
    return 'the next policy version has no room for more proposals; wait for the next epoch';
  draft.put('policy', String(version), record);
  return undefined;
};

export const policyKind: ProposalKindRules<ChangeOf<'policy'>> = {
  about: topicsOf,
  enact: (draft, change, ctx, proposal) => {
    const before = latestPolicy(ctx);
    const after = changedPolicy(before, change);
    if (typeof after === 'string') return after;
    const tooNew = versionProblem(draft, change);
    if (tooNew !== undefined) return tooNew;
    if (policyDifference(before, after).length === 0) return 'it changes nothing: the policy says so already';
    const tooLarge = stagePolicy(draft, after, proposal, ctx);
    if (tooLarge !== undefined) return tooLarge;
    // A proposal is tried on a copy of the state first, so these checks may follow the write.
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
 * Activates the next policy, after the closed epoch's rewards were paid under the old one.
 * `version` is the protocol version of that closed epoch. It decides which fields the record gets,
 * so that a build of that version can replay the block (X4).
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
