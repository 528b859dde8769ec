/**
 * One dominant cell sets a table's contribution bound, and so the noise of its small cells. This measures how much it
 * helps to weight the cells by an earlier answer (docs/design/intervals.md, "Weighting cells").
 */
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { compared, coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { median } from '../../figures.ts';
import type { BenchTable } from '../../report.ts';
import type { MeasuredTable } from './tables.ts';
import { sessionSetting } from '../session-setting.ts';

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
const errorOf = (numbers: readonly Compared[]): string =>
  percent(median(numbers.map(({ value, truth }) => Math.abs(value / truth - 1))));

/** `sizes` are the true cells, largest first. A number's cell is recognized by its truth. */
const figuresOf = (numbers: readonly Compared[], sizes: readonly number[]): string[] => {
  const largest = numbers.filter(({ truth }) => truth === sizes[0]);
  const nextTwelve = numbers.filter(({ truth }) => sizes.slice(1, 13).includes(truth));
  return [errorOf(largest), errorOf(nextTwelve), percent(coverageOf(numbers)), percent(coverageOf(largest))];
};

/** Each draw asks twice. The second answer has the weights that the first gives. */
export const dominantCell = async (
  { name, sql, catalogue, open }: MeasuredTable,
  rhos: readonly number[],
  draws: number,
): Promise<BenchTable> => {
  const postgres = await loadPostgres();
  await using ending = new AsyncDisposableStack();
  const group = await open(ending);
  const report = planReport({ text: sql, name }, catalogue, postgres);
  const setting = sessionSetting(group, report);
  const [truth] = await group.truth(report, postgres);
  const sizes = truth!.rows.map((row) => Number(row.at(-1)!.text)).toSorted((a, b) => b - a);

  const askOnce = async (rho: number, runner: ReturnType<typeof group.runner>): Promise<Compared[]> => {
    const preparation = await prepare(report, { rho, maxRho: rho, fresh: true }, setting, runner);
    const { statements } = await ask(preparation, runner, postgres);
    return compared(statements[0]!.result, truth!);
  };

  const rows: string[][] = [];
  for (const rho of rhos) {
    const first: Compared[] = [];
    const second: Compared[] = [];
    for (let draw = 0; draw < draws; draw++) {
      const runner = group.runner({ seed: `${name} ${rho} ${draw}`, noise: 'normal' });
      first.push(...(await askOnce(rho, runner)));
      second.push(...(await askOnce(rho, runner)));
    }
    rows.push([`first answer at rho ${rho}`, ...figuresOf(first, sizes)]);
    rows.push([`second answer at rho ${rho}`, ...figuresOf(second, sizes)]);
  }
  const head = [name, 'median error of the largest cell', 'of the next twelve', 'coverage', 'of the largest cell'];
  return { head, rows };
};
