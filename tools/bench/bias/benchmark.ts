/**
 * Measures bias on seeded scenarios: a number's confidence interval must hold the truth, or the
 * number must be marked "may be biased". The product's constants may be tuned only on seeds below
 * 1000, so that the other seeds stay a fair test.
 */
import { step } from '../../scripts/host/progress.ts';
import type { BenchReport } from '../report.ts';
import { fitFamily } from './fits.ts';
import { scoreTable, type Family, type Measured } from './score.ts';
import { sqlFamily } from './sql.ts';

interface Size {
  /** The first scenario's seed. */
  readonly seed: number;
  readonly scenarios: number;
  /** The draws of noise in each scenario. */
  readonly runs: number;
}

const sizeText = ({ seed, scenarios, runs }: Size): string =>
  `${scenarios} scenarios from seed ${seed}, with ${runs} draws each`;

const measure = (family: Family, size: Size): Promise<Measured[]> =>
  step(sizeText(size), async () => {
    const measured: Measured[] = [];
    for (let i = 0; i < size.scenarios; i++) measured.push(await family(size.seed + i, size.runs));
    return measured;
  });

/**
 * A question can spend budget to measure what clipping takes from each cell. At most
 * `withoutLosses` scenarios are asked a second time without that measurement.
 */
export const sqlBias = async (size: Size & { readonly withoutLosses: number }): Promise<BenchReport> => {
  const fewer = { ...size, scenarios: Math.min(size.scenarios, size.withoutLosses) };
  return {
    name: 'sql-bias',
    work: [`${sizeText(size)}. The client is real, and fakes replace the executor and the post-processing.`],
    tables: [
      scoreTable('kind', await measure(sqlFamily({ hasCellLosses: true }), size)),
      scoreTable('without the bought loss', await measure(sqlFamily({ hasCellLosses: false }), fewer)),
    ],
  };
};

export const fitBias = async (size: Size): Promise<BenchReport> => ({
  name: 'fit-bias',
  work: [
    `${sizeText(size)}. The real rounds run with normal noise. The truth is the plain fit of the same people, and intervals cover sampling too, which flatters them.`,
  ],
  tables: [scoreTable('kind', await measure(fitFamily, size))],
});
