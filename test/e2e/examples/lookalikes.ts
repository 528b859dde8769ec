/** The truths of the lookalike model and audience of examples/campaign-lift. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Lookalike } from '@scs/client';
import { withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { consentingSql, joinedTables } from '../../../tools/demo/truth.ts';

export const LOOKALIKE = join(repository, 'examples/campaign-lift/lookalike.sql');
export const AUDIENCE = join(repository, 'examples/campaign-lift/audience.sql');

/** The noise is real, so this allows three times the interval. */
export const expectTrueMeans = (data: DemoData, { terms }: Lookalike): Promise<void> =>
  withDuckDb(async (db) => {
    await db.run(`${joinedTables(data, 'training')}; CREATE TABLE person AS\n${readFileSync(LOOKALIKE, 'utf8')}`);
    expect(terms.map(({ term }) => term)).toEqual(['lines', 'coffees']);
    for (const { term, labelled, others } of terms) {
      const truths = await db.runAndReadAll(`SELECT avg(${term}) FROM person GROUP BY chosen ORDER BY chosen`);
      for (const [i, { value, low, high }] of [others, labelled].entries())
        expect(Math.abs(value - Number(truths.getRows()[i]![0])), term).toBeLessThan(1.5 * (high - low));
    }
  });

/** The log-odds of each of alder's shoppers who consents to marketing. */
export const trueScores = (
  { records, consents }: DemoData,
  { intercept, coefficients: [lines = 0, coffees = 0] }: { intercept: number; coefficients: readonly number[] },
): Promise<ReadonlyMap<string, number>> =>
  withDuckDb(async (db) => {
    const shoppers = await db.runAndReadAll(`
      SELECT subject, least(count(*), 1000), least(count(*) FILTER (WHERE "purchase.commodity" = 'COFFEE'), 10)
      FROM '${records.alder}' WHERE subject IN ${consentingSql([consents.alder], 'marketing')} GROUP BY 1`);
    return new Map(
      shoppers.getRows().map(([subject, x, y]) => [String(subject), intercept + lines * Number(x) + coffees * Number(y)]),
    );
  });
