export { PlanRunner, type PlanInputs, type PlanResult } from './run-plan.ts';
export { allRowsSql, LocalSnapshot } from './local-snapshot.ts';
export { isSafePath } from './locked-database.ts';
export type { ExecutorFault, ExecutorOutcome } from './fault.ts';
export { segmentFormat } from '@scs/proto';
export { wrapCompiling } from './kernel/batch.ts';
