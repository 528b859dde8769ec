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
  readonly likeness: number;
  /** The number of rows that find a row there. */
  readonly matched: number;
  /** The number of those that find another person's row. */
  strays?: number;
  maxMatches?: number;
}
export interface FoundTable extends CopiedTable {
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

export const PERSON = '"link/person"';
/** Published vocabularies repeat a code now and then. */
const MAX_REPEATED_SHARE = 0.01;
/** If a larger share of rows lead to other people, the column means that, and is no link. */
const MAX_STRAY_SHARE = 0.05;

/** Joins the link's target as `p`. `values` are a Vault's name and the link's columns. */
export const joinSql = ({ owned, rows, key }: FoundTable, values: readonly string[]): string =>
  `JOIN ${owned ?? rows} p ON ${[`p.${VAULT}`, ...namesSql(key, 'p')].map((name, i) => `${name} = ${values[i]}`).join(' AND ')}`;
const linkSql = ({ columns, target }: Pick<FoundLink, 'columns' | 'target'>): string =>
  joinSql(target, [`r.${VAULT}`, ...namesSql(columns)]);

/** The table's columns that name the same things as the parts of another table's key. */
const namesakes = (table: FoundTable, key: readonly Candidate[]): Candidate[] => [
  ...new Set(
    key.flatMap(
      (part) =>
        table.columns.find(({ stem }) => stem === part.stem && stem !== '' && !ROW_NUMBER.test(part.name)) ?? [],
    ),
  ),
];

/** The first two and the first three columns, since an export puts a composite key first. */
const compositeKeys = ({ columns }: FoundTable): Candidate[][] =>
  [2, 3].filter((count) => count <= columns.length).map((count) => columns.slice(0, count));

/** The keys that names suggest, the likeliest first. */
const likelyKeys = (table: FoundTable, tables: readonly FoundTable[]): Candidate[][] => {
  const others = tables.filter((other) => other !== table);
  const referring = others.flatMap(({ columns, subject }) => columns.filter((column) => column !== subject));
  const weight = (key: Candidate): number =>
    Math.max(0, ...referring.map((column) => likeness(column, table, key))) + (isOwnName(table, key) ? 1.5 : 0);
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
    if (repeats <= (mayRepeat ? MAX_REPEATED_SHARE * table.count : 0))
      return void Object.assign(table, { key, repeats });
  }
};

/** `isJoined` says whether the user's statement compares two columns. */
type IsJoined = (one: Candidate, other: Candidate) => boolean;

/** The links from `table` to the key of `target` that names or the statement suggest. */
const likelyLinks = (table: FoundTable, target: FoundTable, isJoined: IsJoined): Omit<FoundLink, 'matched'>[] => {
  const [key, second] = target.key;
  if (!key) return [];
  if (second) {
    const columns = namesakes(table, target.key);
    const fits = target.key.every(
      (part, i) => columns[i] && (part === target.subject) === (columns[i] === table.subject),
    );
    return fits && target !== table ? [{ columns, target, likeness: LIKENESS.thing }] : [];
  }
  return table.columns
    .filter(
      (column) =>
        column !== table.subject && column !== key && !(table.key.includes(column) && isOwnName(table, column)),
    )
    .map((column) => ({
      columns: [column],
      target,
      likeness: likeness(column, target, key) || Number(isJoined(column, key)),
    }))
    .filter((link) => link.likeness > LIKENESS.none);
};

/** The foreign keys to the target's key, and the guesses that no declaration contradicts. */
const possibleLinks: typeof likelyLinks = (table, target, isJoined) => {
  const declared = foreignKeysTo<Candidate>(table, target)
    .filter(({ to }) => target.key.length > 0 && target.key.every((part) => to.includes(part)))
    .map(({ columns, to }) => ({
      columns: target.key.map((part) => columns[to.indexOf(part)]!),
      target,
      likeness: DECLARED,
    }))
    .filter(({ columns }) => columns.every((one, i) => (one === table.subject) === (target.key[i] === target.subject)));
  const isUncontradicted = (column: Candidate, i: number): boolean =>
    declaredLikeness(column, target, target.key[i]!) !== LIKENESS.none;
  const isBackwards = target !== table && foreignKeysTo(target, table).length > 0;
  const guessed = isBackwards ? [] : likelyLinks(table, target, isJoined);
  return [...declared, ...guessed.filter(({ columns }) => columns.every(isUncontradicted))];
};

const isDeclared = (link: FoundLink): number => Number(link.likeness === DECLARED);
const isHome = ({ target }: FoundLink): number => Number(isOwnName(target, target.key[0]!));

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
  const rank = (link: FoundLink): number => Math.min(link.likeness, LIKENESS.thing) + isHome(link) / 2;
  const best = links.toSorted(
    (a, b) =>
      isDeclared(b) - isDeclared(a) ||
      Math.sign(b.matched) - Math.sign(a.matched) ||
      rank(b) - rank(a) ||
      b.matched - a.matched,
  );
  return [...Map.groupBy(best, ({ columns }) => namesSql(columns).join()).values()].map(([first]) => first!);
};

/** Gives an owner to each table that links to people, nearest first. */
const followLinks = (tables: readonly FoundTable[]): void => {
  const reached = tables
    .filter(({ owned }) => !owned)
    .flatMap((table) => {
      const [owner] = table.links
        .filter(({ target }) => target.owned)
        .toSorted((a, b) => isDeclared(b) - isDeclared(a) || b.matched - a.matched);
      return owner ? { table, owner } : [];
    });
  for (const { table, owner } of reached) {
    table.owner = owner;
    table.owned = `(SELECT r.*, p.${PERSON} FROM ${table.rows} r LEFT ${linkSql(owner)})`;
    if (table.repeats > 0) Object.assign(table, { key: [], repeats: 0 });
  }
  for (const table of tables) table.links = table.links.filter(({ target }) => target.key.length > 0);
  if (reached.length > 0) followLinks(tables);
};

/**
 * Throws ScsError if the table seems to refer to people, but by a link that fails. People's rows
 * must not become a table without people.
 */
const checkNoBrokenLink = (table: FoundTable, tables: readonly FoundTable[]): void => {
  const parent = tables.find(
    (one) =>
      one.owned &&
      foreignKeysTo<Candidate>(table, one).some(({ columns }) => columns.every(({ filled }) => filled > 0)),
  );
  if (parent)
    throw new ScsError(
      'NoSubjectColumn',
      `A foreign key leads from ${table.name} to the people of ${parent.name}, but it finds no row by the one key that ${parent.name} has here. Read a view of ${table.name} that has the person, or leave the table out by ?tables=A,B.`,
    );
  for (const column of table.columns.filter((one) => one.isKeyLike && one.filled > 0 && !isOwnName(table, one))) {
    const target = tables.find((one) => one.owned && thingOf(one) === column.stem);
    if (!target) continue;
    const start = `Column ${column.heading} of ${table.name} seems to lead to the people of ${target.name}`;
    throw target.key.length === 1
      ? new ScsError(
          'NoSubjectColumn',
          `${start}, but no value is in its ${target.key[0]!.heading}. Export both alike, or repair one by mapping.computed.`,
        )
      : new ScsError(
          'KeyNotUnique',
          `${start}, but the key is repeated or missing there, so a row could belong to two people. Correct ${target.name}, or write a table file.`,
        );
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

/** Finds the keys, then the links, then each table's way to a person. Throws ScsError. */
export const findSchema = async (
  scratch: Scratch,
  copied: readonly (CopiedTable & Pick<FoundTable, 'subject'>)[],
  isJoined: IsJoined,
): Promise<FoundTable[]> => {
  const tables = copied.map((table): FoundTable => {
    const { subject } = table;
    const owned = subject && { owned: `(SELECT *, ${namesSql([subject]).join()} AS ${PERSON} FROM ${table.rows} r)` };
    return { ...table, key: [], repeats: 0, links: [], unmatched: [], ...owned };
  });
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
    if (table.key.length === 0)
      await takeFirstUnique(scratch, table, [table.columns.slice(0, 1), ...compositeKeys(table)]);
  }
  return tables;
};
