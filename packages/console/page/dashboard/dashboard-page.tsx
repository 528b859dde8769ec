/** The screen that asks the saved questions as one report, for a period. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Dashboard, DashboardChoice, SavedQuestions, SqlQuestion } from '../../src/api-sql.ts';
import { EMPTY_QUESTION, questionKey } from '../../src/sql-question.ts';
import { formatCount } from '../format.ts';
import { useDraft } from '../hooks.ts';
import { Heading, LoadedView, Paragraphs, Switch } from '../parts.tsx';
import { defaultNamespace, useApi, type Around } from '../server.ts';
import { Answer, AskButton, useAsking, type Asker } from '../sql/asking.tsx';
import { Estimate, Settings, warningsOf } from '../sql/estimate.tsx';
import { useSavedQuestions } from '../sql/saved-questions.tsx';
import { ProblemNotice } from '../trouble.tsx';
import { presetsFor } from './periods.ts';

interface DashboardDraft extends DashboardChoice, Omit<SqlQuestion, 'sql'> {
  /** The id of the last report that was asked. */
  readonly asked: string;
}
const EMPTY: DashboardDraft = { ...EMPTY_QUESTION, without: [], first: '', last: '', column: '', asked: '' };

interface FilterProps {
  readonly choice: DashboardChoice;
  readonly change: (to: Partial<DashboardChoice>) => void;
}

interface PeriodProps extends FilterProps {
  readonly dashboard: Dashboard | undefined;
}

/** Names the date columns that the period applies to, or offers a choice if there are others. */
const PeriodColumn = ({ choice, change, dashboard }: PeriodProps): ComponentChildren => {
  const { dates = [], filtered = [] } = dashboard ?? {};
  if (dates.length > filtered.length)
    return (
      <label class="row quiet">
        applies to
        <select onChange={(event) => change({ column: event.currentTarget.value })}>
          {dates.map((name) => (
            <option value={name} selected={name === (choice.column || filtered[0])}>
              {name}
            </option>
          ))}
        </select>
      </label>
    );
  if (filtered.length === 0) return null;
  return (
    <span class="quiet">
      applies to <code>{filtered.join(', ')}</code>
    </span>
  );
};

const PeriodFilter = ({ choice, change, dashboard }: PeriodProps): ComponentChildren => {
  const tables = useApi('tables');
  const all = tables.value ?? [];
  const read = all.filter(({ name }) => dashboard?.tables.includes(name));
  const presets = presetsFor(read.length > 0 ? read : all, new Date().toISOString().slice(0, 10));
  const presetNames = [...presets.keys()];
  const isChosen = (name: string): boolean => {
    const { first, last } = presets.get(name)!;
    return first === choice.first && last === choice.last;
  };
  const dayField = (label: string, end: 'first' | 'last'): ComponentChildren => (
    <label class="row quiet">
      {label}
      <input type="date" value={choice[end]} onChange={(event) => change({ [end]: event.currentTarget.value })} />
    </label>
  );
  return (
    <div class="row wide">
      {!tables.pending && dashboard && (
        <Switch
          label="Period"
          options={presetNames}
          chosen={presetNames.find(isChosen) ?? ''}
          choose={(name) => change({ ...presets.get(name) })}
        />
      )}
      {dayField('From', 'first')}
      {dayField('To', 'last')}
      <PeriodColumn choice={choice} change={change} dashboard={dashboard} />
    </div>
  );
};

const QuestionFilter = ({
  choice,
  change,
  names,
}: FilterProps & { readonly names: readonly string[] }): ComponentChildren => (
  <div class="row" role="group" aria-label="Questions to ask">
    {names.map((name) => {
      const others = choice.without.filter((other) => other !== name);
      const isAsked = !choice.without.includes(name);
      return (
        <button
          class="adds"
          aria-pressed={isAsked}
          onClick={() => change({ without: isAsked ? [...others, name] : others })}
        >
          <span aria-hidden="true">{isAsked ? '✓' : '+'} </span>
          {name}
        </button>
      );
    })}
  </div>
);

const Price = ({ asker }: { readonly asker: Asker }): ComponentChildren => {
  const { estimate, quote, refusal } = asker;
  // A pending quote is still that of an earlier text, which is empty at first.
  const obstacle = quote.pending ? undefined : (quote.problem ?? refusal ?? estimate?.obstacle);
  return (
    <>
      <div class="row wide">
        <AskButton asker={asker} />
        {estimate && !estimate.stored && (
          <p class="quiet">
            It takes at most {estimate.budget.takes} of {estimate.budget.of}, for all questions together.
          </p>
        )}
      </div>
      <ProblemNotice problem={asker.problem ?? obstacle} />
      {estimate && warningsOf(estimate)}
    </>
  );
};

/** Fetches a stored answer without a click. It is free, and is asked with a fee of at most zero. */
const useStoredAnswer = (asker: Asker): void => {
  const key = questionKey(asker.question);
  const isWanted = asker.isReady && asker.estimate?.stored === true && !asker.isAnswerCurrent;
  const [fetched, setFetched] = useState('');
  useEffect(() => {
    if (!isWanted || fetched === key) return;
    setFetched(key);
    asker.ask();
  }, [isWanted]);
};

const Board = ({ saved, ...around }: Around & { readonly saved: SavedQuestions }): ComponentChildren => {
  const [draft, setDraft] = useDraft('dashboard', () => EMPTY);
  const change = (to: Partial<DashboardDraft>) => setDraft((last) => ({ ...last, ...to }));
  const { without, first, last, column, asked, ...settings } = draft;
  const { usage, vaults = '' } = settings;
  const namespace = settings.namespace.trim() || defaultNamespace(around).namespace;
  const choice = { without, first, last, column, namespace, usage, vaults };
  const dashboard = useApi('dashboard', choice, { delayMs: 250, version: saved.questions });
  const sql = dashboard.problem ? '' : (dashboard.value?.sql ?? '');
  const asker = useAsking(around, { typed: { ...settings, sql }, asked, change, isOutdated: dashboard.pending });
  useStoredAnswer(asker);

  const leftOut = (dashboard.value?.leftOut ?? []).map(({ name, why }) => `${name} is left out. ${why}`);
  return (
    <>
      <section class="card close screen-only" aria-label="Filters">
        <PeriodFilter choice={draft} change={change} dashboard={dashboard.value} />
        <QuestionFilter choice={draft} change={change} names={saved.questions.map(({ name }) => name)} />
        <ProblemNotice problem={dashboard.problem} />
        <Paragraphs class="trouble" of={[...saved.unreadable, ...leftOut]} />
        {sql !== '' && <Price asker={asker} />}
        <Settings question={draft} namespace={asker.namespace} usages={around.session.usages} change={change}>
          {asker.estimate && <Estimate {...asker.estimate} isBrief />}
          {sql !== '' && <pre>{sql}</pre>}
        </Settings>
      </section>
      <Answer asker={asker} tiled />
    </>
  );
};

export const DashboardPage = (around: Around): ComponentChildren => {
  const saved = useSavedQuestions();
  const count = saved.value?.questions.length ?? 0;
  return (
    <>
      <div class="screen-only">
        <Heading title="Dashboard">
          {count > 0 && `${formatCount(count, 'saved question')}, asked as one report.`}
        </Heading>
      </div>
      <LoadedView loaded={saved} doing="Reading the saved questions">
        {(value) =>
          count > 0 ? (
            <Board {...around} saved={value} />
          ) : (
            <p class="card empty">
              <span>
                The dashboard shows your saved questions. Write one <a href="#/sql">in SQL</a>, and save it there.
              </span>
            </p>
          )
        }
      </LoadedView>
    </>
  );
};
