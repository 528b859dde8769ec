/**
 * Measures whether a number is right or says that it is not. Only seeds below 1000 may set a
 * constant.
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

/** `withoutLosses` is the most scenarios that are asked again without buying each cell's loss. */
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
