/**
 * Builds the next block from the waiting commands and the follow-ups. A follow-up is a command that
 * the rules derive from the state and the time (`rules.next`).
 */
import type { Block, Command, State } from '@scs/protocol/log';
import { PARSE_BATCH_LIMITS, tasksOfBatch } from '@scs/protocol/task';
import { bytesOfCommand, commandId } from './command-bytes.ts';
import { evidenceFor } from '../evidence.ts';
import type { CommandFault, Rules } from '../rules-port.ts';

export interface BuildInput {
  readonly rules: Rules;
  /** The state after the parent block. */
  readonly state: State;
  readonly base: Omit<Block, 'commands'>;
  readonly commands: readonly Command[];
  /** Called for each command that is invalid both on the parent state and within this block. */
  readonly refused: (command: Command, fault: CommandFault) => void;
}
const MAX_COMMANDS = 1_000;
/** Half of the block size limit, because commands also add to the state changes. */
const MAX_BYTES = 4 * 1024 * 1024;

/** Returns undefined if there is no canonical form, as with absurd numbers from a chain node. */
const sizeOf = (command: Command): number | undefined => {
  try {
    return bytesOfCommand(command).length;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
};

/** Whether the command moves a batch of finished records from the state into the archive. */
const forgets = ({ type }: Command): boolean => type === 'records.forget';

/**
 * A block resolves at most one join. Resolving a join builds its circuit, which can take a second
 * even if the task is then rejected free of charge. With hundreds of joins, a block's signatures
 * would expire before the block is checked.
 */
const resolvesJoin = (state: State, command: Command): boolean =>
  command.type === 'task.resolve' && state.get('task', command.uid)?.spec.join !== undefined;

/** With turns of one block, each turn of a namespace could fall to the same lying proposer. */
const BLOCKS_PER_TURN = 2n;

/** Namespaces take turns, so that one's joins can't hold up another's until its deadline. */
const withJoinInTurn = (due: readonly Command[], state: State, height: bigint): readonly Command[] => {
  const joins = due.filter((command) => command.type === 'task.resolve').filter((one) => resolvesJoin(state, one));
  const queues = Map.groupBy(joins, ({ uid }) => state.must('task', uid).namespace);
  if (queues.size < 2) return due;
  const namespace = [...queues.keys()].toSorted()[Number(height / BLOCKS_PER_TURN) % queues.size]!;
  const chosen = queues.get(namespace)![0]!;
  return [chosen, ...due.filter((command) => command !== chosen)];
};

/** Vaults send their receipts at the same moment. A block takes as many as one full batch. */
const receiptsIn = (command: Command): number =>
  command.type === 'parse.batch' ? Math.min(tasksOfBatch(command.statement).length, PARSE_BATCH_LIMITS.tasks) : 0;

/** A block under construction. */
class BlockDraft {
  readonly commands: Command[] = [];
  /** The state after `commands`. */
  state: State;
  readonly #input: BuildInput;
  readonly #triedIds = new Set<string>();
  #bytes = 0;
  #hasJoin = false;
  #receipts = 0;

  constructor(input: BuildInput) {
    this.#input = input;
    this.state = input.state;
  }

  /** Returns true if it added a command and the block is not full. */
  addAll(commands: readonly Command[]): boolean {
    const countBefore = this.commands.length;
    for (const command of commands) if (this.#add(command) === 'full') return false;
    return this.commands.length > countBefore;
  }

  #add(command: Command): 'added' | 'skipped' | 'full' {
    const { rules, state: parentState, base, refused } = this.#input;
    const size = sizeOf(command);
    if (size === undefined) {
      refused(command, {
        code: 'CommandMalformed',
        message: 'it has no canonical form, or more bytes than a command may have',
      });
      return 'skipped';
    }
    if (this.commands.length >= MAX_COMMANDS || this.#bytes + size > MAX_BYTES) return 'full';
    const isJoin = resolvesJoin(this.state, command);
    if (isJoin && this.#hasJoin) return 'skipped';
    const receipts = this.#receipts + receiptsIn(command);
    if (receipts > PARSE_BATCH_LIMITS.tasks) return 'skipped';
    const id = commandId(command);
    if (this.#triedIds.has(id)) return 'skipped';
    this.#triedIds.add(id);

    const applied = rules.apply(this.state, command, base);
    if (!applied.ok) {
      const failsOnParent = this.state === parentState || !rules.apply(parentState, command, base).ok;
      if (failsOnParent) refused(command, applied.fault);
      return 'skipped';
    }
    this.state = applied.state;
    this.#bytes += size;
    this.commands.push(command);
    this.#hasJoin ||= isJoin;
    this.#receipts = receipts;
    return 'added';
  }
}

/** Orders the waiting commands and the follow-ups that are due. Evidence may appear twice. */
const inBlockOrder = (waiting: readonly Command[], due: readonly Command[]): Command[] => {
  // A `tick` expires overdue tasks. Evidence goes before it, because no master signs a tick that
  // expires a task for which it holds evidence (T5).
  const evidence = due.some(({ type }) => type === 'tick') ? waiting.filter(evidenceFor) : [];
  // Only the first command of a block may forget (T9), so other archive batches wait for a later
  // block.
  const forgetting = waiting.filter(forgets).slice(0, 1);
  const others = waiting.filter((command) => !forgets(command));
  return [...forgetting, ...evidence, ...due, ...others];
};

/** Returns undefined if there is nothing to decide. Commands that do not fit wait for later. */
export const buildBlock = (input: BuildInput): Block | undefined => {
  const { rules, state, base, commands } = input;
  const draft = new BlockDraft(input);
  const due = withJoinInTurn(rules.next(state, base.time), state, base.height);
  let hasGrown = draft.addAll(inBlockOrder(commands, due));
  // Each added command may make further follow-ups due.
  while (hasGrown) hasGrown = draft.addAll(rules.next(draft.state, base.time));
  return draft.commands.length === 0 ? undefined : { ...base, commands: draft.commands };
};
