/** Seeded statements that match people across a brand and its retailers. */
import { seededRandom, type Random } from '../purchases.ts';
import { MOST_ROWS } from './people.ts';

const PURCHASE = `retail.purchase(events => ${MOST_ROWS})`;
const CONTACT = `brand.contact(events => ${MOST_ROWS})`;

/** The expressions that a FROM offers. */
interface Offer {
  readonly from: string;
  readonly conditions: readonly string[];
  readonly keys: readonly string[];
  readonly numbers: readonly string[];
  /** Identifiers, of which the first is never NULL. */
  readonly people: readonly string[];
}

const OF_PURCHASE = {
  conditions: [
    "p.category = 'COFFEE'",
    "p.category <> 'TEA'",
    'p.spend > 30',
    'p.spend IS NULL',
    "p.age IN ('young', 'old')",
    "p.day >= '2017-03-01'",
    "p.vault = 'birch/main'",
    'p.quantity % 2 = 1',
    "p.category LIKE '%EE%'",
  ],
  keys: [
    'p.age',
    'p.category',
    'p.spend > 40',
    'extract(month FROM p.day)',
    'least(greatest(p.quantity, 0), 2)',
    'lower(p.category)',
    'extract(isodow FROM p.day + 1)',
  ],
  numbers: ['p.spend', 'p.quantity', 'coalesce(p.spend, 5)', 'p.spend * p.quantity', 'abs(p.spend) / 7'],
};
const OF_CONTACT = {
  conditions: [
    "c.campaign = 'spring'",
    "c.arm = 'sent'",
    'c.campaign IS NOT NULL',
    "c.contact_day < '2017-03-10'",
    "coalesce(c.arm, 'sent') <> 'held_out'",
  ],
  keys: ['c.campaign', 'c.arm', 'c.email IS NULL', "coalesce(c.campaign, 'none')"],
};
const WINDOWS = [
  'p.day - c.contact_day BETWEEN 0 AND 13',
  'p.day >= c.contact_day AND p.day < c.contact_day + 7',
  "p.day <= c.contact_day + interval '1 month' AND p.day > c.contact_day",
];
const OF_BOTH = {
  conditions: [
    ...WINDOWS,
    "(p.spend > 50 OR c.arm = 'sent')",
    "date_trunc('week', p.day) = date_trunc('week', c.contact_day + 7)",
  ],
  keys: ['p.day > c.contact_day', 'least(greatest((p.day - c.contact_day) / 7, -1), 2)'],
  numbers: [
    'p.day - c.contact_day',
    'CASE WHEN p.day > c.contact_day THEN p.spend ELSE 0 END',
    "CASE WHEN c.arm = 'sent' THEN p.quantity END",
  ],
};

const where = ({ pick, chance }: Random, conditions: readonly string[], word = 'WHERE'): string =>
  chance(0.5) ? ` ${word} ${pick(conditions)}` : '';

const both = (from: string, people: readonly string[]): Offer => ({
  from,
  people,
  conditions: [...OF_PURCHASE.conditions, ...OF_CONTACT.conditions, ...OF_BOTH.conditions],
  keys: [...OF_PURCHASE.keys, ...OF_CONTACT.keys, ...OF_BOTH.keys],
  numbers: [...OF_PURCHASE.numbers, ...OF_BOTH.numbers],
});

const contacts = (random: Random): string =>
  random.pick([
    CONTACT,
    `(SELECT email, max(arm) AS arm, min(campaign) AS campaign, min(contact_day) AS contact_day FROM ${CONTACT} c${where(random, OF_CONTACT.conditions)} GROUP BY 1)`,
    `(SELECT email, campaign, arm, max(contact_day) AS contact_day FROM ${CONTACT} GROUP BY 1, 2, 3)`,
  ]);

const subqueryCondition = (random: Random): string => {
  const { pick } = random;
  const correlated = `FROM ${CONTACT} c WHERE c.email = p.email${where(random, OF_CONTACT.conditions, 'AND')}`;
  return pick([
    `p.email ${pick(['IN', 'NOT IN'])} (SELECT email FROM ${CONTACT} c${where(random, OF_CONTACT.conditions)})`,
    `${pick(['EXISTS', 'NOT EXISTS'])} (SELECT 1 ${correlated}${where(random, [...WINDOWS, 'c.contact_day < p.day'], 'AND')})`,
    `(SELECT count(*) ${correlated}) > 1`,
    `(SELECT c.arm ${correlated} ORDER BY c.contact_day ${pick(['DESC', 'NULLS FIRST'])}, c.arm LIMIT 1) = 'sent'`,
    `p.email IN (SELECT email FROM ${PURCHASE} GROUP BY 1 HAVING sum(spend) > 100)`,
  ]);
};

const offerOf = (random: Random): Offer => {
  const { pick } = random;
  const on = `ON c.email = p.email${where(random, [...OF_BOTH.conditions, ...OF_PURCHASE.conditions, ...OF_CONTACT.conditions], 'AND')}`;
  const order = `c.contact_day ${pick(['DESC', 'ASC', 'DESC NULLS LAST'])}, c.campaign, c.arm DESC`;
  const totals = `(SELECT email, sum(spend) AS spend, count(DISTINCT basket) AS n FROM ${PURCHASE} p${where(random, OF_PURCHASE.conditions)} GROUP BY 1)`;
  return pick<() => Offer>([
    () => ({ ...OF_PURCHASE, from: `${PURCHASE} p`, people: ['p.email'] }),
    () => ({
      ...OF_PURCHASE,
      from: `(SELECT * FROM ${PURCHASE} p WHERE ${subqueryCondition(random)}) p`,
      people: ['p.email'],
    }),
    () => both(`${contacts(random)} c JOIN ${PURCHASE} p ${on}`, ['c.email', 'p.email']),
    () => both(`${contacts(random)} c LEFT JOIN ${PURCHASE} p ${on}`, ['c.email', 'p.email']),
    () => both(`${contacts(random)} c RIGHT JOIN ${PURCHASE} p ${on}`, ['p.email', 'c.email']),
    () =>
      both(
        `${PURCHASE} p ${pick(['LEFT JOIN', 'JOIN'])} LATERAL (SELECT * FROM ${CONTACT} c WHERE c.email = p.email AND ${pick(WINDOWS)} ORDER BY ${order} LIMIT 1) c ON true`,
        ['p.email', 'c.email'],
      ),
    () => ({
      from: `${totals} p FULL JOIN (SELECT email, count(DISTINCT campaign) AS n FROM ${CONTACT} GROUP BY 1) c USING (email)`,
      conditions: ['p.spend > 60', 'c.email IS NULL', 'p.n <> c.n'],
      keys: ['p.email IS NULL', 'c.n', 'least(p.n, 3)'],
      numbers: ['p.spend', 'p.n', 'coalesce(c.n, 0) - coalesce(p.n, 0)'],
      people: ['email', 'p.email', 'c.email'],
    }),
  ])();
};

const aggregateOf = (random: Random, { conditions, numbers, people }: Offer, perPerson: boolean): string => {
  const { pick, chance } = random;
  const others = perPerson
    ? [`min(${pick(numbers)})`, `max(${pick(numbers)})`, `count(DISTINCT ${pick(numbers)})`]
    : [`count(DISTINCT ${pick(people)})`, `avg(${pick(numbers)})`];
  const call = pick(['count(*)', `count(${pick([...numbers, ...people])})`, `sum(${pick(numbers)})`, ...others]);
  return chance(0.3) ? `${call} FILTER (WHERE ${pick(conditions)})` : call;
};

export const generatedJoin = (seed: number): string => {
  const random = seededRandom(seed);
  const { int, pick, chance } = random;
  let offer = offerOf(random);
  if (chance(0.35)) {
    const key = chance(0.5) ? pick(offer.keys) : 'true';
    const a = aggregateOf(random, offer, true);
    const b = aggregateOf(random, offer, true);
    offer = {
      from: `(SELECT ${offer.people[0]} AS email, ${key} AS k, ${a} AS a, ${b} AS b FROM ${offer.from}${where(random, offer.conditions)} GROUP BY 1, 2) h`,
      conditions: ['a > 1', 'a <= b', 'b IS NULL', 'k IS NOT NULL'],
      keys: ['k', 'least(greatest(a, 0), 3)'],
      numbers: ['a', 'b', 'a - b'],
      people: ['email'],
    };
  }
  const keys = [...new Set(Array.from({ length: int(0, 2) }, () => pick(offer.keys)))];
  const aggregates = [
    `count(DISTINCT ${offer.people[0]})`,
    aggregateOf(random, offer, false),
    aggregateOf(random, offer, false),
  ];
  const groups = keys.length > 0 ? ` GROUP BY ${keys.map((_, i) => i + 1).join(', ')}` : '';
  return `SELECT ${[...keys, ...aggregates].join(', ')} FROM ${offer.from}${where(random, offer.conditions)}${groups}`;
};
