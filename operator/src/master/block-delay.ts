/** Decides which commands can wait briefly for their block. This affects only speed. */
import type { Command, State } from '@scs/protocol/log';
import { isSliceDue } from '@scs/protocol/rules';
import { isUnreleased, type TaskRecord } from '@scs/protocol/task';

/** The sender of an aggregator's message. No Vault has this name. */
const AGGREGATOR = 'aggregator';

/** One message in a step that needs a message from several senders. */
interface Message {
  readonly task: string;
  readonly sender: string;
  /** Lists the senders whose messages for this step are not decided yet. */
  readonly owing: (record: TaskRecord) => readonly string[];
}

const owingAnswers: Message['owing'] = ({ parts }) =>
  parts.filter(({ state }) => state === 'asked').map(({ vault }) => vault);

const owingEnclaves: Message['owing'] = (record) => {
  const unready = record.parts.filter(({ vault, state }) => state === 'reserved' && isSliceDue(record, vault));
  const vaults = unready.map(({ vault }) => vault);
  return record.state === 'dispatched' && !record.aggregatorEnclave ? [...vaults, AGGREGATOR] : vaults;
};

const owingReleases: Message['owing'] = ({ parts }) => parts.filter(isUnreleased).map(({ vault }) => vault);

const messageOf = (command: Command): Message | undefined => {
  if (command.type === 'slice.release')
    return { task: command.receipt.task, sender: command.receipt.vault, owing: owingReleases };
  if (command.type === 'enclave.ready') {
    const { task, role, subject } = command.statement;
    return { task, sender: role === 'aggregator' ? AGGREGATOR : subject, owing: owingEnclaves };
  }
  if (command.type !== 'vault.answer' || command.statement.answer.kind !== 'reserved') return undefined;
  return { task: command.statement.task, sender: command.statement.vault, owing: owingAnswers };
};

/** Returns whether all commands are answers, enclaves or releases whose steps still await another sender. */
export const awaitsMore = (state: State, commands: readonly Command[]): boolean => {
  if (!commands.every(messageOf)) return false;
  const messages = commands.flatMap((command) => messageOf(command) ?? []);
  return [...Map.groupBy(messages, ({ task }) => task)].every(([task, ofTask]) => {
    const record = state.get('task', task);
    const given = new Set(ofTask.map(({ sender }) => sender));
    const steps = new Set(ofTask.map(({ owing }) => owing));
    return record && steps.values().every((owing) => owing(record).some((sender) => !given.has(sender)));
  });
};
