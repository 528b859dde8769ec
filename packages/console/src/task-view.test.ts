import { expect, test } from 'vitest';
import { explain, type Rejection } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { viewOf } from './task-view.ts';

const viewOfRejected = (rejection: Rejection) => {
  const status = {
    state: 'rejected',
    reason: rejection.code,
    message: explain(rejection),
    conditions: [{ type: 'Accepted', status: 'True', message: 'Signature, actor and escrow fit; maxFee is locked.' }],
    vaults: [{ vault: 'birch/shoppers', state: 'absent' }],
  };
  const spec = { sql: 'SELECT 1', submitter: 'me', usage: 'analytics', coordination: {} };
  return viewOf({ metadata: { name: 'sales' }, spec, status } as unknown as Task, 'me');
};

test.each<[Rejection, string]>([
  [{ code: 'UnknownBucket', attribute: 'drink', bucket: 'tee', known: ['tea'] }, 'drink has no value tee; it has tea'],
  [{ code: 'QuorumUnreachable', quorum: 3, possible: 2, why: 'one is away' }, 'and 3 must answer: one is away'],
  [{ code: 'FeeAboveMaximum', quote: 2n, maximum: 1n }, 'Raise the highest fee'],
  [{ code: 'UsageNotOffered', usage: 'training', domain: 'sales', offered: [] }, 'Change the purpose'],
  [{ code: 'PredicateInvalid', attribute: 'day', problem: 'it is empty' }, 'The condition on day'],
  [{ code: 'SpecInvalid', problem: 'it is empty' }, 'The question is not valid: it is empty'],
  [{ code: 'VaultRefused', vaults: [{ vault: 'a/b', code: 'RuleForbids', message: 'no ages' }] }, 'a/b (no ages)'],
])("T6: a rejected Task's row and timeline have plain words, and only its advice has the code (%#)", (why, words) => {
  const { row, steps, vaults } = viewOfRejected(why);
  expect(steps[1]).toMatchObject({ name: 'Not planned', message: expect.stringContaining(words), reason: why.code });
  const shown = [row.note, ...[...steps, ...vaults].flatMap(({ name, message }) => [name, message])].join('\n');
  expect(shown).not.toMatch(/[a-z][A-Z][a-z]/);
  expect(shown).not.toMatch(/\b(spec|quorum|bucket|predicate|actor|dispatched|absent)\b/i);
});
