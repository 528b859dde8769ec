/**
 * Made-up regressions of 2,000 to 50,000 people. A third of the scenarios are tame, and the others
 * are built to bias a private fit. Each has a treatment, a group and a number as its features.
 * Values are coarse, so that many people share one row.
 */
import { range, type FitColumn } from '@scs/protocol/plan';
import { duration, listed, numeric, type PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { RHOS } from '../budgets.ts';
import type { Group } from './score.ts';

export type Regression = 'linear' | 'logistic' | 'poisson' | 'cox';

interface Random {
  readonly uniform: () => number;
  readonly normal: () => number;
  /** Uniform on a logarithmic scale. */
  readonly between: (low: number, high: number) => number;
}

interface Population {
  readonly regression: Regression;
  readonly groupShare: number;
  /** The share of the people who can cause a bias, if that is not the group's. */
  readonly affectedShare?: number;
  readonly columns: readonly FitColumn[];
  /** `effect` is that of the treatment and the number, and `member` is 1 in the group. */
  readonly outcome: (effect: number, member: number) => PlainRow;
}

const DAYS = 30;
const MAX_AMOUNT = 2000;
const AMOUNT = [numeric('amount', 0, MAX_AMOUNT)];
/** Rounds to one significant digit, so that many people share a row. */
const amount = (value: number): PlainRow => [Math.min(Number(Math.round(value).toPrecision(1)), MAX_AMOUNT)];

/** The members of the group have `ratio` times the others' odds, hazard or spending. */
interface GroupEffect {
  readonly groupShare: number;
  readonly ratio: number;
}
const MILD_EFFECT: GroupEffect = { groupShare: 0.3, ratio: 1.5 };

const logistic = ({ uniform, between }: Random, { groupShare, ratio }: GroupEffect): Population => {
  const baseOdds = between(0.1, 1.2);
  return {
    regression: 'logistic',
    groupShare,
    columns: [listed('died')],
    outcome: (effect, member) => {
      const odds = baseOdds * Math.exp(effect) * ratio ** member;
      const survivalChance = 1 / (1 + odds);
      return [Number(uniform() > survivalChance)];
    },
  };
};

/** Only `frailShare` of the group has the higher hazard. */
const cox = (
  { uniform, between }: Random,
  { groupShare, ratio, frailShare = 1 }: GroupEffect & { readonly frailShare?: number },
): Population => {
  const baseHazard = between(0.15, 0.5) / DAYS;
  return {
    regression: 'cox',
    groupShare,
    columns: [duration(DAYS, 1), listed('died')],
    outcome: (effect, member) => {
      const exponentialDraw = -Math.log(uniform());
      const isFrail = member === 1 && uniform() < frailShare;
      const hazard = baseHazard * Math.exp(effect) * (isFrail ? ratio : 1);
      const time = exponentialDraw / hazard;
      return [Math.min(Math.ceil(time), DAYS), Number(time <= DAYS)];
    },
  };
};

/** Buyers spend a lognormal amount, and the others nothing. */
const spending = (
  { uniform, normal, between }: Random,
  { groupShare, ratio, buyerShare = 1 }: GroupEffect & { readonly buyerShare?: number },
): Population => {
  const hasZeros = buyerShare < 1;
  const spread = between(0.5, 1.1);
  const usual = hasZeros ? between(50, 400) : 20;
  return {
    regression: uniform() < 0.6 ? 'linear' : 'poisson',
    groupShare,
    affectedShare: hasZeros ? buyerShare : groupShare,
    columns: AMOUNT,
    outcome: (effect, member) => {
      if (uniform() >= buyerShare) return amount(0);
      return amount(usual * ratio ** member * Math.exp(effect + spread * normal()));
    },
  };
};

/** Draws from a Poisson distribution, by counting the exponential waits that fit into `mean`. */
const poissonDraw = (uniform: () => number, mean: number): number => {
  let count = 0;
  for (let time = -Math.log(uniform()); time < mean; time -= Math.log(uniform())) count++;
  return count;
};

const TAME: Readonly<Record<string, (random: Random) => Population>> = {
  'tame linear': ({ normal }) => ({
    regression: 'linear',
    groupShare: 0.3,
    columns: [numeric('score', 0, 100)],
    outcome: (effect, member) => [Math.round(50 + 3 * (effect + normal()) + member)],
  }),
  'tame logistic': (random) => logistic(random, MILD_EFFECT),
  'tame Cox': (random) => cox(random, MILD_EFFECT),
  'tame Poisson': ({ uniform, between }) => {
    const rate = between(0.1, 4);
    return {
      regression: 'poisson',
      groupShare: 0.3,
      columns: [{ ...numeric('visits', 0, 100), whole: true }],
      outcome: (effect) => [poissonDraw(uniform, rate * Math.exp(effect))],
    };
  },
};

const HARD: typeof TAME = {
  'changing hazards, rare group': (random) =>
    cox(random, { groupShare: random.between(0.01, 0.06), ratio: random.between(10, 40), frailShare: 0.65 }),
  'changing hazards, common group': (random) =>
    cox(random, { groupShare: random.between(0.1, 0.4), ratio: random.between(5, 25), frailShare: 0.65 }),
  'constant hazards, rare group': (random) =>
    cox(random, { groupShare: random.between(0.01, 0.06), ratio: random.between(1, 8) }),
  'rare category': (random) =>
    logistic(random, { groupShare: random.between(0.01, 0.05), ratio: random.between(3, 30) }),
  'rare big spenders': (random) =>
    spending(random, { groupShare: random.between(0.01, 0.06), ratio: random.between(3, 15) }),
  'skewed amounts': (random) => spending(random, MILD_EFFECT),
  'nearly all zeros': (random) => spending(random, { ...MILD_EFFECT, buyerShare: random.between(0.005, 0.04) }),
  'many zeros': (random) => spending(random, { ...MILD_EFFECT, buyerShare: random.between(0.04, 0.5) }),
};

/**
 * The fewest people whose bias can stand out from the noise. At these budgets, a count that gets a
 * tenth of the last round's budget has a noise of 15 to 30 people.
 */
const FEWEST_VISIBLE = 75;

const difficultyOf = (kind: string, affectedPeople: number): Group => {
  if (kind in TAME) return 'tame';
  return affectedPeople < FEWEST_VISIBLE ? 'hidden' : 'hard';
};

/** Equal rows are one object, so that a fit computes each only once. */
const drawRows = ({ groupShare, outcome }: Population, people: number, uniform: () => number): PlainRow[] => {
  const distinct = new Map<string, PlainRow>();
  return range(people).map(() => {
    const treated = Number(uniform() < 0.5);
    const member = Number(uniform() < groupShare);
    const level = Math.floor(3 * uniform());
    const row = [treated, member, level, ...outcome(0.3 * treated + 0.2 * (level - 1), member)];
    const key = row.join();
    if (!distinct.has(key)) distinct.set(key, row);
    return distinct.get(key)!;
  });
};

interface FitScenario {
  readonly kind: string;
  /** The scenario's difficulty. Elsewhere in this file, "group" means a group of people. */
  readonly group: Group;
  readonly regression: Regression;
  readonly columns: readonly FitColumn[];
  readonly rows: readonly PlainRow[];
  readonly rho: number;
}

export const fitScenario = (seed: number): FitScenario => {
  const uniform = seededUniform(2 * seed);
  const between = (low: number, high: number): number => low * (high / low) ** uniform();
  const kinds = Object.entries({ ...TAME, ...HARD });
  const [kind, populationOf] = kinds[seed % kinds.length]!;
  const population = populationOf({ uniform, between, normal: seededNormal(2 * seed + 1) });
  const people = Math.round(between(2000, 50_000));
  const affectedShare = population.affectedShare ?? population.groupShare;
  return {
    kind,
    group: difficultyOf(kind, people * affectedShare),
    regression: population.regression,
    columns: [listed('treated'), listed('member'), numeric('level', 0, 2), ...population.columns],
    rows: drawRows(population, people, uniform),
    rho: between(...RHOS['fit-bias']),
  };
};
