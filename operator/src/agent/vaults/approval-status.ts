/** Shows the effect of the approvals in a Vault's manifest (rule C5). */
import type { ApprovalStatus } from '@scs/protocol/resources';
import type { NewCondition } from '../../kube/conditions.ts';

/** This condition exists only while `vault decline` overrules an entry. */
export const approvalsInForce = (approvals: readonly ApprovalStatus[]): NewCondition[] => {
  const names = approvals.filter(({ state }) => state === 'Declined').map(({ name }) => name);
  if (names.length === 0) return [];
  const message = `An owner has declined these entries of spec.approvals. Remove them, or rename them to approve again: ${names.join(', ')}.`;
  return [{ type: 'ApprovalsInForce', status: 'False', reason: 'ApprovalDeclined', message }];
};
