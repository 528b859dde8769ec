/** Reading, planning, pricing and running a study's file. */
export type { BaselineTable, BaselineVariable, Comparison, Proportion } from '../cohort/model.ts';
export type { Conclusion, Flow, Repeats, StepAnswer, StepResult, StudyResult } from '../study/result.ts';
export { StudySpec } from '../study/schema.ts';
