/** The editor's question, and what the page knows about it. It lasts as long as the browser's tab. */
import type { SqlQuestion, TableView } from '../../src/api-sql.ts';
import { EMPTY_QUESTION, plainSql, questionKey } from '../../src/sql-question.ts';
import { keepDraft, keptDraft } from '../hooks.ts';

export interface SqlDraft extends SqlQuestion {
  /** The name under which the question was saved or opened. */
  readonly name: string;
  /** The question's key at that time. A question with another key has unsaved changes. */
  readonly unchanged: string;
  /** The id of the last question that was asked. */
  readonly asked: string;
}

/** A question to open. Whatever it leaves out takes the default, and never the value of the question before it. */
export type Opened = Pick<SqlDraft, 'sql'> & Partial<SqlDraft>;

const draftOf = (opened: Opened): SqlDraft => ({
  ...EMPTY_QUESTION,
  name: '',
  asked: '',
  ...opened,
  sql: plainSql(opened.sql),
  unchanged: questionKey(opened),
});

/** Returns a first statement that counts people. The column `subject` identifies the person. */
const starterOf = (tables: readonly TableView[]): string => {
  const table = tables.find(({ columns }) => columns.some(({ name }) => name === 'subject'));
  if (!table) return '';
  const key = table.columns.find(({ groupable, values }) => groupable && values)?.sqlName;
  const count = `count(DISTINCT subject) AS people\nFROM ${table.sqlName}`;
  return key === undefined ? `SELECT ${count}` : `SELECT ${key}, ${count}\nGROUP BY 1`;
};

export const firstDraft = (tables: readonly TableView[]): SqlDraft => draftOf({ sql: starterOf(tables) });

const hasOwnChanges = (draft: SqlDraft, next: Opened): boolean =>
  draft.sql.trim() !== '' && ![draft.unchanged, questionKey(next)].includes(questionKey(draft));

/** Asks before unsaved changes are lost. Undefined if the user keeps them. */
export const replacementOf = (draft: SqlDraft | undefined, next: Opened): SqlDraft | undefined => {
  const wouldLose = draft !== undefined && hasOwnChanges(draft, next);
  return !wouldLose || confirm('The question in the editor is not saved. Replace it?') ? draftOf(next) : undefined;
};

export const openInEditor = (question: Opened): void => {
  const draft = replacementOf(keptDraft<SqlDraft>('sql'), question);
  if (!draft) return;
  keepDraft('sql', draft);
  location.assign('#/sql');
};
