/** The owners' first screen: uses, earnings, budgets, consents, sources and backups. */
import { useState } from 'preact/hooks';
import type { Overview, UsageBudget } from '../../src/owner/api.ts';
import { inUtc } from '../../src/owner/utc.ts';
import { capitalizeFirst, formatCount, number, shortSym, sym } from '../format.ts';
import { Card, Figure, Heading, LoadedView, Paragraphs, statusLines } from '../parts.tsx';
import { useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { MonthChart } from './month-chart.tsx';
import { IfMoney, useHasMoney } from '../has-money.ts';

/**
 * Formats a percentage to one decimal. Rounding to four decimals first drops floating-point error.
 * Callers round used budget up and remaining budget down, so that it never looks better than it is.
 */
const percent = (value: number, round: (n: number) => number): string =>
  `${number(round(Math.round(value * 1e4) / 1e3) / 10)} %`;

const Budget = ({ budget: { usage, used, submitters } }: { readonly budget: UsageBudget }) => (
  <div class="budget">
    <p class="spread">
      <b>{capitalizeFirst(usage)}</b>
      <span class="quiet">{percent(Math.max(0, 100 - used), Math.floor)} of the Vault's budget is left</span>
    </p>
    {submitters.map((one) => (
      <div class="share">
        <span>{one.name}</span>
        <div class="track">
          <div class="used" style={{ width: `${one.used}%` }} />
          <div class="left" style={{ width: `${one.left}%` }} />
        </div>
        <span class="quiet">
          {percent(one.used, Math.ceil)} used · {percent(one.left, Math.floor)} left
        </span>
      </div>
    ))}
  </div>
);

const Budgets = ({ budgets }: Pick<Overview, 'budgets'>) => (
  <Card title="Privacy budget by submitter">
    {'problem' in budgets ? (
      <ProblemNotice problem={budgets.problem} />
    ) : (
      <>
        {budgets.value.map((budget) => (
          <Budget budget={budget} />
        ))}
        <p class="quiet">
          {budgets.value.length === 0
            ? 'The masters show no budget of this Vault yet.'
            : "Each bar is one submitter's budget: solid is used, and pale is left. All draw on the Vault's budget."}
        </p>
      </>
    )}
  </Card>
);

const Earnings = ({ overview }: { readonly overview: Overview }) => (
  <Card title="Earnings by month, in SYM">
    {overview.uses === 0 ? (
      <p class="empty">Nobody has asked this Vault yet.</p>
    ) : (
      <>
        <MonthChart
          label="Earnings"
          columns={overview.months.map((month, i) => {
            const amount = overview.earnedByMonth[i] ?? '0';
            return { month, value: Number(amount), text: sym(amount) };
          })}
        />
        <table>
          <thead>
            <tr>
              <th>Submitter</th>
              <th>Tasks</th>
              <th>Earned in all</th>
            </tr>
          </thead>
          <tbody>
            {overview.submitters.map(({ name, uses, earned }) => (
              <tr>
                <td>{name}</td>
                <td>{number(uses)}</td>
                <td>{shortSym(earned)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </>
    )}
  </Card>
);

const Consents = ({ overview: { consents, months } }: { readonly overview: Overview }) => {
  const [chosen, choose] = useState<string>();
  const selected = consents.find(({ usage }) => usage === chosen) ?? consents[0];
  const total = (what: 'granted' | 'revoked') => number(selected?.months.reduce((sum, one) => sum + one[what], 0) ?? 0);
  const choice = selected && (
    <select aria-label="Usage" value={selected.usage} onChange={(event) => choose(event.currentTarget.value)}>
      {consents.map(({ usage }) => (
        <option value={usage}>{capitalizeFirst(usage)}</option>
      ))}
    </select>
  );
  return (
    <Card title="People who consent" beside={choice}>
      {selected ? (
        <>
          <MonthChart
            label={`Consents to ${selected.usage}`}
            columns={selected.months.map(({ people, granted, revoked }, i) => ({
              month: months[i] ?? '',
              value: people,
              text: `${number(people)} consent; ${number(granted)} granted, ${number(revoked)} revoked`,
            }))}
          />
          <p class="quiet">
            In these months {total('granted')} granted and {total('revoked')} revoked.{' '}
            {selected.revokedBefore > 0 && `Another ${number(selected.revokedBefore)} had revoked earlier. `}
            Erased people are not counted.
          </p>
        </>
      ) : (
        <p class="empty">Nobody has consented yet, so no record is used.</p>
      )}
    </Card>
  );
};

const Sources = ({ sources }: Pick<Overview, 'sources'>) => (
  <Card title="Sources">
    {sources.length === 0 ? (
      <p class="quiet">The manifest names no source that the Vault reads by itself.</p>
    ) : (
      <ul class="lines">{statusLines(sources)}</ul>
    )}
  </Card>
);

const Imports = ({ imports }: Pick<Overview, 'imports'>) => (
  <Card title="Latest imports">
    {imports.length === 0 && <p class="quiet">Nothing has been imported yet.</p>}
    {imports.map(([headline = '', ...details]) => (
      <div class="import">
        <b>{capitalizeFirst(headline)}</b>
        <Paragraphs class="quiet" of={details.map((line) => capitalizeFirst(line.trim()))} />
      </div>
    ))}
  </Card>
);

const LastTile = ({ overview: { earned, submitters } }: { readonly overview: Overview }) => (
  <div class="card">
    {useHasMoney() ? (
      <Figure value={shortSym(earned)}>earned in settled fees</Figure>
    ) : (
      <Figure value={number(submitters.length)}>
        {submitters.length === 1 ? 'submitter has' : 'submitters have'} asked
      </Figure>
    )}
  </div>
);

export const OverviewPage = ({ vault, waiting }: { readonly vault: string; readonly waiting: number | undefined }) => {
  const loaded = useApi('owner/overview', undefined, { everyMs: 60_000 });
  const asOf = loaded.value && <p class="quiet">As of {inUtc(loaded.value.time)}</p>;
  return (
    <>
      <Heading title="Overview" beside={asOf}>
        How Vault {vault} is used<IfMoney>, and what it earns</IfMoney>.
      </Heading>
      <LoadedView loaded={loaded} doing="Asking the Vault">
        {(overview) => (
          <>
            {overview.suspended.map((name) => (
              <p class="trouble" role="alert" key={name}>
                {name} is suspended, because a Task failed or overran while it read records. <a href="#/log">The log</a>{' '}
                shows that Task, and <code>kubectl symphony vault resume</code> ends the suspension.
              </p>
            ))}
            {overview.tableNotices.map((notice) => (
              <p class="trouble" role="alert" key={notice}>
                {notice}
              </p>
            ))}
            <div class="tiles">
              <a class="card" href="#/requests">
                <Figure value={waiting === undefined ? '…' : number(waiting)}>
                  {waiting === 1 ? 'request waits' : 'requests wait'} for you
                </Figure>
              </a>
              <a class="card" href="#/log">
                <Figure value={number(overview.answered)}>answered, of {formatCount(overview.uses, 'Task')}</Figure>
              </a>
              <a class="card" href="#/log">
                <Figure value={number(overview.turnedAway)}>refused or not approved</Figure>
              </a>
              <LastTile overview={overview} />
            </div>
            <div class="halves">
              <Budgets budgets={overview.budgets} />
              <IfMoney>
                <Earnings overview={overview} />
              </IfMoney>
              <Consents overview={overview} />
              <Sources sources={overview.sources} />
              <Imports imports={overview.imports} />
              <Card title="Backups">
                <ul class="lines">{statusLines([overview.backup])}</ul>
              </Card>
            </div>
          </>
        )}
      </LoadedView>
    </>
  );
};
