/**
 * Generates the files of three companies that know some of the same people. Amounts are skewed, the channel `phone` has
 * the heavy buyers, and subjects may share an address.
 */
import { chanceOf, type Chance } from './tables.ts';

export interface Companies {
  /** The CSV files by their paths, such as `shop/orders.csv`. Each folder is a Vault. */
  readonly files: Readonly<Record<string, string>>;
  /** Whether subjects have numbers of their own, so that several can share an address. */
  readonly hasIds: boolean;
  readonly sharesAddresses: boolean;
  /** Whether some people order on more days than a join carries. */
  readonly hasRegulars: boolean;
}

const PEOPLE = 14_000;
const DAYS = 80;

const COLUMNS = {
  'media/viewers.csv': 'tier,region,postcode',
  'media/ads.csv': 'campaign,arm,seen',
  'shop/orders.csv': 'channel,sold,items,amount',
  'bank/accounts.csv': 'segment,verified',
};
type Rows = readonly (readonly (string | number | boolean)[])[];

const dayOf = (day: number): string => new Date(Date.UTC(2026, 0, 1 + day)).toISOString().slice(0, 10);
/** Every fifth person has a postcode of their own, which makes the column free text. */
const postcodeOf = (person: number): string => (person % 5 === 0 ? `R${person}` : `N${person % 4}`);
const times = <Row>(count: number, row: () => Row): Row[] => Array.from({ length: count }, row);

const adsOf = ({ pick, between }: Chance, arm: string): Rows =>
  times(pick([1, 1, 2, 2, 3, 5]), () => [pick(['autumn', 'spring', 'summer']), arm, dayOf(between(0, 40))]);

interface Habits {
  /** The share of the people who order by phone, and the logarithm of their usual amount. */
  readonly byPhone: { readonly share: number; readonly size: number };
  readonly regulars: number;
}

const ordersOf = ({ uniform, normal, between, pick }: Chance, { byPhone, regulars }: Habits): Rows => {
  const order = (channel: string, size: number, spread: number) => () => {
    const amount = Math.ceil(Math.exp(size + spread * normal()));
    return [channel, dayOf(between(0, DAYS - 1)), between(1, 3), amount];
  };
  const usual = ['app', 'store', 'web'].flatMap((channel) =>
    times(uniform() < 0.5 ? pick([1, 1, 1, 2, 2, 3]) : 0, order(channel, 3.5, 0.6)),
  );
  return [
    ...usual,
    ...times(uniform() < byPhone.share ? between(1, 4) : 0, order('phone', byPhone.size, 1)),
    ...times(uniform() < regulars ? between(20, 60) : 0, order('store', 3, 0.6)),
  ];
};

export const companiesOf = (seed: number): Companies => {
  const chance = chanceOf(seed);
  const { uniform, pick } = chance;
  const hasIds = seed % 3 !== 2;
  const byPhone = { share: pick([0.06, 0.08, 0.12]), size: pick([4.4, 4.6, 5]) };
  const habits = { byPhone, regulars: seed % 4 === 3 ? pick([0.005, 0.015, 0.04]) : 0 };
  const sharing = seed % 3 === 0 ? pick([0.01, 0.04, 0.1]) : 0;
  const known = { media: pick([0.7, 0.9]), shop: pick([0.8, 0.95]), bank: pick([0.5, 0.8]) };

  const lines = new Map(
    Object.entries(COLUMNS).map(([path, own]) => [path, [`${hasIds ? 'customer_id,' : ''}email,${own}`]]),
  );
  for (let person = 1; person <= PEOPLE; person++) {
    // A person who shares an address has that of the person before.
    const email = `p${uniform() < sharing ? person - 1 : person}@example.org`;
    const add = (path: keyof typeof COLUMNS, rows: Rows): void =>
      rows.forEach((row) => lines.get(path)!.push([...(hasIds ? [person] : []), email, ...row].join()));
    const arm = uniform() < 0.6 ? 'sent' : 'held';
    if (uniform() < known.media) {
      add('media/viewers.csv', [
        [pick(['basic', 'basic', 'plus', 'top']), pick('abcdef'.split('')), postcodeOf(person)],
      ]);
      if (uniform() < 0.85) add('media/ads.csv', adsOf(chance, arm));
    }
    if (uniform() < known.shop * (arm === 'sent' ? 1 : 0.85)) add('shop/orders.csv', ordersOf(chance, habits));
    if (uniform() < known.bank) add('bank/accounts.csv', [[pick(['family', 'single', 'student']), uniform() < 0.6]]);
  }
  const files = Object.fromEntries(Array.from(lines, ([path, own]) => [path, `${own.join('\n')}\n`]));
  return { files, hasIds, sharesAddresses: sharing > 0, hasRegulars: habits.regulars > 0 };
};
