/**
 * Seeded tables of a shop and a publisher. A seed chooses the rows and the declarations, such as keys, row limits and
 * the person's name. Columns have few values, so rows tie. Any value may be NULL, and a table may be empty.
 */
import { seededRandom, type Random } from '../purchases.ts';

/** `small` and `label` are numbers and texts with few known values. An `approximate` number has rounding errors. */
export type Type =
  | 'boolean'
  | 'integer'
  | 'small'
  | 'decimal'
  | 'approximate'
  | 'text'
  | 'label'
  | 'date'
  | 'timestamp'
  | 'interval'
  | 'declared'
  | 'person'
  | 'key'
  | 'link';

export interface TableColumn {
  readonly type: Type;
  /** The column's line in the table file. */
  readonly line: string;
  readonly postgresType: string;
  readonly values: readonly string[];
}

export type Row = Readonly<Record<string, string | null>>;

export interface Table {
  /** Such as shop.visit. */
  readonly name: string;
  readonly columns: Readonly<Record<string, TableColumn>>;
  /** The name of the person's column. A table without people has none. */
  readonly subject: string | undefined;
  readonly isOnePerSubject: boolean;
  /** Further lines of its table file. */
  readonly declarations: readonly string[];
  /** Each row also names its `vault`. */
  readonly rows: readonly Row[];
}

export interface World {
  readonly tables: readonly Table[];
  /** The shop's Vaults, and then the publisher's. */
  readonly vaults: readonly string[];
  /** Whether two subjects share an address. */
  readonly hasTwins: boolean;
}

const column = (type: Type, line: string, postgresType: string, values: readonly string[]): TableColumn => ({
  type,
  line,
  postgresType,
  values,
});
const labels = (...values: string[]): TableColumn => column('label', JSON.stringify(values), 'text', values);
const declared = (line: string, postgresType: string, values: readonly string[]): TableColumn =>
  column('declared', line, postgresType, values);

const DAYS = ['2019-12-30', '2019-12-31', '2020-01-01', '2020-01-31', '2020-02-29', '2020-03-01', '2021-01-03'];
const TIMES = [
  '2019-12-31 23:59:59.999999',
  '2020-01-01 00:00:00',
  '2020-01-31 12:30:00',
  '2020-02-29 00:00:00',
  '2020-02-29 23:00:30.5',
  '2020-03-01 00:00:00.000001',
];
const CODES = ['E11', 'E11.9', 'e11', 'west', '', ' a b ', "o'c", '高血圧', 'Köln', '50%_', '12', '-1.50', '😀x'];
const FILLER = 'né '.repeat(43);
const UUIDS = ['0a0a0a0a-0000-4000-8000-00000000000a', 'b1b1b1b1-0000-4000-8000-00000000000b'];

const DAY = column('date', 'date', 'date', DAYS);
const TIME = column('timestamp', 'timestamp', 'timestamp', TIMES);
const TEXT = column('text', 'text', 'text', CODES);
const BOOLEAN = column('boolean', 'boolean', 'boolean', ['true', 'false']);
const INTEGER = column('integer', 'integer', 'bigint', ['-7', '-1', '0', '1', '2', '3', '10', '45']);
const LINK = column('link', 'integer', 'bigint', ['1', '2', '3', '4', '5']);
/** Numbers a person's rows, so that an order can be total. */
const NUMBER = column('integer', 'integer', 'bigint', ['1', '2', '3']);
const KEY = column('key', 'key', 'text', ['x', 'y', 'z']);

type Columns = Table['columns'];

const PEOPLE_TABLES: Readonly<Record<string, Columns>> = {
  'shop.person': {
    sex: labels('F', 'M'),
    tier: labels('gold', 'Gold+', 'élan', "o'c", '9', '10'),
    age: column('small', '{ type: integer, range: [0, 90] }', 'bigint', ['0', '1', '18', '45', '90']),
    score: column('decimal', '{ type: decimal, places: 1, range: [-1, 12] }', 'numeric', ['-1', '0.5', '2.5', '12']),
    born: column('date', 'date', 'date', ['1969-12-31', '1970-01-01', '2000-02-29', '2001-03-01', '2020-02-29']),
    member: BOOLEAN,
    city: TEXT,
  },
  'shop.visit': {
    visit: KEY,
    n: NUMBER,
    day: DAY,
    seen: TIME,
    channel: labels('app', 'web', 'west'),
    spend: INTEGER,
    note: column('text', '{ type: text, long: true }', 'text', ['west', FILLER, `${FILLER}west`, `${FILLER}E11`]),
  },
  'shop.line': {
    visit: KEY,
    n: NUMBER,
    item: LINK,
    quantity: column('small', '[-2, 0, 1, 3, 10]', 'bigint', ['-2', '0', '1', '3', '10']),
    dose: column('decimal', '[-1.25, 0.5, 3]', 'numeric', ['-1.25', '0.5', '3']),
    price: column('decimal', '{ type: decimal, places: 3 }', 'numeric', ['-0.125', '0', '0.5', '2.5', '3', '41.007']),
    code: TEXT,
    paid: BOOLEAN,
  },
  // Its rows have no number, and some are repeated.
  'shop.event': {
    visit: KEY,
    channel: labels('E11', 'app', 'west'),
    day: DAY,
    month: column('date', '{ type: date, period: month }', 'date', ['2019-12-01', '2020-01-01', '2020-03-01']),
    spend: INTEGER,
    ended: TIME,
    // This is a further column, which a field declares.
    store: column('text', '', 'text', ['west', 'E11', '12']),
    city: column('text', '{ type: text, common: [west, E11, e11] }', 'text', ['west', 'E11', 'e11']),
  },
  // Its columns have a database's types.
  'shop.lab': {
    n: NUMBER,
    pulse: column('integer', '{ type: integer, sqlType: integer }', 'integer', ['-3', '0', '2', '7']),
    fee: column('decimal', '{ type: integer, sqlType: numeric }', 'numeric', ['-3', '0', '2', '7']),
    ratio: column('decimal', '{ type: decimal, places: 3, sqlType: float8 }', 'float8', [
      '-1.5',
      '0.5',
      '2.5',
      '0.125',
    ]),
    level: column('decimal', '{ type: decimal, places: 2, sqlType: real }', 'real', ['-0.5', '0.25', '2.5', '3']),
    stage: declared('{ values: [low, mid, high], sqlType: enum }', 'stage', ['low', 'mid', 'high']),
    login: declared('{ type: text, sqlType: citext }', 'citext', ['Ann', 'ann', 'BO', 'cy']),
    state: declared('{ values: [A, BC, DEF], sqlType: char(3) }', 'char(3)', ['A', 'BC', 'DEF']),
    opens: declared('{ type: text, sqlType: time }', 'time', ['08:00:00', '09:30:00', '23:59:59']),
    batch: declared('{ type: text, sqlType: uuid }', 'uuid', UUIDS),
    taken: column('timestamp', '{ type: timestamp, timeZone: UTC }', 'timestamptz', TIMES),
  },
  'ads.viewer': { plan: labels('free', 'paid'), joined: DAY, city: TEXT, member: BOOLEAN },
  'ads.ad': { n: NUMBER, campaign: labels('app', 'spring', 'été'), day: DAY, shown: TIME, cost: INTEGER, code: TEXT },
};
const ONE_PER_SUBJECT = new Set(['shop.person', 'ads.viewer']);

const ITEM: Columns = { item: LINK, shelf: labels('app', 'top', 'low'), cost: INTEGER, name: TEXT, parent: LINK };
const TAG: Columns = { item: LINK, tag: labels('new', 'sale', 'west') };

const PEOPLE = 12;
const MAX_ROWS = 3;

interface Subject {
  readonly vault: string;
  readonly subject: string;
  readonly email: string;
}

const valuesOf = ({ pick, chance }: Random, columns: Columns): Row =>
  Object.fromEntries(Object.entries(columns).map(([name, { values }]) => [name, chance(0.15) ? null : pick(values)]));

const rowsOf = (random: Random, name: string, who: Subject, before: number): Row[] => {
  const columns = PEOPLE_TABLES[name]!;
  const count = ONE_PER_SUBJECT.has(name) ? 1 : random.int(1, MAX_ROWS);
  const rows = Array.from({ length: count }, (_, i): Row => {
    const values = valuesOf(random, columns);
    const visit = name === 'shop.visit' ? KEY.values[i] : values['visit'];
    return { ...values, ...who, n: String(before + i + 1), visit: visit ? `${who.subject}${visit}` : null };
  });
  return name === 'shop.event' && count === 2 ? [...rows, rows[0]!] : rows;
};

const withoutPeople = (name: string, columns: Columns, declarations: string[], rows: Row[]): Table => ({
  name,
  columns,
  subject: undefined,
  isOnePerSubject: false,
  declarations: ['rows: without-people', ...declarations],
  rows,
});

/** The last item is missing, so some links lead nowhere. */
const itemTables = (random: Random): Table[] => {
  const ids = LINK.values.slice(0, -1);
  const items = ids.map((item) => ({ ...valuesOf(random, ITEM), item }));
  const tags = ids.flatMap((item, i) => TAG['tag']!.values.slice(i % 2, i).map((tag) => ({ item, tag })));
  return [
    withoutPeople('shop.item', ITEM, ['key: item', 'links: { parent: shop.item }'], items),
    withoutPeople('shop.tag', TAG, ['key: [item, tag]', 'links: { item: { table: shop.item, maxMatches: 3 } }'], tags),
  ];
};

export const PUBLISHER = 'media/main';

export const worldOf = (seed: number): World => {
  const random = seededRandom(seed);
  const { pick, chance } = random;
  const shops = chance(0.3) ? ['north/main', 'south/main'] : ['north/main'];
  const hasTwins = chance(0.25);
  const hasKeys = chance(0.6);
  const empty = pick(['shop.event', 'shop.lab', 'shop.line', 'ads.ad', ...Array.from({ length: 8 }, () => '')]);
  const subjectsOf = (vaults: readonly string[]): Subject[] =>
    Array.from({ length: PEOPLE }, (_, i) => ({
      vault: pick(vaults),
      subject: `s${10 + i}`,
      email: `p${hasTwins && i > PEOPLE - 4 ? i - 4 : i}@example.org`,
    }));
  const subjects = { shop: subjectsOf(shops), ads: subjectsOf([PUBLISHER]) };
  const names = Object.keys(PEOPLE_TABLES);
  const tables = names.map((name): Table => {
    const family = name.startsWith('shop') ? 'shop' : 'ads';
    const rows: Row[] = [];
    for (const who of name === empty ? [] : subjects[family].filter(() => chance(0.75)))
      rows.push(...rowsOf(random, name, who, rows.filter(({ email }) => email === who.email).length));
    const isOnePerSubject = ONE_PER_SUBJECT.has(name);
    const subject = hasKeys && chance(0.5) ? `${name.split('.')[1]}_of` : 'subject';
    const own = names.filter((other) => other !== name && other.startsWith(family));
    const declarations = [
      subject !== 'subject' && `subject: ${subject}`,
      isOnePerSubject ? 'rows: one-per-subject' : chance(0.7) && `maxRows: ${MAX_ROWS}`,
      isOnePerSubject && `joins: [${own.join(', ')}]`,
      !hasTwins && 'unshared: [email]',
      name === 'shop.event' && 'fields: { store: { type: text, directlyQueryable: true } }',
      hasKeys && name === 'shop.visit' && 'key: visit',
      name === 'shop.line' && `links: { item: shop.item${hasKeys ? ', visit: shop.visit' : ''} }`,
    ];
    const columns = PEOPLE_TABLES[name]!;
    return { name, columns, subject, isOnePerSubject, declarations: declarations.filter((one) => one !== false), rows };
  });
  return { tables: [...tables, ...itemTables(random)], vaults: [...shops, PUBLISHER], hasTwins };
};
