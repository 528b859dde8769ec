/**
 * Writes the four usual joins for the tables of a catalogue, as statements to begin with. Each is
 * about a table of purchases, and most also about a table of an advertiser's contacts with people.
 * This file guesses which tables and columns play those roles. starter-templates.ts has the SQL.
 */
import { unapprovedJoin, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral, textsOf, type Note } from '@scs/protocol/core';
import { formatDay, MAX_JOINED_VAULTS, parseDay, type Table, type TableColumn } from '@scs/protocol/sql';
import type { StatedPeriod } from './asking/period-warnings.ts';
import { ScsError } from '../errors.ts';
import { STARTER_TEMPLATES, windowOf, type Names, type Need } from './starter-templates.ts';

export const JOIN_QUESTIONS = {
  overlap: 'how many of our people others know, and who they are there',
  reach: 'how many people bought how often, each counted once over all Vaults',
  attribution: 'purchases within two weeks of a contact, by campaign',
  lift: 'what a campaign changed, against the people who were held out',
} as const;
export type JoinStarter = keyof typeof JOIN_QUESTIONS;
export const JOIN_STARTERS = Object.keys(JOIN_QUESTIONS) as JoinStarter[];

interface OfferingVault {
  readonly vault: string;
  readonly partners?: readonly string[];
  readonly period?: StatedPeriod | undefined;
}

export interface OfferedTable {
  readonly table: Table;
  /**
   * The Vaults that offer the table, or undefined where no cluster shows them. A Vault that takes
   * part in joins has `partners`.
   */
  readonly vaults: readonly OfferingVault[] | undefined;
}

/** The error's words for each name that a template may need. */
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
const CAMPAIGN = /campaign/;
const AGE = /(^|_)age/;
const MAX_PROFILE_VALUES = 20;

type Quoter = (name: string) => string;

const ofType = ({ columns }: Table, ...types: TableColumn['type'][]): TableColumn[] =>
  columns.filter((column) => types.includes(column.type) && column.attribute.state === 'active');
/** The columns whose names fit, or else all. The first is taken, and the others are in doubt. */
const likeliest = (columns: readonly TableColumn[], name: RegExp): readonly TableColumn[] => {
  const matching = columns.filter((column) => name.test(column.name));
  return matching.length > 0 ? matching : columns;
};
const numbersIn = (table: Table): TableColumn[] => ofType(table, 'integer', 'decimal');
const timesIn = (table: Table | undefined): TableColumn[] => (table ? ofType(table, 'date', 'timestamp') : []);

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

/** Returns the text columns that can be grouped by and whose values the catalogue lists. */
const listsIn = (table: Table): TableColumn[] =>
  ofType(table, 'text').filter(({ groupable, values }) => groupable && values);
/** Finds the experiment's arm: the column that says whether a person is in the control group. */
const armIn = (table: Table): TableColumn | undefined =>
  listsIn(table).find(({ values }) => values?.some((value) => HELD_OUT.test(value)));

/**
 * Returns the column's last listed value, apart from the catch-all `otherwise`. This is usually the
 * newest campaign. A join keeps only a person's latest purchases, which follow that campaign.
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
  const candidates = domain === undefined ? tables : tables.filter(({ table }) => table.name === domain);
  const choices: Roles[] = [];
  for (const purchases of candidates) {
    for (const identifier of purchases.table.identifiers ?? []) {
      for (const contacts of partnersOf(purchases, identifier.column))
        choices.push({ purchases, identifier, contacts });
      choices.push({ purchases, identifier, contacts: undefined });
    }
  }
  return choices.toSorted(byMerit);
};

const plainName = (name: string): string => (/^[a-z_][a-z0-9_.]*$/.test(name) ? name : `"${name}"`);

/** The columns that could play each role. The statement takes the first of each list. */
interface Candidates {
  readonly amounts: readonly TableColumn[];
  readonly purchaseTimes: readonly TableColumn[];
  readonly purchaseKeys: readonly TableColumn[];
  readonly profiles: readonly TableColumn[];
  readonly contactTimes: readonly TableColumn[];
  readonly campaigns: readonly TableColumn[];
  readonly arm: TableColumn | undefined;
}

const candidatesIn = (purchases: Table, contacts: Table | undefined): Candidates => {
  const arm = contacts && armIn(contacts);
  const listsBesideArm = contacts ? listsIn(contacts).filter((column) => column !== arm) : [];
  const shortLists = listsIn(purchases).filter(({ values }) => values!.length <= MAX_PROFILE_VALUES);
  return {
    amounts: likeliest(numbersIn(purchases), AMOUNT),
    purchaseTimes: timesIn(purchases),
    purchaseKeys: ofType(purchases, 'key'),
    profiles: likeliest(shortLists, AGE),
    contactTimes: timesIn(contacts),
    campaigns: likeliest(listsBesideArm, CAMPAIGN),
    arm,
  };
};

const isAmountMoney = ({ amounts }: Candidates): boolean => AMOUNT.test(amounts[0]?.name ?? '');

/** Prefers the Vaults that take part in joins, and leaves room for the Vault of the contacts. */
const retailersOf = ({ vaults = [] }: OfferedTable): string[] => {
  const partnered = vaults.filter(({ partners }) => partners);
  const preferred = partnered.length > 0 ? partnered : vaults;
  return preferred.map(({ vault }) => vault).slice(0, MAX_JOINED_VAULTS - 1);
};

/** A row carries all events of a person if no more than these are possible. */
const MAX_WEEKS = 64;
/** Day 0 is a Thursday. */
const mondayOf = (day: number): number => 7 * Math.floor((day + 3) / 7) - 3;

/** Undefined unless both days are dates, purchases are asked by week, and all Vaults of the contacts state a short period. */
const weeksOf = (contacts: OfferedTable | undefined, { purchaseTimes, contactTimes }: Candidates): Names['weeks'] => {
  const [purchase] = purchaseTimes;
  const [contact] = contactTimes;
  if (purchase?.type !== 'date' || purchase.minimumDays !== 7 || contact?.type !== 'date' || contact.minimumDays > 7)
    return undefined;
  const days = (contacts?.vaults ?? []).flatMap(({ period }) => [period?.first, period?.last]);
  const mondays = days.map((day) => mondayOf(parseDay(day ?? '') ?? NaN));
  const first = Math.min(...mondays);
  const end = Math.max(...mondays) + 14;
  return first < end && end - first <= 7 * MAX_WEEKS ? { first: formatDay(first), end: formatDay(end) } : undefined;
};

const namesOf = ({ identifier, purchases, contacts }: Roles, candidates: Candidates, quoted: Quoter): Names => {
  const { amounts, purchaseTimes, purchaseKeys, profiles, contactTimes, campaigns, arm } = candidates;
  const [campaign] = campaigns;
  const nameOf = (named: { readonly name: string } | undefined): string | undefined => named && quoted(named.name);
  return {
    id: quoted(identifier.name),
    purchases: quoted(purchases.table.name),
    contacts: nameOf(contacts?.table),
    day: nameOf(purchaseTimes[0]),
    amount: nameOf(amounts[0]),
    visit: nameOf(purchaseKeys[0]),
    profile: nameOf(profiles[0]),
    contactDay: nameOf(contactTimes[0]),
    campaign: nameOf(campaign),
    someCampaign: campaign && quoteLiteral(lastListed(campaign)),
    arm: nameOf(arm),
    heldOut: arm && quoteLiteral(arm.values!.find((value) => HELD_OUT.test(value))!),
    follows: windowOf(purchaseTimes[0], contactTimes[0]),
    weeks: weeksOf(contacts, candidates),
    mostContacts: contacts?.table.maxRows,
    spend: isAmountMoney(candidates) ? 'spend' : 'amount',
    retailers: retailersOf(purchases),
    hasOneRetailer: purchases.vaults?.length === 1,
  };
};

const choiceNotesOf = (kind: JoinStarter, candidates: Candidates): Note[] => {
  const { amounts, purchaseTimes, purchaseKeys, contactTimes, campaigns, arm } = candidates;
  if (kind === 'overlap') return [];
  if (kind === 'reach') return choiceNote('key of a purchase', purchaseKeys);
  return [
    ...choiceNote('amount', amounts, !isAmountMoney(candidates)),
    ...choiceNote('time of a purchase', purchaseTimes),
    ...choiceNote('time of a contact', contactTimes),
    ...choiceNote('campaign', campaigns),
    ...choiceNote('arm', arm ? [arm] : []),
  ];
};

const missingNameError = (kind: JoinStarter, { purchases, contacts }: Roles, name: keyof Names): ScsError => {
  const lacking = MISSING[contacts ? name : 'contacts'];
  const andContacts = contacts ? ` and ${contacts.table.name} as contacts` : '';
  return new ScsError(
    'UnknownAttribute',
    `A question of ${kind} needs ${lacking}. The nearest fit is ${purchases.table.name} as purchases${andContacts}. See kubectl symphony tables, and name the table of purchases with --table.`,
  );
};

/**
 * Guesses the columns' roles, and writes the question. Throws ScsError if the tables lack what the
 * question needs.
 */
const starterWith = (kind: JoinStarter, roles: Roles, quoted: Quoter): Starter => {
  const candidates = candidatesIn(roles.purchases.table, roles.contacts?.table);
  const names = namesOf(roles, candidates, quoted);
  const need: Need = (name) => {
    const found = names[name];
    if (found === undefined) throw missingNameError(kind, roles, name);
    return found;
  };
  const notes = choiceNotesOf(kind, candidates);
  const comments = textsOf(notes).map((text) => `-- ${text}`);
  const statements = STARTER_TEMPLATES[kind](need, names);
  return {
    sql: [...comments, statements.join('\n\n')].join('\n'),
    doubts: textsOf(notes.filter(({ code }) => code === 'column-in-doubt')),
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
  { domain, quoted = plainName }: { readonly domain?: string | undefined; readonly quoted?: Quoter } = {},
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
