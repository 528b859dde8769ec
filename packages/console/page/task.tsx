/**
 * The screen for one Task: its answer first, and then proof, fee and history, folded. One question
 * may take several Tasks. Those with `prepares` first find its GROUP BY keys or contribution
 * bounds. The question's `lead` is the Task that answers, or else the newest.
 */
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import type { HealthStatus, TaskName, TaskRow, TaskView } from '../src/api.ts';
import { Challenges } from './challenge.tsx';
import { draftOfSpec } from './form/draft.ts';
import { openInForm } from './form/form-page.tsx';
import {
  Card,
  FactList,
  Folded,
  Heading,
  LoadedView,
  PrintButton,
  StateBadge,
  StatusLine,
  statusLines,
  toneOfState,
  Yaml,
} from './parts.tsx';
import { ResultPanel } from './answer/result-panel.tsx';
import { Proof } from './proof.tsx';
import { questionsOf, type Question } from './questions.ts';
import { useApi, type Around } from './server.ts';
import { openInEditor } from './sql/draft.ts';
import { formatCount, formatMinute, formatMoment, linkTo, stateText, sym } from './format.ts';
import { useHasMoney } from './has-money.ts';

/** The steps of the task, and what each Vault and each round did. */
const History = ({ row, steps, vaults, rounds }: TaskView): ComponentChildren => (
  <div class="halves">
    <ol class="lines timeline">
      {steps.map((step) => (
        <StatusLine key={step.name} of={step}>
          {step.at && <time class="quiet">{formatMoment(step.at)}</time>}
          {step.until && <p>Until {formatMoment(step.until)} at the latest</p>}
        </StatusLine>
      ))}
    </ol>
    <div class="stack">
      {vaults.length > 0 && (
        <ul class="lines" aria-label="Vaults">
          {statusLines(vaults)}
        </ul>
      )}
      {rounds.length > 0 && (
        <ol class="lines timeline" aria-label="Rounds">
          {rounds.map((round) => (
            <StatusLine of={round} href={linkTo({ ...row, name: round.name })} />
          ))}
        </ol>
      )}
    </div>
  </div>
);

const chargeLine = ({ name, state, charged, prepares }: TaskRow): HealthStatus => ({
  name,
  mood: toneOfState(state),
  message: [prepares ? 'Finds keys or bounds' : 'Answers', charged ? sym(charged) : stateText(state)].join(', '),
});

interface TaskProps {
  readonly task: TaskView;
  /** The question that this Task is a part of, once the list has it. */
  readonly question: Question | undefined;
}
const Fee = ({ task: { row, fee }, question }: TaskProps): ComponentChildren => {
  // If a Task first found keys or bounds, the fee is that of all Tasks of the question.
  const preparedQuestion = question?.tasks.some(({ prepares }) => prepares) ? question : undefined;
  const tasks = preparedQuestion?.tasks ?? [];
  const charged = preparedQuestion?.charged ?? row.charged;
  const taskCountText = tasks.length > 1 ? `, for ${formatCount(tasks.length, 'Task')}` : '';
  const hasMoney = useHasMoney();
  const hint = charged ? `${sym(charged)}${taskCountText}` : 'Not charged';
  return (
    <Folded title={hasMoney ? 'Fee' : 'Tasks'} hint={hasMoney ? hint : row.name}>
      {tasks.length > 1 && (
        <ul class="lines">
          {tasks.toReversed().map((one) => (
            <StatusLine of={chargeLine(one)} href={linkTo(one)} />
          ))}
        </ul>
      )}
      <FactList rows={[['task', `${row.namespace}/${row.name}`], ...(hasMoney ? fee : [])]} />
    </Folded>
  );
};

const AskAgain = ({ spec, chosen: vaults, row: { namespace } }: TaskView): ComponentChildren => {
  const { sql, usage, fit } = spec;
  const draft = draftOfSpec(spec, namespace, vaults);
  if (draft) return <button onClick={() => openInForm(draft)}>Edit and ask again</button>;
  if (sql === undefined) return null;
  return <button onClick={() => openInEditor({ sql, usage, namespace, vaults, fit })}>Edit and ask again</button>;
};

const FoldedSections = ({ task, question, named }: TaskProps & { readonly named: TaskName }): ComponentChildren => {
  const { row, result, spec, plan, yaml } = task;
  return (
    <div>
      {plan !== undefined && (
        <Folded title="What it runs" hint="The signed plan, because only its submitter vouches for the SQL">
          <pre>{plan}</pre>
        </Folded>
      )}
      {plan === undefined && spec.sql !== undefined && (
        <Folded title="SQL">
          <pre>{spec.sql.trim()}</pre>
        </Folded>
      )}
      {result && <Proof named={named} version={row.version} />}
      {result && (
        <Folded title="Timeline" hint="Its steps, and what each Vault did">
          <History {...task} />
        </Folded>
      )}
      <Fee task={task} question={question} />
      <Yaml text={yaml} />
    </div>
  );
};

const DAY_SECONDS = 86_400;
const durationText = (seconds: number): string =>
  seconds >= DAY_SECONDS ? formatCount(seconds / DAY_SECONDS, 'day') : formatCount(seconds / 60, 'minute');

interface AudienceProps {
  readonly name: string;
  readonly keptSeconds: number;
  readonly vaults: readonly string[];
}
const Audience = ({ name, keptSeconds, vaults }: AudienceProps): ComponentChildren => (
  <Card title="The audience">
    <p>
      Each Vault that answered keeps its list of these people for {durationText(keptSeconds)}. You learn only their
      number.
    </p>
    <p>
      To reach them, give your message and the name <code>{name}</code> to the owners of {vaults.join(', ')}. They show
      an offer under "Offers" in their console, or send it with <code>kubectl symphony vault activate</code>.
    </p>
  </Card>
);

interface TaskBodyProps extends TaskProps {
  readonly named: TaskName;
  readonly hasKeys: boolean;
}
const TaskBody = ({ task, question, named, hasKeys }: TaskBodyProps): ComponentChildren => {
  const { incomplete, result, vaults, keptSeconds } = task;
  const deliveringVaults = vaults.filter(({ mood }) => mood === 'good').map(({ name }) => name);
  return (
    <div class="stack">
      {incomplete && <p class="verdict bad">{incomplete}</p>}
      {result?.provisional && <p class="verdict waiting">This result is provisional: it can still be challenged.</p>}
      {result ? (
        <ResultPanel key={result.digest} named={named} said={incomplete} version={result.provisional} />
      ) : (
        <Card title="Timeline">
          <History {...task} />
        </Card>
      )}
      {result && keptSeconds && <Audience name={named.name} keptSeconds={keptSeconds} vaults={deliveringVaults} />}
      <div class="stack screen-only">
        <Challenges named={named} isOpen={result?.provisional === true && hasKeys} vaults={deliveringVaults} />
        <FoldedSections task={task} question={question} named={named} />
      </div>
    </div>
  );
};

export const TaskPage = ({ named, session, tasks }: Around & { readonly named: TaskName }): ComponentChildren => {
  const listedRow = tasks.rows.find(({ name, namespace }) => name === named.name && namespace === named.namespace);
  // A listed Task is read again whenever its row changes, so it needs little polling.
  const task = useApi('task', named, {
    version: [listedRow?.version, tasks.problem?.code],
    everyMs: listedRow ? 30_000 : 2000,
  });
  const question = useMemo(
    () => questionsOf(tasks.rows).find((one) => listedRow && one.tasks.includes(listedRow)),
    [tasks.rows],
  );
  const headingRow = task.value?.row ?? listedRow;
  // The heading links to the lead only if it is another Task than this one.
  const lead = question?.lead === listedRow ? undefined : question?.lead;
  const title = question && !lead ? question.title : headingRow?.title;
  const hasKeys = 'value' in session.actor;
  return (
    <>
      <Heading
        title={title ?? named.name}
        beside={
          <div class="row">
            <span role="status">{headingRow && <StateBadge state={headingRow.state} />}</span>
            {task.value && task.value.plan === undefined && <AskAgain {...task.value} />}
            {task.value?.result && <PrintButton />}
          </div>
        }
      >
        {headingRow && `Asked on ${formatMinute(headingRow.created)}, for ${headingRow.usage}.`}{' '}
        {lead && (
          <>
            This Task is a step of <a href={linkTo(lead)}>{lead.title}</a>.
          </>
        )}
      </Heading>
      <LoadedView loaded={task} doing="Reading the task">
        {(view) => <TaskBody key={view.row.uid} task={view} question={question} named={named} hasKeys={hasKeys} />}
      </LoadedView>
    </>
  );
};
