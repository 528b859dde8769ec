/**
 * The SQL of four common joins, as statements for a user to begin with. They read retailers'
 * purchases, and most also an advertiser's contacts with people. starters.ts chooses the tables and
 * columns that fill them in.
 */
import { quoteLiteral } from '@scs/protocol/core';
import type { TableColumn } from '@scs/protocol/sql';

/** The names that a statement uses, as SQL writes them. */
export interface Names {
  /** The identifier that matches people across Vaults. */
  readonly id: string;
  readonly purchases: string;
  readonly contacts: string | undefined;
  readonly day: string | undefined;
  readonly amount: string | undefined;
  /** The key that the rows of one purchase share. */
  readonly visit: string | undefined;
  /** A column to break the people down by, such as their age group. */
  readonly profile: string | undefined;
  readonly contactDay: string | undefined;
  readonly campaign: string | undefined;
  readonly someCampaign: string | undefined;
  /** The column of the experiment's arm. Its value `heldOut` marks the control group. */
  readonly arm: string | undefined;
  readonly heldOut: string | undefined;
  /** The Vaults that have the purchases. */
  readonly retailers: readonly string[];
  readonly hasOneRetailer: boolean;
  /** The condition that a purchase falls into the window after this time of a contact. */
  readonly follows: (purchase: string, contact: string) => string;
  /** Set if purchases are asked by week: the first Monday of the weeks that can follow a contact, and the one after them. */
  readonly weeks: { readonly first: string; readonly end: string } | undefined;
  /** The most contacts of one subject, if their table declares it. */
  readonly mostContacts: number | undefined;
  /** The word for the amount in the names of results. */
  readonly spend: string;
}

const WINDOW_DAYS = 14;

const hasTimeOfDay = (column: TableColumn | undefined): boolean =>
  column?.type === 'timestamp' && column.minimumDays === 0;

const asDate = (sql: string, column: TableColumn | undefined): string =>
  column?.type === 'timestamp' ? `${sql}::date` : sql;

/**
 * Writes the condition that a purchase follows a contact within the window. Events are ordered
 * within a day only if both tables tell the time.
 */
export const windowOf =
  (purchaseTime: TableColumn | undefined, contactTime: TableColumn | undefined): Names['follows'] =>
  (purchase, contact) => {
    if (hasTimeOfDay(purchaseTime) && hasTimeOfDay(contactTime))
      return `${purchase} >= ${contact} AND ${purchase} < ${contact} + INTERVAL '${WINDOW_DAYS} days'`;
    return `${asDate(purchase, purchaseTime)} - ${asDate(contact, contactTime)} BETWEEN 0 AND ${WINDOW_DAYS - 1}`;
  };

/** Returns a name that the statement can't do without. Throws ScsError if the tables lack it. */
export type Need = (
  name: Exclude<keyof Names, 'retailers' | 'hasOneRetailer' | 'follows' | 'weeks' | 'mostContacts' | 'spend'>,
) => string;

const overlap = (need: Need, { id, purchases, profile, retailers }: Names): string[] => {
  const contacts = need('contacts');
  const countPeople = (from: string, key?: string): string => {
    const count = `count(DISTINCT ${id}) AS people
FROM ${from}
WHERE ${id} IN (SELECT ${id} FROM ${contacts})`;
    return key ? `SELECT ${key}, ${count}\nGROUP BY 1 ORDER BY 1;` : `SELECT ${count};`;
  };
  const statements: string[] = [];
  if (retailers.length > 1) {
    const atRetailers = `${purchases}(vaults => ${quoteLiteral(retailers.join(', '))})`;
    statements.push(`-- Our people whom each Vault knows\n${countPeople(atRetailers, 'vault')}`);
  } else {
    statements.push(`-- Our people whom any Vault knows\n${countPeople(purchases)}`);
  }
  if (profile)
    statements.push(
      `-- The same people by ${profile}, once in each group that a Vault has them in\n${countPeople(purchases, profile)}`,
    );
  return statements;
};

const reach = (_: Need, { id, purchases, day, visit, hasOneRetailer }: Names): string[] => {
  // An identifier matches people between Vaults, and is refused within one.
  const person = hasOneRetailer ? 'subject' : id;
  const purchaseCount = visit ? `count(DISTINCT ${visit})` : 'count(*)';
  // Plain SQL would count all who have no identifier as one person, and a trial would report that difference.
  const whereKnown = hasOneRetailer ? '' : ` WHERE ${id} IS NOT NULL`;
  return [
    `-- Add a condition to the subquery to count one product${day ? ' or one period' : ''}.
-- People by their number of purchases in all Vaults, where 5 stands for 5 or more
SELECT least(n, 5) AS purchases, count(*) AS people
FROM (SELECT ${person}, ${purchaseCount} AS n FROM ${purchases}${whereKnown} GROUP BY 1) person
WHERE n > 0
GROUP BY 1 ORDER BY 1;`,
  ];
};

const EVENT_LIMIT_ADVICE = `-- Give the purchases a range of up to 64 days, or a product. Otherwise only each
-- person's latest 16 days or times count, and the answer says how many people had more.`;

type Weeks = NonNullable<Names['weeks']>;

const WEEKS_ADVICE =
  "-- The range of purchases follows from the period that the contacts' Vaults state. Keep it within 64 weeks.";

const weekOf = (day: string): string => `date_trunc('week', ${day})::date`;

/** Each week is one event, so a range of few weeks loses none, however often people buy. */
const isInWeeks = (day: string, { first, end }: Weeks): string => `${day} >= '${first}' AND ${day} < '${end}'`;

const followsByWeek: Names['follows'] = (purchase, contact) =>
  `${weekOf(purchase)} - ${weekOf(contact)} BETWEEN 0 AND 7`;

/** A row carries so many events unless the statement says otherwise. */
const USUAL_EVENTS = 16;

/** The joiner compares each week with each contact. Few contacts need a narrow row, even if two subjects share an address. */
const roomOfContacts = (mostContacts = Infinity): string =>
  2 * mostContacts < USUAL_EVENTS ? `(events => ${2 * mostContacts})` : '';

const attributionWindow = ({ follows, weeks, mostContacts }: Names, day: string, contactDay: string) => {
  if (!weeks)
    return {
      advice: EVENT_LIMIT_ADVICE,
      span: `within ${WINDOW_DAYS} days of a contact`,
      isInWindow: follows(day, contactDay),
      andInRange: '',
      room: '',
    };
  return {
    advice: `${WEEKS_ADVICE}
-- A purchase counts even if it came earlier in the contact's week. BETWEEN 7 AND 14 leaves that week out.`,
    span: 'in the week of a contact and the next',
    isInWindow: followsByWeek(day, contactDay),
    andInRange: ` AND ${isInWeeks(day, weeks)}`,
    room: roomOfContacts(mostContacts),
  };
};

const attribution = (need: Need, names: Names): string[] => {
  const { id, purchases, arm, heldOut } = names;
  const campaign = need('campaign');
  const amount = need('amount');
  const contacts = need('contacts');
  const day = need('day');
  const contactDay = need('contactDay');
  const { advice, span, isInWindow, andInRange, room } = attributionWindow(names, `p.${day}`, `c.${contactDay}`);
  const andNotHeldOut = arm ? `\n    AND c.${arm} <> ${heldOut}` : '';
  return [
    `${advice}
-- For the first contact, leave out DESC.
-- Purchases ${span}, by the campaign of the last one
SELECT c.${campaign}, count(DISTINCT p.${id}) AS buyers, sum(p.${amount}) AS ${amount}
FROM ${purchases} p
JOIN LATERAL (
  SELECT ${campaign} FROM ${contacts}${room} c
  WHERE c.${id} = p.${id} AND ${isInWindow}${andNotHeldOut}
  ORDER BY c.${contactDay} DESC, ${campaign} LIMIT 1
) c ON true
WHERE p.${amount} >= 0${andInRange}
GROUP BY 1 ORDER BY 1;`,
  ];
};

const liftWindow = ({ follows, weeks }: Names, day: string) => {
  if (!weeks)
    return { advice: EVENT_LIMIT_ADVICE, span: `within ${WINDOW_DAYS} days`, condition: follows(day, 'contacted') };
  return {
    advice: WEEKS_ADVICE,
    span: 'in the week of its contact and the next',
    condition: `${isInWeeks(day, weeks)}
    AND ${followsByWeek(day, 'contacted')}`,
  };
};

/**
 * Compares the people who got a campaign with those who were held out, in three steps:
 * - `member` has each person of the campaign, with their group and first contact;
 * - `person` adds whether they bought within the window, and how much they spent;
 * - `arm` averages both numbers for each group.
 */
const lift = (need: Need, names: Names): string[] => {
  const { id, purchases, spend } = names;
  const arm = need('arm');
  const heldOut = need('heldOut');
  const contactDay = need('contactDay');
  const contacts = need('contacts');
  const campaign = need('campaign');
  const someCampaign = need('someCampaign');
  const amount = need('amount');
  const { advice, span, condition } = liftWindow(names, `p.${need('day')}`);
  // Without the test of the identifier, plain SQL would add one member for all who have none.
  return [
    `${advice}
-- Name a campaign from which people were held out at random. Without any, there is no row.
-- The intervals of sample_avg hold both sampling and noise.
-- What the campaign changed ${span}, for each person who got it
WITH member AS (
  SELECT ${id}, bool_and(${arm} = ${heldOut}) AS held_out, min(${contactDay}) AS contacted
  FROM ${contacts}
  WHERE ${campaign} = ${someCampaign} AND ${arm} IS NOT NULL AND ${id} IS NOT NULL
  GROUP BY 1
), person AS (
  SELECT m.${id}, held_out, least(count(p.${id}), 1) AS bought, coalesce(sum(p.${amount}), 0) AS spent
  FROM member m
  LEFT JOIN ${purchases} p
    ON p.${id} = m.${id} AND p.${amount} >= 0
    AND ${condition}
  GROUP BY 1, 2
), arm AS (
  SELECT held_out, sample_avg(bought) AS bought, sample_avg(spent) AS spent FROM person GROUP BY 1
)
SELECT 100 * control.bought AS percent_buying_without,
  100 * (sent.bought - control.bought) AS lift_in_points,
  control.spent AS ${spend}_without, sent.spent - control.spent AS lift_in_${spend}
FROM arm sent, arm control
WHERE control.held_out AND NOT sent.held_out;`,
  ];
};

/** Each template returns its statements. */
export const STARTER_TEMPLATES = { overlap, reach, attribution, lift };
