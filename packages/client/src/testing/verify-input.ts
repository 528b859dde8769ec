/** Runs `verify` on a settled task whose proof a test may have changed. */
import { ScsError } from '../errors.ts';
import { decodeBundle, type ProofFiles } from '../verify/bundle.ts';
import { openResult } from '../result/open-result.ts';
import { failedChecks, type ProofCheck } from '../verify/check.ts';
import type { ResultOpening, VerifyInput } from '../verify/context.ts';
import { verifyTask } from '../verify/verify-task.ts';
import type { SettledTask } from './settled-task.ts';

const openingOf = async (files: ProofFiles, { resultKey, record }: SettledTask): Promise<ResultOpening> => {
  try {
    return { kind: 'opened', result: await openResult(files['result.sealed']!, resultKey.seed, record.envelope!) };
  } catch (cause) {
    if (cause instanceof ScsError) return { kind: 'failed', problem: cause.message };
    throw cause;
  }
};
export const inputOf = async (of: SettledTask, files: ProofFiles = of.files): Promise<VerifyInput> => ({
  task: of.task,
  genesis: of.genesis,
  bundle: decodeBundle(files),
  opening: await openingOf(files, of),
  chain: of.chain,
});
export const namesOf = (checks: readonly ProofCheck[]): string[] => checks.map((c) => c.name);
export const failing = (input: VerifyInput): string[] => namesOf(failedChecks(verifyTask(input)));
