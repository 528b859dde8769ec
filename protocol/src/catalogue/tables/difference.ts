/** Tells those who vote what a table's file changes (rule G5). The lines enter the log. */
import { isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { isServed, type Catalogue, type Domain, type QueryAttribute } from '../catalogue.ts';
import { identifierName, identifiersOf } from '../identifiers.ts';
import { connectedTables } from '../joined-tables.ts';
import { homesOf } from '../lookup.ts';
import { changesOfColumn, publishesRange, publishesValues } from './column-difference.ts';

const servedColumns = ({ queryAttributes }: Catalogue, table: string): QueryAttribute[] =>
  queryAttributes.filter((column) => column.domain === table && isServed(column));

function* rowStatements(catalogue: Catalogue, domain: Domain): Generator<string> {
  if (domain.rows === 'one-per-subject') yield 'has one row for each subject';
  if (domain.rows === 'without-people') yield 'has no people, so a Vault that offers it discloses its columns';
  if (domain.maxRows) yield `counts at most ${domain.maxRows} rows of each subject`;
  if (domain.heaviest) yield `has at most ${domain.heaviest}% of its rows with its heaviest 1% of people`;
  if (domain.subject) yield `names its person in ${domain.subject}`;
  for (const name of domain.unshared ?? []) yield `has no two subjects with the same ${name}`;
  if (domain.key) yield `has the key ${domain.key.join(', ')}`;
  for (const { name, nullable } of servedColumns(catalogue, domain.name))
    if (nullable === false) yield `refuses rows in which ${name} is NULL`;
}

function* linkStatements({ links = [], joins = [] }: Domain): Generator<string> {
  for (const { owner, table, columns } of links) {
    const verb = owner ? 'finds its person in' : 'links to';
    yield `${verb} ${table} by ${columns.join(', ')}`;
  }
  for (const { columns, maxMatches } of links)
    if (maxMatches) yield `has at most ${maxMatches} rows for each ${columns.join(', ')}, and can be joined on that`;
  for (const other of joins) yield `joins ${other}`;
}

function* fieldStatements(catalogue: Catalogue, table: string): Generator<string> {
  const fields = catalogue.canonicalAttributes.filter(isServed);
  const ownFields = new Set(fields.filter((field) => homesOf(field).includes(table)).map(({ name }) => name));
  for (const { column, kind } of identifiersOf(catalogue, table)) {
    const verb = ownFields.has(column) ? 'has' : 'inherits';
    yield `${verb} the identifier ${column} (${kind})`;
  }
  for (const { name, joins = [] } of fields)
    for (const { domains } of joins) {
      if (!domains.includes(table)) continue;
      const partner = domains.find((other) => other !== table);
      yield `matches people with ${partner} by ${identifierName(name)}`;
    }
  for (const { name, domain, directlyQueryable } of fields)
    if (domain === table && directlyQueryable) yield `lets tasks name the field ${name} directly`;
}

/**
 * Describes a table's settings. Each statement continues a sentence that begins with the table's
 * name.
 */
const statementsOn = (catalogue: Catalogue, table: string): readonly string[] => {
  const domain = catalogue.domains.find(({ name }) => name === table);
  if (!domain) return [];
  return [...rowStatements(catalogue, domain), ...linkStatements(domain), ...fieldStatements(catalogue, table)];
};

/** Returns the line "heading: a, b", or no line for an empty list. */
const listing = (heading: string, objects: readonly { readonly name: string }[]): string[] => {
  const names = objects.map(({ name }) => name);
  return names.length > 0 ? [`${heading}: ${names.join(', ')}`] : [];
};

const columnsByName = (catalogue: Catalogue, table: string): ReadonlyMap<string, QueryAttribute> =>
  new Map(servedColumns(catalogue, table).map((column) => [column.name, column]));

function* columnLines(before: Catalogue, after: Catalogue, table: string): Generator<string> {
  const oldColumns = columnsByName(before, table);
  const newColumns = columnsByName(after, table);
  const columns = [...newColumns.values()];

  const gained = columns.filter(({ name }) => !oldColumns.has(name));
  yield* listing(`${table} gains columns`, gained);

  const kept = columns.filter(({ name }) => oldColumns.has(name));
  const changed = kept.filter((column) => !isCanonicallyEqual(column, oldColumns.get(column.name)));
  yield* listing(`${table} changes columns`, changed);
  for (const column of kept)
    for (const change of changesOfColumn(column, oldColumns.get(column.name)!))
      yield `${table}.${column.name} ${change}`;

  const withNewValues = columns.filter((column) => publishesValues(column, oldColumns.get(column.name)));
  yield* listing(`${table} makes public the listed values of`, withNewValues);
  const withNewRange = columns.filter((column) => publishesRange(column, oldColumns.get(column.name)));
  yield* listing(`${table} makes public the ranges of`, withNewRange);

  const lost = [...oldColumns.values()].filter(({ name }) => !newColumns.has(name));
  yield* listing(`${table} loses columns`, lost);
}

/** Describes the new fields, in which no stored record has a value. */
function* newFieldLines(before: Catalogue, after: Catalogue, table: string): Generator<string> {
  const oldFields = new Set(before.canonicalAttributes.map(({ name }) => name));
  const oldColumns = columnsByName(before, table);
  const columns = [...columnsByName(after, table).values()];

  const moved = columns.filter(({ name, derivation }) => oldColumns.has(name) && !oldFields.has(derivation.from));
  yield* listing(
    `${table} stores these columns anew, so they are NULL until each Vault imports its records again`,
    moved,
  );

  const readFields = new Set(columns.map(({ derivation }) => derivation.from));
  const ownFields = after.canonicalAttributes.filter(({ domain, tables }) => domain === table && !tables);
  const unread = ownFields.filter(({ name }) => !oldFields.has(name) && !readFields.has(name));
  yield* listing(`${table} gains fields that no column reads`, unread);
}

/** Describes the changes to one table. */
export const tableDifference = (before: Catalogue, after: Catalogue, table: string): string[] => {
  const old = before.domains.find(({ name }) => name === table);
  const { parent, overlapBound } = after.domains.find(({ name }) => name === table)!;
  const lines: string[] = [];
  if (!old) lines.push(parent ? `adds the table ${table} below ${parent}` : `adds the table ${table}`);
  if (old?.overlapBound !== overlapBound) lines.push(`${table} has places for ${overlapBound} Vaults`);

  const statedBefore = new Set(statementsOn(before, table));
  const statedAfter = new Set(statementsOn(after, table));
  for (const statement of statedAfter) if (!statedBefore.has(statement)) lines.push(`${table} ${statement}`);
  for (const statement of statedBefore) if (!statedAfter.has(statement)) lines.push(`${table} no longer ${statement}`);

  lines.push(...columnLines(before, after, table), ...newFieldLines(before, after, table));
  return lines.length > 0 ? lines : [`${table} stays as it is, but for descriptions`];
};

/** A status cuts a line after 1,000 characters, and a table's name has up to 100. */
const TABLES_IN_A_LINE = 8;

type TableSets = readonly (readonly string[])[];

/** Returns those sets of two or more tables that none of `others` contains. */
const setsNotWithin = (sets: TableSets, others: TableSets): TableSets =>
  sets.filter((set) => set.length > 1 && !others.some((other) => set.every((table) => other.includes(table))));

function* tableSetLines(heading: string, sets: TableSets): Generator<string> {
  for (const set of sets)
    for (let start = 0; start < set.length; start += TABLES_IN_A_LINE) {
      const opening = start === 0 ? heading : 'and with them';
      yield `${opening}: ${set.slice(start, start + TABLES_IN_A_LINE).join(', ')}`;
    }
}

/**
 * Describes the sets of tables that a change connects or separates. One `joins` can connect tables
 * that it does not name, so voters read each whole set.
 */
export const connectionDifference = (before: Catalogue, after: Catalogue): string[] => {
  const oldSets = connectedTables(before);
  const newSets = connectedTables(after);
  return [
    ...tableSetLines('lets one statement read any of these together', setsNotWithin(newSets, oldSets)),
    ...tableSetLines('no longer lets one statement read all of these together', setsNotWithin(oldSets, newSets)),
  ];
};
