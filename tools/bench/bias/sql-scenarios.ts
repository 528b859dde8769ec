/**
 * Generates shops for the benchmark of bias. A shop's sales are broken down into cells, which are
 * the groups of a GROUP BY. Clipping each person's contribution biases cells with heavy buyers.
 *
 * A scenario is tame (well-behaved data), hard (skewed or uneven data) or hidden (too few heavy
 * buyers to stand out from the noise). The data alone decide that, and never an answer.
 */
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { total } from '@scs/statistics/numbers';
import type { Group } from './score.ts';

export interface Sale {
  readonly cell: number;
  readonly amount: number;
}

export interface Scenario {
  readonly kind: string;
  readonly group: Group;
  readonly cells: number;
  /** Whether each person has one row. The planner then knows that a person is in only one cell. */
  readonly hasOneRow: boolean;
  readonly statistic: 'sum' | 'mean' | 'share';
  /** The sales of each person. */
  readonly people: readonly (readonly Sale[])[];
}

/**
 * The fewest people who stand out from the noise. It is twice the noise of a histogram's bin, which
 * is 70 people at the default budget in two Vaults.
 */
const FEWEST_VISIBLE = 140;
/** A scenario is also hidden if its top `people` buyers hold more than `share` of all sales. */
const DOMINANT = { people: 10, share: 0.2 };
const TYPICAL_AMOUNT = 50;

const randomOf = (seed: number) => {
  const uniform = seededUniform(Math.imul(seed + 1, 0x2545f491));
  const normal = seededNormal(Math.imul(seed + 1, 0x4f6cdd1d));
  return {
    chance: (probability: number) => uniform() < probability,
    below: (count: number) => Math.floor(uniform() * count),
    logUniform: (low: number, high: number) => low * (high / low) ** uniform(),
    lognormal: (sigma: number) => Math.exp(sigma * normal()),
    pareto: (index: number) => uniform() ** (-1 / index),
  };
};

interface Shop {
  readonly random: ReturnType<typeof randomOf>;
  readonly size: number;
  readonly cells: number;
}

/** A customer without a `cell` makes each purchase in any cell. */
interface Customer {
  readonly visits: number;
  /** The customer's typical purchase, as a multiple of `TYPICAL_AMOUNT`. */
  readonly level: number;
  readonly cell?: number | undefined;
}

/** Draws a shop's parameters, and returns a function that draws each of its `size` customers. */
type Kind = (shop: Shop) => (person: number) => Customer;

const tame: Kind = ({ random }) => {
  const sigma = random.logUniform(0.2, 0.7);
  return () => ({ visits: 1 + random.below(4), level: random.lognormal(sigma) });
};

/** The cells differ a little in their prices, as most real ones do. */
const tameLevels: Kind = ({ random, cells }) => {
  const levels = Array.from({ length: cells }, () => random.logUniform(0.85, 1.18));
  return () => {
    const cell = random.below(cells);
    return { visits: 1 + random.below(4), level: levels[cell]! * random.lognormal(0.5), cell };
  };
};

const skew: Kind = ({ random }) => {
  const sigma = random.logUniform(1, 1.7);
  return () => ({ visits: 1 + random.below(4), level: random.lognormal(sigma) });
};

/** Few people buy. The cells differ in how many do, and in how much a buyer spends. */
const manyZeros: Kind = ({ random, cells }) => {
  const rate = random.logUniform(0.05, 0.3);
  const arms = Array.from({ length: cells }, () => ({
    rate: rate * random.logUniform(0.6, 1.6),
    level: random.logUniform(0.5, 2),
  }));
  return () => {
    const cell = random.below(cells);
    const arm = arms[cell]!;
    return {
      visits: 1 + random.below(2),
      level: random.chance(arm.rate) ? arm.level * random.lognormal(0.9) : 0,
      cell,
    };
  };
};

/** The first cell has only the group's members, who spend many times what the others do. */
const heavyGroup = ({ random, cells }: Shop, members: number): ReturnType<Kind> => {
  const times = random.logUniform(3, 30);
  return (person) => ({
    visits: 1 + random.below(4),
    level: (person < members ? times : 1) * random.lognormal(0.6),
    cell: person < members ? 0 : 1 + random.below(cells - 1),
  });
};

const rareGroup: Kind = (shop) =>
  heavyGroup(shop, shop.random.logUniform(FEWEST_VISIBLE, Math.max(2 * FEWEST_VISIBLE, shop.size / 20)));

const fewPeople: Kind = (shop) => heavyGroup(shop, shop.random.logUniform(20, FEWEST_VISIBLE));

/** Puts customers into cells by their number of visits. The last cell begins at ten visits. */
const bySize: Kind = ({ random, cells }) => {
  const index = random.logUniform(1.1, 1.8);
  return () => {
    const activity = Math.min(200, random.pareto(index));
    const cell = Math.min(cells - 1, Math.floor((cells - 1) * Math.log10(activity)));
    return { visits: Math.floor(activity), level: 1, cell };
  };
};

/** Everybody buys everywhere, but most heavy buyers keep to the first cell. */
const favouredCell: Kind = ({ random }) => {
  const sigma = random.logUniform(0.8, 1.4);
  return () => {
    const level = random.lognormal(sigma);
    const isDrawn = level > Math.exp(1.5 * sigma) && random.chance(0.8);
    return { visits: 1 + random.below(4), level, cell: isDrawn ? 0 : undefined };
  };
};

/** Each site has half the people of the one before it, and prices of its own. */
const unequalSites: Kind = ({ random, cells }) => {
  const levels = Array.from({ length: cells }, () => random.logUniform(0.4, 2.5));
  return () => {
    const cell = Math.min(cells - 1, Math.floor(Math.log2(random.pareto(1))));
    return { visits: 1 + random.below(4), level: levels[cell]! * random.lognormal(0.8), cell };
  };
};

/** Seeds take these in turn, so a third of the scenarios are tame. */
const KINDS: readonly (readonly [string, Group, Kind])[] = [
  ['tame, equal cells', 'tame', tame],
  ['tame, equal cells', 'tame', tame],
  ['tame, unequal cells', 'tame', tameLevels],
  ['tame, unequal cells', 'tame', tameLevels],
  ['skew', 'hard', skew],
  ['many zeros', 'hard', manyZeros],
  ['a rare group', 'hard', rareGroup],
  ['groups by size', 'hard', bySize],
  ['groups by size', 'hard', bySize],
  ['heavy people favour a cell', 'hard', favouredCell],
  ['unequal sites', 'hard', unequalSites],
  ['a few people', 'hidden', fewPeople],
];
const STATISTICS = ['sum', 'sum', 'sum', 'mean', 'mean', 'share'] as const;

const amountOf = (sales: readonly Sale[]): number => sales.reduce((sum, { amount }) => sum + amount, 0);

const hasDominantPeople = (people: Scenario['people']): boolean => {
  const amounts = [...Float64Array.from(people, amountOf).sort()];
  return total(amounts.slice(-DOMINANT.people)) > DOMINANT.share * total(amounts);
};

export const scenarioOf = (seed: number): Scenario => {
  const random = randomOf(seed);
  const [kind, group, customersOf] = KINDS[seed % KINDS.length]!;
  const size = Math.round(random.logUniform(2000, 50_000));
  const cells = 3 + random.below(4);
  const hasOneRow = random.chance(0.5);
  const statistic = STATISTICS[random.below(STATISTICS.length)]!;
  const customer = customersOf({ random, size, cells });
  const people = Array.from({ length: size }, (_, person) => {
    const { visits, level, cell } = customer(person);
    const sales: Sale[] = [];
    while (sales.length < visits)
      sales.push({
        cell: cell ?? random.below(cells),
        amount: Math.round(TYPICAL_AMOUNT * level * random.lognormal(0.4)),
      });
    return hasOneRow ? [{ cell: sales[0]!.cell, amount: amountOf(sales) }] : sales;
  });
  return { kind, group: hasDominantPeople(people) ? 'hidden' : group, cells, hasOneRow, statistic, people };
};

/** The plain value of the statistic in each cell. */
export const truthsOf = ({ people, cells, statistic }: Scenario): number[] => {
  const sums = Array.from({ length: cells }, () => 0);
  const counts = [...sums];
  for (const sales of people)
    for (const { cell, amount } of sales) {
      sums[cell]! += amount;
      counts[cell]!++;
    }
  return sums.map((sum, cell) => sum / { sum: 1, mean: counts[cell]!, share: total(sums) / 100 }[statistic]);
};
