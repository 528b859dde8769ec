/**
 * Masters accept a statement only from the enterprise that it is about (rule N3). The signature is
 * not enough: an enclave chooses its own key, and a simulated chip can claim any role.
 */
import type { Command } from '@scs/protocol/log';
import { runningReview, type TaskRecord } from '@scs/protocol/task';

/** Returns the enterprise that a command is about. If it is unknown, the rules decide. */
const enterpriseOf = (command: Command, record: (uid: string) => TaskRecord | undefined): string | undefined => {
  const ofVault = (uid: string, vault: string): string | undefined =>
    record(uid)?.parts.find((part) => part.vault === vault)?.enterprise;
  switch (command.type) {
    case 'vault.register':
      return command.offer.enterprise;
    case 'vault.answer':
      return ofVault(command.statement.task, command.statement.vault);
    case 'review.replayed': {
      const { task, vault } = command.statement;
      return ofVault(task, vault) ?? runningReview(record(task) ?? {}, vault)?.host;
    }
    case 'slice.release':
      return ofVault(command.receipt.task, command.receipt.vault);
    case 'enclave.ready': {
      const { role, task, subject } = command.statement;
      // An enclave's `subject` is either a Vault, as `namespace/name`, or an enterprise's address.
      // An aggregator names an enterprise, and so does a review that replays a join.
      const isOfVault = role === 'slice' || (role === 'review' && subject.includes('/'));
      return isOfVault ? ofVault(task, subject) : subject;
    }
    case 'set.report':
      return record(command.statement.task)?.aggregatorEnclave?.subject;
    case 'aggregate.evidence':
      return command.aggregate.evidence.enterprise;
    default:
      return undefined;
  }
};

export const speaksFor = (
  enterprise: string,
  command: Command,
  record: (uid: string) => TaskRecord | undefined,
): boolean => (enterpriseOf(command, record) ?? enterprise) === enterprise;
