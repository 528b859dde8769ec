/** Writes the four usual joins for the tables of a catalogue, as statements to begin with. */
import { unapprovedJoin, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral, textsOf, type Note } from '@scs/protocol/core';
import { MAX_JOINED_VAULTS, type Table, type TableColumn } from '@scs/protocol/sql';
import { ScsError } from '../errors.ts';

export const JOIN_QUESTIONS = {
  overlap: 'how many of our people others know, and who they are there',
  reach: 'how many people bought how often, each counted once over all Vaults',
  attribution: 'purchases within 14 days of a contact, by campaign',
  lift: 'what a campaign changed, against the people who were held out',
} as const;
export type JoinStarter = keyof typeof JOIN_QUESTIONS;
export const JOIN_STARTERS = Object.keys(JOIN_QUESTIONS) as JoinStarter[];

export interface OfferedTable {
  readonly table: Table;
  /** Undefined where no cluster shows them. `partners` tells that a Vault takes part in joins. */
  readonly vaults: readonly { readonly vault: string; readonly partners?: readonly string[] }[] | undefined;
}

/** The names that a statement uses, as SQL writes them. */
interface Names {
  readonly id: string;
  readonly purchases: string;
  readonly contacts: string | undefined;
  readonly day: string | undefined;
  readonly amount: string | undefined;
  readonly visit: string | undefined;
  readonly profile: string | undefined;
  readonly contactDay: string | undefined;
  readonly campaign: string | undefined;
  readonly someCampaign: string | undefined;
  readonly arm: string | undefined;
  readonly heldOut: string | undefined;
  readonly retailers: readonly string[];
  /** The condition that a purchase falls into the window after this time of a contact. */
  readonly follows: (purchase: string, contact: string) => string;
  /** The word for the amount in the names of results. */
  readonly spend: string;
}

const MISSING: Readonly<Partial<Record<keyof Names, string>>> = {
  contacts: 'a second table with the same identifier, and the approval to join both',
  day: 'a day in the table of purchases',
  amount: 'an amount in the table of purchases',
  contactDay: 'a day in the table of contacts',
  campaign: 'a listed text that names the campaign',
  arm: 'a listed text with a value such as held_out or control, which a table file makes by arm: { groups: { held_out: [YOUR VALUE] }, otherwise: sent }',
};

const HELD_OUT = /^(held|hold).?out$|^control$/i;
const AMOUNT = /spend|amount|price|revenue|total|sales|cents|paid/;
const WINDOW_DAYS = 14;

/** Returns a name that the statement can't do without. Throws ScsError if the tables lack it. */
type Need = (name: Exclude<keyof Names, 'retailers' | 'follows' | 'spend'>) => string;

const overlap = (need: Need, { id, purchases, profile, retailers }: Names): string[] => {
  const count = (key: string | undefined, from: string): string =>
    `SELECT ${key ? `${key}, ` : ''}count(DISTINCT ${id}) AS people
FROM ${from}
WHERE ${id} IN (SELECT ${id} FROM ${need('contacts')})${key ? '\nGROUP BY 1 ORDER BY 1' : ''};`;
  return [
    retailers.length > 1
      ? `-- Our people whom each Vault knows\n${count('vault', `${purchases}(vaults => ${quoteLiteral(retailers.join(', '))})`)}`
      : `-- Our people whom any Vault knows\n${count(undefined, purchases)}`,
    ...(profile
      ? [`-- The same people by ${profile}, once in each group that a Vault has them in\n${count(profile, purchases)}`]
      : []),
  ];
};

const reach = (_: Need, { id, purchases, day, visit }: Names): string[] => [
  `-- Add WHERE to the subquery to count one product${day ? ' or one period' : ''}.
-- People by their number of purchases in all Vaults, where 5 stands for 5 or more
SELECT least(n, 5) AS purchases, count(*) AS people
FROM (SELECT ${id}, ${visit ? `count(DISTINCT ${visit})` : 'count(*)'} AS n FROM ${purchases} GROUP BY 1) person
WHERE n > 0
GROUP BY 1 ORDER BY 1;`,
];

const EVENTS = `-- Give the purchases a range of up to 64 days, or a product. Otherwise only each
-- person's latest 16 days or times count, and the answer says how many people had more.`;

const attribution = (need: Need, { id, purchases, arm, heldOut, follows }: Names): string[] => [
  `${EVENTS}
-- For the first contact, leave out DESC.
-- Purchases within ${WINDOW_DAYS} days of a contact, by the campaign of the last one
SELECT c.${need('campaign')}, count(DISTINCT p.${id}) AS buyers, sum(p.${need('amount')}) AS ${need('amount')}
FROM ${purchases} p
JOIN LATERAL (
  SELECT ${need('campaign')} FROM ${need('contacts')} c
  WHERE c.${id} = p.${id} AND ${follows(`p.${need('day')}`, `c.${need('contactDay')}`)}${arm ? `\n    AND c.${arm} <> ${heldOut}` : ''}
  ORDER BY c.${need('contactDay')} DESC, ${need('campaign')} LIMIT 1
) c ON true
WHERE p.${need('amount')} >= 0
GROUP BY 1 ORDER BY 1;`,
];

const lift = (need: Need, { id, purchases, follows, spend }: Names): string[] => [
  `${EVENTS}
-- Name a campaign from which people were held out at random. Without any, there is no row.
-- The intervals of sample_avg hold both sampling and noise.
-- What the campaign changed within ${WINDOW_DAYS} days, for each person who got it
WITH member AS (
  SELECT ${id}, bool_and(${need('arm')} = ${need('heldOut')}) AS held_out, min(${need('contactDay')}) AS contacted
  FROM ${need('contacts')}
  WHERE ${need('campaign')} = ${need('someCampaign')} AND ${need('arm')} IS NOT NULL
  GROUP BY 1
), person AS (
  SELECT m.${id}, held_out, least(count(p.${id}), 1) AS bought, coalesce(sum(p.${need('amount')}), 0) AS spent
  FROM member m
  LEFT JOIN ${purchases} p
    ON p.${id} = m.${id} AND p.${need('amount')} >= 0
    AND ${follows(`p.${need('day')}`, 'contacted')}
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

const ofType = ({ columns }: Table, ...types: TableColumn['type'][]): TableColumn[] =>
  columns.filter((column) => types.includes(column.type) && column.attribute.state === 'active');
const preferred = (columns: readonly TableColumn[], name: RegExp): TableColumn | undefined =>
  columns.find((column) => name.test(column.name)) ?? columns[0];
/** The columns whose names fit, or else all. The first is taken, and the others are in doubt. */
const fitting = (columns: readonly TableColumn[], name: RegExp): readonly TableColumn[] =>
  columns.some((column) => name.test(column.name)) ? columns.filter((column) => name.test(column.name)) : columns;
const numbersIn = (table: Table): TableColumn[] => ofType(table, 'integer', 'decimal');
const timesIn = (table: Table | undefined): TableColumn[] => (table ? ofType(table, 'date', 'timestamp') : []);

/**
 * Writes the condition that a purchase follows a contact within the window. Events are ordered
 * within a day only if both tables tell the time.
 */
const windowOf =
  (...times: readonly (TableColumn | undefined)[]): Names['follows'] =>
  (purchase, contact) => {
    if (times.every((time) => time?.type === 'timestamp' && time.minimumDays === 0))
      return `${purchase} >= ${contact} AND ${purchase} < ${contact} + INTERVAL '${WINDOW_DAYS} days'`;
    const days = [purchase, contact].map((name, i) => (times[i]?.type === 'timestamp' ? `${name}::date` : name));
    return `${days.join(' - ')} BETWEEN 0 AND ${WINDOW_DAYS - 1}`;
  };

/** A comment that names a chosen column. It is a question where another column may be meant. */
const choiceNote = (role: string, [chosen, ...others]: readonly TableColumn[], isGuess = false): Note[] => {
  if (!chosen) return [];
  // Several columns may show one field.
  const rivals = others.filter(({ attribute }) => attribute.derivation.from !== chosen.attribute.derivation.from);
  if (rivals.length === 0 && !isGuess)
    return [noteOf('column-chosen', `The ${role} is ${chosen.name}.`, { columns: [chosen.name] })];
  const instead = rivals.length > 0 ? ` by ${rivals.map(({ name }) => name).join(' or ')}` : '';
  return [
    noteOf('column-in-doubt', `Is the ${role} ${chosen.name}? If not, replace it${instead}.`, {
      columns: [chosen.name],
    }),
  ];
};

interface Starter {
  readonly sql: string;
  /** The questions that its comments ask. */
  readonly doubts: readonly string[];
}

const listsIn = (table: Table): TableColumn[] =>
  ofType(table, 'text').filter(({ groupable, values }) => groupable && values);
const armIn = (table: Table): TableColumn | undefined =>
  listsIn(table).find(({ values }) => values?.some((value) => HELD_OUT.test(value)));

/**
 * The column's last value besides its `otherwise`. Campaigns are mostly listed by age, and a row
 * keeps the purchases that follow the newest.
 */
const lastListed = ({ values, attribute: { derivation } }: TableColumn): string =>
  values!.findLast((value) => !('otherwise' in derivation) || value !== derivation.otherwise) ?? values![0]!;

interface Roles {
  readonly purchases: OfferedTable;
  readonly identifier: NonNullable<Table['identifiers']>[number];
  readonly contacts: OfferedTable | undefined;
}

/** Orders choices by these numbers: the first decides, and the next breaks a tie. */
const meritsOf = ({ purchases, contacts }: Roles): number[] => [
  Number(purchases.vaults?.length !== 0),
  Number(contacts !== undefined && contacts.vaults?.length !== 0),
  Number(numbersIn(purchases.table).some(({ name }) => AMOUNT.test(name))),
  Number(contacts !== undefined && armIn(contacts.table) !== undefined),
  numbersIn(purchases.table).length,
  purchases.vaults?.length ?? 0,
];

const byMerit = (a: Roles, b: Roles): number => {
  const meritsOfA = meritsOf(a);
  const differences = meritsOf(b).map((merit, i) => merit - meritsOfA[i]!);
  return differences.find((difference) => difference !== 0) ?? 0;
};

/**
 * Every way to give the tables their roles, the likeliest first. Purchases have amounts, contacts
 * have an arm, and both should have a Vault.
 */
const possibleRoles = (catalogue: Catalogue, tables: readonly OfferedTable[], domain: string | undefined): Roles[] => {
  const partnersOf = ({ table: own }: OfferedTable, column: string): OfferedTable[] =>
    tables.filter(
      ({ table }) =>
        table !== own &&
        table.identifiers?.some((identifier) => identifier.column === column) &&
        !unapprovedJoin(catalogue, column, [table.name, own.name]),
    );
  return tables
    .filter(({ table }) => table.name === (domain ?? table.name))
    .flatMap((purchases) =>
      (purchases.table.identifiers ?? []).flatMap((identifier) =>
        [...partnersOf(purchases, identifier.column), undefined].map((contacts) => ({
          purchases,
          identifier,
          contacts,
        })),
      ),
    )
    .toSorted(byMerit);
};

const plainName = (name: string): string => (/^[a-z_][a-z0-9_.]*$/.test(name) ? name : `"${name}"`);

/**
 * Guesses the columns' roles, and writes the question. Throws ScsError if the tables lack what the
 * question needs.
 */
const starterWith = (kind: JoinStarter, roles: Roles, quoted: (name: string) => string): Starter => {
  const { table, vaults = [] } = roles.purchases;
  const { identifier } = roles;
  const contacts = roles.contacts?.table;
  const nameOf = (named: { readonly name: string } | undefined): string | undefined => named && quoted(named.name);
  const arm = contacts && armIn(contacts);
  const campaigns = contacts ? listsIn(contacts).filter((column) => column !== arm) : [];
  const campaign = preferred(campaigns, /campaign/);
  const profiles = listsIn(table).filter(({ values }) => values!.length <= 20);
  const heldOut = arm && quoteLiteral(arm.values!.find((value) => HELD_OUT.test(value))!);
  const partnered = vaults.filter(({ partners }) => partners);
  const amounts = fitting(numbersIn(table), AMOUNT);
  const isMoney = AMOUNT.test(amounts[0]?.name ?? '');
  const names: Names = {
    id: quoted(identifier.name),
    purchases: quoted(table.name),
    contacts: nameOf(contacts),
    day: nameOf(timesIn(table)[0]),
    amount: nameOf(amounts[0]),
    visit: nameOf(ofType(table, 'key')[0]),
    profile: nameOf(preferred(profiles, /(^|_)age/)),
    contactDay: nameOf(timesIn(contacts)[0]),
    campaign: nameOf(campaign),
    someCampaign: campaign && quoteLiteral(lastListed(campaign)),
    arm: nameOf(arm),
    heldOut,
    follows: windowOf(timesIn(table)[0], timesIn(contacts)[0]),
    spend: isMoney ? 'spend' : 'amount',
    retailers: (partnered.length > 0 ? partnered : vaults).map(({ vault }) => vault).slice(0, MAX_JOINED_VAULTS - 1),
  };
  const need: Need = (name) => {
    if (names[name] !== undefined) return names[name];
    const lacking = MISSING[names.contacts === undefined ? 'contacts' : name];
    const tried = `${table.name} as purchases${contacts ? ` and ${contacts.name} as contacts` : ''}`;
    throw new ScsError(
      'UnknownAttribute',
      `A question of ${kind} needs ${lacking}. The nearest fit is ${tried}. See kubectl symphony tables, and name the table of purchases with --table.`,
    );
  };
  const ofCampaign = [
    ...choiceNote('amount', amounts, !isMoney),
    ...choiceNote('time of a purchase', timesIn(table)),
    ...choiceNote('time of a contact', timesIn(contacts)),
    ...choiceNote('campaign', fitting(campaigns, /campaign/)),
    ...choiceNote('arm', arm ? [arm] : []),
  ];
  const choices = {
    overlap: [],
    reach: choiceNote('key of a purchase', ofType(table, 'key')),
    attribution: ofCampaign,
    lift: ofCampaign,
  };
  const comments = textsOf(choices[kind]).map((text) => `-- ${text}`);
  return {
    sql: [...comments, { overlap, reach, attribution, lift }[kind](need, names).join('\n\n')].join('\n'),
    doubts: textsOf(choices[kind].filter(({ code }) => code === 'column-in-doubt')),
  };
};

/**
 * Writes the question for the likeliest tables that have all it needs. `domain` is the table of
 * purchases, and `quoted` writes a name in SQL. Throws ScsError if no tables fit.
 */
export const starterAndDoubts = (
  kind: JoinStarter,
  catalogue: Catalogue,
  tables: readonly OfferedTable[],
  {
    domain,
    quoted = plainName,
  }: { readonly domain?: string | undefined; readonly quoted?: (name: string) => string } = {},
): Starter => {
  let refusal: ScsError | undefined;
  for (const roles of possibleRoles(catalogue, tables, domain)) {
    try {
      return starterWith(kind, roles, quoted);
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      refusal ??= error;
    }
  }
  const lack = domain === undefined ? 'No table has an' : `${domain} has no`;
  throw (
    refusal ??
    new ScsError(
      'UnknownAttribute',
      `${lack} identifier, by which people could be matched. Governance can add one, such as person.email, to the catalogue.`,
    )
  );
};

export const joinStarter = (...given: Parameters<typeof starterAndDoubts>): string => starterAndDoubts(...given).sql;
