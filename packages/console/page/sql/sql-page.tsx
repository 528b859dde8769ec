/** The screen for asking in SQL: the editor with its price, the tables, and the last answer. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SqlRefusal, TableView } from '../../src/api-sql.ts';
import { questionKey } from '../../src/sql-question.ts';
import { FitFields } from '../answer/fit-choice.tsx';
import { useDraft } from '../hooks.ts';
import { Card, Heading, LoadedView, Waiting } from '../parts.tsx';
import { Secrecy } from '../secrecy.tsx';
import { useApi, type Around } from '../server.ts';
import { NOT_LOADED, ProblemNotice, Runbook } from '../trouble.tsx';
import { Answer, AskButton, useAsking } from './asking.tsx';
import { firstDraft, replacementOf, type Opened, type SqlDraft } from './draft.ts';
import type { EditorOptions, SqlEditor } from './editor.ts';
import { Estimate, Settings } from './estimate.tsx';
import { JoinStartersCard } from './join-starters.tsx';
import { LiftExpectations } from './lift-forecast.tsx';
import { SavedQuestionsCard } from './saved-questions.tsx';
import { TableBrowser } from './table-browser.tsx';

/**
 * Loads and mounts the editor. The editor keeps its own text, and always calls the newest options.
 */
const useEditor = (options: EditorOptions) => {
  const host = useRef<HTMLDivElement>(null);
  const newest = useRef(options);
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

interface RefusedProps {
  readonly refusal: SqlRefusal;
  readonly sql: string;
  readonly goTo: () => void;
}
const Refused = ({ refusal, sql, goTo }: RefusedProps) => {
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

const Workbench = ({ tables, ...around }: Around & { readonly tables: readonly TableView[] }) => {
  const [draft, setDraft] = useDraft('sql', () => firstDraft(tables));
  const change = (to: Partial<SqlDraft>) => setDraft((last) => ({ ...last, ...to }));
  const { name, asked, unchanged: _, ...typed } = draft;
  const asker = useAsking(around, { typed, asked, change });
  const { quote, refusal, estimate, namespace } = asker;
  const [host, editor] = useEditor({
    text: draft.sql,
    tables: () => tables,
    onChange: (sql) => change({ sql }),
    onAsk: asker.ask,
  });
  useEffect(() => editor?.mark(quote.pending ? undefined : refusal), [editor, quote.pending, refusal]);

  const open = (question: Opened) => {
    const opened = replacementOf(draft, { namespace: draft.namespace, asked, ...question });
    if (!opened) return;
    editor?.replace(opened.sql);
    setDraft(opened);
  };
  const isEmpty = draft.sql.trim() === '';
  return (
    <div class="workbench">
      <div class="stack">
        <div class="screen-only">
          <Card title="Question" beside={<span class="quiet keys">Ctrl-Space completes · Ctrl-Enter asks</span>}>
            <div ref={host} class="editor" />
            <FitFields question={draft} change={change} />
            <AskButton asker={asker} />
            <ProblemNotice problem={asker.problem} />
            {!draft.fit && (
              <LiftExpectations text={draft.expect} estimate={estimate} change={(expect) => change({ expect })} />
            )}
            <div class={`stack ${quote.pending ? 'stale' : ''}`} aria-busy={quote.pending}>
              {isEmpty && (
                <p class="quiet">Write a SELECT. Several, each with a comment as its title, make a report.</p>
              )}
              {!isEmpty && <ProblemNotice problem={quote.problem} />}
              {!isEmpty && refusal && (
                <Refused refusal={refusal} sql={draft.sql} goTo={() => editor?.goTo(refusal.position)} />
              )}
              {!quote.value && !quote.problem && <Waiting>Working out the cost…</Waiting>}
              {estimate && <Estimate {...estimate} />}
              <ProblemNotice problem={estimate?.obstacle} />
            </div>
            <Settings question={draft} namespace={namespace} usages={around.session.usages} change={change} />
          </Card>
        </div>
        <Answer asker={asker} />
      </div>
      <div class="stack screen-only">
        <TableBrowser tables={tables} insert={(word) => editor?.insert(word)} />
        <JoinStartersCard open={({ sql }) => open({ sql })} />
        <SavedQuestionsCard
          current={{ ...typed, name }}
          open={open}
          onSaved={(saved) => change({ name: saved.name, unchanged: questionKey(saved) })}
        />
      </div>
    </div>
  );
};

export const SqlPage = (around: Around) => (
  <>
    <div class="screen-only">
      <Heading title="Ask in SQL">{around.session.trial ?? <Secrecy />}</Heading>
    </div>
    <LoadedView
      loaded={useApi('tables', undefined, { version: around.tasks.problem?.code })}
      doing="Reading the catalogue"
    >
      {(tables) => <Workbench {...around} tables={tables} />}
    </LoadedView>
  </>
);
