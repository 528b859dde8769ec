/** The editor's text and settings. They last as long as the browser's tab. */
import type { SqlQuestion, TableView } from '../../src/api-sql.ts';

export interface SqlDraft extends SqlQuestion {
  /** The name under which the text was saved or loaded. */
  readonly name: string;
  /** The id of the last question that was asked. */
  readonly asked: string;
}

export type SqlSettings = Required<Omit<SqlQuestion, 'sql' | 'fit'>>;
export const EMPTY_SETTINGS: SqlSettings = {
  namespace: '',
  usage: 'analytics',
  budget: '',
  within: '',
  questions: '',
  vaults: '',
  quorum: '',
  fresh: false,
};
const EMPTY = { ...EMPTY_SETTINGS, name: '', asked: '' };

/** Returns a first statement that counts people. The column `subject` identifies the person. */
const starterOf = (tables: readonly TableView[]): string => {
  const table = tables.find(({ columns }) => columns.some(({ name }) => name === 'subject'));
  if (!table) return '';
  const key = table.columns.find(({ groupable, values }) => groupable && values)?.sqlName;
  const count = `count(DISTINCT subject) AS people\nFROM ${table.sqlName}`;
  return key === undefined ? `SELECT ${count}` : `SELECT ${key}, ${count}\nGROUP BY 1`;
};

export const firstDraft = (tables: readonly TableView[]): SqlDraft => ({ ...EMPTY, sql: starterOf(tables) });

/**
 * Turns every line end into `\n`. The editor counts a line end as one character, so with `\r\n` the
 * position of an error from the server would point to the wrong place.
 */
export const withPlainLines = (sql: string): string => sql.replaceAll(/\r\n?/g, '\n');

export const openInEditor = (question: Pick<SqlQuestion, 'sql' | 'usage' | 'namespace' | 'vaults' | 'fit'>): void => {
  sessionStorage.setItem('sql', JSON.stringify({ ...EMPTY, ...question, sql: withPlainLines(question.sql).trim() }));
  location.assign('#/sql');
};
