import { expect, test } from 'vitest';
import { asRoastery } from '../../../tools/demo/report.ts';
import { example } from '../../../tools/demo/scenario.ts';
import { people, trueSpending } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';
import { answered } from '../installation/tasks.ts';

export const measures = scenario('S8, B7: measures', () => {
  test('sum, mean and median of what people spent are near the truth', async () => {
    const CLIP = 5_000;
    await answered(
      'spending',
      example('retail/coffee-in-singapore.yaml', (spec) => {
        spec.privacy.epsilon = '1';
        spec.query.where = spec.query.where.filter(({ attribute }) => attribute !== 'item_kind');
        spec.query.measures = [
          { kind: 'sum', attribute: 'receipt_spend', clipAt: CLIP },
          { kind: 'mean', attribute: 'receipt_spend', clipAt: CLIP },
          { kind: 'quantile', attribute: 'receipt_spend', rank: '0.5' },
        ];
      }),
    );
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
