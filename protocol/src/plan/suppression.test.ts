import { expect, test } from 'vitest';
import { rhoOfEpsilon } from '../core/amounts.ts';
import { asCertified } from '../rules/resolution/compute-load.ts';
import { addSqlNoise, noisedVectors } from '../sql/mechanism.ts';
import type { SumsStatement } from '../sql/plan.ts';
import { aGenesis } from '../testing/genesis.ts';
import { somePlanTerms } from '../testing/plans.ts';
import { column, planOf, scan, sqlCatalogue, sum } from '../testing/sql/sql.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';
import { hasClearSums, type PlanOf } from './plan.ts';
import { shownReportNumbers } from './suppression.ts';

const MINIMUM = 60;
const SPEND = sum({ fn: 'sum', value: column('spend') }, '1000', { weight: 10 });
const ROWS = sum({ fn: 'count' }, '4', { weight: 10 });
const BINS = sum({ fn: 'histogram', value: column('spend'), edges: ['0'] }, '1', { weight: 10 });
const ONE_VAULT = { vaults: 1 };

const byCountAlone = (sums: SumsStatement['sums'], epsilon: bigint, length = 1): PlanOf<'report'> => {
  const cells = Array.from({ length }, (_, i) => String(i));
  const sql = { ...planOf([scan('spend')], [{ value: column('spend'), cells }], [...sums]), sources: [] };
  return { ...somePlanTerms({ epsilon, minimumResultCardinality: 20, overlapBound: 3 }), kind: 'report', sql };
};
const aReport = (...shape: Parameters<typeof byCountAlone>): PlanOf<'report'> => ({
  ...byCountAlone(...shape),
  showsClearSums: true,
});
const vectorsOf = ({ sql, epsilon }: PlanOf<'report'>) => noisedVectors(sql, rhoOfEpsilon(epsilon));

test.each([
  ['a count of rows', ROWS, [true, false, false]],
  ['a sum that may be negative', SPEND, [true, false, true]],
])('S5: %s shows its cell only beyond what the minimum of people can add', (_, of, isShown) => {
  const plan = aReport([of], 1_000_000n, 3);
  const most = BigInt(MINIMUM) * vectorsOf(plan)[1]!.bound;
  const numbers = [0n, 0n, 0n, most + 1n, most, -most - 1n];
  expect(shownReportNumbers(plan, numbers, ONE_VAULT)).toEqual(numbers.map((one, i) => (isShown[i % 3] ? one : null)));
  expect(shownReportNumbers(byCountAlone([of], 1_000_000n, 3), numbers, ONE_VAULT)).toEqual(numbers.map(() => null));
});

test.each([
  [ONE_VAULT, 1],
  [{ vaults: 4 }, 2],
  [{ vaults: 12, noiseShares: { sharing: 12, overlapBound: 3, honest: 9 } }, 2],
])('S5, B9: the sum must also exceed three deviations of the noise of %j', (noise, timesOneVault) => {
  const plan = aReport([SPEND], 10_000n, 2);
  const deviations = (count: number) =>
    BigInt(Math.round(count * timesOneVault * Math.sqrt(Number(vectorsOf(plan)[1]!.variance))));
  const [above, below] = [deviations(3.001), deviations(2.999)];
  expect(shownReportNumbers(plan, [0n, 0n, above, below], noise)).toEqual([0n, null, above, null]);
});

test("S5: a percentile's bins show no cell", () =>
  expect(shownReportNumbers(aReport([BINS], 1_000_000n), [0n, 1n << 50n, 1n << 50n], ONE_VAULT)).toEqual([
    null,
    null,
    null,
  ]));

test.each([10_000n, 50_000n, 100_000n, 1_000_000n])(
  'S5: at an epsilon of %s millionths, a small group of the heaviest people stays hidden as the protocol says',
  (epsilon) => {
    const CELLS = 1000;
    const plan = aReport([ROWS], epsilon, CELLS);
    const [count, rows] = vectorsOf(plan);
    const noise = addSqlNoise(
      new Uint8Array(32).fill(5),
      Array.from({ length: 2 * CELLS }, () => 0n),
      plan.sql,
      rhoOfEpsilon(epsilon),
    );
    const sharesShown = (people: number) => {
      const noised = noise.map((draw, i) => draw + BigInt(people) * (i < CELLS ? count! : rows!).bound);
      const share = (of: PlanOf<'report'>, numbers: readonly bigint[]): number =>
        shownReportNumbers(of, numbers, ONE_VAULT).filter((number) => number !== null).length / numbers.length;
      return {
        byCount: share(byCountAlone([ROWS], epsilon, CELLS), noised),
        bySum: share(plan, noised.fill(0n, 0, CELLS)),
      };
    };
    expect(sharesShown(0).bySum).toBeLessThan(0.006);
    expect(sharesShown(1).bySum).toBeLessThan(0.006);
    // This sum has more of the budget than the count, so it is the stricter test of every small group.
    for (const people of [5, 20, 40, 55])
      expect(sharesShown(people).bySum).toBeLessThanOrEqual(sharesShown(people).byCount);
    expect(sharesShown(MINIMUM - 1).bySum).toBeLessThan(0.5);
  },
);

test('S5, X4: only the rules of version 11 show clear sums, and a Vault arrives at either plan', () => {
  const [old, current] = [10, 11].map((protocolVersion) => {
    const world = World.ready(aGenesis({ catalogue: sqlCatalogue(), protocolVersion }));
    return world.task(world.submit(aTask().sql(planOf([scan()])))).plan!;
  });
  expect([hasClearSums(old), hasClearSums(current)]).toEqual([false, true]);
  expect([asCertified(old!, old), asCertified(old!, current)]).toEqual([old, current]);
});
