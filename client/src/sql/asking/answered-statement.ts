/** A statement with the noised cells that feed it, and the rows that follow from them. */
import type { PrintableStatement } from '../presentation/printable.ts';
import type { StatementResult } from '../answer/result.ts';
import type { ReleasedAnswer } from './stored/reuse.ts';

export interface AnsweredStatement {
  readonly statement: PrintableStatement;
  /** One for each of its aggregates. */
  readonly answers: readonly ReleasedAnswer[];
  readonly result: StatementResult;
  /** Set if it was paid for just now, and its error is above the target. */
  readonly missedTarget?: string | undefined;
}
