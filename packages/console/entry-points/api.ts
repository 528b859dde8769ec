/** The values that pages and commands both show. It loads no server. */
export type { AnswerRow, AnswerTable } from '../src/api-sql.ts';
export type { HealthStatus } from '../src/api.ts';
export type { RequestCard } from '../src/owner/api.ts';
export { needsRuns, openingLines, spendingText, type ShownUse } from '../src/owner/shown-use.ts';
export { ShownVault } from '../src/shown-vault.ts';
