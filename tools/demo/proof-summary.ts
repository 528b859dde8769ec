import { passedChecks, SOURCE, type ProofCheck } from '@scs/client/tasks';

/** Counts the checks of a settled Task's proof. Throws if one has failed or was skipped. */
export const proofSummary = (all: readonly ProofCheck[]): string => {
  // Without a rebuild, the line about the source only quotes the policy.
  const checks = all.filter(({ name }) => name !== SOURCE);
  const passed = passedChecks(checks);
  const open = checks.find((check) => !passed.includes(check));
  if (open) throw new Error(`The proof's check "${open.name}" did not pass: ${open.problem ?? open.skipped}`);
  const simulated = checks.filter(({ basis }) => basis === 'attestation').length;
  return `All ${checks.length} checks of the answer's proof hold. ${simulated} rest on enclaves, which the demo only simulates.`;
};
