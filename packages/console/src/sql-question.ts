/**
 * One value is the question: its text and its settings. The price, the label of its answer and the saved file all
 * follow from that value. The page compiles this file too, so it imports no code.
 */
import type { FitChoice } from './api-fit.ts';
import type { QuestionSettings, SqlQuestion } from './api-sql.ts';

export const DEFAULT_USAGE = 'analytics';
export const EMPTY_QUESTION: SqlQuestion = {
  sql: '',
  namespace: '',
  usage: DEFAULT_USAGE,
  budget: '',
  within: '',
  questions: '',
  vaults: '',
  quorum: '',
  fresh: false,
};

const TYPED_SETTINGS = ['usage', 'vaults', 'quorum', 'budget', 'within', 'questions'] as const;

const inFixedOrder = ({ kind, label, time, event, by, until }: FitChoice): FitChoice => ({
  kind,
  label,
  time,
  event,
  by,
  until,
});

/** The settings that differ from the defaults, always in the same order. */
export const statedSettings = (question: Partial<QuestionSettings>): Partial<QuestionSettings> => {
  const stated = TYPED_SETTINGS.flatMap((key) => {
    const value = question[key]?.trim();
    return value && value !== EMPTY_QUESTION[key] ? [[key, value] as const] : [];
  });
  return { ...Object.fromEntries(stated), ...(question.fit && { fit: inFixedOrder(question.fit) }) };
};

/**
 * Turns every line end into `\n`. The editor counts a line end as one character, so with `\r\n` the
 * position of an error from the server would point to the wrong place.
 */
export const plainSql = (sql: string): string => sql.replaceAll(/\r\n?/g, '\n').trim();

/** Two questions have the same key if they ask the same. The namespace only says where their Tasks go. */
export const questionKey = (question: Pick<SqlQuestion, 'sql'> & Partial<QuestionSettings>): string =>
  JSON.stringify([plainSql(question.sql), statedSettings(question)]);

const usualUsage = (fit: FitChoice | undefined): string => (fit?.kind === 'predictor' ? 'training' : DEFAULT_USAGE);

/** Changes the kind of answer. The purpose follows it, unless the user has chosen another. */
export const withFit = ({ usage, fit }: SqlQuestion, to: FitChoice | undefined): Partial<SqlQuestion> => ({
  fit: to,
  usage: usage === usualUsage(fit) ? usualUsage(to) : usage,
});

/** Ends a button's label, so that nobody pays under a purpose that is out of sight. */
export const purposeText = (usage: string): string => (usage === DEFAULT_USAGE ? '' : `, for ${usage}`);
