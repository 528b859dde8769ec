/** Made-up shoppers of two retailers, a brand's list among them, and training in the clear. */
import { lookalikeOf } from '@scs/client/internal/fit/joined/answer.ts';
import { planLookalike } from '@scs/client/internal/fit/joined/plan.ts';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { loadPostgres } from '@scs/client/postgres';
import { eigenpairs, inner, times, withEigenvalues } from '@scs/protocol/plan';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import type { LocalGroup } from '@scs/trial';
import { groupOf, vaultsOf } from './people.ts';

export const LOOKALIKE = `SELECT email, email IN (SELECT email FROM brand.contact) AS member,
  least(count(*), 12) AS lines,
  least(count(*) FILTER (WHERE category = 'COFFEE'), 5) AS coffees,
  least(count(*) FILTER (WHERE category = 'BEER'), 5) AS beers,
  least(greatest(sum(spend), 0), 8000) AS cents,
  bool_or(age = 'young') AS is_young,
  bool_or(age = 'old') AS is_old
FROM retail.purchase GROUP BY email`;

interface Shopper {
  readonly age: string;
  readonly purchases: readonly { readonly category: string; readonly spend: number }[];
  readonly isMember: boolean;
}

/** Hidden traits decide both who buys what and who is listed. No feature is normal. */
export const someShoppers = (people: number, members: number, seed: number): Shopper[] => {
  const normal = seededNormal(seed);
  const uniform = seededUniform(~seed);
  const drawn = Array.from({ length: people }, () => {
    const activity = normal();
    const taste = normal();
    const wealth = normal();
    const age = ['19-24', '45-54', '65+'][Math.floor(3 * uniform())]!;
    const purchases = Array.from({ length: Math.ceil(3 * Math.exp(0.6 * activity)) }, () => {
      const other = uniform() < 0.4 ? 'BEER' : 'TEA';
      return {
        category: taste + normal() > 0.8 ? 'COFFEE' : other,
        spend: Math.round(400 * Math.exp(0.5 * wealth + 0.4 * normal())),
      };
    });
    return {
      age,
      purchases,
      affinity: taste + 0.3 * activity + 0.6 * wealth + 0.6 * Number(age === '19-24') + normal(),
    };
  });
  return drawn.toSorted((a, b) => b.affinity - a.affinity).map((one, rank) => ({ ...one, isMember: rank < members }));
};

/** The features of `LOOKALIKE`, in its order. */
export const featuresOf = ({ age, purchases }: Shopper): number[] => {
  const countOf = (wanted: string): number => purchases.filter(({ category }) => category === wanted).length;
  const cents = purchases.reduce((sum, { spend }) => sum + spend, 0);
  return [
    Math.min(purchases.length, 12),
    Math.min(countOf('COFFEE'), 5),
    Math.min(countOf('BEER'), 5),
    Math.min(cents, 8000),
    Number(age === '19-24'),
    Number(age === '65+'),
  ];
};

export const groupOfShoppers = async (
  ending: AsyncDisposableStack,
  shoppers: readonly Shopper[],
): Promise<LocalGroup> => {
  const rows = shoppers.flatMap(({ age, purchases, isMember }, subject) => {
    const who = { subject, email: `p${subject}@example.org` };
    const vault = subject % 2 === 0 ? 'alder/main' : 'birch/main';
    const bought = purchases.map((purchase) => ({ ...who, ...purchase, age, vault }));
    return [...bought, ...(isMember ? [{ ...who, vault: 'club/main' }] : [])];
  });
  return groupOf(joinCatalogue(), await vaultsOf(ending, rows));
};

export const fitLookalike = async (group: LocalGroup, text: string, rho: number, seed: number) => {
  const postgres = await loadPostgres();
  const report = planLookalike(
    { text, name: 'statement' },
    { kind: 'logistic', label: 'member' },
    joinCatalogue(),
    postgres,
  )!;
  const runner = group.runner({ seed });
  const preparation = await prepare(report, { rho, maxRho: rho, fresh: false }, group.settingOf(report), runner);
  return lookalikeOf(await ask(preparation, runner, postgres))!;
};

const NEWTON_STEPS = 10;

/** The coefficients of a logistic regression on the pooled rows, without the intercept. */
export const pooledCoefficients = (shoppers: readonly Shopper[]): number[] => {
  const rows = shoppers.map((one) => ({ x: [1, ...featuresOf(one)], y: Number(one.isMember) }));
  let weights = rows[0]!.x.map(() => 0);
  for (let step = 0; step < NEWTON_STEPS; step++) {
    const gradient = weights.map(() => 0);
    const hessian = weights.map(() => gradient.map(() => 0));
    for (const { x, y } of rows) {
      const p = 1 / (1 + Math.exp(-inner(weights, x)));
      for (const [i, value] of x.entries()) {
        gradient[i]! += (y - p) * value;
        for (let j = 0; j < x.length; j++) hessian[i]![j]! += p * (1 - p) * value * x[j]!;
      }
    }
    const inverse = withEigenvalues(eigenpairs(hessian), (value) => 1 / value);
    const change = times(inverse, gradient);
    weights = weights.map((weight, i) => weight + change[i]!);
  }
  return weights.slice(1);
};

/** The chance that a member scores above somebody else. A tie counts half. */
export const aucOf = (coefficients: readonly number[], shoppers: readonly Shopper[]): number => {
  const byScore = Map.groupBy(shoppers, (one) => inner(coefficients, featuresOf(one)));
  let others = 0;
  let wins = 0;
  for (const [, tied] of [...byScore].toSorted(([a], [b]) => a - b)) {
    const members = tied.filter(({ isMember }) => isMember).length;
    wins += members * (others + (tied.length - members) / 2);
    others += tied.length - members;
  }
  return wins / (others * (shoppers.length - others));
};
