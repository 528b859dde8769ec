/**
 * Measures the starter for lift on a made-up campaign with rare buyers, beside caps by hand.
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
import { redraws } from './redraws.ts';

const [runs = '200', budget = '95'] = process.argv.slice(2);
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
using folder = mkdtempDisposableSync(join(tmpdir(), 'lift-'));
const data = Object.entries({ contact, purchase }).map(([name, lines]) => {
  mkdirSync(join(folder.path, name));
  writeFileSync(join(folder.path, name, `${name}.csv`), lines.join('\n'));
  return join(folder.path, name);
});
using records = await fileRecords({ data, identifier: 'email' });
const starter = joinStarter('lift', records.catalogue, await new Trial(records).tables());

const isWithin = (number: number, { low, high }: Interval): boolean => low <= number && number <= high;
const liftIn = ({ rows }: StatementResult): number => Number(rows[0]!.at(-1)!.text);

console.log('cap | truth | median bound | width | clipped width | clipped above zero | clipped coverage');
for (const cap of [undefined, 50, 100, 200, 400]) {
  const text = cap ? starter.replace('sample_avg(spent)', `sample_avg(least(spent, ${cap}))`) : starter;
  const draws = await redraws(records, productionPolicy(), text, { budget: Number(budget) }, Number(runs));
  const lifts = draws.map(({ result }) => result.rows[0]!.at(-1)!);
  const clipped = lifts.map((lift) => lift.clipped ?? lift);
  const figures = [
    liftIn(draws[0]!.truth),
    cap ?? quantilesOf(draws, ({ result }) => result.columns.at(-1)!.bounds![0]!.bound / 100)(0.5),
    ...[lifts, clipped].map((values) => quantilesOf(values, ({ interval }) => interval!.high - interval!.low)(0.5)),
    clipped.filter(({ interval }) => interval!.low > 0).length / draws.length,
    clipped.filter(({ interval }, run) => isWithin(liftIn(draws[run]!.clipped), interval!)).length / draws.length,
  ];
  console.log([cap ?? 'none', ...figures.map((figure) => figure.toFixed(3))].join(' | '));
}
