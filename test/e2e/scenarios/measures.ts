import { expect, test } from 'vitest';
import { asRoastery } from '../../../tools/demo/report.ts';
import { people, trueSpending } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';
import { answered, coffees } from '../installation/tasks.ts';

export const measures = scenario('S8, B7: measures', () => {
  test('sum, mean and median of what people spent are near the truth', async () => {
    const CLIP = 5_000;
    const manifest = coffees('analytics', '1');
    const { query } = manifest.spec;
    query.where = query.where.filter(({ attribute }) => attribute !== 'item_kind');
    query.measures = [
      { kind: 'sum', attribute: 'receipt_spend', clipAt: CLIP },
      { kind: 'mean', attribute: 'receipt_spend', clipAt: CLIP },
      { kind: 'quantile', attribute: 'receipt_spend', rank: '0.5' },
    ];
    await answered('spending', manifest);
    const stdout = await asRoastery(system, 'result', 'task/spending', '-o', 'json');
    const result = JSON.parse(stdout) as {
      halfWidth95: number;
      cells: {
        label: string;
        count: number;
        measures: { measure: string; value: string; from?: string; to?: string; below?: string }[];
      }[];
    };
    const truth = await trueSpending(people, CLIP);
    expect(result.cells.map(({ label }) => label)).toEqual(truth.map(({ label }) => label));
    // With five half widths, noise fails this in fewer than one of a billion runs. The median lies
    // far from the ends of its grid step.
    for (const [i, cell] of result.cells.entries()) {
      const { count, sum, median } = truth[i]!;
      const [total, mean, half] = cell.measures;
      const near = ({ value, from, to }: typeof total & object, wanted: number) =>
        expect(Math.abs(Number(value) - wanted)).toBeLessThan(
          5 * Math.max(Number(value) - Number(from), Number(to) - Number(value)),
        );
      expect(Math.abs(cell.count - count)).toBeLessThan(5 * result.halfWidth95);
      near(total!, sum);
      near(mean!, sum / count);
      expect([Number(half!.from ?? -Infinity) <= median, median < Number(half!.below ?? Infinity)]).toEqual([
        true,
        true,
      ]);
    }
  });
});
