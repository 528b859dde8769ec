/** Saves the editor's text as a file, and lists the files that are saved. */
import { useState } from 'preact/hooks';
import type { SavedQuestion, SavedQuestions } from '../../src/api-sql.ts';
import type { ApiProblem, ApiReply } from '../../src/api.ts';
import { Card, LoadedView, Paragraphs } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { withPlainLines } from './draft.ts';

interface SavedProps {
  /** The editor's text, and the name that it was loaded or saved under. */
  readonly current: SavedQuestion;
  readonly open: (question: SavedQuestion) => void;
  readonly onSaved: (name: string) => void;
}
export const SavedQuestionsCard = ({ current, open, onSaved }: SavedProps) => {
  const [changes, setChanges] = useState(0);
  const saved = useApi('saved', undefined, { version: changes });
  const [typedName, setTypedName] = useState<string>();
  const [problem, setProblem] = useState<ApiProblem>();
  const [deleting, setDeleting] = useState<string>();
  const name = (typedName ?? current.name).trim();
  const isTaken = problem?.code === 'AlreadyExists';
  const isSaved = saved.value?.questions.some((one) => one.name === name && one.sql.trim() === current.sql.trim());
  const applyReply = (reply: ApiReply<SavedQuestions>): boolean => {
    setProblem('problem' in reply ? reply.problem : undefined);
    setChanges((count) => count + 1);
    return 'value' in reply;
  };
  const save = async (event: Event) => {
    event.preventDefault();
    if (applyReply(await callApi('save', { name, sql: current.sql, replace: isTaken || name === current.name })))
      onSaved(name);
  };
  const rename = (to: string | undefined) => {
    setTypedName(to);
    setProblem(undefined);
  };
  // The first click asks for confirmation, and the second deletes.
  const forget = async (question: SavedQuestion) => {
    setDeleting(deleting === question.name ? undefined : question.name);
    if (deleting === question.name) applyReply(await callApi('forget', { name: question.name }));
  };
  return (
    <Card title="Saved questions">
      <form class="inline" onSubmit={(event) => void save(event)}>
        <input
          type="text"
          aria-label="Name of the question"
          placeholder="Name this question"
          required
          value={typedName ?? current.name}
          onInput={(event) => rename(event.currentTarget.value)}
        />
        <button aria-live="polite">{isTaken ? 'Replace' : isSaved ? 'Saved' : 'Save'}</button>
      </form>
      <ProblemNotice problem={problem} />
      <LoadedView loaded={saved} doing="Reading the folder">
        {({ folder, questions, unreadable }) => (
          <div class="stack close">
            {questions.length > 0 && (
              <ul class="entries">
                {questions.map((question) => (
                  <li key={question.name} class="inline">
                    <button
                      class="entry"
                      aria-current={question.name === current.name}
                      onClick={() => {
                        rename(undefined);
                        open({ ...question, sql: withPlainLines(question.sql).trimEnd() });
                      }}
                    >
                      {question.name}
                    </button>
                    <button
                      class="entry quiet"
                      aria-label={`${deleting === question.name ? 'Really delete' : 'Delete'} ${question.name}`}
                      onClick={() => void forget(question)}
                      onBlur={() => setDeleting(undefined)}
                    >
                      {deleting === question.name ? 'Really delete' : '×'}
                    </button>
                  </li>
                ))}
              </ul>
            )}
            <Paragraphs class="trouble" of={unreadable} />
            <p class="quiet">
              Each is a file in {folder}. Together they are <a href="#/dashboard">your dashboard</a>.
            </p>
          </div>
        )}
      </LoadedView>
    </Card>
  );
};
