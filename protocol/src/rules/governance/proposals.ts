/**
 * The lifecycle of a proposal (rule G5). It enters the log with its first vote.
 *
 *     open <-> accepted -> enacted     two masters say yes, and the epoch ends
 *      |           '-----> refused     by then it can no longer be made
 *      '-> rejected, lapsed            two masters say no, or two weeks pass
 *
 * Proposals of one epoch apply in the order in which they were accepted. A kind that
 * `appliesAtOnce` does not wait for the epoch's end.
 */
import { encodeCanonical, isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { Proposal, ProposalRecord, ProposalVote } from '../../governance/proposal.ts';
import type { State } from '../../log/state.ts';
import { committeeOf } from '../../log/succession.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import { Draft, type ReadableState } from '../common/draft.ts';
import { kindOf } from './proposal-kinds.ts';

type Context = Omit<RuleContext, 'state'>;

const MAJORITY = 2;
const OPEN_MS = 14 * 86_400_000;
/** The limit on open proposals is per master, so that one can't crowd out another. */
const MAX_OPEN = 32;
/** A proposal must fit into a Kubernetes object and into each vote. */
const MAX_BYTES = 128 * 1024;

const pendingStates = ['open', 'accepted'] as const;
type Pending = (typeof pendingStates)[number];
export const isPending = ({ state }: ProposalRecord): boolean => state === 'open' || state === 'accepted';
/** Lists the proposals in a state, in the order in which they entered it. */
export const proposalNames = (state: ReadableState, stage: Pending): readonly string[] =>
  state.get('index', `proposals/${stage}`) ?? [];
export const proposalsIn = (state: ReadableState, stage: Pending): readonly ProposalRecord[] =>
  proposalNames(state, stage).map((name) => state.must('proposal', name));

/** Stores the record, and keeps the indexes of open and accepted proposals in step with it. */
const save = (draft: Draft, record: ProposalRecord): void => {
  const { name } = record.proposal;
  draft.put('proposal', name, record);
  for (const stage of pendingStates) {
    const names = proposalNames(draft, stage);
    const isListed = names.includes(name);
    const belongs = record.state === stage;
    if (isListed === belongs) continue;
    const updated = belongs ? [...names, name] : names.filter((other) => other !== name);
    draft.put('index', `proposals/${stage}`, updated);
  }
};
const newRecord = (proposal: Proposal, { time }: Context): ProposalRecord => ({
  proposal,
  state: 'open',
  votes: [],
  opened: time,
  difference: [],
});

/** The difference that the proposal makes, or why it can't be made. */
type Outcome = readonly string[] | string;

/** Enacts a proposal. It tries on a copy first, so it writes nothing unless it succeeds. */
const enact = (draft: Draft, record: ProposalRecord, ctx: Context): Outcome => {
  const { change } = record.proposal;
  const kind = kindOf(change);
  const copy = new Draft(draft.state);
  const problem = kind.enact(copy, change, { ...ctx, state: copy }, record);
  if (problem !== undefined) return problem;
  const difference = kind.difference(draft, change, { ...ctx, state: draft });
  kind.enact(draft, change, { ...ctx, state: draft }, record);
  return difference;
};

/** Simulates the proposal as if the epoch ended now, after the proposals accepted before it. */
export const proposalOutcome = (state: State, proposal: Proposal, ctx: Context): Outcome => {
  if (encodeCanonical(proposal).length > MAX_BYTES)
    return `a proposal has at most ${MAX_BYTES} bytes; make several of it`;
  const about = kindOf(proposal.change).about(proposal.change);
  const copy = new Draft(state);
  for (const earlier of proposalsIn(state, 'accepted')) {
    const { name, change } = earlier.proposal;
    if (name === proposal.name) break;
    const sharedTopic = kindOf(change)
      .about(change)
      .find((topic) => about.includes(topic));
    if (sharedTopic !== undefined)
      return `proposal ${name} is accepted and decides ${sharedTopic} already; wait for the next epoch, or vote no on it`;
    enact(copy, earlier, ctx);
  }
  return enact(copy, newRecord(proposal, ctx), ctx);
};

export const nameTaken = ({ name }: Proposal): string => `another proposal has had the name ${name}; choose a new one`;

/** Opens the proposal, unless the log has this very proposal already. */
const openIfNew = (draft: Draft, proposal: Proposal, master: number, ctx: Context): Fault | undefined => {
  const known = draft.get('proposal', proposal.name);
  if (known) return isCanonicallyEqual(known.proposal, proposal) ? undefined : fault('Conflicts', nameTaken(proposal));
  const openedByMaster = proposalsIn(draft, 'open').filter(({ votes }) => votes[0]?.master === master);
  if (openedByMaster.length >= MAX_OPEN)
    return fault(
      'Conflicts',
      `${MAX_OPEN} proposals of master ${master} are open; the masters must decide some of them first`,
    );
  const difference = proposalOutcome(draft.state, proposal, ctx);
  if (typeof difference === 'string') return fault('ChangeInvalid', difference);
  save(draft, { ...newRecord(proposal, ctx), difference });
  return undefined;
};

/** Explains why the key may not vote, or returns undefined if it is a master's. */
export const voterProblem = ({ genesis }: Pick<Context, 'genesis'>, key: string): string | undefined => {
  const { keys, former = [] } = committeeOf(genesis);
  if (keys.includes(key)) return undefined;
  const seat = former.map((committee) => committee.keys.indexOf(key)).find((master) => master >= 0);
  return seat === undefined
    ? "that key is no master's; vote with the key folder of a master of this group"
    : `that key of master ${seat} is retired; vote with the key that holds the seat now`;
};

/** A vote counts while its key holds the seat. */
export const countedVotes = (
  votes: readonly ProposalVote[],
  { genesis }: Pick<Context, 'genesis'>,
): readonly ProposalVote[] => votes.filter(({ master, key }) => genesis.masters[master]?.publicKey === key);

const tallied = (record: ProposalRecord, ctx: Context): ProposalRecord => {
  const votes = countedVotes(record.votes, ctx);
  const yes = votes.filter(({ approve }) => approve).length;
  const no = votes.length - yes;
  if (yes >= MAJORITY) return { ...record, votes, state: 'accepted' };
  if (no >= MAJORITY) return { ...record, votes, state: 'rejected' };
  return { ...record, votes, state: 'open' };
};

const voteFault = (
  record: ProposalRecord,
  { master, key, approve, time }: ProposalVote,
  expiry: number,
): Fault | undefined => {
  const earlier = record.votes.find((cast) => cast.key === key);
  if (earlier?.approve === approve) return fault('AlreadyDecided', `master ${master} has voted so`);
  if (!isPending(record)) return fault('TooLate', `proposal ${record.proposal.name} is ${record.state}`);
  if (earlier?.approve === false)
    return fault('Conflicts', `master ${master} has voted no, and that stands; propose it under a new name`);
  if (time > expiry) return fault('TooLate', `the vote of master ${master} expired before it was counted; vote again`);
  return undefined;
};

/** Adds the vote, or puts it in the place of the same key's earlier one. */
const withVote = (votes: readonly ProposalVote[], vote: ProposalVote): ProposalVote[] => {
  const earlier = votes.findIndex(({ key }) => key === vote.key);
  return earlier < 0 ? [...votes, vote] : votes.with(earlier, vote);
};

/**
 * Enacts an accepted proposal whose kind does not wait. One that builds on another accepted proposal,
 * such as the first list of homes, can't be made yet, and follows that at the epoch's end.
 */
const enactedIfUrgent = (draft: Draft, record: ProposalRecord, ctx: Context): ProposalRecord => {
  const { change } = record.proposal;
  if (record.state !== 'accepted' || !kindOf(change).appliesAtOnce?.(change)) return record;
  const outcome = enact(draft, record, ctx);
  if (typeof outcome === 'string') return record;
  return { ...record, state: 'enacted', difference: outcome, epoch: draft.must('meta').epoch };
};

/**
 * Applies `proposal.vote`. A yes can be changed to a no until it is enacted. A no is final, so an
 * old ballot can't undo a newer one.
 */
export const castVote: Rule<'proposal.vote'> = (draft, { statement, signature }, ctx) => {
  const { proposal, key, approve, expiry } = statement;
  const keyProblem = voterProblem(ctx, key);
  if (keyProblem) return fault('SignatureInvalid', keyProblem);
  const master = ctx.genesis.masters.findIndex(({ publicKey }) => publicKey === key);
  if (!verifyStatement(key, 'proposal.vote', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `master ${master} did not sign this vote on this proposal`);

  const openFault = openIfNew(draft, proposal, master, ctx);
  if (openFault) return openFault;
  const record = draft.must('proposal', proposal.name);
  const vote = { master, key, approve, time: ctx.time };
  const refusal = voteFault(record, vote, expiry);
  if (refusal) return refusal;

  const difference = approve ? proposalOutcome(draft.state, proposal, ctx) : record.difference;
  if (typeof difference === 'string') return fault('ChangeInvalid', difference);
  const counted = tallied({ ...record, votes: withVote(record.votes, vote), difference }, ctx);
  save(draft, enactedIfUrgent(draft, counted, ctx));
  return undefined;
};

/**
 * Enacts the accepted proposals just before an epoch closes, and lets old open ones lapse. Votes
 * are recounted, because a recovery may have retired their keys.
 */
export const enactProposals = (draft: Draft, ctx: RuleContext): void => {
  const epoch = draft.must('meta').epoch + 1;
  for (const record of proposalsIn(draft, 'accepted').map((accepted) => tallied(accepted, ctx))) {
    if (record.state !== 'accepted') {
      save(draft, record);
      continue;
    }
    const outcome = enact(draft, record, ctx);
    if (typeof outcome === 'string') save(draft, { ...record, state: 'refused', problem: outcome });
    else save(draft, { ...record, state: 'enacted', difference: outcome, epoch });
  }
  for (const record of proposalsIn(draft, 'open'))
    if (ctx.time >= record.opened + OPEN_MS) save(draft, { ...record, state: 'lapsed' });
};
