/** Decides the next step for a Proposal object: submit a vote or write a status (rules G5, N6). */
import { isCanonicallyEqual } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import {
  apply,
  countedVotes,
  isPending,
  nameTaken,
  proposalNames,
  simulateProposal,
  type RuleContext,
} from '@scs/protocol/rules';
import { Ballot, readProposal, type Proposal, type ProposalRecord } from '@scs/protocol/governance';
import type { ProposalSpec, ProposalStatus } from '@scs/protocol/resources';
import { shortProofOf } from './results/proof.ts';
import type { ProjectionSources } from './desired-object.ts';

type ProposalStatusFields = Omit<ProposalStatus, 'observedGeneration'>;
type ProposalInputs = ProjectionSources & Omit<RuleContext, 'state'>;

const truncate = (text: string): string => (text.length > 1000 ? `${text.slice(0, 997)}...` : text).toWellFormed();
/** A status holds this many lines, and a file of many tables can make more. */
const MAX_LINES = 256;
const shownLines = (lines: readonly string[]): string[] =>
  (lines.length > MAX_LINES
    ? [...lines.slice(0, MAX_LINES - 1), `and ${lines.length - MAX_LINES + 1} more lines; read spec.change`]
    : lines
  ).map(truncate);
const UNVOTED = { difference: [], tally: 'none', votes: [], uncounted: [] };
const refused = (problem: string): ProposalStatusFields => ({
  ...UNVOTED,
  state: 'refused',
  message: truncate(problem),
});
const OPEN = 'it needs a yes from two masters';

const messageOf = (
  { state: stands, proposal, problem, epoch }: ProposalRecord,
  { state }: ProjectionSources,
): string => {
  const accepted = proposalNames(state, 'accepted');
  const before = accepted[accepted.indexOf(proposal.name) - 1];
  return {
    open: OPEN,
    accepted: `it applies at the end of epoch ${state.must('meta').epoch}${before ? `, after ${before}` : ''}`,
    enacted: `it holds since epoch ${epoch}`,
    rejected: 'two masters voted no',
    refused: `at the end of the epoch it could not be made: ${problem}`,
    lapsed: 'it found no majority in two weeks',
  }[stands];
};

const statusOfRecord = (record: ProposalRecord, at: ProposalInputs): ProposalStatusFields => {
  const outcome = isPending(record) ? simulateProposal(at.state, record.proposal, at) : record.difference;
  const votes = isPending(record) ? countedVotes(record.votes, at) : record.votes;
  const yes = votes.filter(({ approve }) => approve).length;
  const leaf = at.leaf(`proposal/${record.proposal.name}`);
  const proof = leaf && shortProofOf(leaf);
  return {
    state: record.state,
    message: truncate(
      typeof outcome === 'string' ? `as things stand it can't be made: ${outcome}` : messageOf(record, at),
    ),
    difference: shownLines(typeof outcome === 'string' ? record.difference : outcome),
    tally: `${yes} yes, ${votes.length - yes} no`,
    votes: votes.map((vote) => ({ ...vote, time: new Date(vote.time).toISOString() })),
    uncounted: [],
    ...(record.epoch !== undefined && { epoch: record.epoch }),
    ...(proof && { proof }),
  };
};
const currentStatus = (proposal: Proposal, at: ProposalInputs): ProposalStatusFields => {
  const record = at.state.get('proposal', proposal.name);
  if (record)
    return isCanonicallyEqual(record.proposal, proposal) ? statusOfRecord(record, at) : refused(nameTaken(proposal));
  const outcome = simulateProposal(at.state, proposal, at);
  return typeof outcome === 'string'
    ? refused(outcome)
    : { ...UNVOTED, state: 'open', message: OPEN, difference: shownLines(outcome) };
};

export const decideProposalStep = (
  name: string,
  spec: ProposalSpec,
  at: ProposalInputs,
): { readonly bring: Command } | { readonly show: ProposalStatusFields } => {
  const proposal = readProposal({ ...spec, name });
  if (typeof proposal === 'string') return { show: refused(proposal) };
  const shown = currentStatus(proposal, at);
  const uncounted: ProposalStatusFields['uncounted'] = [];
  for (const { key, approve, expiry, signature } of spec.votes ?? []) {
    const statement = Ballot.safeParse({ proposal, key, approve, expiry }).data;
    if (!statement || shown.votes.some((vote) => vote.key === key && vote.approve === approve)) continue;
    const bring = { type: 'proposal.vote', statement, signature } as const;
    const applied = apply(at.state, bring, at);
    if (applied.ok) return { bring };
    uncounted.push({ key, message: truncate(applied.fault.message) });
  }
  return { show: { ...shown, uncounted } };
};
