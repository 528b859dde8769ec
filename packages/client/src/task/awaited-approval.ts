/**
 * Reads from a Task's status what the owners of its Vaults have decided
 * (docs/design/governance.md, "Waiting for approval").
 */
import type { Task } from '@scs/protocol/resources';
import { relayedError, type ScsError } from '../errors.ts';

export const waitsForOwners = ({ status }: Task): boolean => status?.reason === 'WaitingForOwners';

/** Returns the error for a Task that owners declined or have not approved, if it is one. */
export const approvalError = ({ metadata, status }: Task): ScsError | undefined => {
  if (status?.envelopeDigest !== undefined) return undefined;
  const refusals = status?.vaults?.filter(({ reason }) => reason !== undefined) ?? [];
  const code = ['ApprovalDeclined', 'ApprovalExpired', 'ApprovalPending'].find((one) =>
    refusals.some(({ reason }) => reason === one),
  );
  if (code === undefined) return undefined;
  const said = refusals
    .filter(({ reason }) => reason === code || reason !== 'ApprovalPending')
    .map(({ vault, message }) => `${vault}: ${message?.replace(/[.]$/, '')}.`);
  const advice = code === 'ApprovalPending' ? ' Ask again once the owners have approved it.' : '';
  return relayedError(code, `${said.join(' ')} task/${metadata.name} cost nothing.${advice}`);
};
