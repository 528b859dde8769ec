/** The Vault's figures and names as people say them. No elements here. */
const LANGUAGE = 'en-GB';
const DAY = new Intl.DateTimeFormat(LANGUAGE, { dateStyle: 'long', timeZone: 'UTC' });
const MOMENT = new Intl.DateTimeFormat(LANGUAGE, { dateStyle: 'long', timeStyle: 'short' });

export const dayText = (day) => (Number.isNaN(Date.parse(day)) ? day : DAY.format(new Date(day)));
export const timeText = (time) => MOMENT.format(new Date(time));
export const counted = (count, noun) =>
  `${Number(count).toLocaleString(LANGUAGE)} ${noun}${Number(count) === 1 ? '' : 's'}`;
/** Tills write in capitals. */
export const nameText = (name) =>
  name.slice(0, 1).toUpperCase() + (name === name.toUpperCase() ? name.toLowerCase() : name).slice(1);
const lastPart = (name) => name.split('.').at(-1);
export const domainText = (domain) => lastPart(domain).replaceAll('_', ' ');
export const keeperOf = ({ vault }) => nameText(vault.split('/')[0]);

const decimal = (whole, places) => {
  const digits = String(whole)
    .replace('-', '')
    .padStart(places + 1, '0');
  return `${BigInt(whole) < 0n ? '-' : ''}${digits.slice(0, -places)}.${digits.slice(-places)}`;
};
export const moneyText = (cents) => decimal(cents, 2);
export const symText = (baseUnits) => `${decimal(baseUnits, 8).replace(/\.?0*$/, '')} SYM`;
/** Phones offer a point or a comma, by their language. */
export const MONEY_PATTERN = String.raw`\s*\d{1,10}([.,]\d{1,2})?\s*`;
export const centsOf = (text) => Math.round(Number(text.replace(',', '.')) * 100);

const USAGES = {
  personal: 'Personal: services for you',
  marketing: 'Marketing: offers and campaigns',
  analytics: 'Analytics: statistics over many people',
  training: 'Training: improving models',
  matching: 'Matching: joining your records with those at other companies',
};
export const usageText = (usage) => USAGES[usage] ?? usage;
export const purposeText = (usage) => usageText(usage).split(': ').at(-1);

const LIST = new Intl.ListFormat(LANGUAGE);
const EITHER = new Intl.ListFormat(LANGUAGE, { type: 'disjunction' });
const keepersText = (vaults) => LIST.format(new Set(vaults.map((vault) => keeperOf({ vault }))));
const IDENTIFIERS = { email: 'e-mail address', phone: 'phone number' };
const identifierText = (name) => IDENTIFIERS[lastPart(name)] ?? domainText(name);
export const matchingText = ({ identifiers, partners }) =>
  `With ${keepersText(partners)}, by your ${EITHER.format(identifiers.map(identifierText))}, and only for the purposes that you allow. The answers are totals with random noise in them.`;
export const joinText = ({ identifier, partners }) =>
  `Your ${identifierText(identifier)} was compared with those at ${keepersText(partners)}. This Vault is not told whether it matched.`;

/** Columns that the Vault adds to every record. */
const ORIGINS = [
  { name: 'importedAt', label: 'Stored', type: 'time' },
  { name: 'importedFrom', label: 'From the file' },
  { name: 'daysOld', label: 'Days old when stored' },
  { name: 'attributesFilled', label: 'Fields filled' },
  { name: 'producer', label: 'Account that earns from it' },
];
const valueText = ({ type, unit }, value) => {
  if (type === 'date') return dayText(value);
  if (type === 'time') return timeText(value);
  if (type === 'identifier') return `kept only as the digest ${value}`;
  if (unit === 'cents') return moneyText(value);
  return unit ? `${value} ${unit}` : value;
};

/** Each value of a record with its words, in the catalogue's order. A column that the catalogue lacks goes by its name. */
export const factsOf = (record, attributes) => {
  const unknown = Object.keys(record).filter(
    (name) => ![...attributes, ...ORIGINS].some((known) => known.name === name),
  );
  return [
    ...attributes,
    ...unknown.map((name) => ({ name, label: nameText(name.replaceAll(/[._]/g, ' ')) })),
    ...ORIGINS,
  ]
    .filter(({ name }) => typeof record[name] === 'string')
    .map((attribute) => ({ ...attribute, text: valueText(attribute, record[attribute.name]) }));
};

/** What, how much, when and where: "Coffee, 3.33, 28 February 2017, at Alder". */
export const recordText = (facts, domain, keeper) => {
  const named = (...names) => facts.find(({ name }) => names.includes(lastPart(name)))?.text;
  return [
    nameText(named('item', 'commodity', 'product', 'type') ?? domainText(domain)),
    facts.find(({ unit }) => unit === 'cents')?.text,
    facts.find(({ type }) => type === 'date')?.text,
    `at ${named('merchant') ?? keeper}`,
  ]
    .filter(Boolean)
    .join(', ');
};

export const useText = ({ submitter: { name, address }, state, usage, domain, join, reservedAt, releasedAt }) => {
  const who = name === undefined ? `Account ${address.slice(0, 10)}…` : nameText(name);
  const when = releasedAt ?? reservedAt;
  const records = `${[...new Set(domain.split('+').map((read) => domainText(read.split(':')[0])))].join(' and ')} records`;
  return `${who} ${state === 'committed' ? 'used' : 'is using'} your ${records} for ${purposeText(usage)}${join ? `, joined with ${keepersText(join.partners)}` : ''}${when ? `, ${timeText(when)}` : ''}`;
};

const ACCESSES = {
  seen: 'looked at your data',
  exported: 'took a copy of your data or of a document',
  activated: 'passed your name on for an offer',
  'key added': 'added a key',
  'key removed': 'removed a key',
  'sign-in changed': 'changed how people sign in',
  'auditors changed': 'changed who audits this Vault',
};
export const accessText = ({ time, what, by }, keeper) =>
  `${{ subject: 'You', operator: keeper }[by] ?? by} ${ACCESSES[what] ?? what}, ${timeText(time)}`;

/** Rounded up: never better than it is. */
export const percentOf = (used, limit) =>
  BigInt(limit) === 0n ? 100 : Number((used * 100n + BigInt(limit) - 1n) / BigInt(limit));
