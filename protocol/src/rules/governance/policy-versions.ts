/** Builds the next policy version from all proposals accepted in one epoch (rule G1). */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { changedPolicy, policyDifference } from '../../governance/policy-change.ts';
import type { Policy } from '../../governance/policy.ts';
import type { ChangeOf, ProposalRecord } from '../../governance/proposal.ts';
import { ceilingProblem, lossUnder, noYearlyLimitWarning, yearlyMicroRho } from '../../governance/yearly-limit.ts';
import { grantedWith } from '../budget/granted.ts';
import { lapsedBefore, scheduleProblem } from '../budget/schedule.ts';
import { policyInForce, type GroupState, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { lockoutProblem } from './lockout.ts';
import type { ProposalKindRules } from './proposal-kind.ts';

/** The whole record must fit into the status of its PolicyVersion. */
const MAX_BYTES = 32_768;
/** `adoptPolicy` adds at most this much. */
const GRANTED_BYTES = 256;

const nextVersion = ({ state }: Pick<GroupState, 'state'>): number => state.must('meta').policyVersion + 1;
/** Returns the policy that is staged for the next epoch, or else the one in force. */
const latestPolicy = (group: GroupState): Policy =>
  group.state.get('policy', String(nextVersion(group)))?.policy ?? policyInForce(group);

/** Only a demo may go above the ceiling, or give up its yearly limit. */
const limitProblem = (before: Policy, after: Policy): string | undefined => {
  const removesLimit = before.privacy.yearlyLimit && !after.privacy.yearlyLimit;
  if (removesLimit && !after.privacy.demo)
    return 'privacy.yearlyLimit can be changed, but only a policy with privacy.demo set to true may remove it';
  if (before.privacy.demo && !after.privacy.demo && !after.privacy.yearlyLimit)
    return 'a policy that is no longer a demo needs privacy.yearlyLimit, so set that in the same proposal';
  return ceilingProblem(after);
};

/** Matches a line of `policyDifference` that changes a person's privacy limits. */
const PRIVACY_LIMIT_LINE = /^privacy\.(yearlyLimit|subjectLimitMicroRho|demo)/;

/** Tells the voters what a change of the privacy limits means for a person. */
const lossLines = (before: Policy, after: Policy, changes: readonly string[], group: GroupState): readonly string[] => {
  const isChanged =
    yearlyMicroRho(before) !== yearlyMicroRho(after) || changes.some((line) => PRIVACY_LIMIT_LINE.test(line));
  if (!isChanged) return [];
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
  if (encodeCanonical(record).length + GRANTED_BYTES > MAX_BYTES)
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

/** Activates the next policy, after the closed epoch's rewards were paid under the old one. */
export const adoptPolicy = (draft: Draft, { genesis }: Pick<GroupState, 'genesis'>): void => {
  const policyVersion = nextVersion({ state: draft });
  const record = draft.get('policy', String(policyVersion));
  if (!record) return;
  draft.put('policy', String(policyVersion), {
    ...record,
    granted: grantedWith({ genesis, state: draft }, record.policy),
    ...lapsedBefore({ genesis, state: draft }, record.policy),
  });
  const meta = draft.must('meta');
  draft.put('meta', '', { ...meta, policyVersion });
  draft.put('epoch', String(meta.epoch), { ...draft.must('epoch', String(meta.epoch)), policyVersion });
};
