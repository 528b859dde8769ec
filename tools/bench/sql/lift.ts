/**
 * Measures the starter statement for a campaign's lift, on made-up people who rarely buy. It asks
 * once with the automatic contribution bound, and then with each of several caps on spending.
 *
 *   node tools/bench/sql/lift.ts [RUNS] [BUDGET IN PERCENT]
 */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quantilesOf } from '@scs/statistics/internal/answer/clipping/restored-sum.ts';
import { seededNormal, seededUniform, type Interval } from '@scs/statistics/internal/numbers/gaussian.ts';
import { joinStarter, type StatementResult } from '@scs/client/sql';
import { fileRecords, productionPolicy, Trial } from '@scs/trial';
import { redraws, type Redraw } from './redraws.ts';

/** Returns the lines of each table's CSV file. */
const campaignTables = (): Record<'contact' | 'purchase', string[]> => {
  const uniform = seededUniform(1);
  const normal = seededNormal(2);
  const contact = ['subject,email,campaign,arm,contact_day'];
  const purchase = ['subject,email,purchase_day,spend'];
  // A third is held out. 0.6 % of them buy, and 1.1 % of the others, for about 110 each.
  for (let i = 0; i < 60_000; i++) {
    const isSent = i % 3 > 0;
    contact.push(`a${i},p${i}@example.org,spring,${isSent ? 'sent' : 'held_out'},2026-03-02`);
    const spend = Math.min(500, 81 * Math.exp(0.8 * normal()));
    if (uniform() < (isSent ? 0.011 : 0.006))
      purchase.push(`b${i},p${i}@example.org,2026-03-1${i % 5},${spend.toFixed(2)}`);
  }
  return { contact, purchase };
};

/** Gives each table a Vault of its own, and returns the Vaults' folders. */
const writeVaults = (root: string): string[] =>
  Object.entries(campaignTables()).map(([name, lines]) => {
    const vault = join(root, name);
    mkdirSync(vault);
    writeFileSync(join(vault, `${name}.csv`), lines.join('\n'));
    return vault;
  });

const isWithin = (number: number, { low, high }: Interval): boolean => low <= number && number <= high;
const liftIn = ({ rows }: StatementResult): number => Number(rows[0]!.at(-1)!.text);
const median = (numbers: readonly number[]): number => quantilesOf(numbers, Number)(0.5);
const medianWidth = (intervals: readonly Interval[]): number => median(intervals.map(({ low, high }) => high - low));
/** A result states its bound in cents. */
const boundOf = ({ result }: Redraw): number => result.columns.at(-1)!.bounds![0]!.bound / 100;

/** A clipped interval is for the lift under the contribution bound, and not for the true lift. */
const figuresOf = (draws: readonly Redraw[], cap: number | undefined): number[] => {
  const lifts = draws.map(({ result }) => result.rows[0]!.at(-1)!);
  const intervals = lifts.map((lift) => lift.interval!);
  const clippedIntervals = lifts.map((lift) => (lift.clipped ?? lift).interval!);
  const aboveZero = clippedIntervals.filter(({ low }) => low > 0);
  const covering = clippedIntervals.filter((interval, run) => isWithin(liftIn(draws[run]!.clipped), interval));
  return [
    liftIn(draws[0]!.truth),
    cap ?? median(draws.map(boundOf)),
    medianWidth(intervals),
    medianWidth(clippedIntervals),
    aboveZero.length / draws.length,
    covering.length / draws.length,
  ];
};

const [runs = '200', budget = '95'] = process.argv.slice(2);
using folder = mkdtempDisposableSync(join(tmpdir(), 'lift-'));
using records = await fileRecords({ data: writeVaults(folder.path), identifier: 'email' });
const starter = joinStarter('lift', records.catalogue, await new Trial(records).tables());

console.log('cap | truth | median bound | width | clipped width | clipped above zero | clipped coverage');
for (const cap of [undefined, 50, 100, 200, 400]) {
  const text = cap ? starter.replace('sample_avg(spent)', `sample_avg(least(spent, ${cap}))`) : starter;
  const draws = await redraws(records, productionPolicy(), text, { budget: Number(budget) }, Number(runs));
  const figures = figuresOf(draws, cap).map((figure) => figure.toFixed(3));
  console.log([cap ?? 'none', ...figures].join(' | '));
}
