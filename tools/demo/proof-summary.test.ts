import { SOURCE, type ProofCheck } from '@scs/client/tasks';
import { expect, test } from 'vitest';
import { proofSummary } from './proof-summary.ts';

const checks: ProofCheck[] = [
  { name: 'request', basis: 'signature', proves: '' },
  { name: 'slice', basis: 'attestation', proves: '' },
  { name: 'slice', basis: 'attestation', proves: '' },
  { name: SOURCE, basis: 'attestation', proves: '' },
];

test('the summary counts the checks, and those that rest on simulated enclaves', () => {
  expect(proofSummary(checks)).toMatch(/^All 3 checks .* hold\. 2 rest on enclaves/);
});

test.each(['skipped', 'problem'])('a check with the field %s never counts as one that holds', (field) => {
  const open: ProofCheck = { name: 'settlement', basis: 'chain', proves: '', [field]: 'not settled' };
  expect(() => proofSummary([...checks, open])).toThrow('"settlement" did not pass: not settled');
});
