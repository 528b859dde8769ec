/** Fits a scenario by the real rounds, with normal noise of the samplers' variance. */
import { range, type FitSpec } from '@scs/protocol/plan';
import { designWith, fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { fitScenario } from './fit-scenarios.ts';
import { plainSlopes } from './plain-fit.ts';
import type { Drawn, Family } from './score.ts';

const FEATURES = 3;
const WITHHELD: Drawn = { value: NaN, low: -Infinity, high: Infinity, isMarked: true };

export const fitFamily: Family = async (seed, draws) => {
  const { kind, group, regression, columns, rows, rho } = fitScenario(seed);
  const slopesUnder = (fit: FitSpec): Promise<Drawn[][]> =>
    Promise.all(
      range(draws).map(async (draw) => {
        const { coefficients } = await fitRows(designWith(fit, ...columns), rows, rho, seed * draws + draw);
        return range(FEATURES).map((i) => {
          const term = coefficients.at(i - FEATURES);
          return term && term.standardError < Infinity ? { ...term, isMarked: term.noiseOnly === true } : WITHHELD;
        });
      }),
    );
  const revised = await slopesUnder({ kind: regression });
  const unrevised = group === 'tame' ? await slopesUnder({ kind: regression, method: 'weighted' }) : [];
  const numbers = plainSlopes(regression, rows, FEATURES).map((truth, i) => ({
    truth,
    draws: revised.map((slopes) => slopes[i]!),
    plainWidths: unrevised.map((slopes) => slopes[i]!.high - slopes[i]!.low),
  }));
  return { kind, group, numbers };
};
