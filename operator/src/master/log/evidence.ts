import type { Command } from '@scs/protocol';

/** The task whose release or evidence the command brings. While a master holds such a command, the task's deadline waits for it (T5). */
export const evidenceFor = (command: Command): string | undefined =>
  command.type === 'slice.release' ? command.receipt.task : command.type === 'aggregate.evidence' ? command.task : undefined;
