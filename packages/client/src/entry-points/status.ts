/** Summaries of a Task's status. */
export { coverageNote, coverageOfStatus, planOf, STAGES, summaryLines, taskSummary } from '../status/task-summary.ts';
