/** Asks a count or an average of the form, which is SQL like any other. */
import type { ComponentChildren } from 'preact';
import type { ApiProblem } from '../../src/api.ts';
import { Card, Waiting } from '../parts.tsx';
import type { Around } from '../server.ts';
import { Answer, AskButton, useAsking, type Asker } from '../sql/asking.tsx';
import { Estimate, Settings } from '../sql/estimate.tsx';
import { ProblemNotice } from '../trouble.tsx';
import type { QuestionDraft } from './draft.ts';

/** Says why the SQL has no price. A pending quote's refusal belongs to an earlier text. */
const quoteProblem = ({ question, quote, refusal }: Asker): ApiProblem | undefined => {
  if (question.sql === '') return undefined;
  if (quote.problem) return quote.problem;
  return quote.pending ? undefined : refusal;
};

interface SqlQuestionProps extends Around {
  readonly draft: QuestionDraft;
  readonly change: (to: Partial<QuestionDraft>) => void;
  readonly sql: string;
  readonly isOutdated: boolean | undefined;
  /** The reason why the form has no SQL. */
  readonly problem: ApiProblem | undefined;
  readonly fields: ComponentChildren;
  readonly children: ComponentChildren;
}
export const SqlQuestion = (props: SqlQuestionProps): ComponentChildren => {
  const { session, tasks, draft, change, sql, isOutdated, problem, fields, children } = props;
  const { namespace, usage, budget, within, questions, vaults, quorum, fresh, asked } = draft;
  const typed = { sql, namespace, usage, budget, within, questions, vaults, quorum, fresh };
  const asker = useAsking({ session, tasks }, { typed, asked, change, isOutdated });
  const { estimate } = asker;
  const obstacle = problem ?? quoteProblem(asker);
  return (
    <>
      <Answer asker={asker} />
      <div class="columns screen-only">
        <div class="stack">
          {fields}
          {children}
        </div>
        <Card title="What to expect">
          <ProblemNotice problem={obstacle} />
          {!obstacle && !estimate && <Waiting>Working out the cost…</Waiting>}
          {!obstacle && estimate && (
            <>
              <Estimate {...estimate} />
              <ProblemNotice problem={asker.problem ?? estimate.obstacle} />
              <AskButton asker={asker} />
            </>
          )}
          <Settings question={typed} namespace={asker.namespace} change={change} />
        </Card>
      </div>
    </>
  );
};
