import { passedChecks, SOURCE, type ProofCheck } from '@scs/client/tasks';

const namesOf = (checks: readonly ProofCheck[]): string => [...new Set(checks.map(({ name }) => name))].join(', ');

/** Groups the checks of a proof that holds by what each rests on. */
export const proofSummary = (all: readonly ProofCheck[]): string => {
  // Without a rebuild, the line about the source only quotes the policy.
  const checks = all.filter(({ name }) => name !== SOURCE);
  const passed = passedChecks(checks);
  const groups = [
    ['These need no trust in an enclave', passed.filter(({ basis }) => basis !== 'attestation')],
    ['These rest on enclaves, which the demo only simulates', passed.filter(({ basis }) => basis === 'attestation')],
    ['These are not checked yet', checks.filter(({ skipped }) => skipped !== undefined)],
  ] as const;
  return [
    `${passed.length} of ${checks.length} checks hold.`,
    ...groups.filter(([, group]) => group.length > 0).map(([heading, group]) => `${heading}: ${namesOf(group)}.`),
  ].join('\n');
};
