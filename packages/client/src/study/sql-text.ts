/** Puts the pieces of SQL in a study's file together. */
import { isComment } from '@scs/planner';
import { findAll, PostgresError, type Postgres } from '@scs/planner/postgres';
import { invalid } from './file.ts';

const COHORT = 'cohort';

const tokensOf = (text: string, postgres: Postgres) => {
  try {
    return postgres.scan(text).filter((token) => !isComment(token));
  } catch (error) {
    throw error instanceof PostgresError ? invalid(`PostgreSQL refuses this: ${error.message}.`) : error;
  }
};

/**
 * Returns a statement or a condition on one line, without comments and a final semicolon. Its
 * parentheses must match, so that it can't break out of those that are put around it, and means
 * what an owner reads. Throws ScsError.
 */
export const pieceOf = (text: string, postgres: Postgres): string => {
  const scanned = tokensOf(text, postgres);
  const tokens = scanned.at(-1)?.text === ';' ? scanned.slice(0, -1) : scanned;
  let depth = 0;
  for (const token of tokens) {
    if (token.text === ';') throw invalid('Write one statement. Each further one is a step of its own.');
    depth += Number(token.text === '(') - Number(token.text === ')');
    if (depth < 0) break;
  }
  if (depth !== 0) throw invalid('The parentheses do not match.');
  const bytes = Buffer.from(text);
  const words = tokens.map(({ start, end }, i) => {
    const space = i > 0 && start > tokens[i - 1]!.end ? ' ' : '';
    return space + bytes.toString('utf8', start, end);
  });
  // PostgreSQL continues a quoted text across lines, with comments in between. Printed on one line,
  // such a comment would read like a condition.
  if (words.some((word) => /[\r\n]/.test(word))) throw invalid('Write each quoted text on one line.');
  return words.join('');
};

export const filtered = (rows: string, conditions: readonly string[]): string =>
  conditions.length === 0
    ? rows
    : `SELECT * FROM (${rows}) people WHERE ${conditions.map((one) => `(${one})`).join(' AND ')}`;

/**
 * Whether the text reads the table `cohort`. False for a syntax error, which the planner reports.
 */
export const readsCohort = (text: string, postgres: Postgres): boolean => {
  try {
    return findAll('RangeVar', postgres.parse(text)).some(
      ({ schemaname, relname }) => !schemaname && relname === COHORT,
    );
  } catch (error) {
    if (error instanceof PostgresError) return false;
    throw error;
  }
};

/** Defines the table `cohort` at the start of a statement. Throws ScsError. */
export const withCohort = (text: string, rows: string, postgres: Postgres): string => {
  const [first, second] = tokensOf(text, postgres);
  const definition = `${COHORT} AS (${rows})`;
  const textAfter = (end: number): string => Buffer.from(text).toString('utf8', end);
  if (first?.text.toLowerCase() !== 'with') return `WITH ${definition}\n${text}`;
  if (second?.text.toLowerCase() === 'recursive') return `WITH RECURSIVE ${definition},${textAfter(second.end)}`;
  return `WITH ${definition},${textAfter(first.end)}`;
};
