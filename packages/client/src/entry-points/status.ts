/** Summaries of a Task's status. */
export {
  coverageNote,
  coverageOfStatus,
  planOf,
  STAGES,
  summaryLines,
  taskSummary,
  unsignedLines,
} from '../status/task-summary.ts';
