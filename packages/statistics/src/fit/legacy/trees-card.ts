/** Gives boosted trees a predictor's card, from the sums that their rounds have. */
import { ONE, roundRho } from '@scs/protocol/plan';
import type { PredictorCard } from '../../estimates.ts';
import { sum } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { aucOfBands } from '../predictor/classes.ts';
import { isNearlyPerfect } from '../predictor/verdict.ts';

/** The counts have half the bound of the first round's other sums, and so a fifth of its budget. */
export const COUNTS_SHARE = 0.2;

/** The noise of a count that gets this share of a round's budget. */
export const noiseIn = ({ training, countNoise }: FitOutcome, round: number, share: number): number =>
  countNoise / Math.sqrt((share * Number(roundRho(training, round, 1000n))) / 1000);

/** A round's trees are averaged, and fit 7 numbers. Choosing their splits about doubles that. */
const FREEDOM_PER_ROUND = 14;
/** Near one half, the AUC grows by so much if the classes lie one deviation further apart. */
const AUC_PER_DISTANCE = 0.282;

/** Estimates how much of the AUC comes from having learned the measured people's own labels. */
const optimismOf = ({ training }: FitOutcome, auc: number, variation: number): number => {
  const byChance = AUC_PER_DISTANCE * Math.sqrt((FREEDOM_PER_ROUND * (training.rounds - 2)) / variation);
  const lead = Math.max(auc - 0.5, 0);
  // The last factor fades as the AUC nears 1, where distance no longer adds to it.
  return lead <= byChance ? lead : (byChance ** 2 / lead) * (1 - (2 * lead) ** 4);
};

/** Beside a nearly perfect model, a column leaks if its splits explain this share of the label. */
const LEAKING = 0.55;

/** The first round cut each feature in so many places. */
export const TREE_CUTS = 7;
/** It added so many deviations of noise to the divisor of a cut's gain. */
const GAIN_DAMPING = 16;

/** The model's memory has the gain of each feature's cuts, damped by the first round's noise. */
const leakingColumns = (outcome: FitOutcome, variation: number): string[] => {
  const { features } = outcome.training;
  const noise = noiseIn(outcome, 0, (1 - COUNTS_SHARE) / features.length);
  const gainOfCopy = (ONE * variation ** 2) / (variation + GAIN_DAMPING * noise);
  const gains = outcome.state.memory.map(Number);
  const bestGain = (feature: number): number =>
    Math.max(...gains.slice(feature * TREE_CUTS, (feature + 1) * TREE_CUTS));
  const byColumn = [...Map.groupBy(features.keys(), (i) => features[i]!.name)];
  return byColumn.filter(([, own]) => sum(own.map(bestGain)) > LEAKING * gainOfCopy).map(([name]) => name);
};

/** Undefined until the last round has measured the trees. */
export const treesCard = (outcome: FitOutcome): PredictorCard | undefined => {
  const { quality: inSample, subjects } = outcome.state;
  if (!inSample?.bands) return undefined;
  const { no = 0, yes = 0 } = subjects;
  const variation = Math.max((no * yes) / (no + yes + 1), 1);
  const measured = aucOfBands({ ...inSample.bands, noise: noiseIn(outcome, outcome.training.rounds - 1, 1) });
  const { value, low, high } = measured.quality;
  // The optimism is rather too large, so the upper end stays.
  const optimism = optimismOf(outcome, value, variation);
  const quality = { value: value - optimism, low: Math.max(low - optimism, 0), high };
  const leaking = isNearlyPerfect(measured) ? leakingColumns(outcome, variation) : [];
  return { ...measured, quality, columns: [], leaking };
};
