/** Summaries of a Task's status, and of the budget that is left. */
export {
  coverageNote,
  coverageOfStatus,
  planOf,
  STAGES,
  summaryLines,
  taskSummary,
  unsignedLines,
} from '../status/task-summary.ts';
export { ownBudgetLines, ownBudgets } from '../status/own-budget.ts';
