/** Tells those who vote what a table's file changes (rule G5). The lines enter the log. */
import { isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { isServed, type Catalogue } from '../catalogue.ts';
import { identifierName, identifiersOf } from '../identifiers.ts';
import { connectedTables } from '../joined-tables.ts';
import { homesOf } from '../lookup.ts';
import { changesOfColumn, publishesRange, publishesValues } from './column-difference.ts';

/**
 * Describes a table's settings. Each statement continues a sentence that begins with the table's
 * name.
 */
const statementsOn = (catalogue: Catalogue, table: string, saysInherited: boolean): readonly string[] => {
  const domain = catalogue.domains.find(({ name }) => name === table);
  if (!domain) return [];
  const served = catalogue.canonicalAttributes.filter(isServed);
  const ownFields = new Set(served.filter((field) => homesOf(field).includes(table)).map(({ name }) => name));
  return [
    ...(domain.rows === 'one-per-subject' ? ['has one row for each subject'] : []),
    ...(domain.rows === 'without-people' ? ['has no people, so a Vault that offers it discloses its columns'] : []),
    ...(domain.maxRows ? [`counts at most ${domain.maxRows} rows of each subject`] : []),
    ...(domain.subject ? [`names its person in ${domain.subject}`] : []),
    ...(domain.key ? [`has the key ${domain.key.join(', ')}`] : []),
    ...catalogue.queryAttributes
      .filter((column) => column.domain === table && column.nullable === false && isServed(column))
      .map(({ name }) => `refuses rows in which ${name} is NULL`),
    ...(domain.links ?? []).map(
      (link) => `${link.owner ? 'finds its person in' : 'links to'} ${link.table} by ${link.columns.join(', ')}`,
    ),
    ...(domain.links ?? []).flatMap(({ columns, maxMatches }) =>
      maxMatches ? `has at most ${maxMatches} rows for each ${columns.join(', ')}, and can be joined on that` : [],
    ),
    ...(domain.joins ?? []).map((other) => `joins ${other}`),
    ...identifiersOf(catalogue, table).map(
      ({ column, kind }) =>
        `${saysInherited && !ownFields.has(column) ? 'inherits' : 'has'} the identifier ${column} (${kind})`,
    ),
    ...served.flatMap(({ name, joins = [] }) =>
      joins
        .filter(({ domains }) => domains.includes(table))
        .map(
          ({ domains }) => `matches people with ${domains.find((other) => other !== table)} by ${identifierName(name)}`,
        ),
    ),
    ...served.flatMap(({ name, domain: home, directlyQueryable }) =>
      home === table && directlyQueryable ? [`lets tasks name the field ${name} directly`] : [],
    ),
  ];
};

const attributeLines = (before: Catalogue, after: Catalogue, table: string): string[] => {
  const columnsIn = ({ queryAttributes }: Catalogue) =>
    new Map(queryAttributes.filter((one) => one.domain === table && isServed(one)).map((one) => [one.name, one]));
  const old = columnsIn(before);
  const now = columnsIn(after);
  const columns = [...now.values()];
  const kept = columns.filter(({ name }) => old.has(name));
  const stored = new Map(before.canonicalAttributes.map((field) => [field.name, field]));
  const read = new Set(columns.map(({ derivation }) => derivation.from));
  const fields = after.canonicalAttributes.filter(({ domain, tables }) => domain === table && !tables);
  const listing = <T extends { name: string }>(sentence: string, objects: T[], holds: (one: T) => boolean) => {
    const names = objects.filter(holds).map(({ name }) => name);
    return names.length > 0 ? [`${table} ${sentence}: ${names.join(', ')}`] : [];
  };
  return [
    ...listing('gains columns', columns, ({ name }) => !old.has(name)),
    ...listing('changes columns', kept, (column) => !isCanonicallyEqual(column, old.get(column.name))),
    ...kept.flatMap((column) =>
      changesOfColumn(column, old.get(column.name) ?? column).map(
        (statement) => `${table}.${column.name} ${statement}`,
      ),
    ),
    ...listing('makes public the listed values of', columns, (column) => publishesValues(column, old.get(column.name))),
    ...listing('makes public the ranges of', columns, (column) => publishesRange(column, old.get(column.name))),
    ...listing('loses columns', [...old.values()], ({ name }) => !now.has(name)),
    ...listing(
      'stores these columns anew, so they are NULL until each Vault imports its records again',
      kept,
      ({ derivation }) => !stored.has(derivation.from),
    ),
    ...listing('gains fields that no column reads', fields, ({ name }) => !stored.has(name) && !read.has(name)),
  ];
};

export const tableDifference = (
  before: Catalogue,
  after: Catalogue,
  table: string,
  saysInherited: boolean,
): string[] => {
  const old = before.domains.find(({ name }) => name === table);
  const { parent, overlapBound } = after.domains.find(({ name }) => name === table)!;
  const statedBefore = new Set(statementsOn(before, table, saysInherited));
  const statedAfter = new Set(statementsOn(after, table, saysInherited));
  const lines = [
    ...(old ? [] : [`adds the table ${table}${parent ? ` below ${parent}` : ''}`]),
    ...(old?.overlapBound === overlapBound ? [] : [`${table} has places for ${overlapBound} Vaults`]),
    ...[...statedAfter].filter((statement) => !statedBefore.has(statement)).map((statement) => `${table} ${statement}`),
    ...[...statedBefore]
      .filter((statement) => !statedAfter.has(statement))
      .map((statement) => `${table} no longer ${statement}`),
    ...attributeLines(before, after, table),
  ];
  return lines.length > 0 ? lines : [`${table} stays as it is, but for descriptions`];
};

/** A status cuts a line after 1,000 characters, and a table's name has up to 100. */
const TABLES_IN_A_LINE = 8;

/**
 * Describes the sets of tables that a change connects or separates. One `joins` can connect tables
 * that it does not name, so voters read each whole set.
 */
export const connectionDifference = (before: Catalogue, after: Catalogue): string[] => {
  const lines = (sentence: string, of: Catalogue, unless: Catalogue): string[] => {
    const others = connectedTables(unless);
    return connectedTables(of)
      .filter((set) => set.length > 1 && !others.some((other) => set.every((table) => other.includes(table))))
      .flatMap((set) =>
        Array.from({ length: Math.ceil(set.length / TABLES_IN_A_LINE) }, (_, i) => {
          const tables = set.slice(i * TABLES_IN_A_LINE, (i + 1) * TABLES_IN_A_LINE);
          return `${i === 0 ? sentence : 'and with them'}: ${tables.join(', ')}`;
        }),
      );
  };
  return [
    ...lines('lets one statement read any of these together', after, before),
    ...lines('no longer lets one statement read all of these together', before, after),
  ];
};
