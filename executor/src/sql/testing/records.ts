/**
 * For tests: records for `sqlCatalogue`, with missing values, refunds and the ends of every range.
 */
import { Chance } from '@scs/protocol/testing/sql/sql-generator.ts';
import { CATEGORIES } from '@scs/protocol/testing/sql/sql.ts';
import type { TestRecord } from './run-on-rows.ts';

const DAYS = [
  '2016-02-29',
  '2016-12-31',
  '2017-01-01',
  '2017-01-02',
  '2017-01-30',
  '2017-01-31',
  '2017-03-06',
  '2017-04-01',
  '1969-12-31',
];
const EXTREMES = [2n ** 63n - 1n, -(2n ** 63n), 10n ** 15n];

export const generatedRecords = (seed: number, count: number, { extreme = true } = {}): readonly TestRecord[] => {
  const chance = new Chance(seed);
  const maybe = <T>(usual: readonly T[], rare: readonly T[] = []): T | null => {
    if (chance.below(8) === 0) return null;
    return chance.pick(extreme && rare.length > 0 && chance.below(30) === 0 ? rare : usual);
  };
  return Array.from({ length: count }, () => ({
    subject: `person ${chance.below(Math.ceil(count / 8))}`,
    'purchase.day': maybe(DAYS, ['0001-01-01', '9999-12-31']),
    'purchase.commodity': maybe([...CATEGORIES.slice(0, 7), 'UNLISTED']),
    'purchase.age': maybe(['19-24', '25-34', '65+', '45-54']),
    'purchase.cents': maybe([0n, 1n, 2n, 7n, 250n, -300n, 999n], EXTREMES),
    'purchase.items': maybe([0n, 1n, 2n, 3n, -1n], EXTREMES),
    'purchase.basket': maybe(['a', 'b', 'c', '']),
    'purchase.store': maybe(['s1', 's2', 's3', 's4', 's5']),
  }));
};
