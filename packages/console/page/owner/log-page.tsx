/** The screen for a Vault's log, as `vault log` prints it. A use is one Task that asked it. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ApiProblem } from '../../src/api.ts';
import type { LogFilter } from '../../src/owner/api.ts';
import { needsRuns, openingLines, spendingText, type ShownUse } from '../../src/owner/shown-use.ts';
import { inUtc } from '../../src/owner/utc.ts';
import { download } from '../download.ts';
import { capitalizeFirst, shortSym, sym } from '../format.ts';
import { FactList, Heading, LoadedView } from '../parts.tsx';
import { callApi, useApi, type ApiOutput } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { Badge, stateText } from './badge.tsx';
import { useVaultDraft } from './drafts.ts';
import { useHasMoney } from '../has-money.ts';

const NO_FILTER: LogFilter = { since: '', until: '', submitter: '', outcome: '', column: '' };
const PAGE_SIZE = 50;
const POLL_MS = 60_000;
const MAX_SHOWN = 1600;

/** Sums up a Task without SQL, whose terms are too long for a line. */
const gistOf = ({ class: kind, columns, tables }: ShownUse): string => {
  const read = columns?.length ? columns.map((column) => column.split('.').at(-1)) : tables;
  return `${capitalizeFirst(kind ?? 'task')}: reads ${read.join(', ')}`;
};

const budgetText = ({ submitterPercent, microRho }: ShownUse): string =>
  submitterPercent === null ? `rho ${Number(microRho) / 1e6}` : `${submitterPercent} %`;

/** The budget that a use took and the money that it earned. Zeros are left out. */
const amountsText = (use: ShownUse): string => {
  const amounts: string[] = [];
  if (use.microRho !== '0') amounts.push(budgetText(use));
  if (use.earnings !== null && Number(use.earnings) > 0) amounts.push(shortSym(use.earnings));
  return amounts.join(' · ');
};

const factsOf = (use: ShownUse, hasMoney: boolean): (readonly [string, string])[] => {
  const earnings = use.earnings === null ? 'Not known until the Task is settled' : sym(use.earnings);
  const facts = [
    ['reads', (use.columns?.length ? use.columns : use.tables).join(', ')],
    ['partners', use.partners.join(', ')],
    ['budget', use.microRho === '0' ? 'None' : spendingText(use)],
    ['earnings', hasMoney ? earnings : ''],
    ['reason', use.reason ?? ''],
    ['error code', use.reason === null ? (use.code ?? '') : ''],
    ['opened', openingLines(use).join(', ')],
    ['output', use.outputTime === null ? '' : inUtc(use.outputTime, 'second')],
    ['the masters differ', use.differences.join('; ')],
    ['task', use.task === null ? use.uid : `${use.task} (${use.uid})`],
    ['address', use.address],
  ] as const;
  return facts.filter(([, value]) => value !== '');
};

const toneOf = (verified: ShownUse['verified']): string => {
  if (verified === 'ok') return 'good';
  return verified === 'open' ? 'idle' : 'bad';
};

const Verdict = ({ uid }: { readonly uid: string }): ComponentChildren => (
  <LoadedView
    loaded={useApi('owner/verify', { uid }, { everyMs: POLL_MS, until: ({ verified }) => verified !== 'open' })}
    doing="Verifying"
  >
    {({ verified, problem }) => (
      <p role="status" class={`verdict ${toneOf(verified)}`}>
        {verified === 'ok' && "Verified: the masters certified this line, and it is in the Vault's journal."}
        {verified === 'open' && 'This line is not final yet, so it has no proof.'}
        {verified === 'failed' && `The check failed: ${problem}.`}
      </p>
    )}
  </LoadedView>
);

const Line = ({ use }: { readonly use: ShownUse }): ComponentChildren => {
  const hasMoney = useHasMoney();
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <details class="entry" onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary>
          <span class="quiet">{use.time === null ? 'Time unknown' : inUtc(use.time, 'second')}</span>
          <b>{use.submitter}</b>
          <code>{use.statement ?? gistOf(use)}</code>
          <span class="quiet amount">{amountsText(use)}</span>
          <Badge state={use.outcome} />
        </summary>
        {isOpen && (
          <div class="stack">
            {use.statement !== null && <pre class="statement">{use.statement}</pre>}
            {use.runs !== null && (
              <details open={needsRuns(use)}>
                <summary>The plan</summary>
                <pre>{[use.runs, ...use.plan].join('\n')}</pre>
              </details>
            )}
            <FactList rows={factsOf(use, hasMoney)} />
            <Verdict uid={use.uid} />
          </div>
        )}
      </details>
    </li>
  );
};

interface FiltersProps {
  readonly filter: LogFilter;
  readonly outcomes: readonly string[];
  readonly onChange: (filter: LogFilter) => void;
}
const Filters = ({ filter, outcomes, onChange }: FiltersProps): ComponentChildren => {
  const submitters = useApi('owner/submitters').value ?? [];
  const inputProps = (name: keyof LogFilter) => ({
    value: filter[name],
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      onChange({ ...filter, [name]: event.currentTarget.value }),
  });
  return (
    <div class="filters">
      <label class="field">
        Submitter
        <select {...inputProps('submitter')}>
          <option value="">Any</option>
          {submitters.map(({ name, address }) => (
            <option value={address}>{name}</option>
          ))}
        </select>
      </label>
      <label class="field">
        Outcome
        <select {...inputProps('outcome')}>
          <option value="">Any</option>
          {outcomes.map((outcome) => (
            <option value={outcome}>{stateText(outcome)}</option>
          ))}
        </select>
      </label>
      <label class="field">
        From (UTC)
        <input type="date" {...inputProps('since')} />
      </label>
      <label class="field">
        To (UTC)
        <input type="date" {...inputProps('until')} />
      </label>
      <label class="field">
        Reads the column
        <input type="text" placeholder="Any" {...inputProps('column')} />
      </label>
    </div>
  );
};

interface UseListProps {
  readonly uses: readonly ShownUse[];
  /** The number of uses that were asked for. If as many came, there may be older ones. */
  readonly limit: number;
  readonly isPending: boolean | undefined;
  readonly showOlder: () => void;
}
const UseList = ({ uses, limit, isPending, showOlder }: UseListProps): ComponentChildren => {
  const hasMoney = useHasMoney();
  const headings = ['When', 'Who', 'Statement', hasMoney ? 'Budget · Earned' : 'Budget', 'Outcome'];
  const wayToOlder =
    limit < MAX_SHOWN ? (
      <button onClick={showOlder}>Show older uses</button>
    ) : (
      <p class="quiet">For older uses, choose an earlier day under To.</p>
    );
  return (
    <>
      <div class="entries" aria-busy={isPending}>
        <p class="heads" aria-hidden="true">
          {headings.map((name) => (
            <span>{name}</span>
          ))}
        </p>
        <ul>
          {uses.map((use) => (
            <Line key={use.uid} use={use} />
          ))}
        </ul>
      </div>
      {uses.length === limit && wayToOlder}
    </>
  );
};

export const LogPage = ({ session }: { readonly session: ApiOutput<'owner/session'> }): ComponentChildren => {
  const [{ filter, limit }, setPage] = useVaultDraft('log', { filter: NO_FILTER, limit: PAGE_SIZE });
  const [problem, setProblem] = useState<ApiProblem>();
  const [isSaving, setSaving] = useState(false);
  const log = useApi('owner/log', { filter, limit }, { everyMs: POLL_MS, delayMs: 300 });
  const save = async () => {
    if (isSaving) return;
    setSaving(true);
    const reply = await callApi('owner/csv', filter);
    setSaving(false);
    setProblem('problem' in reply ? reply.problem : undefined);
    if ('value' in reply) download(`${session.vault.replace('/', '-')}-log.csv`, reply.value);
  };
  const saveButton = (
    <button aria-disabled={isSaving} onClick={() => void save()}>
      {isSaving ? 'Reading the log…' : 'Download CSV'}
    </button>
  );
  const isFiltered = Object.values(filter).some(Boolean);
  const showOlder = (): void => setPage({ filter, limit: 2 * limit });
  return (
    <>
      <Heading title="Log" beside={saveButton}>
        Every use of this Vault, newest first. Opening a line verifies it.
      </Heading>
      <Filters
        filter={filter}
        outcomes={session.outcomes}
        onChange={(next) => setPage({ filter: next, limit: PAGE_SIZE })}
      />
      <ProblemNotice problem={problem} />
      {/* After a problem, the last list may be that of other filters. */}
      <LoadedView loaded={log.problem ? { problem: log.problem } : log} doing="Reading the log">
        {(uses) =>
          uses.length === 0 ? (
            <p class="card empty">{isFiltered ? 'No use fits these filters.' : 'Nobody has asked this Vault yet.'}</p>
          ) : (
            <UseList uses={uses} limit={limit} isPending={log.pending} showOlder={showOlder} />
          )
        }
      </LoadedView>
    </>
  );
};
