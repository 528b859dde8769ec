/** Resolving, planning, signing and submitting a Task manifest. */
export {
  budgetFrom,
  budgetOf,
  fetchAvailability,
  fetchLongestDeadline,
  vaultRequirementsOf,
} from '../submit/cluster-state.ts';
export { dryRun } from '../submit/dry-run.ts';
export { plannerOf, plannerOfFixes } from '../task/annotation.ts';
export { planManifest, type MissingBounds } from '../submit/plan-manifest.ts';
export { resolveSpec, rulesFor, type PlanOptions } from '../submit/plan-options.ts';
export {
  expectedOf,
  refuse,
  resolvedJson,
  resolvedLines,
  resolveTask,
  withAvailability,
  withNotesOf,
  type ResolvedTask,
} from '../submit/resolve-task.ts';
export { createOrReplace } from '../submit/reuse-name.ts';
export { signManifest, type ManifestToSign } from '../submit/submit-manifest.ts';
export { submitOnce } from '../submit/submit-once.ts';
export { inlineFiles } from '../submit/inline-files.ts';
export { questionId } from '../submit/question.ts';
export { signNextTask, type NextTask } from '../submit/next-task.ts';
export { raisesBudget } from '../submit/raised-budget.ts';
export { audienceEpsilon, createAudience, quoteAudience } from '../submit/audience.ts';
export { readOrAssume, viewOf } from '../offers/group-view.ts';
export { PLACEHOLDER_SUBMITTER } from '../sql/quote/quote.ts';
export { canonicalSpec, isLongForm } from '../task/short-form.ts';
