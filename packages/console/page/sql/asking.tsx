/** Prices SQL, asks it, and shows its answer. The editor, the form and the dashboard share it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Asking, SqlQuestion } from '../../src/api-sql.ts';
import type { ApiProblem } from '../../src/api.ts';
import { firstComment } from '../../src/titles.ts';
import { SaveAsHtml } from '../answer/html-file.tsx';
import { Report, Warnings } from '../answer/report.tsx';
import { humanize, linkTo, sym } from '../format.ts';
import { PrintButton, Waiting } from '../parts.tsx';
import { callApi, defaultNamespace, useApi, type Around } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useHasMoney } from '../has-money.ts';

interface AskingOptions {
  /** An empty namespace stands for the default. */
  readonly typed: SqlQuestion;
  /** The id of the last question that was asked. */
  readonly asked: string;
  readonly change: (to: { readonly asked?: string; readonly fresh: boolean }) => void;
  /** Set while the text is still being worked out. */
  readonly isOutdated?: boolean | undefined;
}

/** Keeps a quote of the typed question, and follows the last asked one until it has an outcome. */
export const useAsking = (around: Around, { typed, asked, change, isOutdated = false }: AskingOptions) => {
  const { namespace, isSettled } = defaultNamespace(around);
  const question = { ...typed, namespace: typed.namespace.trim() || namespace };
  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const asking = useApi('asking', { id: asked }, { everyMs: 300, until: (one) => !one || 'outcome' in one });
  const isUnderWay = sending || (Boolean(asking.value) && !asking.value?.outcome);
  const isBusy = isUnderWay || asking.pending;
  const quote = useApi('quote', question, { delayMs: 250, everyMs: 20_000, version: isBusy });
  const { refusal, estimate } = { refusal: undefined, estimate: undefined, ...(!quote.problem && quote.value) };
  const hasKeys = 'value' in around.session.actor;
  const isPriced = !quote.pending && !isOutdated && isSettled && estimate !== undefined && !estimate.obstacle;
  const isReady = hasKeys && !isBusy && isPriced;

  const answerFrame = useRef<HTMLDivElement>(null);
  const isAwaited = useRef(false);
  const ask = async () => {
    if (!isReady) return;
    setSending(true);
    isAwaited.current = true;
    const id = crypto.randomUUID();
    const reply = await callApi('ask', { ...question, id, maxFee: estimate.price });
    // A question whose reply was lost may be under way, so the page looks for it too.
    setProblem('problem' in reply && reply.problem.code !== 'ConsoleAway' ? reply.problem : undefined);
    change({ asked: id, fresh: false });
    setSending(false);
  };
  // A new answer comes into view, unless the user has gone on typing.
  useEffect(() => {
    if (isBusy || !isAwaited.current) return;
    isAwaited.current = false;
    if (asking.value?.question.sql === question.sql) answerFrame.current?.scrollIntoView({ block: 'nearest' });
  }, [isBusy]);

  return {
    question,
    namespace,
    quote,
    refusal,
    estimate,
    isReady,
    isUnderWay,
    asked,
    answerFrame,
    session: around.session,
    last: asking.pending ? undefined : asking.value,
    problem: problem ?? asking.problem,
    ask: () => void ask(),
    toggleFresh: () => change({ fresh: !typed.fresh }),
  };
};
export type Asker = ReturnType<typeof useAsking>;

const labelOf = ({ isUnderWay, estimate, session }: Asker): string => {
  if (isUnderWay) return 'Asking…';
  if (!estimate || session.trial) return 'Ask';
  if (estimate.stored) return 'Show the stored answer';
  return session.chainless ? 'Ask' : `Ask for at most ${sym(estimate.price)}`;
};

export const AskButton = ({ asker }: { readonly asker: Asker }) => {
  const { session, question, estimate, isReady, ask, toggleFresh } = asker;
  if ('problem' in session.actor) return <ProblemNotice problem={session.actor.problem} />;
  return (
    <div class="row wide">
      <button class="primary" aria-disabled={!isReady} onClick={ask}>
        {labelOf(asker)}
      </button>
      {(estimate?.stored || question.fresh) && (
        <label class="row">
          <input type="checkbox" checked={question.fresh} onChange={toggleFresh} />
          Ask again, and {session.chainless ? 'spend budget' : 'pay'}
        </label>
      )}
    </div>
  );
};

interface OutcomeProps {
  readonly asking: Asking;
  readonly isCurrent: boolean;
  readonly tiled: boolean;
}
const Outcome = ({ asking: { question, progress, outcome }, isCurrent, tiled }: OutcomeProps) => {
  const { namespace, sql } = question;
  const proof = useHasMoney() ? 'Proof and fee' : 'Proof';
  const link = (name: string, text: string) => <a href={linkTo({ namespace, name })}>{text}</a>;
  if (!outcome)
    return (
      <Waiting>
        <span>Asking… {progress && link(progress.task, humanize(progress.state))}</span>
      </Waiting>
    );
  if ('problem' in outcome) return <ProblemNotice problem={outcome.problem} />;
  const { warnings, verdict, tasks } = outcome.value;
  const title = tiled ? firstComment(sql) : undefined;
  return (
    <>
      <div class="spread">
        <div>
          {title && <h2>{title}</h2>}
          <p class="quiet screen-only" role="status">
            {isCurrent ? 'Answered.' : 'This answers the question before your changes.'}{' '}
            {tasks.map((name, i) => [i > 0 && ', ', link(name, `${proof}${tasks.length > 1 ? ` ${i + 1}` : ''}`)])}
          </p>
        </div>
        <div class="row tools screen-only">
          {!question.fit && <SaveAsHtml answer={outcome.value} namespace={namespace} title={title} />}
          <PrintButton />
        </div>
      </div>
      <Warnings warnings={warnings} verdict={verdict} />
      <Report answer={outcome.value} tiled={tiled} />
    </>
  );
};

/** A key that tells whether an answer still belongs to the typed question. */
const questionKey = ({ sql, fit }: SqlQuestion): string =>
  JSON.stringify([sql, fit?.kind, fit?.label, fit?.time, fit?.event, fit?.by, fit?.until]);

export const Answer = ({ asker, tiled = false }: { readonly asker: Asker; readonly tiled?: boolean }) => {
  const { answerFrame, last, asked, question } = asker;
  return (
    <div ref={answerFrame} class="stack outcome">
      {last && (
        <Outcome
          key={asked}
          asking={last}
          isCurrent={questionKey(last.question) === questionKey(question)}
          tiled={tiled}
        />
      )}
    </div>
  );
};
