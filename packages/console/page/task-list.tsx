/** All questions, newest first. */
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { Heading, toneOfState, StateBadge, Switch, usePagedItems, Waiting } from './parts.tsx';
import { GENERATED_NAME, questionsOf, type Question } from './questions.ts';
import type { TaskListState } from './server.ts';
import { ProblemNotice } from './trouble.tsx';
import { formatCount, linkTo, formatMinute, number, humanize, stateText, sym } from './format.ts';

const FILTERS = { All: undefined, Running: 'waiting', Completed: 'good', Failed: 'bad' } as const;

const subtitleOf = ({ usage, namespace, name }: Question['lead'], title: string): string =>
  GENERATED_NAME.test(name) || title.startsWith(`${name}:`)
    ? `${usage} · ${namespace}`
    : `${usage} · ${namespace} · ${name}`;

/** A question may take several Tasks. Its `lead` is the one that answers, or else the newest. */
const Row = ({ lead, title, charged }: Question): ComponentChildren => (
  <a class="task" href={linkTo(lead)}>
    <div>
      <b>{title}</b>
      <p class="quiet">{subtitleOf(lead, title)}</p>
    </div>
    <div>
      {lead.prepares && lead.state === 'completed' ? (
        <span class="badge idle">Prepared, not answered</span>
      ) : (
        <StateBadge state={lead.state} />
      )}
      {lead.incomplete && (
        <p>
          <b>{lead.incomplete}</b>
        </p>
      )}
      <p class="quiet">{lead.note}</p>
    </div>
    <div>
      {formatMinute(lead.created)}
      <p class="quiet">{charged && sym(charged)}</p>
    </div>
  </a>
);

const Rows = ({ questions }: { readonly questions: readonly Question[] }): ComponentChildren => {
  const [visible, moreButton] = usePagedItems(questions);
  return (
    <>
      <ul class="tasks">
        {visible.map((question) => (
          <li key={question.lead.uid}>
            <Row {...question} />
          </li>
        ))}
      </ul>
      {moreButton}
    </>
  );
};

interface SearchableQuestion extends Question {
  readonly searchText: string;
}
const withSearchText = (question: Question): SearchableQuestion => {
  const { namespace, name, title, about, state, incomplete = '', note = '' } = question.lead;
  const text = `${namespace}/${name} ${title} ${about} ${stateText(state)} ${incomplete} ${note}`;
  return { ...question, searchText: text.toLowerCase() };
};

const countText = (matching: number, total: number): string => {
  const all = formatCount(total, 'question');
  return matching < total ? `${number(matching)} of ${all}` : all;
};

export const TaskList = ({
  tasks: { rows, listed, problem },
}: {
  readonly tasks: TaskListState;
}): ComponentChildren => {
  const [search, setSearch] = useState('');
  const [filter, setFilter] = useState<keyof typeof FILTERS>('All');
  const questions = useMemo(() => questionsOf(rows).map(withSearchText), [rows]);
  const words = humanize(search).toLowerCase().split(' ');
  const matching = questions
    .filter(({ lead }) => filter === 'All' || toneOfState(lead.state) === FILTERS[filter])
    .filter(({ searchText }) => words.every((word) => searchText.includes(word)));
  return (
    <>
      <Heading
        title="Questions"
        beside={
          <a class="button primary" href="#/sql">
            Ask a question
          </a>
        }
      >
        <span role="status">{rows.length > 0 && countText(matching.length, questions.length)}</span>
      </Heading>
      <ProblemNotice problem={problem} />
      {rows.length > 0 && (
        <div class="spread">
          <input
            type="search"
            aria-label="Filter questions"
            placeholder="Filter by title, name or reason"
            value={search}
            onInput={(event) => setSearch(event.currentTarget.value)}
          />
          <Switch
            label="State"
            options={['All', 'Running', 'Completed', 'Failed']}
            chosen={filter}
            choose={setFilter}
          />
        </div>
      )}
      {!listed && !problem && <Waiting>Reading the tasks…</Waiting>}
      {matching.length > 0 && <Rows key={search + filter} questions={matching} />}
      {matching.length === 0 && listed && (
        <p class="card empty">
          {rows.length > 0
            ? 'No question matches.'
            : 'Nothing has been asked yet. You see the cost of a question before you submit it.'}
        </p>
      )}
    </>
  );
};
