/**
 * Finds each table's key and links, and the way to its person. Column names suggest candidates, and
 * the values confirm or reject them.
 */
import { ScsError } from '@scs/client/errors';
import type { Scratch } from '../files/scratch.ts';
import { namesSql, repeatsOf, VAULT, type Candidate, type CopiedTable } from './candidates.ts';
import { DECLARED, declaredLikeness, foreignKeysTo, keysToTry } from './declared.ts';
import { isOwnName, likeness, LIKENESS, ROW_NUMBER, thingOf } from '../names/link-names.ts';

export interface FoundLink {
  readonly columns: readonly Candidate[];
  readonly target: FoundTable;
  /**
   * How strongly the names suggest the link: a level of LIKENESS, or DECLARED for a foreign key.
   */
  readonly likeness: number;
  /** The number of rows that find a row there. */
  readonly matched: number;
  /** The number of those that find another person's row. */
  strays?: number;
  /** For a link of a bridge table, the most rows that share one value (see bridges.ts). */
  maxMatches?: number;
}
export interface FoundTable extends CopiedTable {
  /** The column that names the person, if the table has one. */
  readonly subject: Candidate | undefined;
  key: readonly Candidate[];
  /** The number of rows that repeat a key. Only a table without people may have some. */
  repeats: number;
  links: readonly FoundLink[];
  /** The links that names suggest, and that no row bears out. */
  unmatched: readonly FoundLink[];
  /** The link through which its rows find their person. */
  owner?: FoundLink;
  /** SQL for its rows with the added column PERSON. Set only if the table has people. */
  owned?: string;
}
/** A link whose matches are not counted yet. */
type PossibleLink = Omit<FoundLink, 'matched'>;

export const PERSON = '"link/person"';
/** Published vocabularies repeat a code now and then. */
const MAX_REPEATED_SHARE = 0.01;
/** A link is dropped if more than this share of its matches lead to another person's row. */
const MAX_STRAY_SHARE = 0.05;
/** A key that is named after its table gains this much, which outweighs one step of LIKENESS. */
const OWN_NAME_BONUS = 1.5;

/** Pairs each column of each link with the part of the target's key that it matches. */
export const linkedPairs = (tables: readonly FoundTable[]): Candidate[][] =>
  tables
    .flatMap(({ links }) => links)
    .flatMap(({ columns, target }) => columns.map((column, i) => [column, target.key[i]!]));

/**
 * Returns SQL that joins a link's target as `p`. `values` are SQL for a Vault's name and for the
 * link's columns. Throughout this file, `r` is the table that refers to the target.
 */
export const joinSql = ({ owned, rows, key }: FoundTable, values: readonly string[]): string => {
  const targetColumns = [`p.${VAULT}`, ...namesSql(key, 'p')];
  const conditions = targetColumns.map((name, i) => `${name} = ${values[i]}`);
  return `JOIN ${owned ?? rows} p ON ${conditions.join(' AND ')}`;
};
const linkSql = ({ columns, target }: Pick<FoundLink, 'columns' | 'target'>): string =>
  joinSql(target, [`r.${VAULT}`, ...namesSql(columns)]);

/** The table's columns that name the same things as the parts of another table's key. */
const namesakes = (table: FoundTable, key: readonly Candidate[]): Candidate[] => {
  const namedParts = key.filter(({ stem, name }) => stem !== '' && !ROW_NUMBER.test(name));
  const columns = namedParts.flatMap((part) => table.columns.find(({ stem }) => stem === part.stem) ?? []);
  return [...new Set(columns)];
};

/** The first two and the first three columns, since an export puts a composite key first. */
const compositeKeys = ({ columns }: FoundTable): Candidate[][] =>
  [2, 3].filter((count) => count <= columns.length).map((count) => columns.slice(0, count));

/** The keys that names suggest, the likeliest first. */
const likelyKeys = (table: FoundTable, tables: readonly FoundTable[]): Candidate[][] => {
  const others = tables.filter((other) => other !== table);
  const referring = others.flatMap(({ columns, subject }) => columns.filter((column) => column !== subject));
  const weight = (key: Candidate): number => {
    const bestReference = Math.max(LIKENESS.none, ...referring.map((column) => likeness(column, table, key)));
    return isOwnName(table, key) ? bestReference + OWN_NAME_BONUS : bestReference;
  };
  const single = table.columns.filter(
    (key) => key !== table.subject && weight(key) > 0 && (key.isKeyLike || !table.subject),
  );
  const composite = compositeKeys(table).filter((key) =>
    others.some((other) => namesakes(other, key).length === key.length),
  );
  return [...single.toSorted((a, b) => weight(b) - weight(a)).map((key) => [key]), ...composite];
};

/** Sets the table's key to the first of `keys` that is unique enough. */
const takeFirstUnique = async (scratch: Scratch, table: FoundTable, keys: readonly Candidate[][]): Promise<void> => {
  for (const key of keys) {
    const repeats = await repeatsOf(scratch, table, key);
    const mayRepeat = key.length === 1 && !table.subject && isOwnName(table, key[0]!);
    const maxRepeats = mayRepeat ? MAX_REPEATED_SHARE * table.count : 0;
    if (repeats > maxRepeats) continue;
    table.key = key;
    table.repeats = repeats;
    return;
  }
};

/** `isJoined` says whether the user's statement compares two columns. */
type IsJoined = (one: Candidate, other: Candidate) => boolean;

/** Whether the link pairs a person's column only with the other table's person column. */
const alignsPeople = (table: FoundTable, { columns, target }: PossibleLink): boolean =>
  columns.every((column, i) => (column === table.subject) === (target.key[i] === target.subject));

const likelyCompositeLinks = (table: FoundTable, target: FoundTable): PossibleLink[] => {
  const link = { columns: namesakes(table, target.key), target, likeness: LIKENESS.thing };
  const hasAllParts = link.columns.length === target.key.length;
  return target !== table && hasAllParts && alignsPeople(table, link) ? [link] : [];
};

/** The links from `table` to the key of `target` that names or the statement suggest. */
const likelyLinks = (table: FoundTable, target: FoundTable, isJoined: IsJoined): PossibleLink[] => {
  if (target.key.length > 1) return likelyCompositeLinks(table, target);
  const [key] = target.key;
  if (!key) return [];
  const links: PossibleLink[] = [];
  for (const column of table.columns) {
    const isOwnKey = table.key.includes(column) && isOwnName(table, column);
    if (column === table.subject || column === key || isOwnKey) continue;
    const byName = likeness(column, target, key);
    if (byName > LIKENESS.none) links.push({ columns: [column], target, likeness: byName });
    else if (isJoined(column, key)) links.push({ columns: [column], target, likeness: LIKENESS.role });
  }
  return links;
};

/** The foreign keys that cover the target's key, with their columns in that key's order. */
const declaredLinks = (table: FoundTable, target: FoundTable): PossibleLink[] =>
  foreignKeysTo<Candidate>(table, target)
    .filter(({ to }) => target.key.length > 0 && target.key.every((part) => to.includes(part)))
    .map(({ columns, to }) => ({
      columns: target.key.map((part) => columns[to.indexOf(part)]!),
      target,
      likeness: DECLARED,
    }))
    .filter((link) => alignsPeople(table, link));

/** The foreign keys to the target's key, and the guesses that no declaration contradicts. */
const possibleLinks = (table: FoundTable, target: FoundTable, isJoined: IsJoined): PossibleLink[] => {
  const declared = declaredLinks(table, target);
  const isUncontradicted = (column: Candidate, i: number): boolean =>
    declaredLikeness(column, target, target.key[i]!) !== LIKENESS.none;
  const isBackwards = target !== table && foreignKeysTo(target, table).length > 0;
  const guessed = isBackwards ? [] : likelyLinks(table, target, isJoined);
  return [...declared, ...guessed.filter(({ columns }) => columns.every(isUncontradicted))];
};

type LinkOrder = (a: FoundLink, b: FoundLink) => number;
const highestFirst =
  (score: (link: FoundLink) => number | boolean): LinkOrder =>
  (a, b) =>
    Number(score(b)) - Number(score(a));

const byDeclaration = highestFirst((link) => link.likeness === DECLARED);
const byAnyMatch = highestFirst((link) => link.matched > 0);
/** Having the key's very name counts no more than naming the same thing. */
const byLikeness = highestFirst((link) => Math.min(link.likeness, LIKENESS.thing));
/** An order_id leads to orders, rather than to another table with the key order_id. */
const byOwnName = highestFirst(({ target }) => isOwnName(target, target.key[0]!));
const byMatches = highestFirst((link) => link.matched);

/** Counts each possible link's matches, and returns the best link for each set of columns. */
const linksOf = async (
  scratch: Scratch,
  table: FoundTable,
  tables: readonly FoundTable[],
  isJoined: IsJoined,
): Promise<FoundLink[]> => {
  const links: FoundLink[] = [];
  for (const link of tables.flatMap((target) => possibleLinks(table, target, isJoined))) {
    const matched = Number(await scratch.sql.countRows(`${table.rows} r SEMI ${linkSql(link)}`));
    links.push({ ...link, matched });
  }
  const bestFirst = links.toSorted(
    (a, b) => byDeclaration(a, b) || byAnyMatch(a, b) || byLikeness(a, b) || byOwnName(a, b) || byMatches(a, b),
  );
  const byColumns = Map.groupBy(bestFirst, ({ columns }) => namesSql(columns).join());
  return [...byColumns.values()].map((rivals) => rivals[0]!);
};

/**
 * Sets `owner` and `owned` on each table whose links lead to people. Each round reaches the tables
 * that are one link further from a table that names its person.
 */
const followLinks = (tables: readonly FoundTable[]): void => {
  const reached = tables
    .filter(({ owned }) => !owned)
    .flatMap((table) => {
      const [owner] = table.links
        .filter(({ target }) => target.owned)
        .toSorted((a, b) => byDeclaration(a, b) || byMatches(a, b));
      return owner ? { table, owner } : [];
    });
  for (const { table, owner } of reached) {
    table.owner = owner;
    table.owned = `(SELECT r.*, p.${PERSON} FROM ${table.rows} r LEFT ${linkSql(owner)})`;
    // A repeated key could give a row to two people.
    if (table.repeats > 0) {
      table.key = [];
      table.repeats = 0;
    }
  }
  for (const table of tables) table.links = table.links.filter(({ target }) => target.key.length > 0);
  if (reached.length > 0) followLinks(tables);
};

/** Says why a column that is named after a table of people has not become a link to it. */
const brokenLinkError = (table: FoundTable, column: Candidate, target: FoundTable): ScsError => {
  const start = `Column ${column.heading} of ${table.name} seems to lead to the people of ${target.name}`;
  if (target.key.length === 1)
    return new ScsError(
      'NoSubjectColumn',
      `${start}, but no value is in its ${target.key[0]!.heading}. Export both alike, or repair one by mapping.computed.`,
    );
  return new ScsError(
    'KeyNotUnique',
    `${start}, but the key is repeated or missing there, so a row could belong to two people. Correct ${target.name}, or write a table file.`,
  );
};

/**
 * Throws ScsError if the table seems to refer to people, but by a link that fails. People's rows
 * must not become a table without people.
 */
const checkNoBrokenLink = (table: FoundTable, tables: readonly FoundTable[]): void => {
  const tablesOfPeople = tables.filter(({ owned }) => owned);
  const parent = tablesOfPeople.find((target) =>
    foreignKeysTo<Candidate>(table, target).some(({ columns }) => columns.every(({ filled }) => filled > 0)),
  );
  if (parent)
    throw new ScsError(
      'NoSubjectColumn',
      `A foreign key leads from ${table.name} to the people of ${parent.name}, but it finds no row by the one key that ${parent.name} has here. Read a view of ${table.name} that has the person, or leave the table out by ?tables=A,B.`,
    );
  const references = table.columns.filter(
    (column) => column.isKeyLike && column.filled > 0 && !isOwnName(table, column),
  );
  for (const column of references) {
    const target = tablesOfPeople.find((other) => thingOf(other) === column.stem);
    if (target) throw brokenLinkError(table, column, target);
  }
};

/**
 * Counts a link's `strays`, and says whether to keep it. A link between tables of people is
 * followed within one person, so strays match nothing.
 */
const staysWithPerson = async (scratch: Scratch, table: FoundTable, link: FoundLink): Promise<boolean> => {
  if (link === table.owner || !link.target.owned) return true;
  const strays = await scratch.sql.countRows(`${table.owned} r ${linkSql(link)} WHERE r.${PERSON} <> p.${PERSON}`);
  link.strays = Number(strays);
  return link.strays <= MAX_STRAY_SHARE * link.matched && link.target !== table;
};

/** Before any link is known, only a table that names its person has people. */
const unlinkedTable = (copied: CopiedTable & Pick<FoundTable, 'subject'>): FoundTable => {
  const table: FoundTable = { ...copied, key: [], repeats: 0, links: [], unmatched: [] };
  if (table.subject) table.owned = `(SELECT *, ${namesSql([table.subject]).join()} AS ${PERSON} FROM ${table.rows} r)`;
  return table;
};

/**
 * Gives each table of events the key that no name suggests, such as order_id in sales. Only with a key can a join across
 * Vaults group by that column.
 */
export const findEventKeys = async (scratch: Scratch, tables: readonly FoundTable[]): Promise<void> => {
  for (const table of tables.filter(({ owned, key }) => owned && key.length === 0)) {
    const { subject, columns, links } = table;
    const hasOneRowEach = subject !== undefined && (await repeatsOf(scratch, table, [subject])) === 0;
    if (hasOneRowEach) continue;
    const isFree = (column: Candidate): boolean =>
      column.isKeyLike && column !== subject && !links.some((link) => link.columns.includes(column));
    const keys = columns.filter(isFree).map((column) => [column]);
    await takeFirstUnique(scratch, table, keys);
  }
};

/** Finds the keys, then the links, then each table's way to a person. Throws ScsError. */
export const findSchema = async (
  scratch: Scratch,
  copied: readonly (CopiedTable & Pick<FoundTable, 'subject'>)[],
  isJoined: IsJoined,
): Promise<FoundTable[]> => {
  const tables = copied.map(unlinkedTable);
  for (const table of tables)
    await takeFirstUnique(scratch, table, keysToTry<Candidate>(table, table.subject, likelyKeys(table, tables)));
  for (const table of tables) {
    const links = await linksOf(scratch, table, tables, isJoined);
    table.links = links.filter(({ matched }) => matched > 0);
    table.unmatched = links.filter(({ matched }) => matched === 0);
  }
  followLinks(tables);
  for (const table of tables) {
    const kept = [];
    for (const link of table.links) if (await staysWithPerson(scratch, table, link)) kept.push(link);
    table.links = kept;
    if (table.owned) continue;
    checkNoBrokenLink(table, tables);
    // A table without people needs a key, even if no name suggests one.
    if (table.key.length === 0)
      await takeFirstUnique(scratch, table, [table.columns.slice(0, 1), ...compositeKeys(table)]);
  }
  return tables;
};
