/**
 * Compares answers with and without clear sums and shrinking, under the same noise, on made-up purchases that tuned
 * nothing (docs/design/intervals.md, "Shrinking").
 */
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { ReleasedTask, TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue, LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import { formatDay, parseDay, suppressCells } from '@scs/protocol/sql';
import type { StatementResult } from '@scs/statistics/answer';
import { compared, holds } from './coverage.ts';
import { groupOf, seededRandom, snapshotOf, type Purchase } from './purchases.ts';

const FIRST_DAY = parseDay('2017-01-02')!;
const MINIMUM = 20;

/** Sales grow over the year, swing with the season, and double in one week. Categories differ in size and season. */
export const seasonalPurchases = (people: number, seed: number): Purchase[] => {
  const { int, chance } = seededRandom(seed);
  const aPurchase = (person: number): Purchase => {
    for (;;) {
      const [day, category] = [int(0, 363), int(0, LISTS.category.length - 1)];
      const season = 1 + 0.3 * Math.sin(day / 45 + category / 3) + day / 1000;
      const promotion = Math.floor(day / 7) === 30 ? 2 : 1;
      if (!chance((season * promotion) / 3.4 / (1 + category / 2))) continue;
      return {
        subject: `person-${person}`,
        purchase_day: formatDay(FIRST_DAY + day),
        category: LISTS.category[category]!,
        spend: int(100, chance(0.1) ? 3000 : 1000),
      };
    }
  };
  return Array.from({ length: people }, (_, person) =>
    Array.from({ length: int(1, chance(0.2) ? 6 : 2) }, () => aPurchase(person)),
  ).flat();
};

/** The same Task as protocol version 10 would have released it. */
const byCountAlone = (release: ReleasedTask): ReleasedTask => {
  const numbers = release.numbers.map((number) => number ?? 0n);
  const plan = { ...release.plan, recordCap: release.recordCap };
  return { ...release, showsClearSums: false, numbers: suppressCells(plan, numbers, BigInt(release.threshold)) };
};

const unshrunk = (result: StatementResult): StatementResult => ({
  ...result,
  rows: result.rows.map((row) => row.map((value) => ({ ...value, text: value.raw ?? value.text }))),
});

export interface Accuracy {
  /** The root mean square over the mean cell. A suppressed cell counts as zero. */
  readonly error: number;
  readonly coverage: number;
  /** Suppressed cells in an answer. */
  readonly hidden: number;
}

const accuracyOf = (results: readonly StatementResult[], truth: StatementResult): Accuracy => {
  const exact = truth.rows.map((row) => Number(row.at(-1)!.text));
  const numbers = results.flatMap((result) => compared(result, truth));
  const ofZeros = results.length * Math.hypot(...exact) ** 2;
  const squares = numbers.reduce((sum, one) => sum + (one.value - one.truth) ** 2 - one.truth ** 2, ofZeros);
  const cells = results.length * exact.length;
  return {
    error: Math.sqrt(squares / cells) / (exact.reduce((sum, value) => sum + value) / exact.length),
    coverage: numbers.filter(holds).length / numbers.length,
    hidden: (cells - numbers.length) / results.length,
  };
};

/** `text` has its one noised column last. */
export const accuracyByRule = async (text: string, purchases: readonly Purchase[], rho: number, runs: number) => {
  const catalogue = aSqlCatalogue();
  const postgres = await loadPostgres();
  using snapshot = await snapshotOf(catalogue, purchases);
  const group = groupOf(catalogue, snapshot, MINIMUM);
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  const answerFrom = async (runner: TaskRunner): Promise<StatementResult> => {
    const preparation = await prepare(
      report,
      { rho, maxRho: rho, fresh: false },
      { draws: 3, threshold: 3 * MINIMUM },
      runner,
    );
    return (await ask(preparation, runner, postgres)).statements[0]!.result;
  };
  const byCount: StatementResult[] = [];
  const shrunk: StatementResult[] = [];
  for (let run = 0; run < runs; run++) {
    const [old, runner] = [0, 1].map(() => group.runner({ seed: `${text} ${run}`, noise: 'normal' }));
    byCount.push(await answerFrom({ stored: async () => [], run: (request) => old!.run(request).then(byCountAlone) }));
    shrunk.push(await answerFrom(runner!));
  }
  const truth = (await group.truth(report, postgres))[0]!;
  return {
    byCount: accuracyOf(byCount, truth),
    withClearSums: accuracyOf(shrunk.map(unshrunk), truth),
    shrunk: accuracyOf(shrunk, truth),
  };
};
