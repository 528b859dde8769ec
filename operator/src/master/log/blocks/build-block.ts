/** Builds the next block from the waiting commands and all follow-ups that the rules derive. */
import type { Block, Command, State } from '@scs/protocol/log';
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

const forgets = ({ type }: Command): boolean => type === 'records.forget';

/**
 * Resolving a join builds its circuit, which can take a second even where the task is then rejected
 * free of charge. A block with hundreds of them would outlast its signatures, so it takes one.
 */
const resolvesJoin = (state: State, command: Command): boolean =>
  command.type === 'task.resolve' && state.get('task', command.uid)?.spec.join !== undefined;

/** Returns undefined if there is nothing to decide. Commands that do not fit wait for later. */
export const buildBlock = ({ rules, state, base, commands, refused }: BuildInput): Block | undefined => {
  const chosen: Command[] = [];
  const seen = new Set<string>();
  let current = state;
  let bytes = 0;
  let hasJoin = false;
  /** Returns false when the block is full. */
  const add = (command: Command): boolean => {
    const size = sizeOf(command);
    if (size === undefined) {
      refused(command, {
        code: 'CommandMalformed',
        message: 'it has no canonical form, or more bytes than a command may have',
      });
      return true;
    }
    if (chosen.length >= MAX_COMMANDS || bytes + size > MAX_BYTES) return false;
    const isJoin = resolvesJoin(current, command);
    if (isJoin && hasJoin) return true;
    const id = commandId(command);
    if (seen.has(id)) return true;
    seen.add(id);
    const applied = rules.apply(current, command, base);
    if (applied.ok) {
      current = applied.state;
      bytes += size;
      chosen.push(command);
      hasJoin ||= isJoin;
    } else if (current === state || !rules.apply(state, command, base).ok) refused(command, applied.fault);
    return true;
  };
  /** Returns true if it added a command and the block is not full. */
  const addAll = (batch: readonly Command[]): boolean => {
    const before = chosen.length;
    return batch.every(add) && chosen.length > before;
  };
  const due = rules.next(state, base.time);
  // Evidence goes first, because no master signs a tick that expires a task with evidence (T5).
  const evidence = due.some(({ type }) => type === 'tick') ? commands.filter(evidenceFor) : [];
  // Only the first command of a block may forget (T9), so other archive batches wait for a later
  // block.
  const forgetting = commands.filter(forgets).slice(0, 1);
  let hasGrown = addAll([...forgetting, ...evidence, ...due, ...commands.filter((command) => !forgets(command))]);
  while (hasGrown) hasGrown = addAll(rules.next(current, base.time));
  return chosen.length === 0 ? undefined : { ...base, commands: chosen };
};
