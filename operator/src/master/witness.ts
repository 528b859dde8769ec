/**
 * Checks a block against this master's own view of the cluster and the chain (rules N1, N5, A5, T5,
 * T8). The rules check everything that is in the commands themselves, such as signatures,
 * attestations and budgets. In a group with homes, a command's voucher takes the place of this
 * master's look at the cluster (N11).
 */
import { isCanonicallyEqual } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { Block, Command, State } from '@scs/protocol/log';
import { isTerminal, payersIn } from '@scs/protocol/rules';
import { runningReview, type TaskRecord } from '@scs/protocol/task';
import { isApiError } from '../kube/errors.ts';
import { evidenceFor } from './log/evidence.ts';
import type { WitnessResult, Witness } from './log/log.ts';
import type { Rules } from './log/rules-port.ts';
import { ChainError, type Chain } from './settlement/chain.ts';
import { economyReadingProblem, economyQueryOf } from './settlement/economy-reading.ts';
import { parseTaskObject, type TaskObject, type TaskObjects } from './task-objects.ts';

type CommandOf<T extends Command['type']> = Extract<Command, { type: T }>;
type WitnessedChain = Pick<Chain, 'observe' | 'settledBatch' | 'economy'>;
type ChainWitnessOptions = WitnessOptions & { readonly chain: WitnessedChain };
export interface WitnessOptions {
  readonly tasks: Pick<TaskObjects, 'byUid' | 'read' | 'listed'>;
  /** Undefined in a group without a chain. */
  readonly chain: WitnessedChain | undefined;
  /** Names the actors and masters whose bonds are compared. */
  readonly genesis: Pick<Genesis, 'actors' | 'masters'>;
  /** The genesis accounts with an escrow. All accounts are compared, so none can be left out. */
  readonly accounts: readonly string[];
  /** False until the API server has rejected a forged submitter (N5). */
  readonly mayAdmit: (namespace: string) => boolean;
  /** Whether the Task may have run already, although the state holds no record of it. */
  readonly mayBeForgotten: (object: TaskObject) => boolean;
  /** Whether this master's archive has a task with that ID. */
  readonly isForgotten: (uid: string) => boolean;
  /** Returns whether this master has the blob or can fetch it from a peer. */
  readonly hasBlob: (task: string, name: string) => Promise<boolean>;
  /** Returns this master's finding on a challenged sum, or undefined if it cannot check it. */
  readonly checkSum: (state: State, task: string) => Promise<CommandOf<'review.checked'>['finding'] | undefined>;
  /** Checks a registration against this master's cluster. */
  readonly registration: (command: CommandOf<'actor.register' | 'actor.amend'>) => Promise<WitnessObjection>;
  readonly rules: Rules;
  /** Returns the waiting commands. Evidence among them blocks a tick that would expire its task. */
  readonly pending: () => readonly Command[];
}
/** Limits parallel queries, so that a block of false commands cannot flood the servers. */
const MAX_PARALLEL_CHECKS = 64;
/** An observed batch has this hash if the chain has pruned its transaction. */
export const UNKNOWN_TRANSACTION = `0x${'0'.repeat(64)}`;

/** The result of each check. Undefined means that the command passes. */
export type WitnessObjection = { readonly code: string; readonly message: string } | undefined;
type CheckedBlock = { readonly block: Block; readonly before: State; readonly after: State };
const CONFIRMED: WitnessResult = { kind: 'fits' };
/** Signals that a command cannot be checked yet, so the block may be proposed again. */
class NotYetKnown extends Error {}
const chainReadsOtherwise = (message: string): WitnessObjection => ({ code: 'ChainReadsOtherwise', message });

/** Returns whether a block has ended the task or the review that the command is for. */
const hasExpired = (command: Command, taskBefore: TaskRecord, taskAfter: TaskRecord): boolean => {
  if (command.type === 'review.replayed') {
    const { vault } = command.statement;
    return runningReview(taskBefore, vault) !== undefined && runningReview(taskAfter, vault) === undefined;
  }
  return !isTerminal(taskBefore.state) && isTerminal(taskAfter.state) && !taskAfter.cancelRequested;
};

const checkAdmission = async (
  options: WitnessOptions,
  command: CommandOf<'task.admit'>,
  before: State,
  after: State,
): Promise<WitnessObjection> => {
  const { uid, namespace, name } = command;
  if (!command.voucher && !options.mayAdmit(namespace))
    throw new NotYetKnown('admission policies are not seen to be enforced yet');
  // The block may lack the chain reading with which this admission was proposed. The task must then
  // wait for a fresh reading, and not be rejected (K2).
  if (after.head(uid)?.rejection?.code === 'EscrowReadingStale')
    throw new NotYetKnown('the block has no fresh reading of the escrows before it');
  if (command.voucher)
    return options.isForgotten(uid) ? { code: 'AlreadyDecided', message: `task ${uid} is in the archive` } : undefined;
  if (!options.tasks.listed(namespace))
    return { code: 'NamespaceNotListed', message: `masters take no tasks from namespace ${namespace}` };
  const cached = options.tasks.byUid(uid);
  const isCached = cached?.metadata.namespace === namespace && cached.metadata.name === name;
  const object = isCached ? cached : await options.tasks.read(namespace, name);
  if (object?.metadata.uid !== uid)
    return { code: 'TaskNotSeen', message: `there is no Task ${namespace}/${name} with uid ${uid}` };
  // The rules would reject a Task that has run already, and so replace its final status (T9).
  if (options.mayBeForgotten(object))
    return { code: 'AlreadyDecided', message: `Task ${namespace}/${name} is as old as tasks that are forgotten` };
  const seen = parseTaskObject(object, before);
  const { type: _, ...claimed } = command;
  return typeof seen !== 'string' && isCanonicallyEqual(seen, claimed)
    ? undefined
    : { code: 'TaskDiffers', message: `Task ${namespace}/${name} has another spec or user than the command says` };
};

const checkCancellation = async (
  options: WitnessOptions,
  { uid }: CommandOf<'task.cancel'>,
  before: State,
): Promise<WitnessObjection> => {
  const record = before.get('task', uid);
  if (!record) return undefined; // The rules reject this.
  const object = await options.tasks.read(record.namespace, record.name);
  return object?.metadata.uid === uid
    ? { code: 'TaskStillThere', message: `Task ${record.namespace}/${record.name} is not deleted` }
    : undefined;
};

/** Checks every escrow (K2). Unless the reading is partial, an omitted escrow must be unchanged. */
const checkEscrows = async (
  options: ChainWitnessOptions,
  { ledgerVersion, time, escrows, partial }: CommandOf<'chain.observed'>,
  before: State,
): Promise<WitnessObjection> => {
  const accounts = [...options.accounts, ...payersIn(before)];
  const own = await options.chain.observe(accounts, { ledgerVersion, timestampMs: BigInt(time) });
  const claimed = new Map(escrows.map((reading) => [reading.account, reading]));
  const compared = partial ? claimed.keys() : new Set([...accounts, ...claimed.keys()]);
  for (const account of compared) {
    const actual = own.escrows[account];
    const expected = claimed.get(account) ?? before.get('escrow', account);
    if (actual?.balance === expected?.balance && actual?.withdrawing === expected?.withdrawing) continue;
    const omission = claimed.has(account) ? '' : ', and is left out';
    return chainReadsOtherwise(`the escrow of ${account} reads otherwise at version ${ledgerVersion}${omission}`);
  }
  return undefined;
};

const checkEconomy = async (
  options: ChainWitnessOptions,
  { ledgerVersion, time, economy, partial }: CommandOf<'chain.observed'>,
  before: State,
): Promise<WitnessObjection> => {
  if (!economy) return undefined;
  const question = economyQueryOf(options.genesis, before);
  const own = await options.chain.economy(question, { ledgerVersion, timestampMs: BigInt(time) });
  const dispute = economyReadingProblem(economy, question, own, partial ? undefined : before);
  return dispute === undefined ? undefined : chainReadsOtherwise(`at version ${ledgerVersion} ${dispute}`);
};

const checkObservation = async (
  options: ChainWitnessOptions,
  command: CommandOf<'chain.observed'>,
  before: State,
): Promise<WitnessObjection> => {
  const objection = (await checkEscrows(options, command, before)) ?? (await checkEconomy(options, command, before));
  if (objection) return objection;
  const { settled } = command;
  for (const claim of settled) {
    const actual = await options.chain.settledBatch(claim.batch, claim.version);
    if (actual?.tasksRoot !== claim.tasksRoot) return chainReadsOtherwise(`batch ${claim.batch} is not settled so`);
    // A node that has pruned the transaction can't contradict the claim.
    const version = actual.version ?? claim.version;
    const transaction = actual.txHash ?? claim.transaction;
    if (version !== claim.version || transaction !== claim.transaction)
      return chainReadsOtherwise(`batch ${claim.batch} landed with another transaction`);
  }
  return undefined;
};

const checkResultStored = async (
  options: WitnessOptions,
  { task, aggregate }: CommandOf<'aggregate.evidence'>,
): Promise<WitnessObjection> =>
  (await options.hasBlob(task, `result/${aggregate.evidence.sealedResult}`))
    ? undefined
    : {
        code: 'ResultMissing',
        message: 'the sealed result is not stored with the masters; put it first, then submit the evidence',
      };

const checkSumFinding = async (
  options: WitnessOptions,
  { task, finding }: CommandOf<'review.checked'>,
  before: State,
): Promise<WitnessObjection> => {
  const own = await options.checkSum(before, task);
  return own === finding
    ? undefined
    : { code: 'FindingDiffers', message: `this master finds ${own ?? 'nothing'} of the sum of task ${task}` };
};

/**
 * Refuses a tick, the command that applies deadlines, if it would expire a task for which this
 * master holds valid evidence (T5). `tick` is the command's index in the block.
 */
const checkTick = async (
  options: WitnessOptions,
  tick: number,
  { block, before, after }: CheckedBlock,
): Promise<WitnessObjection> => {
  let atTick: State | undefined;
  for (const command of options.pending()) {
    const uid = evidenceFor(command);
    if (uid === undefined) continue;
    const taskBefore = before.get('task', uid);
    const taskAfter = after.get('task', uid);
    if (!taskBefore || !taskAfter || !hasExpired(command, taskBefore, taskAfter)) continue;
    atTick ??= stateAt(options, block, tick, before);
    if (!options.rules.apply(atTick, command, block).ok) continue;
    if (command.type === 'aggregate.evidence') {
      const missingResult = await checkResultStored(options, command);
      if (missingResult) continue;
    }
    return { code: 'EvidencePending', message: `evidence of task ${uid} is here and waits to be decided` };
  }
  return undefined;
};

/** Returns the state before the command at `index`, in a block that the rules accept. */
const stateAt = (options: WitnessOptions, block: Block, index: number, before: State): State => {
  let state = before;
  for (const command of block.commands.slice(0, index)) {
    const applied = options.rules.apply(state, command, block);
    if (applied.ok) state = applied.state;
  }
  return state;
};

/** Each ledger version gives a true reading, so a liar could fill its blocks with them (N12). */
const MAX_READINGS = 6;
const isSurplusReading = (index: number, { block, before }: CheckedBlock): boolean =>
  before.get('homes') !== undefined &&
  block.commands.slice(0, index).filter(({ type }) => type === 'chain.observed').length >= MAX_READINGS;

const checkCommand = (
  options: WitnessOptions,
  index: number,
  checked: CheckedBlock,
): Promise<WitnessObjection> | WitnessObjection => {
  const { block, before, after } = checked;
  const command = block.commands[index]!;
  switch (command.type) {
    case 'task.admit':
      return checkAdmission(options, command, before, after);
    case 'task.cancel':
      return command.voucher ? undefined : checkCancellation(options, command, before);
    case 'chain.observed':
      if (isSurplusReading(index, checked))
        return { code: 'HomeRateLimited', message: `a block has at most ${MAX_READINGS} readings of the chain` };
      // Without a chain, the rules refuse this command.
      return options.chain && checkObservation({ ...options, chain: options.chain }, command, before);
    case 'aggregate.evidence':
      return checkResultStored(options, command);
    case 'tick':
      return checkTick(options, index, checked);
    case 'review.checked':
      return checkSumFinding(options, command, before);
    case 'actor.register':
    case 'actor.amend':
      return command.voucher ? undefined : options.registration(command);
    case 'counter.admit':
      return { code: 'NotTaken', message: 'masters have no counters: old logs alone hold this command' };
    case 'budget.replenish':
    case 'catalogue.change':
    case 'proposal.vote':
    case 'version.announce':
    case 'version.activate':
    case 'master.replace':
    case 'replacement.withdraw':
    case 'vault.register':
    case 'vault.remove':
    case 'agent.appoint':
    case 'enterprise.leave':
    case 'vault.dividends':
    case 'parse.batch':
    case 'offence.report':
    case 'vault.answer':
    case 'vault.return':
    case 'vault.journal':
    case 'enclave.ready':
    case 'slice.release':
    case 'task.resolve':
    case 'task.dispatch':
    case 'challenge.open':
    case 'review.replayed':
    case 'set.report':
    case 'aggregator.replace':
    case 'settlement.batch':
    case 'records.forget':
      return undefined; // The rules can check these commands completely.
  }
};

const witnessCommand = async (
  options: WitnessOptions,
  index: number,
  checked: CheckedBlock,
): Promise<WitnessResult> => {
  try {
    const finding = await checkCommand(options, index, checked);
    return finding ? { kind: 'refused', ...finding, command: index } : CONFIRMED;
  } catch (thrown) {
    if (isApiError(thrown))
      return { kind: 'unknown', message: `the API server does not tell: ${thrown.code}`, command: index };
    if (thrown instanceof ChainError)
      return thrown.fault.code === 'PointFalse'
        ? { kind: 'refused', code: 'ChainReadsOtherwise', message: thrown.message, command: index }
        : { kind: 'unknown', message: `the chain does not tell: ${thrown.fault.code}`, command: index };
    if (thrown instanceof NotYetKnown) return { kind: 'unknown', message: thrown.message, command: index };
    throw thrown;
  }
};

export const createWitness = (options: WitnessOptions): Witness => ({
  check: async (block, before, after) => {
    let unknown: WitnessResult | undefined;
    for (let from = 0; from < block.commands.length; from += MAX_PARALLEL_CHECKS) {
      const batch = block.commands.slice(from, from + MAX_PARALLEL_CHECKS);
      const results = await Promise.all(
        batch.map((_, i) => witnessCommand(options, from + i, { block, before, after })),
      );
      const refused = results.find((t) => t.kind === 'refused');
      if (refused) return refused;
      unknown ??= results.find((t) => t.kind === 'unknown');
    }
    return unknown ?? CONFIRMED;
  },
});
