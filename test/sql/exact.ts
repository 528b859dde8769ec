/**
 * A statement's result through the planner and the real compiler, with no noise, no bounds and a
 * minimum of one person.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { statementResult, type StatementResult } from '@scs/client/internal/sql/answer/result.ts';
import { sumsStatement } from '@scs/client/internal/sql/planner/assemble/sums-statements.ts';
import { assemble } from '@scs/client/internal/sql/planner/assemble/assemble.ts';
import { planReport } from '@scs/client/internal/sql/planner/plan-report.ts';
import { loadPostgres } from '@scs/client/internal/sql/postgres.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';

export const exactResult = async (
  text: string,
  catalogue: Catalogue,
  snapshot: TestSnapshot,
): Promise<StatementResult> => {
  const postgres = await loadPostgres();
  const { table, statements } = planReport({ text, name: 'statement' }, catalogue, postgres);
  const statement = statements[0]!;
  const drafts = statement.aggregates.map((aggregate) => sumsStatement(aggregate));
  const answers = await snapshot.answer(assemble(table!.name, drafts));
  const suppressed = answers.map(({ sums: [people, ...others] }) => ({
    sums: [{ ...people!, values: people!.values.map((count) => count || null) }, ...others],
    scaledDown: undefined,
  }));
  return statementResult(statement, suppressed, postgres);
};
