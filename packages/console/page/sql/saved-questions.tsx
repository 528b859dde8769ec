/** Saves the editor's question as a file, and lists the files that are saved. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { SavedQuestion, SavedQuestions } from '../../src/api-sql.ts';
import type { ApiProblem, ApiReply } from '../../src/api.ts';
import { questionKey } from '../../src/sql-question.ts';
import { Card, LoadedView, Paragraphs } from '../parts.tsx';
import { callApi, useApi, type Loaded } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';

/** Follows the folder, which another browser or a text editor may change. */
export const useSavedQuestions = (version?: number): Loaded<SavedQuestions> =>
  useApi('saved', undefined, { version, everyMs: 1000 });

interface EntryProps {
  readonly name: string;
  readonly isCurrent: boolean;
  readonly asksToConfirm: boolean;
  readonly onOpen: () => void;
  readonly onDelete: () => void;
  readonly onCancel: () => void;
}
const Entry = ({ name, isCurrent, asksToConfirm, onOpen, onDelete, onCancel }: EntryProps): ComponentChildren => (
  <li class="inline">
    <button class="entry" aria-current={isCurrent} onClick={onOpen}>
      {name}
    </button>
    <button
      class="entry quiet"
      aria-label={asksToConfirm ? `Really delete ${name}` : `Delete ${name}`}
      onClick={onDelete}
      onBlur={onCancel}
    >
      {asksToConfirm ? 'Really delete' : '×'}
    </button>
  </li>
);

interface SavedProps {
  /** The editor's question, and the name that it was opened or saved under. */
  readonly current: SavedQuestion;
  readonly open: (question: SavedQuestion) => void;
  readonly onSaved: (question: SavedQuestion) => void;
}
export const SavedQuestionsCard = ({ current, open, onSaved }: SavedProps): ComponentChildren => {
  const [changes, setChanges] = useState(0);
  const saved = useSavedQuestions(changes);
  const [typedName, setTypedName] = useState<string>();
  const [problem, setProblem] = useState<ApiProblem>();
  const [deleting, setDeleting] = useState<string>();
  const name = (typedName ?? current.name).trim();
  const isSaved = saved.value?.questions.some((one) => one.name === name && questionKey(one) === questionKey(current));

  const refreshAfter = (reply: ApiReply<SavedQuestions>): void => {
    setProblem('problem' in reply ? reply.problem : undefined);
    setChanges((count) => count + 1);
  };
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    const question = { ...current, name };
    let reply = await callApi('save', { ...question, replace: false });
    if ('problem' in reply && reply.problem.code === 'AlreadyExists') {
      if (!confirm(`${reply.problem.message} Replace it?`)) return;
      reply = await callApi('save', { ...question, replace: true });
    }
    refreshAfter(reply);
    if ('value' in reply) onSaved(question);
  };
  const rename = (to: string | undefined): void => {
    setTypedName(to);
    setProblem(undefined);
  };
  const load = (question: SavedQuestion): void => {
    rename(undefined);
    open(question);
  };
  // The first click asks for confirmation, and the second deletes.
  const forget = async (question: SavedQuestion): Promise<void> => {
    if (deleting !== question.name) return setDeleting(question.name);
    setDeleting(undefined);
    refreshAfter(await callApi('forget', { name: question.name }));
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
        <button aria-live="polite">{isSaved ? 'Saved' : 'Save'}</button>
      </form>
      <ProblemNotice problem={problem} />
      <LoadedView loaded={saved} doing="Reading the folder">
        {({ folder, questions, unreadable }) => (
          <div class="stack close">
            {questions.length > 0 && (
              <ul class="entries">
                {questions.map((question) => (
                  <Entry
                    key={question.name}
                    name={question.name}
                    isCurrent={question.name === current.name}
                    asksToConfirm={question.name === deleting}
                    onOpen={() => load(question)}
                    onDelete={() => void forget(question)}
                    onCancel={() => setDeleting(undefined)}
                  />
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
