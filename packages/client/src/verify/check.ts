/** A check is one line of `verify`. It says what it proves and what that proof relies on. */
import type { ProofCheck } from '../api/client.ts';
import { messageOf } from '../errors.ts';

export type { ProofCheck };
export type CheckBasis = ProofCheck['basis'];
export const failedChecks = (checks: readonly ProofCheck[]): readonly ProofCheck[] =>
  checks.filter((c) => c.problem !== undefined);
export const passedChecks = (checks: readonly ProofCheck[]): readonly ProofCheck[] =>
  checks.filter((c) => (c.problem ?? c.skipped ?? c.wrong) === undefined);

/** Runs one check. A thrown error counts as a failure. */
export const check = (name: string, basis: CheckBasis, proves: string, find: () => string | undefined): ProofCheck => {
  try {
    return { name, basis, proves, problem: find() };
  } catch (cause) {
    return { name, basis, proves, problem: messageOf(cause).slice(0, 300) };
  }
};
export const skipCheck = (name: string, basis: CheckBasis, proves: string, why: string): ProofCheck => ({
  name,
  basis,
  proves,
  skipped: why,
});
