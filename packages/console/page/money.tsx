/** The screen for the account's balances, spending and earnings. */
import type { LabelledSum } from '../src/api.ts';
import { Card, Figure, Heading, Meter, LoadedView } from './parts.tsx';
import { useApi, type ApiOutput } from './server.ts';
import { ProblemNotice } from './trouble.tsx';
import { capitalizeFirst, formatCount, formatMonth, sym } from './format.ts';

interface SumsProps {
  readonly title: string;
  readonly sums: readonly LabelledSum[];
  readonly named: (label: string) => string;
}
const Sums = ({ title, sums, named }: SumsProps) => {
  const largest = Math.max(...sums.map(({ amount }) => Number(amount)));
  return (
    <div class="stack">
      <h3>{title}</h3>
      {sums.length === 0 && <p class="quiet">Nothing yet.</p>}
      {sums.map(({ label, amount, tasks }) => (
        <Meter
          label={named(label)}
          share={Number(amount) / (largest || 1)}
          text={`${sym(amount)} · ${formatCount(tasks, 'task')}`}
        />
      ))}
    </div>
  );
};

const Account = () => (
  <Card title="On the chain">
    <LoadedView loaded={useApi('account', undefined, { everyMs: 15_000 })} doing="Asking the chain">
      {({ escrow, balance, claimable, debt }) => (
        <div class="figures">
          <Figure name="Escrow" value={sym(escrow)}>
            pays for your tasks
          </Figure>
          <Figure name="Balance" value={sym(balance)}>
            for <code>kubectl symphony account deposit</code>
          </Figure>
          <Figure name="Rewards" value={sym(claimable)}>
            for <code>kubectl symphony account claim</code>
          </Figure>
          {debt !== '0' && (
            <Figure name="Debt" value={sym(debt)}>
              was not covered by the escrow
            </Figure>
          )}
        </div>
      )}
    </LoadedView>
  </Card>
);

const Spending = () => (
  <Card title="Your tasks">
    <LoadedView loaded={useApi('spending', undefined, { everyMs: 3000 })} doing="Adding up your tasks">
      {({ locked, total, months }) => (
        <>
          <div class="figures">
            <Figure name="Locked" value={sym(locked)}>
              of the escrow, until tasks are settled
            </Figure>
            <Figure name="Spent" value={sym(total)}>
              by the Tasks that are in the cluster
            </Figure>
          </div>
          <Sums title="Spent by month" sums={months.toReversed()} named={formatMonth} />
        </>
      )}
    </LoadedView>
  </Card>
);

const Earned = () => {
  const earnings = useApi('earnings', undefined, { everyMs: 120_000 });
  return (
    <Card title="Your Vaults">
      <LoadedView loaded={earnings} doing="Adding up what your Vaults earned">
        {({ total, source, byKind, byUser }) => (
          <>
            <Figure name="Earned in fees" value={sym(total)}>
              {source}
            </Figure>
            <div class="halves">
              <Sums title="By kind of task" sums={byKind} named={capitalizeFirst} />
              <Sums title="Who used them, and for what" sums={byUser} named={String} />
            </div>
          </>
        )}
      </LoadedView>
      {(earnings.problem ?? earnings.value?.total === '0') && (
        <p class="quiet">
          With <code>--masters</code>, the console needs no right to the submitters' Tasks.
        </p>
      )}
    </Card>
  );
};

export const MoneyPage = ({ actor }: Pick<ApiOutput<'session'>, 'actor'>) => (
  <>
    <Heading title="Money">What you hold, and where it went.</Heading>
    {'problem' in actor ? (
      <ProblemNotice problem={actor.problem} />
    ) : (
      <>
        <Account />
        {actor.value.kind === 'enterprise' && <Earned />}
        <Spending />
      </>
    )}
  </>
);
