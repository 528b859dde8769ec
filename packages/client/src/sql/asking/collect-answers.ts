/** Gives each statement the noised sums of its aggregates, whether reused or just released. */
import { printableStatement } from '@scs/statistics/answer';
import type { Report } from '@scs/planner';
import type { Preparation } from './preparation.ts';
import { presentedStatement } from './present.ts';
import type { ReleasedTask } from './runner.ts';
import { answerIn, type ReleasedAnswer, type StoredStatement } from './stored/reuse.ts';

/** A report, or one of the parts of GROUP BY vault. */
export interface AnsweredPart {
  readonly bounded: Preparation;
  /** Undefined if all of its answers are stored. */
  readonly release?: ReleasedTask | undefined;
}

export const collectAnswers = (
  { statements }: Report,
  parts: readonly AnsweredPart[],
): (StoredStatement & { readonly byPart: ReleasedAnswer[][] })[] =>
  statements.map((planned, i) => {
    const aggregates = parts.map(({ bounded }) => bounded.report.statements[i]!.aggregates);
    const byPart = parts.map(({ bounded: { reused }, release }, at) =>
      aggregates[at]!.flatMap(({ key }) => reused.get(key) ?? (release && answerIn(release, key)) ?? []),
    );
    const answers = byPart.flat();
    // A fresh answer is printed from the same form as one that is opened later.
    const presented = presentedStatement({ ...planned, aggregates: aggregates.flat() });
    return { statement: { ...printableStatement(presented, answers), notes: planned.notes }, answers, byPart };
  });
