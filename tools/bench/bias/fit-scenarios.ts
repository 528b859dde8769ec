/**
 * Made-up regressions of 2,000 to 50,000 people, of which a third are tame. Each has a treatment,
 * a group and a number as its features. Values are coarse, so that many people share one row.
 */
import { range, type FitColumn } from '@scs/protocol/plan';
import { duration, listed, numeric, type PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';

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

const logistic = ({ uniform, between }: Random, groupShare: number, oddsRatio: number): Population => {
  const odds = between(0.1, 1.2);
  return {
    regression: 'logistic',
    groupShare,
    columns: [listed('died')],
    outcome: (effect, member) => [Number(uniform() > 1 / (1 + odds * Math.exp(effect) * oddsRatio ** member))],
  };
};

/** Only the share `frail` of the group has the higher hazard. */
const cox = ({ uniform, between }: Random, groupShare: number, ratio: number, frail = 1): Population => {
  const hazard = between(0.15, 0.5) / DAYS;
  return {
    regression: 'cox',
    groupShare,
    columns: [duration(DAYS, 1), listed('died')],
    outcome: (effect, member) => {
      const time = -Math.log(uniform()) / (hazard * Math.exp(effect) * (member && uniform() < frail ? ratio : 1));
      return [Math.min(Math.ceil(time), DAYS), Number(time <= DAYS)];
    },
  };
};

const spending = (
  { uniform, normal, between }: Random,
  buyers: number,
  groupShare: number,
  ratio: number,
): Population => {
  const spread = between(0.5, 1.1);
  const usual = buyers < 1 ? between(50, 400) : 20;
  return {
    regression: uniform() < 0.6 ? 'linear' : 'poisson',
    groupShare,
    ...(buyers < 1 && { affectedShare: buyers }),
    columns: AMOUNT,
    outcome: (effect, member) =>
      amount(uniform() < buyers ? usual * ratio ** member * Math.exp(effect + spread * normal()) : 0),
  };
};

const TAME: Readonly<Record<string, (random: Random) => Population>> = {
  'tame linear': ({ normal }) => ({
    regression: 'linear',
    groupShare: 0.3,
    columns: [numeric('score', 0, 100)],
    outcome: (effect, member) => [Math.round(50 + 3 * (effect + normal()) + member)],
  }),
  'tame logistic': (random) => logistic(random, 0.3, 1.5),
  'tame Cox': (random) => cox(random, 0.3, 1.5),
  'tame Poisson': ({ uniform, between }) => {
    const rate = between(0.1, 4);
    return {
      regression: 'poisson',
      groupShare: 0.3,
      columns: [{ ...numeric('visits', 0, 100), whole: true }],
      outcome: (effect) => {
        let visits = 0;
        for (let time = -Math.log(uniform()); time < rate * Math.exp(effect); time -= Math.log(uniform())) visits++;
        return [visits];
      },
    };
  },
};

const HARD: typeof TAME = {
  'changing hazards, rare group': (random) => cox(random, random.between(0.01, 0.06), random.between(10, 40), 0.65),
  'changing hazards, common group': (random) => cox(random, random.between(0.1, 0.4), random.between(5, 25), 0.65),
  'constant hazards, rare group': (random) => cox(random, random.between(0.01, 0.06), random.between(1, 8)),
  'rare category': (random) => logistic(random, random.between(0.01, 0.05), random.between(3, 30)),
  'rare big spenders': (random) => spending(random, 1, random.between(0.01, 0.06), random.between(3, 15)),
  'skewed amounts': (random) => spending(random, 1, 0.3, 1.5),
  'nearly all zeros': (random) => spending(random, random.between(0.005, 0.04), 0.3, 1.5),
  'many zeros': (random) => spending(random, random.between(0.04, 0.5), 0.3, 1.5),
};

/** At these budgets, a count with a tenth of the last round has a noise of 15 to 30 people. */
const FEWEST_VISIBLE = 75;

export const fitScenario = (seed: number) => {
  const uniform = seededUniform(2 * seed);
  const between = (low: number, high: number): number => low * (high / low) ** uniform();
  const kinds = Object.entries({ ...TAME, ...HARD });
  const [kind, populationOf] = kinds[seed % kinds.length]!;
  const population = populationOf({ uniform, between, normal: seededNormal(2 * seed + 1) });
  const { regression, groupShare, affectedShare = groupShare, columns, outcome } = population;
  const people = Math.round(between(2000, 50_000));
  const distinct = new Map<string, PlainRow>();
  const rows = range(people).map(() => {
    const treated = Number(uniform() < 0.5);
    const member = Number(uniform() < groupShare);
    const level = Math.floor(3 * uniform());
    const row = [treated, member, level, ...outcome(0.3 * treated + 0.2 * (level - 1), member)];
    const key = row.join();
    if (!distinct.has(key)) distinct.set(key, row);
    return distinct.get(key)!;
  });
  const ifHard = people * affectedShare < FEWEST_VISIBLE ? 'hidden' : 'hard';
  return {
    kind,
    group: kind in TAME ? 'tame' : ifHard,
    regression,
    columns: [listed('treated'), listed('member'), numeric('level', 0, 2), ...columns],
    rows,
    rho: between(0.03, 0.1),
  } as const;
};
