/** More people never give a worse answer, also where the table has a row limit that could be the bound. */
import { afterAll, expect, test } from 'vitest';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { bandSubjects } from '@scs/protocol/rules';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { productionPolicy } from '@scs/trial';
import { compared } from './coverage.ts';
import { groupOf, seededRandom, snapshotOf } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const COPIED = 2000;
const VAULTS = 3;
const POLICY = productionPolicy();
const unlimited = aSqlCatalogue();
const catalogue = {
  ...unlimited,
  domains: unlimited.domains.map((one) => (one.parent ? { ...one, maxRows: 40 } : one)),
};

// People have one or two purchases, far fewer than the table allows.
const { int } = seededRandom(1);
const purchases = Array.from({ length: 1.5 * COPIED }, (_, row) => ({
  subject: `person-${row % COPIED}`,
  purchase_day: formatDay(parseDay('2017-01-02')! + int(0, 363)),
}));
const postgres = await loadPostgres();
const snapshot = await snapshotOf(catalogue, purchases);
afterAll(() => snapshot[Symbol.dispose]());

/** The half width of the default answer's intervals, as a share of the truth. */
const halfWidthAmong = async (people: number, text: string): Promise<number> => {
  const report = planReport({ text, name: 'it' }, catalogue, postgres);
  const group = groupOf(catalogue, multiplied(snapshot, people / COPIED), POLICY.privacy.minimumResultCardinality);
  const band = POLICY.fees.query.perSizeBand.findLastIndex(
    (_, i) => i === 0 || people / VAULTS > bandSubjects(POLICY, i - 1),
  );
  const { preparation, runner } = await new Submitter(POLICY, band).quote(report, {}, group.runner({ noise: false }));
  const { result } = (await ask(preparation, runner, postgres)).statements[0]!;
  const numbers = compared(result, (await group.truth(report, postgres))[0]!);
  const halfWidths = numbers.map(({ low, high }) => (high - low) / 2);
  return Math.hypot(...halfWidths) / Math.hypot(...numbers.map(({ truth }) => truth));
};

test.each([
  ['quarter', '2017-01-01'],
  ['month', '2017-01-01'],
  ['week', '2017-01-02'],
])('purchases by %s get no worse, unless they stay within 10 %%', async (unit, first) => {
  const text = `SELECT date_trunc('${unit}', purchase_day), count(*) FROM purchase
    WHERE purchase_day BETWEEN '${first}' AND '2017-12-31' GROUP BY 1`;
  let best = Infinity;
  for (const people of [300_000, 1_000_000, 3_000_000, 10_000_000]) {
    const halfWidth = await halfWidthAmong(people, text);
    expect(halfWidth, `${people} people`).toBeLessThanOrEqual(Math.max(best, 0.1));
    best = Math.min(best, halfWidth);
  }
});
