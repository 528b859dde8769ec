/** With one binary feature, a logistic regression gives the log odds of a two-by-two table. */
import { expect } from 'vitest';
import type { PlainFit } from '@scs/client';
import { withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import { purchaseView } from '../../../tools/demo/truth.ts';
import type { Example } from './example.ts';

const trueCoefficients = (data: DemoData): Promise<number[]> =>
  withDuckDb(async (db) => {
    await db.run(purchaseView(data));
    const reader = await db.runAndReadAll(`
      WITH household AS (SELECT list(DISTINCT category) AS bought FROM retail.purchase GROUP BY subject)
      SELECT list_contains(bought, 'COFFEE') AS coffee, avg(list_contains(bought, 'TEAS')::INT)
      FROM household GROUP BY coffee ORDER BY coffee`);
    const [others, coffeeBuyers] = reader.getRows().map(([, share]) => Math.log(Number(share) / (1 - Number(share))));
    return [others!, coffeeBuyers! - others!];
  });

export const teaFit: Example<DemoData> = {
  check: async ({ scenario, result }) => {
    const [{ coefficients }, truths] = await Promise.all([result<PlainFit>(), trueCoefficients(scenario.data)]);
    expect(coefficients).toHaveLength(truths.length);
    for (const [i, truth] of truths.entries()) {
      const { value, low, high } = coefficients[i]!;
      const width = (high ?? Infinity) - (low ?? -Infinity);
      expect(width).toBeLessThan(1);
      // The interval also covers the sampling error, which these same households don't have.
      expect(Math.abs(value - truth), `${value} for ${truth}`).toBeLessThan(width);
    }
  },
};
