/** The screen for asking in SQL: the editor with its price, the tables, and the last answer. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SqlRefusal, TableView } from '../../src/console/api-sql.ts';
import type { ApiProblem } from '../../src/console/api.ts';
import { Report, Warnings } from '../answer/report.tsx';
import { humanize, linkTo, sym } from '../format.ts';
import { Card, Heading, LoadedView, PrintButton, Waiting } from '../parts.tsx';
import { callApi, defaultNamespace, useApi, type Around, type ApiOutput } from '../server.ts';
import { NOT_LOADED, ProblemNotice, Runbook } from '../trouble.tsx';
import { loadDraft, storeDraft, type SqlDraft } from './draft.ts';
import type { EditorOptions, SqlEditor } from './editor.ts';
import { Estimate, Settings } from './estimate.tsx';
import { JoinStartersCard } from './join-starters.tsx';
import { SavedQuestionsCard } from './saved-questions.tsx';
import { TableBrowser } from './table-browser.tsx';

/** The editor keeps its own text, and always calls the newest options. */
const useEditor = (options: EditorOptions) => {
  const [host, newest] = [useRef<HTMLDivElement>(null), useRef(options)];
  const [editor, setEditor] = useState<SqlEditor>();
  newest.current = options;
  useLayoutEffect(() => {
    const element = host.current!;
    const mounted = import('./editor.ts').then(({ mountEditor }) =>
      mountEditor(element, {
        text: newest.current.text,
        tables: () => newest.current.tables(),
        onChange: (text) => newest.current.onChange(text),
        onAsk: () => newest.current.onAsk(),
      }),
    );
    void mounted.then(setEditor, () => element.replaceChildren(NOT_LOADED));
    return () =>
      void mounted.then(
        ({ destroy }) => destroy(),
        () => undefined,
      );
  }, []);
  return [host, editor] as const;
};

const Refused = ({
  refusal,
  sql,
  goTo,
}: {
  readonly refusal: SqlRefusal;
  readonly sql: string;
  readonly goTo: () => void;
}) => {
  const lines = sql.slice(0, refusal.position).split('\n');
  return (
    <div class="trouble" role="status">
      <p>
        <button class="link" onClick={goTo}>
          Line {lines.length}, column {lines.at(-1)!.length + 1}
        </button>{' '}
        {refusal.message}
      </p>
      <Runbook reason={refusal.code} />
    </div>
  );
};

const Answer = ({ asking, sql }: { readonly asking: NonNullable<ApiOutput<'asking'>>; readonly sql: string }) => {
  const { question, progress, outcome } = asking;
  const link = (name: string) => <a href={linkTo({ namespace: question.namespace, name })}>{name}</a>;
  if (!outcome)
    return (
      <Waiting>
        <span>
          {progress ? (
            <>
              {link(progress.task)}: {humanize(progress.state)}…
            </>
          ) : (
            'Asking…'
          )}
        </span>
      </Waiting>
    );
  if ('problem' in outcome) return <ProblemNotice problem={outcome.problem} />;
  const { warnings, tasks } = outcome.value;
  return (
    <>
      <div class="spread screen-only">
        <p class="quiet" role="status">
          {question.sql === sql ? 'Answered.' : 'This answers the text before your changes.'}
          {tasks.length > 0 && ' Proof and challenge: '}
          {tasks.map((name, i) => [i > 0 && ', ', link(name)])}
        </p>
        <PrintButton />
      </div>
      <Warnings warnings={warnings} />
      <Report answer={outcome.value} />
    </>
  );
};

const Workbench = ({ tables, ...around }: Around & { readonly tables: readonly TableView[] }) => {
  const [draft, setDraft] = useState(() => loadDraft(tables));
  const change = (to: Partial<SqlDraft>) => setDraft((last) => ({ ...last, ...to }));
  useLayoutEffect(() => storeDraft(draft), [draft]);
  const { name, asked, ...typed } = draft;
  const { namespace, isSettled } = defaultNamespace(around);
  const question = { ...typed, namespace: typed.namespace.trim() || namespace };

  const [sending, setSending] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const asking = useApi('asking', { id: asked }, { everyMs: 300, until: (one) => !one || 'outcome' in one });
  const isUnderWay = sending || (Boolean(asking.value) && !asking.value?.outcome);
  const isBusy = isUnderWay || asking.pending;
  const quote = useApi('quote', question, { delayMs: 250, everyMs: 20_000, version: isBusy });
  const { refusal, estimate } = { refusal: undefined, estimate: undefined, ...(!quote.problem && quote.value) };
  const hasKeys = 'value' in around.session.actor;
  const isReady = hasKeys && !isBusy && !quote.pending && isSettled && estimate !== undefined && !estimate.obstacle;

  const ask = async () => {
    if (!isReady) return;
    setSending(true);
    awaited.current = true;
    const id = crypto.randomUUID();
    const reply = await callApi('ask', { ...question, id, maxFee: estimate.price });
    // A question whose reply was lost may be under way, so the page looks for it too.
    setProblem('problem' in reply && reply.problem.code !== 'ConsoleAway' ? reply.problem : undefined);
    change({ asked: id, fresh: false });
    setSending(false);
  };
  const [host, editor] = useEditor({
    text: draft.sql,
    tables: () => tables,
    onChange: (sql) => change({ sql }),
    onAsk: () => void ask(),
  });
  useEffect(() => editor?.mark(quote.pending ? undefined : refusal), [editor, quote.pending, refusal]);

  // A new answer comes into view, unless the user has gone on typing.
  const [answer, awaited] = [useRef<HTMLDivElement>(null), useRef(false)];
  useEffect(() => {
    if (isBusy || !awaited.current) return;
    awaited.current = false;
    if (asking.value?.question.sql === draft.sql) answer.current?.scrollIntoView({ block: 'nearest' });
  }, [isBusy]);

  const isEmpty = draft.sql.trim() === '';
  return (
    <div class="workbench">
      <div class="stack">
        <div class="screen-only">
          <Card title="Question" beside={<span class="quiet keys">Ctrl-Space completes · Ctrl-Enter asks</span>}>
            <div ref={host} class="editor" />
            {hasKeys && (
              <div class="row wide">
                <button class="primary" aria-disabled={!isReady} onClick={() => void ask()}>
                  {isUnderWay
                    ? 'Asking…'
                    : !estimate || around.session.trial
                      ? 'Ask'
                      : estimate.stored
                        ? 'Show the stored answer'
                        : `Ask for at most ${sym(estimate.price)}`}
                </button>
                {(estimate?.stored || draft.fresh) && (
                  <label class="row">
                    <input type="checkbox" checked={draft.fresh} onChange={() => change({ fresh: !draft.fresh })} />
                    Ask anew, and pay again
                  </label>
                )}
              </div>
            )}
            <ProblemNotice problem={problem ?? asking.problem} />
            <div class={`stack ${quote.pending ? 'stale' : ''}`} aria-busy={quote.pending}>
              {isEmpty && (
                <p class="quiet">Write a SELECT. Several, each with a comment as its title, make a report.</p>
              )}
              {!isEmpty && <ProblemNotice problem={quote.problem} />}
              {!isEmpty && refusal && (
                <Refused refusal={refusal} sql={draft.sql} goTo={() => editor?.goTo(refusal.position)} />
              )}
              {!quote.value && !quote.problem && <Waiting>Working out the price…</Waiting>}
              {estimate && <Estimate {...estimate} />}
              <ProblemNotice problem={estimate?.obstacle} />
            </div>
            <Settings question={draft} namespace={namespace} usages={around.session.usages} change={change} />
            {'problem' in around.session.actor && <ProblemNotice problem={around.session.actor.problem} />}
          </Card>
        </div>
        <div ref={answer} class="stack">
          {asking.value && !asking.pending && <Answer key={asked} asking={asking.value} sql={draft.sql} />}
        </div>
      </div>
      <div class="stack screen-only">
        <TableBrowser tables={tables} insert={(word) => editor?.insert(word)} />
        <JoinStartersCard
          open={({ sql }) => {
            editor?.replace(sql);
            change({ sql, name: '' });
          }}
        />
        <SavedQuestionsCard
          current={{ name, sql: draft.sql }}
          open={(saved) => {
            editor?.replace(saved.sql);
            change(saved);
          }}
          onSaved={(saved) => change({ name: saved })}
        />
      </div>
    </div>
  );
};

export const SqlPage = (around: Around) => (
  <>
    <div class="screen-only">
      <Heading title="Ask in SQL">
        {around.session.trial ?? 'The Vaults answer together, and you alone can open the answer.'}
      </Heading>
    </div>
    <LoadedView
      loaded={useApi('tables', undefined, { version: around.tasks.problem?.code })}
      doing="Reading the catalogue"
    >
      {(tables) => <Workbench {...around} tables={tables} />}
    </LoadedView>
  </>
);
