/** Measures how weights help the small cells beside a dominant one (ADR 0099). */
import { ask, prepare } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { compared, coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';
import type { MeasuredTable } from './tables.ts';

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
const errorOf = (numbers: readonly Compared[]): string =>
  percent(median(numbers.map(({ value, truth }) => Math.abs(value / truth - 1))));

/** Each draw asks twice. The second answer has the weights that the first gives. */
export const dominantCell = async (
  { name, sql, catalogue, open }: MeasuredTable,
  rhos: readonly number[],
  draws: number,
): Promise<BenchReport['tables'][number]> => {
  const postgres = await loadPostgres();
  await using ending = new AsyncDisposableStack();
  const group = await open(ending);
  const report = planReport({ text: sql, name }, catalogue, postgres);
  const setting = group.settingOf(report);
  const [truth] = await group.truth(report, postgres);
  const sizes = truth!.rows.map((row) => Number(row.at(-1)!.text)).toSorted((a, b) => b - a);
  const rows: string[][] = [];
  for (const rho of rhos) {
    const answers = { first: [] as Compared[], second: [] as Compared[] };
    for (let draw = 0; draw < draws; draw++) {
      const runner = group.runner({ seed: `${name} ${rho} ${draw}`, noise: 'normal' });
      for (const numbers of Object.values(answers)) {
        const preparation = await prepare(report, { rho, maxRho: rho, fresh: true }, setting, runner);
        numbers.push(...compared((await ask(preparation, runner, postgres)).statements[0]!.result, truth!));
      }
    }
    for (const [which, numbers] of Object.entries(answers)) {
      const largest = numbers.filter((one) => one.truth === sizes[0]);
      const next = numbers.filter((one) => sizes.slice(1, 13).includes(one.truth));
      const coverages = [numbers, largest].map((some) => percent(coverageOf(some)));
      rows.push([`${which} answer at rho ${rho}`, errorOf(largest), errorOf(next), ...coverages]);
    }
  }
  const head = [name, 'median error of the largest cell', 'of the next twelve', 'coverage', 'of the largest cell'];
  return { head, rows };
};
