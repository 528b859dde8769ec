/** Asks the statements of examples/campaign many times, and reads their answers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ScsError } from '@scs/client/core';
import { costOf, type QuoteOptions, type StatementResult } from '@scs/client/sql';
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
  /** Empty if the statement is refused. */
  readonly runs: readonly Run[];
  /** The whole budget. */
  readonly epochRho: number;
}

const isRefusal = (error: unknown): boolean => error instanceof ScsError && error.code.startsWith('Sql');

export const askOften = (
  redrawer: Redrawer,
  { name, text }: { readonly name: string; readonly text: string },
  options: QuoteOptions,
  repeats: Repeats,
): Promise<Asked> =>
  step(`Asking for ${name}`, async () => {
    try {
      const quote = await redrawer.quote(text, options);
      const { epochRho } = quote.quoteContext;
      const runs = (await redrawer.answers(quote, repeats)).map(({ statements, paid }) => ({
        result: statements[0]!.result,
        cost: (100 * costOf(paid, quote.quoteContext).rho) / epochRho,
      }));
      return { runs, epochRho };
    } catch (error) {
      if (isRefusal(error)) return { runs: [], epochRho: Number.NaN };
      throw error;
    }
  });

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
