/** Prices SQL, asks it, and shows its answer. The editor, the form and the dashboard share it. */
import type { ComponentChildren, RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Asking, SqlEstimate, SqlQuestion, SqlRefusal } from '../../src/api-sql.ts';
import type { ApiProblem, TaskRow } from '../../src/api.ts';
import { purposeText, questionKey } from '../../src/sql-question.ts';
import { firstComment } from '../../src/titles.ts';
import { SaveAsHtml } from '../answer/html-file.tsx';
import { asOfNow, Report, Warnings } from '../answer/report.tsx';
import { linkTo, stateText, sym } from '../format.ts';
import { PrintButton, Waiting } from '../parts.tsx';
import { callApi, defaultNamespace, useApi, type ApiOutput, type Around, type Loaded } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { useHasMoney } from '../has-money.ts';

interface AskingOptions {
  /** The question as it stands on the screen. An empty namespace stands for the default. */
  readonly typed: SqlQuestion;
  /** The id of the last question that was asked. */
  readonly asked: string;
  readonly change: (to: { readonly asked?: string; readonly fresh: boolean }) => void;
  /** Set while the text is still being worked out. */
  readonly isOutdated?: boolean | undefined;
}

interface Pricing {
  readonly quote: Loaded<ApiOutput<'quote'>>;
  /** A quote holds either a refusal or an estimate. After a failed call, both are undefined. */
  readonly refusal: SqlRefusal | undefined;
  readonly estimate: SqlEstimate | undefined;
}

/** The state and the actions of a screen that asks SQL. */
export interface Asker extends Pricing {
  /** The typed question, with its namespace filled in. */
  readonly question: SqlQuestion;
  /** The namespace that applies if none is typed. */
  readonly namespace: string;
  /** Whether the quote is that of the question on the screen. */
  readonly isQuoteCurrent: boolean;
  readonly isReady: boolean;
  readonly isUnderWay: boolean;
  /** The id of the last question that was asked. `last` has its progress or its outcome. */
  readonly asked: string;
  readonly last: Asking | null | undefined;
  /** Whether `last` asked the question on the screen. */
  readonly isAnswerCurrent: boolean;
  readonly rows: readonly TaskRow[];
  readonly answerFrame: RefObject<HTMLDivElement | null>;
  readonly session: Around['session'];
  readonly problem: ApiProblem | undefined;
  readonly ask: () => void;
  /** A fresh question is asked again even if its answer is stored. */
  readonly toggleFresh: () => void;
}

/** Also quotes again when `isBusy` changes, because asking spends budget and stores an answer. */
const usePricing = (question: SqlQuestion, isBusy: boolean | undefined): Pricing => {
  const quote = useApi('quote', question, { delayMs: 250, everyMs: 20_000, version: isBusy });
  const { value, problem } = quote;
  if (problem || !value) return { quote, refusal: undefined, estimate: undefined };
  if ('refusal' in value) return { quote, refusal: value.refusal, estimate: undefined };
  return { quote, refusal: undefined, estimate: value.estimate };
};

/** Keeps a quote of the typed question, and follows the last asked one until it has an outcome. */
export const useAsking = (around: Around, { typed, asked, change, isOutdated = false }: AskingOptions): Asker => {
  const { namespace, isSettled } = defaultNamespace(around);
  const question = { ...typed, namespace: typed.namespace.trim() || namespace };
  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  // `asking` is the server's state of the last question. It is null if the id is unknown there.
  // The server holds each call until it has news, so the page needs no pause.
  const asking = useApi('asking', { id: asked }, { everyMs: 0, until: (one) => !one || 'outcome' in one });
  const isUnderWay = sending || (Boolean(asking.value) && !asking.value?.outcome);
  const isBusy = isUnderWay || asking.pending;

  const { quote, refusal, estimate } = usePricing(question, isBusy);
  const hasKeys = 'value' in around.session.actor;
  const isQuoteCurrent = !quote.pending && !isOutdated && isSettled;
  const isReady = hasKeys && !isBusy && isQuoteCurrent && estimate !== undefined && !estimate.obstacle;

  const last = asking.pending ? undefined : asking.value;
  const isAnswerCurrent = !isOutdated && Boolean(last && questionKey(last.question) === questionKey(question));

  const answerFrame = useRef<HTMLDivElement>(null);
  // This is true from asking until the outcome arrives, so that only a new answer is scrolled to.
  const isAwaited = useRef(false);
  const ask = async (): Promise<void> => {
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
    if (isAnswerCurrent) answerFrame.current?.scrollIntoView({ block: 'nearest' });
  }, [isBusy]);

  return {
    question,
    namespace,
    quote,
    refusal,
    estimate,
    isQuoteCurrent,
    isReady,
    isUnderWay,
    asked,
    answerFrame,
    session: around.session,
    last,
    isAnswerCurrent,
    rows: around.tasks.rows,
    problem: problem ?? asking.problem,
    ask: () => void ask(),
    toggleFresh: () => change({ fresh: !typed.fresh }),
  };
};

const actionOf = ({ isQuoteCurrent, estimate, session }: Asker): string => {
  if (!isQuoteCurrent || !estimate || session.trial) return 'Ask';
  if (estimate.stored) return 'Show the stored answer';
  return session.chainless ? 'Ask' : `Ask for at most ${sym(estimate.price)}`;
};

export const AskButton = ({ asker }: { readonly asker: Asker }): ComponentChildren => {
  const { session, question, estimate, isReady, isUnderWay, ask, toggleFresh } = asker;
  if ('problem' in session.actor) return <ProblemNotice problem={session.actor.problem} />;
  return (
    <div class="row wide">
      <button class="primary" aria-disabled={!isReady} onClick={ask}>
        {isUnderWay ? 'Asking…' : `${actionOf(asker)}${purposeText(question.usage)}`}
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

interface ProofLinksProps {
  readonly namespace: string;
  readonly tasks: readonly string[];
}
/** Links to each Task of an answer. Several links are numbered. */
const ProofLinks = ({ namespace, tasks }: ProofLinksProps): ComponentChildren => {
  const label = useHasMoney() ? 'Proof and fee' : 'Proof';
  return tasks.map((name, i) => (
    <>
      {i > 0 && ', '}
      <a href={linkTo({ namespace, name })}>{tasks.length > 1 ? `${label} ${i + 1}` : label}</a>
    </>
  ));
};

interface OutcomeProps {
  readonly asking: Asking;
  readonly asker: Asker;
  readonly tiled: boolean;
}
const Outcome = ({ asking: { question, progress, outcome }, asker, tiled }: OutcomeProps): ComponentChildren => {
  const { namespace, sql } = question;
  if (!outcome) {
    const taskLink = progress && <a href={linkTo({ namespace, name: progress.task })}>{stateText(progress.state)}</a>;
    return (
      <Waiting>
        <span>Asking… {taskLink}</span>
      </Waiting>
    );
  }
  if ('problem' in outcome) return <ProblemNotice problem={outcome.problem} />;
  const answer = asOfNow(
    outcome.value,
    asker.rows.filter((row) => row.namespace === namespace),
  );
  const { warnings, verdict, tasks } = answer;
  const title = tiled ? firstComment(sql) : undefined;
  return (
    <>
      <div class="spread">
        <div>
          {title && <h2>{title}</h2>}
          <p class="quiet screen-only" role="status">
            {asker.isAnswerCurrent ? 'Answered.' : <b>This answers the question before your changes.</b>}{' '}
            <ProofLinks namespace={namespace} tasks={tasks} />
          </p>
        </div>
        <div class="row tools screen-only">
          {!question.fit && <SaveAsHtml answer={answer} namespace={namespace} title={title} />}
          <PrintButton />
        </div>
      </div>
      <Warnings warnings={warnings} verdict={verdict} />
      <Report answer={answer} tiled={tiled} />
    </>
  );
};

export const Answer = ({
  asker,
  tiled = false,
}: {
  readonly asker: Asker;
  readonly tiled?: boolean;
}): ComponentChildren => {
  const { answerFrame, last, asked } = asker;
  return (
    <div ref={answerFrame} class="stack outcome">
      {last && <Outcome key={asked} asking={last} asker={asker} tiled={tiled} />}
    </div>
  );
};
