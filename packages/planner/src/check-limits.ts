/** Finds a statement that exceeds the limits of computing whatever the Vaults answer, before it is paid for. */
import { preliminariesOf, type Report } from './model.ts';
import { PostgresError, type Postgres } from './postgres/postgres.ts';

/** NULL ends every recursion that tests a number, whereas invented numbers could make a sound one endless. */
const ONE_CELL_OF_NULLS = '[{}]';

/** Runs each post-processing once. Throws ScsError. */
export const checkLimits = (report: Report, postgres: Postgres): void => {
  const statements = [report, ...preliminariesOf(report).map((one) => one.report)].flatMap((one) => one.statements);
  for (const { postProcessing, blocks } of statements)
    try {
      postgres.query(
        postProcessing.sql,
        blocks.map(() => ONE_CELL_OF_NULLS),
      );
    } catch (error) {
      // A statement that fails on NULL may still work on the real cells.
      if (!(error instanceof PostgresError)) throw error;
    }
};
