/** Asks the statements of examples/campaign many times, and reads their answers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ignoring } from '@scs/client/core';
import { requestFor } from '@scs/client/internal/sql/asking/tasks.ts';
import { costOf, findBounds, type ReportQuote, type StatementResult } from '@scs/client/sql';
import { step } from '../../scripts/host/progress.ts';
import { ROOT } from '../page.ts';
import type { Redrawer, Repeats } from '../sql/redraws.ts';

export const statementOf = (name: string): string => readFileSync(join(ROOT, `examples/campaign/${name}.sql`), 'utf8');

/** The example's statement without one column of its last SELECT, and all else that only serves it. */
export const statementWithout = (name: string, ...parts: string[]): string =>
  parts.reduce((text, part) => {
    if (!text.includes(part)) throw new Error(`${name}.sql no longer has "${part}"`);
    return text.replace(part, '');
  }, statementOf(name));

export interface Run {
  readonly result: StatementResult;
  /** In percent of the budget. */
  readonly cost: number;
}

export interface Asked {
  readonly runs: readonly Run[];
  /** The whole budget. */
  readonly epochRho: number;
}

export interface Question {
  readonly name: string;
  readonly text: string;
}

const percentOf = (tasks: Parameters<typeof costOf>[0], { quoteContext }: ReportQuote): number =>
  (100 * costOf(tasks, quoteContext).rho) / quoteContext.epochRho;

export const askOften = (redrawer: Redrawer, question: Question, budget: number, repeats: Repeats): Promise<Asked> =>
  step(`Asking for ${question.name}`, async () => {
    const quote = await redrawer.quote(question.text, { budget });
    const runs = (await redrawer.answers(quote, repeats)).map(({ statements, paid }) => ({
      result: statements[0]!.result,
      cost: percentOf(paid, quote),
    }));
    return { runs, epochRho: quote.quoteContext.epochRho };
  });

/** The earlier Tasks decide the cost, so the answering one does not run. They may also stop the question as too noisy. */
export const byDefault = async (redrawer: Redrawer, { text }: Question): Promise<{ cost: number; stops: boolean }> => {
  const quote = await redrawer.quote(text, {});
  if (quote.obstacle) return { cost: 0, stops: true };
  const runner = redrawer.group.runner({ seed: 0, noise: 'normal' });
  const found = await findBounds(quote.preparation, runner).catch(ignoring('AccuracyUnreachable'));
  const answer = found && requestFor(found.bounded);
  return { cost: percentOf([...runner.requests, ...(answer ? [answer] : [])], quote), stops: !found };
};

type Value = StatementResult['rows'][number][number];

export const valuesIn = ({ columns, rows }: StatementResult, column: string): Value[] =>
  rows.map((row) => row[columns.findIndex(({ name }) => name === column)]!);

/** Infinite if the number is missing, or its interval is open. */
export const halfWidthOf = (value: Value | undefined): number =>
  value?.interval ? (value.interval.high - value.interval.low) / 2 : Infinity;

/** A column's numbers by creative. A suppressed creative is absent. */
export const byCreative = (result: StatementResult, column: string): Map<string, number> => {
  const creatives = valuesIn(result, 'creative');
  return new Map(valuesIn(result, column).map(({ text }, row) => [creatives[row]!.text ?? '', Number(text)]));
};
