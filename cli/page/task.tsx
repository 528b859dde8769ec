/** The screen for one task: its answer, proof and history. */
import { useState } from 'preact/hooks';
import type { TaskName, ProofView, TaskView } from '../src/console/api.ts';
import { Challenges } from './challenge.tsx';
import { draftOfSpec } from './form/draft.ts';
import { openInForm } from './form/form-page.tsx';
import { Card, FactList, Heading, PrintButton, StatusLine, StateBadge, LoadedView, Yaml } from './parts.tsx';
import { ResultPanel } from './answer/result-panel.tsx';
import { useApi, type Around } from './server.ts';
import { openInEditor } from './sql/draft.ts';
import { ProblemNotice } from './trouble.tsx';
import { capitalizeFirst, formatCount, linkTo, formatMoment } from './format.ts';

const Timeline = ({ steps }: Pick<TaskView, 'steps'>) => (
  <Card title="Timeline">
    <ol class="lines timeline">
      {steps.map((step) => (
        <StatusLine key={step.name} of={step}>
          {step.at && <time class="quiet">{formatMoment(step.at)}</time>}
          {step.until && <p>Until {formatMoment(step.until)} at the latest</p>}
        </StatusLine>
      ))}
    </ol>
  </Card>
);

const verdictOf = (checks: ProofView['checks']): string => {
  const { good = [], bad = [], idle = [] } = Object.groupBy(checks, ({ mood }) => mood);
  if (bad.length > 0)
    return `${bad.length} of ${formatCount(checks.length, 'check')} failed. Do not rely on this result.`;
  return `${good.length} of ${formatCount(checks.length, 'check')} hold${idle.length > 0 ? `; ${idle.length} could not be made` : ''}.`;
};
const SIMULATED =
  'But the enclaves are simulated: whoever runs their machines could read the data and forge the parts of this result, and these checks would not show it.';
const hasFailed = (checks: ProofView['checks']): boolean => checks.some(({ mood }) => mood === 'bad');

const Checks = ({ named, version }: { readonly named: TaskName; readonly version: string }) => (
  <LoadedView
    loaded={useApi('proof', named, { version })}
    doing="Checking signatures, certificates and sums on this machine"
  >
    {({ checks, pinned, simulated, problem }) => (
      <>
        <p class={`verdict ${hasFailed(checks) ? 'bad' : simulated ? 'waiting' : 'good'}`} role="status">
          {verdictOf(checks)}
          {simulated && ` ${SIMULATED}`}
        </p>
        {!pinned && <p class="quiet">The genesis is believed as the cluster gives it. Pin it with --genesis FILE.</p>}
        <ProblemNotice problem={problem} />
        {[...Map.groupBy(checks, ({ round }) => round)].map(([round, own]) => {
          const list = (
            <ol class="lines checks">
              {own.map((check) => (
                <StatusLine of={check}>
                  <span class="basis quiet">by {check.basis}</span>
                </StatusLine>
              ))}
            </ol>
          );
          return round === undefined ? (
            list
          ) : (
            <details open={hasFailed(own)}>
              <summary>
                Round {round}: {verdictOf(own)}
              </summary>
              {list}
            </details>
          );
        })}
      </>
    )}
  </LoadedView>
);
const Proof = (props: Parameters<typeof Checks>[0]) => {
  const [runs, setRuns] = useState(0);
  return (
    <Card
      title="Proof"
      beside={<button onClick={() => setRuns(runs + 1)}>{runs === 0 ? 'Check the proof' : 'Check again'}</button>}
    >
      {runs === 0 ? (
        <p class="quiet">
          You need not take this answer on trust. This machine can check each link, from the signature to the payment.
        </p>
      ) : (
        <Checks key={runs} {...props} />
      )}
    </Card>
  );
};

const AskAgain = ({
  task: {
    spec,
    chosen: vaults,
    row: { namespace },
  },
}: {
  readonly task: TaskView;
}) => {
  const { sql, usage } = spec;
  const draft = draftOfSpec(spec, namespace, vaults);
  const open =
    sql === undefined ? draft && (() => openInForm(draft)) : () => openInEditor({ sql, usage, namespace, vaults });
  return open ? <button onClick={open}>Edit and ask again</button> : null;
};

export const TaskPage = ({ named, session, tasks }: Around & { readonly named: TaskName }) => {
  const listed = tasks.rows.find(({ name, namespace }) => name === named.name && namespace === named.namespace);
  const task = useApi('task', named, {
    version: [listed?.version, tasks.problem?.code],
    everyMs: listed ? 30_000 : 2000,
  });
  const shown = task.value?.row;
  const parent = shown?.parent && tasks.rows.find(({ uid }) => uid === shown.parent);
  return (
    <>
      <Heading
        title={named.name}
        beside={
          <div class="row">
            <span role="status">{shown && <StateBadge state={shown.state} />}</span>
            {task.value && task.value.plan === undefined && <AskAgain task={task.value} />}
            {task.value?.result && <PrintButton />}
          </div>
        }
      >
        {shown && capitalizeFirst(shown.about)}{' '}
        {parent && (
          <>
            of <a href={linkTo(parent)}>{parent.name}</a>
          </>
        )}
      </Heading>
      <LoadedView loaded={task} doing="Reading the task">
        {({ row, incomplete, steps, result, rounds, vaults, fee, spec, plan, yaml }) => (
          <div class="columns" key={row.uid}>
            <div class="stack">
              {incomplete && <p class="verdict bad">{incomplete}</p>}
              {result?.provisional && (
                <p class="verdict waiting">This result is provisional: it can still be challenged.</p>
              )}
              {result ? (
                <ResultPanel key={result.digest} named={named} said={incomplete} version={result.provisional} />
              ) : (
                <Timeline steps={steps} />
              )}
              <div class="stack screen-only">
                {result && <Proof named={named} version={row.version} />}
                <Challenges
                  named={named}
                  isOpen={result?.provisional === true && 'value' in session.actor}
                  vaults={vaults.flatMap(({ name, mood }) => (mood === 'good' ? [name] : []))}
                />
                {plan !== undefined && (
                  <Card title="What it runs">
                    <p class="quiet">This is the signed plan. Only the submitter vouches for the SQL text beside it.</p>
                    <pre>{plan}</pre>
                  </Card>
                )}
                {plan === undefined && spec.sql !== undefined && (
                  <Card title="SQL">
                    <pre>{spec.sql.trim()}</pre>
                  </Card>
                )}
                <Yaml text={yaml} />
              </div>
            </div>
            <div class="stack screen-only">
              {result && <Timeline steps={steps} />}
              {rounds.length > 0 && (
                <Card title="Rounds">
                  <ol class="lines timeline">
                    {rounds.map((round) => (
                      <StatusLine of={round} href={linkTo({ ...named, name: round.name })} />
                    ))}
                  </ol>
                </Card>
              )}
              {vaults.length > 0 && (
                <Card title="Vaults">
                  <ul class="lines">
                    {vaults.map((vault) => (
                      <StatusLine of={vault} />
                    ))}
                  </ul>
                </Card>
              )}
              <Card title="Fee">
                <FactList rows={fee} />
              </Card>
            </div>
          </div>
        )}
      </LoadedView>
    </>
  );
};
