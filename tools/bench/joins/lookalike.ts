/**
 * How well a model from a partner's list ranks new people, beside pooled training
 * (docs/design/models.md, "Lookalikes").
 */
import { step } from '../../scripts/host/progress.ts';
import {
  aucOf,
  fitLookalike,
  groupOfShoppers,
  LOOKALIKE,
  pooledCoefficients,
  someShoppers,
} from '../../../test/sql/joins/shoppers.ts';
import { RHOS } from '../budgets.ts';
import { median } from '../figures.ts';
import type { BenchReport } from '../report.ts';

const BUDGETS = RHOS.lookalike;
const LISTED_SHARE = 0.05;

export const lookalike = async (people: number, runs: number): Promise<BenchReport> => {
  await using ending = new AsyncDisposableStack();
  const listed = people * LISTED_SHARE;
  const shoppers = someShoppers(people, listed, 1);
  const unseen = someShoppers(people, listed, 2);
  const group = await step('Writing the records', () => groupOfShoppers(ending, shoppers));
  const pooled = aucOf(pooledCoefficients(shoppers), unseen);
  const measure = async (rho: number): Promise<string[]> => {
    const aucs: number[] = [];
    let trusted = 0;
    for (let seed = 1; seed <= runs; seed++) {
      const { statistics } = await fitLookalike(group, LOOKALIKE, rho, seed);
      const { model } = statistics;
      aucs.push(aucOf(model?.kind === 'logistic' ? model.coefficients : [], unseen));
      trusted += Number(statistics.trusted);
    }
    const figures = [pooled, median(aucs), Math.min(...aucs)].map((auc) => auc.toFixed(3));
    return [String(rho), ...figures, `${trusted} of ${runs}`];
  };
  const rows: string[][] = [];
  for (const rho of BUDGETS) rows.push(await step(`Fitting at rho ${rho}`, () => measure(rho)));
  return {
    name: 'lookalike',
    work: [
      `A brand lists ${listed.toLocaleString('en-US')} of two retailers' ${people.toLocaleString('en-US')} made-up shoppers. A model of six features is fitted ${runs} times, through the real joiner and the noise of three Vaults. Pooled training is a logistic regression on all rows in the clear. Each AUC is measured on as many other shoppers.`,
    ],
    tables: [{ head: ['rho', 'pooled AUC', 'AUC, median', 'least', 'without a warning'], rows }],
  };
};
