/** The screen for one question: its answer first, and then proof, fee and history, folded. */
import { useMemo } from 'preact/hooks';
import type { TaskName, TaskRow, TaskView } from '../src/api.ts';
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
import { formatCount, formatMinute, formatMoment, humanize, linkTo, sym } from './format.ts';
import { useHasMoney } from './has-money.ts';

/** The steps of the task, and what each Vault and each round did. */
const History = ({ row, steps, vaults, rounds }: TaskView) => (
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

const chargeLine = ({ name, state, charged, prepares }: TaskRow) => ({
  name,
  mood: toneOfState(state),
  message: [prepares ? 'Finds keys or bounds' : 'Answers', charged ? sym(charged) : humanize(state)].join(', '),
});

interface FeeProps {
  readonly task: TaskView;
  readonly question: Question | undefined;
}
const Fee = ({ task: { row, fee }, question }: FeeProps) => {
  const { tasks = [], charged = row.charged } = question?.tasks.some(({ prepares }) => prepares) ? question : {};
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

const AskAgain = ({ spec, chosen: vaults, row: { namespace } }: TaskView) => {
  const { sql, usage, fit } = spec;
  const draft = draftOfSpec(spec, namespace, vaults);
  const open =
    sql === undefined ? draft && (() => openInForm(draft)) : () => openInEditor({ sql, usage, namespace, vaults, fit });
  return open ? <button onClick={open}>Edit and ask again</button> : null;
};

export const TaskPage = ({ named, session, tasks }: Around & { readonly named: TaskName }) => {
  const listedRow = tasks.rows.find(({ name, namespace }) => name === named.name && namespace === named.namespace);
  const task = useApi('task', named, {
    version: [listedRow?.version, tasks.problem?.code],
    everyMs: listedRow ? 30_000 : 2000,
  });
  const question = useMemo(
    () => questionsOf(tasks.rows).find((one) => listedRow && one.tasks.includes(listedRow)),
    [tasks.rows],
  );
  const headingRow = task.value?.row ?? listedRow;
  const lead = question?.lead === listedRow ? undefined : question?.lead;
  return (
    <>
      <Heading
        title={headingRow?.title ?? named.name}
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
        {(view) => {
          const { row, incomplete, result, vaults, spec, plan, yaml } = view;
          return (
            <div class="stack" key={row.uid}>
              {incomplete && <p class="verdict bad">{incomplete}</p>}
              {result?.provisional && (
                <p class="verdict waiting">This result is provisional: it can still be challenged.</p>
              )}
              {result ? (
                <ResultPanel key={result.digest} named={named} said={incomplete} version={result.provisional} />
              ) : (
                <Card title="Timeline">
                  <History {...view} />
                </Card>
              )}
              <div class="stack screen-only">
                <Challenges
                  named={named}
                  isOpen={result?.provisional === true && 'value' in session.actor}
                  vaults={vaults.flatMap(({ name, mood }) => (mood === 'good' ? [name] : []))}
                />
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
                      <History {...view} />
                    </Folded>
                  )}
                  <Fee task={view} question={question} />
                  <Yaml text={yaml} />
                </div>
              </div>
            </div>
          );
        }}
      </LoadedView>
    </>
  );
};
