/** Measures, for each link (foreign key) and Vault, how many rows find a row at the other end. */
import { storedTables, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, quoteIdentifier, quoteLiteral, type Note } from '@scs/protocol/core';
import { formatNumber } from '@scs/client/sql';
import { matchRateText } from '@scs/ingest';
import { type Sql } from '@scs/ingest/staging';
import type { Mentions } from '../names/mentions.ts';
import type { StoredTable } from '../records.ts';
import { VAULT, type Candidate } from './candidates.ts';
import { kindOfTable } from '../names/link-kinds.ts';
import { LIKENESS, ROW_NUMBER } from '../names/link-names.ts';
import type { FoundTable } from './schema.ts';

interface LinkEnd {
  readonly table: string;
  /** An SQL relation with VAULT and the fields. */
  readonly rows: string;
  /** The link's columns as the user knows them. */
  readonly columns: readonly string[];
  /** The names of those columns in `rows`. */
  readonly fields: readonly string[];
}
interface RatedLink {
  readonly from: LinkEnd;
  readonly to: LinkEnd;
  /**
   * Set if neither end need have all values, as with the patient ids of visits and of labs. Such a
   * link gets a warning only if no row matches.
   */
  readonly isLoose?: boolean;
  /** The search for links has found a match for every row. */
  readonly isComplete?: boolean;
}
export interface MatchRates {
  /** Each reads as "labs.visit_id to visits 100%". */
  readonly rates: readonly string[];
  readonly notes: readonly Note[];
}

interface MatchCount {
  readonly vault: string;
  /** The number of rows that have a value for the link. */
  readonly filled: number;
  /** The number of those that find a row at its other end. */
  readonly matched: number;
}

/** A complete link is not counted again. This count gives it the rate 100%. */
const ALL_MATCHED: MatchCount = { vault: '', filled: 1, matched: 1 };

/**
 * Counts the matches in each Vault that has rows at both ends. In the SQL, `r` has the referring
 * rows and `p` the target's distinct keys.
 */
const countsOf = async (sql: Sql, { from, to }: RatedLink): Promise<MatchCount[]> => {
  const sourceFields = from.fields.map((field) => `r.${quoteIdentifier(field)}`);
  const keys = to.fields.map(quoteIdentifier);
  const equalsKey = sourceFields.map((field, i) => `${field} = p.${keys[i]}`).join(' AND ');
  const isFilled = sourceFields.map((field) => `${field} IS NOT NULL`).join(' AND ');
  const rows = await sql.rows(
    `SELECT r.${VAULT} AS vault, count(*) AS filled, count(p.${VAULT}) AS matched
     FROM ${from.rows} r LEFT JOIN (SELECT DISTINCT ${VAULT}, ${keys.join()} FROM ${to.rows}) p
       ON p.${VAULT} = r.${VAULT} AND ${equalsKey}
     WHERE ${isFilled} AND r.${VAULT} IN (SELECT ${VAULT} FROM ${to.rows})
     GROUP BY 1 ORDER BY 1`,
  );
  return rows.map((row) => ({
    vault: String(row['vault']),
    filled: Number(row['filled']),
    matched: Number(row['matched']),
  }));
};

const nameOf = ({ table, columns }: LinkEnd): string =>
  columns.length > 1 ? `${table}.(${columns.join(', ')})` : `${table}.${columns[0]}`;

const rateText = ({ from, to }: RatedLink, counts: readonly MatchCount[]): string => {
  const matched = counts.reduce((sum, count) => sum + count.matched, 0);
  const filled = counts.reduce((sum, count) => sum + count.filled, 0);
  return `${nameOf(from)} to ${to.table} ${matchRateText(matched, filled)}`;
};

const countText = ({ vault, filled, matched }: MatchCount): string =>
  `${formatNumber(matched)} of ${formatNumber(filled)} rows (${matchRateText(matched, filled)}) in ${vault}`;

const lowRateNote = ({ from, to }: RatedLink, counts: readonly MatchCount[]): Note =>
  noteOf(
    'low-match-rate',
    `${nameOf(from)} matches ${nameOf(to)} in ${counts.map(countText).join(', and ')}. A join finds nothing for the others. If the keys are spelled differently, repair one by mapping.computed.`,
  );

const ratesOf = async (sql: Sql, links: readonly RatedLink[]): Promise<MatchRates> => {
  const rates: string[] = [];
  const notes: Note[] = [];
  for (const link of links) {
    const counts = link.isComplete ? [ALL_MATCHED] : await countsOf(sql, link);
    if (!link.isLoose && counts.length > 0) rates.push(rateText(link, counts));
    const suspect = counts.filter(({ filled, matched }) => (link.isLoose ? matched === 0 : matched < filled));
    if (suspect.length > 0) notes.push(lowRateNote(link, suspect));
  }
  return { rates, notes };
};

/**
 * Finds the only table with one row for each person. A table of less than half the people, such as
 * a survey, is not meant to hold everybody.
 */
const homeByRows = async (sql: Sql, ends: readonly LinkEnd[]): Promise<LinkEnd | undefined> => {
  if (ends.length < 2) return undefined;
  const counted: { end: LinkEnd; people: bigint; rows: bigint }[] = [];
  for (const end of ends) {
    const people = await sql.countRows(
      `(SELECT DISTINCT ${VAULT}, ${quoteIdentifier(end.fields[0]!)} FROM ${end.rows})`,
    );
    counted.push({ end, people, rows: await sql.countRows(end.rows) });
  }
  const [home, second] = counted.filter(({ people, rows }) => people === rows);
  return home && !second && counted.every(({ people }) => people <= 2n * home.people) ? home.end : undefined;
};

/**
 * Links the tables by their person's column. If exactly one table is named after people, as
 * `patients` is, or has one row for each, it is the home table and should hold every person.
 * Otherwise each table should at least share somebody with the first table.
 */
const personLinks = async (
  sql: Sql,
  ends: readonly LinkEnd[],
  isUsed: (table: string) => boolean,
): Promise<RatedLink[]> => {
  const isHome = ({ table }: LinkEnd): boolean =>
    kindOfTable({ name: table.split('.').at(-1)!, columns: [] }) !== undefined;
  const [named, second] = ends.filter(isHome);
  const used = ends.filter(({ table }) => isUsed(table));
  const home = named && !second ? named : await homeByRows(sql, used);
  if (home) return used.filter((from) => from !== home).map((from) => ({ from, to: home }));
  return used.slice(1).map((from) => ({ from, to: used[0]!, isLoose: true }));
};

const endOf = ({ name, rows }: FoundTable, columns: readonly Candidate[]): LinkEnd => {
  const names = columns.map((column) => column.name);
  return { table: name, rows, columns: names, fields: names };
};

/** The columns of a table of people that seem to refer to something, but are part of no link. */
const unlinkedReferences = (table: FoundTable): Candidate[] => {
  if (!table.owned) return [];
  const linked = [...table.links, ...table.unmatched].flatMap(({ columns }) => columns);
  return table.columns
    .filter((column) => column.isKeyLike && column.stem !== '' && !ROW_NUMBER.test(column.name))
    .filter((column) => column !== table.subject && !linked.includes(column));
};

/**
 * Links key columns of the same name. A statement may join two tables by a key whose own table is
 * missing.
 */
const namesakeLinks = (tables: readonly FoundTable[], mentions: Mentions): RatedLink[] => {
  const ends = tables.flatMap((table) => unlinkedReferences(table).map((column) => endOf(table, [column])));
  const links: RatedLink[] = [];
  for (const [name, namesakes] of Map.groupBy(ends, ({ columns }) => columns.join())) {
    if (namesakes.length < 2 || !mentions.names(name)) continue;
    for (const from of namesakes.slice(1)) links.push({ from, to: namesakes[0]!, isLoose: true });
  }
  return links;
};

/** A table's links, and those without any match that the user may have expected to work. */
const inferredLinks = (table: FoundTable, mentions: Mentions): RatedLink[] => {
  const failed = table.unmatched.filter(
    ({ columns, likeness }) =>
      (!mentions.isSelective && likeness >= LIKENESS.thing) || columns.every(({ name }) => mentions.names(name)),
  );
  return [...table.links, ...failed].map(({ columns, target, matched }) => ({
    from: endOf(table, columns),
    to: endOf(target, target.key),
    isComplete: matched > 0 && columns.some(({ filled }) => filled === matched),
  }));
};

/** The rates of the inferred links between the `used` tables, and of those that failed. */
export const inferredMatchRates = async (
  sql: Sql,
  found: readonly FoundTable[],
  used: readonly FoundTable[],
  mentions: Mentions,
): Promise<MatchRates> => {
  const links = used.flatMap((table) => inferredLinks(table, mentions));
  const people = found.flatMap((table) => (table.subject ? endOf(table, [table.subject]) : []));
  const isUsed = (table: string): boolean => used.some(({ name }) => name === table);
  return ratesOf(sql, [...(await personLinks(sql, people, isUsed)), ...links, ...namesakeLinks(used, mentions)]);
};

/** An SQL relation with a table's imported rows from all Vaults, and the column VAULT. */
const storedRowsSql = (files: readonly StoredTable[]): string => {
  const selects = files.map(
    ({ vault, path }) => `SELECT *, ${quoteLiteral(vault)} AS ${VAULT} FROM read_parquet(${quoteLiteral(path)})`,
  );
  return `(${selects.join(' UNION ALL BY NAME ')})`;
};

/** The rates of a table file's links, over the imported rows. */
export const declaredMatchRates = async (
  sql: Sql,
  catalogue: Catalogue,
  stored: readonly StoredTable[],
): Promise<MatchRates> => {
  const files = Map.groupBy(stored, ({ table }) => table);
  const tables = storedTables(catalogue).filter(({ name }) => files.has(name));
  const end = (table: string, { columns, fields }: Pick<LinkEnd, 'columns' | 'fields'>): LinkEnd => ({
    table,
    columns,
    fields,
    rows: storedRowsSql(files.get(table)!),
  });
  const links: RatedLink[] = [];
  for (const table of tables) {
    const declared = table.owner ? [table.owner, ...table.links] : table.links;
    for (const link of declared) {
      const key = tables.find(({ name }) => name === link.table)?.key;
      if (key) links.push({ from: end(table.name, link), to: end(link.table, key) });
    }
  }
  const people = tables
    .filter(({ owner, withoutPeople }) => !owner && !withoutPeople)
    .map(({ name }) => end(name, { columns: ['subject'], fields: ['subject'] }));
  // Two companies' subjects are never compared, and may be stored in different types.
  const isInOneVault = ({ from, to }: RatedLink): boolean =>
    files.get(from.table)!.some(({ vault }) => files.get(to.table)!.some((other) => other.vault === vault));
  return ratesOf(sql, [...(await personLinks(sql, people, () => true)).filter(isInOneVault), ...links]);
};
