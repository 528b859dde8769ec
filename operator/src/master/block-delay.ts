/** Decides which commands can wait briefly for their block. This affects only speed. */
import type { Command, State } from '@scs/protocol/log';
import { isUnreleased, type VaultPart } from '@scs/protocol/task';

/** One Vault's part in a step that needs a message from every Vault of the task. */
interface VaultStep {
  readonly task: string;
  readonly vault: string;
  readonly isOwed: (part: VaultPart) => boolean;
}
const isAsked = ({ state }: VaultPart): boolean => state === 'asked';
const vaultStepOf = (command: Command): VaultStep | undefined => {
  if (command.type === 'slice.release') return { ...command.receipt, isOwed: isUnreleased };
  if (command.type !== 'vault.answer' || command.statement.answer.kind !== 'reserved') return undefined;
  return { ...command.statement, isOwed: isAsked };
};

/** Returns whether all commands are answers or releases whose tasks still await another Vault. */
export const awaitsMore = (state: State, commands: readonly Command[]): boolean => {
  if (!commands.every(vaultStepOf)) return false;
  const steps = commands.flatMap((command) => vaultStepOf(command) ?? []);
  return [...Map.groupBy(steps, ({ task }) => task)].every(([task, taskSteps]) => {
    const given = new Set(taskSteps.map(({ vault }) => vault));
    const others = state.get('task', task)?.parts.filter(({ vault }) => !given.has(vault)) ?? [];
    return [...new Set(taskSteps.map(({ isOwed }) => isOwed))].every((isOwed) => others.some(isOwed));
  });
};
