/** The expected price, noise and budget of a form's question, and the button that submits it. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiProblem, BudgetView, ConsoleQuestion, Preview, QuestionEstimate } from '../../src/api.ts';
import { purposeText } from '../../src/sql-question.ts';
import { returnText } from '../budget.tsx';
import { Figure, LoadedView, Meter, Paragraphs } from '../parts.tsx';
import { callApi, type Around, type TaskListState } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { formatCount, linkTo, number, sym } from '../format.ts';
import { IfMoney } from '../has-money.ts';

const SHOWN_VAULTS = 5;

const BudgetLeft = ({ tasks, vaults, returnsAt }: BudgetView): ComponentChildren =>
  vaults.length === 0 ? (
    <p class="trouble">No Vault offers this domain for this purpose.</p>
  ) : (
    <div class="stack close">
      <Figure name="Privacy budget" value={tasks === 0 ? 'Too little left' : formatCount(tasks, 'such question')}>
        {tasks === 0 && 'Lower epsilon, lower "Fewest Vaults", or wait. '}The budget comes back {returnText(returnsAt)}.
      </Figure>
      {vaults.slice(0, SHOWN_VAULTS).map(({ vault, left, limit }) => (
        <Meter label={vault} share={left / (limit || 1)} text={`${Math.floor((100 * left) / (limit || 1))} % left`} />
      ))}
      {vaults.length > SHOWN_VAULTS && (
        <p class="quiet">And {formatCount(vaults.length - SHOWN_VAULTS, 'more Vault')}.</p>
      )}
    </div>
  );

const Expected = ({
  quotes,
  noise,
  privacyLoss,
  quorum,
  suppressedBelow,
  warnings,
  budget,
}: QuestionEstimate): ComponentChildren => (
  <>
    <div class="stack" aria-live="polite">
      <IfMoney>
        <Figure name="Price, at most" value={sym(quotes.map(({ amount }) => amount).join(' to '))}>
          {quotes.length > 1 ? 'by the number and size of the Vaults that answer' : `for ${quotes[0]?.over}`}
        </Figure>
      </IfMoney>
      <div>
        <h3>Noise</h3>
        {noise.map(({ figure, meaning }) => (
          <Figure value={figure}>{meaning}.</Figure>
        ))}
        <p class="quiet">
          Groups below {number(suppressedBelow)} are not shown. {formatCount(quorum, 'Vault')} must answer.
        </p>
      </div>
      <Figure name="Privacy loss, at most" value={privacyLoss.figure}>
        {privacyLoss.meaning}.
      </Figure>
    </div>
    <LoadedView loaded={budget} doing="Reading the budget">
      {(left) => <BudgetLeft {...left} />}
    </LoadedView>
    <Paragraphs class="trouble" of={warnings} />
  </>
);

/** After these errors, a submitted question may or may not have arrived. */
const UNCERTAIN = new Set(['ConsoleAway', 'ClusterUnreachable']);
/** The end of a name such as `coffee-2`. */
const COPY_NUMBER = /-\d{1,3}$/;

interface SubmitProps {
  readonly question: ConsoleQuestion;
  readonly usage: string;
  readonly ready: boolean;
  readonly tasks: TaskListState;
  readonly rename: (name: string) => void;
}
const Submit = ({ question, usage, ready, tasks, rename }: SubmitProps): ComponentChildren => {
  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const isTaken = (name: string): boolean =>
    tasks.rows.some((row) => row.name === name && row.namespace === question.namespace);
  const freeName = (): string => {
    const stem = question.name.replace(COPY_NUMBER, '');
    let copy = 2;
    while (isTaken(`${stem}-${copy}`)) copy++;
    return `${stem}-${copy}`;
  };
  const submit = async (): Promise<void> => {
    if (sending || !ready) return;
    setSending(true);
    const reply = await callApi('submit', question);
    if ('value' in reply) return location.assign(linkTo(reply.value));
    setProblem(reply.problem);
    setSending(false);
  };
  if (isTaken(question.name) && !sending)
    return (
      <div class="stack close">
        <p role="status">
          This was submitted already, as <a href={linkTo(question)}>{question.name}</a>.
        </p>
        <button onClick={() => rename(freeName())}>Ask again, under another name</button>
      </div>
    );
  return (
    <div class="stack close">
      <ProblemNotice problem={problem} />
      {problem && UNCERTAIN.has(problem.code) && (
        <p>The question may have arrived. Submitting it again is safe: it is taken once.</p>
      )}
      <button class="primary" aria-disabled={sending || !ready} onClick={() => void submit()}>
        {sending ? (
          'Submitting…'
        ) : (
          <span>
            Submit{ready && <IfMoney> for at most {sym(question.maxFee)}</IfMoney>}
            {purposeText(usage)}
          </span>
        )}
      </button>
      <p class="quiet">to the namespace {question.namespace}</p>
    </div>
  );
};

interface OutlookProps extends Around, Pick<SubmitProps, 'usage' | 'ready' | 'rename'> {
  readonly preview: Preview;
}
export const Outlook = ({ preview, session, ...submitting }: OutlookProps): ComponentChildren => {
  const { question, outlook } = preview;
  if ('problem' in outlook) return <ProblemNotice problem={outlook.problem} />;
  const submit = <Submit key={question.name} question={question} {...submitting} />;
  return (
    <>
      <Expected {...outlook.value} />
      {'problem' in session.actor ? <ProblemNotice problem={session.actor.problem} /> : submit}
    </>
  );
};
