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
  { state: proposalState, proposal, problem, epoch }: ProposalRecord,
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
  }[proposalState];
};

const statusOfRecord = (record: ProposalRecord, inputs: ProposalInputs): ProposalStatusFields => {
  const outcome = isPending(record) ? simulateProposal(inputs.state, record.proposal, inputs) : record.difference;
  const votes = isPending(record) ? countedVotes(record.votes, inputs) : record.votes;
  const yes = votes.filter(({ approve }) => approve).length;
  const leaf = inputs.leaf(`proposal/${record.proposal.name}`);
  const proof = leaf && shortProofOf(leaf);
  return {
    state: record.state,
    message: truncate(
      typeof outcome === 'string' ? `as things stand it can't be made: ${outcome}` : messageOf(record, inputs),
    ),
    difference: shownLines(typeof outcome === 'string' ? record.difference : outcome),
    tally: `${yes} yes, ${votes.length - yes} no`,
    votes: votes.map((vote) => ({ ...vote, time: new Date(vote.time).toISOString() })),
    uncounted: [],
    ...(record.epoch !== undefined && { epoch: record.epoch }),
    ...(proof && { proof }),
  };
};
const currentStatus = (proposal: Proposal, inputs: ProposalInputs): ProposalStatusFields => {
  const record = inputs.state.get('proposal', proposal.name);
  if (record)
    return isCanonicallyEqual(record.proposal, proposal)
      ? statusOfRecord(record, inputs)
      : refused(nameTaken(proposal));
  const outcome = simulateProposal(inputs.state, proposal, inputs);
  return typeof outcome === 'string'
    ? refused(outcome)
    : { ...UNVOTED, state: 'open', message: OPEN, difference: shownLines(outcome) };
};

/** Returns the first uncounted vote that the rules accept (`bring`), or else a status (`show`). */
export const decideProposalStep = (
  name: string,
  spec: ProposalSpec,
  inputs: ProposalInputs,
): { readonly bring: Command } | { readonly show: ProposalStatusFields } => {
  const proposal = readProposal({ ...spec, name });
  if (typeof proposal === 'string') return { show: refused(proposal) };
  const shown = currentStatus(proposal, inputs);
  const uncounted: ProposalStatusFields['uncounted'] = [];
  for (const { key, approve, expiry, signature } of spec.votes ?? []) {
    const statement = Ballot.safeParse({ proposal, key, approve, expiry }).data;
    if (!statement || shown.votes.some((vote) => vote.key === key && vote.approve === approve)) continue;
    const bring = { type: 'proposal.vote', statement, signature } as const;
    const applied = apply(inputs.state, bring, inputs);
    if (applied.ok) return { bring };
    uncounted.push({ key, message: truncate(applied.fault.message) });
  }
  return { show: { ...shown, uncounted } };
};
