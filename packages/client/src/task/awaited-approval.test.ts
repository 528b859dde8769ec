import { expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { approvalError } from './awaited-approval.ts';

test.each([
  [['ApprovalPending', undefined, 'Refused'], undefined, 'ApprovalPending', ['v/0', 'v/2']],
  [['ApprovalPending', 'ApprovalExpired'], undefined, 'ApprovalExpired', ['v/1']],
  [['ApprovalExpired', 'ApprovalDeclined'], undefined, 'ApprovalDeclined', ['v/0', 'v/1']],
  [['Refused'], undefined, undefined, undefined],
  [['ApprovalDeclined'], 'sent', undefined, undefined],
])('%j with the envelope %s is %s of %j', (reasons, envelopeDigest, code, named) => {
  const vaults = reasons.map((reason, i) => ({ vault: `v/${i}`, reason, message: 'no' }));
  const error = approvalError({ metadata: { name: 't' }, status: { envelopeDigest, vaults } } as Task);
  expect([error?.code, error?.message.match(/v\/\d/g)]).toEqual([code, named]);
});
