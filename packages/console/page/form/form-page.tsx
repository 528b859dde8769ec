/** The screen for asking by a form, with its price and expected error. */
import { useState } from 'preact/hooks';
import type {
  ApiProblem,
  BudgetView,
  Choices,
  ConsoleQuestion,
  DomainChoice,
  Preview,
  QuestionEstimate,
} from '../../src/api.ts';
import { returnText } from '../budget.tsx';
import { useDraft } from '../hooks.ts';
import { asksInSql, draftOf, missingInputOf, specOf, TEMPLATES, type QuestionDraft } from './draft.ts';
import { Form } from './fields.tsx';
import { SqlQuestion } from './sql-question.tsx';
import { Card, Figure, Heading, LoadedView, Meter, Paragraphs, Yaml } from '../parts.tsx';
import { Secrecy } from '../secrecy.tsx';
import { callApi, defaultNamespace, useApi, type Around, type TaskListState } from '../server.ts';
import { openInEditor } from '../sql/draft.ts';
import { ProblemNotice } from '../trouble.tsx';
import { formatCount, linkTo, number, sym } from '../format.ts';
import { IfMoney } from '../has-money.ts';

const SHOWN_VAULTS = 5;

const BudgetLeft = ({ tasks, vaults, returnsAt }: BudgetView) =>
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

const Expected = ({ quotes, noise, privacyLoss, quorum, suppressedBelow, warnings, budget }: QuestionEstimate) => (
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
interface SubmitProps {
  readonly question: ConsoleQuestion;
  readonly ready: boolean;
  readonly tasks: TaskListState;
  readonly rename: (name: string) => void;
}
const Submit = ({ question, ready, tasks, rename }: SubmitProps) => {
  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const isTaken = (name: string) => tasks.rows.some((row) => row.name === name && row.namespace === question.namespace);
  const freeName = (n = 2): string => {
    const name = `${question.name.replace(/-\d{1,3}$/, '')}-${n}`;
    return isTaken(name) ? freeName(n + 1) : name;
  };
  const submit = async () => {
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
            Submit<IfMoney> for at most {sym(question.maxFee)}</IfMoney>
          </span>
        )}
      </button>
      <p class="quiet">to the namespace {question.namespace}</p>
    </div>
  );
};

interface ComposerProps extends Around {
  readonly choices: Choices;
  readonly first: DomainChoice;
}
const Composer = ({ choices, first, session, tasks }: ComposerProps) => {
  const [draft, setDraft] = useDraft('draft', () => draftOf(TEMPLATES[0], first, choices));
  const domainOf = (name: string) => choices.domains.find((domain) => domain.name === name) ?? first;
  const change = (to: Partial<QuestionDraft>) =>
    setDraft((last) => {
      // A name that is taken belongs to the earlier version of the question.
      const isUsed = tasks.rows.some(({ name }) => name === last.name);
      const changed = { ...last, ...(isUsed && { name: '' }), ...to };
      const template = TEMPLATES.find(({ name }) => name === changed.template) ?? TEMPLATES[0];
      // Another template or domain starts again from its default question.
      return (to.template ?? to.domain)
        ? { ...draftOf(template, domainOf(changed.domain), choices), namespace: last.namespace }
        : changed;
    });
  const isSql = asksInSql(draft);
  const guess = defaultNamespace({ session, tasks });
  const namespace = draft.namespace || guess.namespace;
  const preview = useApi(
    'preview',
    { namespace, name: draft.name, maxFee: draft.maxFee, spec: specOf(isSql ? { ...draft, quorum: '' } : draft) },
    { delayMs: 60, everyMs: 15_000 },
  );
  const missingInput = missingInputOf(draft);
  const problem = missingInput ? { code: 'ManifestInvalid', message: missingInput } : preview.problem;
  const ready = !preview.pending && (draft.namespace !== '' || guess.isSettled);
  const sql = problem ? undefined : preview.value?.sql;
  const fields = (
    <Form
      draft={draft}
      domain={domainOf(draft.domain)}
      choices={choices}
      defaults={preview.value?.question ?? {}}
      change={change}
    />
  );
  const inSql = sql && (
    <Card
      title="In SQL"
      beside={
        <button onClick={() => openInEditor({ sql: sql.text, usage: draft.usage, namespace, vaults: draft.vaults })}>
          Open in the editor
        </button>
      }
    >
      <pre>{sql.text}</pre>
      {sql.note && <p class="quiet">{sql.note}</p>}
    </Card>
  );
  const rename = (name: string) => change({ name });
  const outlookView = ({ question, outlook }: Preview) => {
    if ('problem' in outlook) return <ProblemNotice problem={outlook.problem} />;
    const submit = <Submit key={question.name} question={question} ready={ready} tasks={tasks} rename={rename} />;
    return (
      <>
        <Expected {...outlook.value} />
        {'problem' in session.actor ? <ProblemNotice problem={session.actor.problem} /> : submit}
      </>
    );
  };
  return (
    <>
      <div class="templates screen-only" role="group" aria-label="Template">
        {TEMPLATES.map(({ name, asks }) => (
          <button aria-pressed={name === draft.template} onClick={() => change({ template: name })}>
            <b>{name}</b> <span class="quiet">{asks}</span>
          </button>
        ))}
      </div>
      {isSql ? (
        <SqlQuestion
          {...{ session, tasks, draft, change, problem, fields }}
          sql={sql?.text ?? ''}
          isOutdated={preview.pending}
        >
          {inSql}
        </SqlQuestion>
      ) : (
        <div class="columns">
          <div class="stack">{fields}</div>
          <div class="beside">
            <Card title="What to expect">
              <LoadedView loaded={problem ? { problem } : preview} doing="Working out the cost">
                {outlookView}
              </LoadedView>
            </Card>
          </div>
          <div class="stack">
            {inSql}
            {preview.value && <Yaml text={preview.value.yaml} />}
          </div>
        </div>
      )}
    </>
  );
};

export const openInForm = (draft: QuestionDraft): void => {
  sessionStorage.setItem('draft', JSON.stringify(draft));
  location.assign('#/ask');
};

export const FormPage = (around: Around) => (
  <>
    <Heading title="Ask by a form">
      <Secrecy />
    </Heading>
    <LoadedView
      loaded={useApi('choices', undefined, { version: around.tasks.problem?.code })}
      doing="Reading the catalogue"
    >
      {(choices) =>
        choices.domains[0] ? (
          <Composer {...around} choices={choices} first={choices.domains[0]} />
        ) : (
          <p class="card empty">The catalogue has no domain.</p>
        )
      }
    </LoadedView>
  </>
);
