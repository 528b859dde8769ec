/** Signs a Task, and opens, saves and verifies its result. */
export * from '../permissions/awaited-approval.ts';
export type { ResultFacts } from '../result/facts.ts';
export { openProof } from '../result/open-proof.ts';
export * from '../result/proof.ts';
export { readSavedResult, savedResultText, saveResult } from '../result/saved-result.ts';
export { fitsKubectlApply, PRESENTATION, unverifiedPresentation } from '../sql/presentation/annotation.ts';
export * from '../task/budget-estimate.ts';
export * from '../task/sign-task.ts';
export { modelsOfManifest, readFittedModel } from '../task/task-files.ts';
export * from '../task/vault-availability.ts';
export { failedChecks, passedChecks, type ProofCheck } from '../verify/check.ts';
export { missingCommitProblem, SOURCE, type AttestedBuild } from '../verify/source.ts';
export { tryDecodeTaskRecord } from '../verify/task-record.ts';
export { verifyProof } from '../verify/verify-proof.ts';
export * from '../result/rounds.ts';
