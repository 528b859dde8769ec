/** Reading, planning, pricing and running a study's file. */
export type { BaselineTable, BaselineVariable, Comparison, Proportion } from '@scs/statistics/cohort';
export { resultOfRuns, runsAnswering, stepResult, StudyRecord, studyResult } from '../study/answers.ts';
export { cohortContext } from '../study/budget.ts';
export { costOfOrders, quoteWarnings, studyExplainLines, studyExplanation } from '../study/explain.ts';
export { failingAt, isStudyText, readStudy, type StudyFile } from '../study/file.ts';
export { GroupStudy, type FinishedStudy, type SavedRuns } from '../study/in-group.ts';
export { studyJson, studyText } from '../study/output.ts';
export { studyToApprove } from '../study/owners-page.ts';
export { planCohort, planSteps, type PlannedStudy } from '../study/plan.ts';
export { provenUnits, runProblem, totalChecks } from '../study/proven.ts';
export { checkRunnable, ordersOf, quoteStudy, type StepQuote, type StudyQuote } from '../study/quote.ts';
export type { Conclusion, Flow, Repeats, StepAnswer, StepResult, StudyResult } from '../study/result.ts';
export { answeredBy, chargeOf } from '../study/runs.ts';
export { studyJsonSchema } from '../study/schema.ts';
export { sitesTable } from '../study/sites.ts';
export { studyStarter } from '../study/starter.ts';
export { folderFor } from '../study/old-keys.ts';
