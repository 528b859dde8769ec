/**
 * The whole protocol as one function, `apply(state, command) -> state` (rule X1). It reads no
 * clock, randomness, file or locale, and uses only integers (rule X2).
 *
 * A command can fail in two ways. A fault keeps it out of every block. A rejection, such as
 * FeeAboveMaximum, is committed like any other command and moves the task to `rejected`.
 */
import { LAST_FROZEN_PROTOCOL } from '../core/protocol-version.ts';
import { blockDigest, type Block } from '../log/block.ts';
import type { Command, CommandType } from '../log/commands.ts';
import type { State } from '../log/state.ts';
import { genesisAt } from '../log/succession.ts';
import { admit, NEXT_BLOCK_QUEUE } from './admission/admission.ts';
import { appointAgent } from './members/agents.ts';
import { aggregateEvidence } from './execution/aggregation.ts';
import { replaceAggregator } from './execution/aggregator-turns.ts';
import { cancelTask } from './admission/cancel.ts';
import { chainObserved } from './settlement/chain-observed.ts';
import { fault, type Fault, type Rule, type RuleContext } from './common/context.ts';
import { dispatchTask } from './execution/dispatch.ts';
import { publishDividends } from './settlement/dividend-pots.ts';
import { Draft } from './common/draft.ts';
import type { Applied, RuleSet } from './common/rule-set.ts';
import { frozenRules } from './legacy/frozen-rules.ts';
import { dueCommands, isOpen } from './due.ts';
import { enclaveReady } from './execution/enclave-ready.ts';
import { amendUsers } from './members/amending.ts';
import { registerActor } from './members/joining.ts';
import { leave } from './members/leaving.ts';
import { reportOffence } from './challenges/offences.ts';
import { castVote, proposalOutcome } from './governance/proposals.ts';
import { takeParseBatch } from './execution/parse-batch.ts';
import { dequeue, firstItems } from './common/queue.ts';
import { registerVault } from './members/register-vault.ts';
import { releaseSlice } from './execution/release.ts';
import { removeVault } from './members/remove-vault.ts';
import { generationFault, replaceMaster, withdrawReplacement } from './members/replace-master.ts';
import { approveReplenishment } from './budget/replenishment.ts';
import { applyVaultReturn } from './execution/vault-return.ts';
import { applyJournalReport } from './execution/journal.ts';
import { applyVaultAnswer } from './execution/vault-answer.ts';
import { resolveTask } from './resolution/resolve-task.ts';
import { changeCatalogue } from './governance/catalogue-versions.ts';
import { reportOnSet } from './execution/set-report.ts';
import { settleBatch } from './settlement/settle.ts';
import { activateVersion, announceVersion, versionFault } from './common/versions.ts';
import { forget } from './retention/forget.ts';
import { tick } from './tick.ts';
import { openChallenge } from './challenges/open-challenge.ts';
import { sliceReplayed, sumChecked } from './challenges/review-findings.ts';
import { chainlessFault } from './settlement/chainless.ts';
import { homeLimitFault } from './homes/limits.ts';
import { voucherFault } from './homes/vouchers.ts';

const rules: { readonly [T in CommandType]: Rule<T> } = {
  'vault.register': registerVault,
  'vault.remove': removeVault,
  'agent.appoint': appointAgent,
  'actor.register': registerActor,
  'actor.amend': amendUsers,
  'enterprise.leave': leave,
  'task.admit': admit,
  'task.resolve': (draft, { uid }, ctx) => resolveTask(draft, uid, ctx),
  'task.cancel': (draft, { uid }, ctx) => cancelTask(draft, uid, ctx),
  'vault.answer': applyVaultAnswer,
  'vault.return': applyVaultReturn,
  'vault.journal': applyJournalReport,
  'task.dispatch': (draft, { uid }, ctx) => dispatchTask(draft, uid, ctx),
  'enclave.ready': enclaveReady,
  'slice.release': releaseSlice,
  'vault.dividends': publishDividends,
  'parse.batch': takeParseBatch,
  'offence.report': reportOffence,
  'challenge.open': openChallenge,
  'review.replayed': sliceReplayed,
  'review.checked': sumChecked,
  'set.report': reportOnSet,
  'aggregator.replace': (draft, { uid, failed }, ctx) => replaceAggregator(draft, uid, failed, ctx),
  'aggregate.evidence': aggregateEvidence,
  'counter.admit': () => fault('Conflicts', 'only the logs of earlier versions admit counters'),
  'budget.replenish': approveReplenishment,
  'catalogue.change': changeCatalogue,
  'proposal.vote': castVote,
  'version.announce': announceVersion,
  'version.activate': activateVersion,
  'master.replace': replaceMaster,
  'replacement.withdraw': withdrawReplacement,
  tick: (draft, _, ctx) => tick(draft, ctx),
  'settlement.batch': (draft, { number }, ctx) => settleBatch(draft, number, ctx),
  'chain.observed': chainObserved,
  'records.forget': forget,
};

const runRule = (draft: Draft, command: Command, ctx: RuleContext): Fault | undefined =>
  versionFault(draft, ctx) ??
  chainlessFault(command, ctx) ??
  voucherFault(draft, command, ctx) ??
  (rules[command.type] as Rule<CommandType>)(draft, command, ctx) ??
  homeLimitFault(draft, command, ctx);

/**
 * Removes finished or obsolete items from the front of the queue of tasks to resolve or dispatch.
 * It looks at only a few items per command, to bound the cost.
 */
const trimNext = (draft: Draft): void => {
  const items = firstItems(draft, NEXT_BLOCK_QUEUE, 8);
  const firstOpen = items.findIndex((item) => isOpen(draft, item));
  const done = firstOpen === -1 ? items.length : firstOpen;
  if (done > 0) dequeue(draft, NEXT_BLOCK_QUEUE, done);
};

const applyCommand: RuleSet['apply'] = (state, command, ctx) => {
  const draft = new Draft(state);
  const refusal = runRule(draft, command, { ...ctx, state: draft });
  if (refusal) return { ok: false, fault: refusal };
  trimNext(draft);
  return { ok: true, state: draft.state, touched: draft.touched };
};

const currentRules: RuleSet = { apply: applyCommand, nextCommands: dueCommands, simulateProposal: proposalOutcome };
/** Chosen for each command, because a tick can activate a version in the middle of a block (X4). */
const rulesOf = (state: State): RuleSet =>
  state.must('meta').protocolVersion <= LAST_FROZEN_PROTOCOL ? frozenRules : currentRules;

export const apply: RuleSet['apply'] = (state, command, ctx) => {
  const ruleSet = rulesOf(state);
  // The frozen rules would throw on a command that they don't know.
  if (ruleSet === frozenRules && command.type === 'vault.journal')
    return { ok: false, fault: fault('Conflicts', `${command.type} needs a later version of the protocol`) };
  return ruleSet.apply(state, command, ctx);
};
export const nextCommands: RuleSet['nextCommands'] = (state, now, genesis) =>
  rulesOf(state).nextCommands(state, now, genesis);
export const simulateProposal: RuleSet['simulateProposal'] = (state, proposal, ctx) =>
  rulesOf(state).simulateProposal(state, proposal, ctx);

const blockFault = (state: State, block: Block): Fault | undefined => {
  const meta = state.must('meta');
  if (block.height !== meta.height + 1n)
    return fault('HeightMismatch', `height ${meta.height + 1n} is next, not ${block.height}`);
  if (block.parent !== meta.block)
    return fault('ParentMismatch', `the parent of height ${block.height} is ${meta.block}`);
  // `records.forget` moves records to the archive, which proves them by the parent block's
  // certificate. So it must come first, while the state is still the parent's.
  if (block.commands.findLastIndex(({ type }) => type === 'records.forget') > 0)
    return fault('Conflicts', 'only the first command of a block may forget');
  return block.time >= meta.time
    ? undefined
    : fault('TimeBackwards', `log time stands at ${meta.time}, the block says ${block.time}`);
};

export type GroupContext = Pick<RuleContext, 'genesis' | 'genesisDigest' | 'newest'>;
/**
 * Applies a block's commands in order, then records its height, time and digest (rule T5). If a
 * command has a fault, it returns that fault and the command's index.
 */
export const applyBlock = (state: State, block: Block, ctx: GroupContext): Applied & { readonly command?: number } => {
  const refusal = versionFault(state, ctx) ?? generationFault(state, block) ?? blockFault(state, block);
  if (refusal) return { ok: false, fault: refusal };
  const touched = new Set<string>();
  let next = state;
  const group = { ...ctx, genesis: genesisAt(ctx.genesis, block.generation) };
  for (const [i, command] of block.commands.entries()) {
    const applied = apply(next, command, { ...group, time: block.time, height: block.height });
    if (!applied.ok) return { ...applied, command: i };
    next = applied.state;
    for (const key of applied.touched) touched.add(key);
  }
  const meta = { ...next.must('meta'), height: block.height, time: block.time, block: blockDigest(block) };
  return { ok: true, state: next.put('meta', '', meta), touched: [...touched.add('meta/')] };
};
