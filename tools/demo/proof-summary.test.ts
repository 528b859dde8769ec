import { SOURCE, type ProofCheck } from '@scs/client/tasks';
import { expect, test } from 'vitest';
import { proofSummary } from './proof-summary.ts';

test('a skipped check is named, and does not count as one that holds', () => {
  const checks: ProofCheck[] = [
    { name: 'request', basis: 'signature', proves: '' },
    { name: 'slice', basis: 'attestation', proves: '' },
    { name: 'slice', basis: 'attestation', proves: '' },
    { name: 'settlement', basis: 'chain', proves: '', skipped: 'not settled yet' },
    { name: SOURCE, basis: 'attestation', proves: '' },
  ];
  expect(proofSummary(checks).split('\n')).toEqual([
    '3 of 4 checks hold.',
    'These need no trust in an enclave: request.',
    'These rest on enclaves, which the demo only simulates: slice.',
    'These are not checked yet: settlement.',
  ]);
});
