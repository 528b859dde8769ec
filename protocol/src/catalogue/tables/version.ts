/**
 * Tells which protocol features (`INTRODUCED_IN`) a catalogue or a change of it needs. A release
 * without the feature can't read it, so no genesis or block of that version may hold it (X4).
 */
import {
  isTableRule,
  type CanonicalAttribute,
  type Catalogue,
  type Domain,
  type QueryAttribute,
} from '../catalogue.ts';
import type { CatalogueChange } from '../catalogue-change.ts';
import { DECLARED_KEYS, type DeclaredType } from '../declared-type.ts';
import type { ColumnDefinition } from './definition.ts';

const isAnySet = (...settings: readonly unknown[]): boolean => settings.some((setting) => setting !== undefined);

// The feature `tables`: the settings and types that came with table files.

const domainNeedsTables = ({ rows, joins }: Domain): boolean => isAnySet(rows, joins);
const fieldNeedsTables = ({ type, places, field, tables, formerTables }: CanonicalAttribute): boolean =>
  ['decimal', 'boolean', 'timestamp'].includes(type) || isAnySet(places, field, tables, formerTables);
const columnNeedsTables = ({ qualified, derivation }: QueryAttribute): boolean => qualified ?? isTableRule(derivation);

export const needsTables = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): boolean =>
  domains.some(domainNeedsTables) ||
  canonicalAttributes.some(fieldNeedsTables) ||
  queryAttributes.some(columnNeedsTables);

export const changeNeedsTables = (change: CatalogueChange): boolean => {
  if (change.kind === 'addDomain') return domainNeedsTables(change.domain);
  if (change.kind === 'addQuery') return columnNeedsTables(change.attribute);
  if ('attribute' in change) return fieldNeedsTables(change.attribute);
  return change.kind === 'setTable';
};

// The feature `links`: keys, links, tables without people, and names in any script.

const domainNeedsLinks = ({ rows, subject, key, links }: Pick<Domain, 'rows' | 'subject' | 'key' | 'links'>): boolean =>
  rows === 'without-people' || isAnySet(subject, key, links);

const BEYOND_PRINTABLE_ASCII = /[^ -~]/;
type Named = Partial<Pick<CanonicalAttribute, 'name' | 'field' | 'successor'> & Pick<QueryAttribute, 'derivation'>>;
const hasNonAsciiName = ({ name, field, successor, derivation }: Named): boolean =>
  BEYOND_PRINTABLE_ASCII.test([name, field, successor, derivation?.from].join());

export const needsLinks = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): boolean =>
  domains.some(domainNeedsLinks) || [...canonicalAttributes, ...queryAttributes].some(hasNonAsciiName);

export const changeNeedsLinks = (change: CatalogueChange): boolean => {
  if (change.kind === 'addDomain') return domainNeedsLinks(change.domain);
  if (change.kind !== 'setTable') return 'attribute' in change && hasNonAsciiName(change.attribute);
  const { columns, fields = [], identifiers = [] } = change.table;
  return domainNeedsLinks(change.table) || [...columns, ...fields, ...identifiers].some(hasNonAsciiName);
};

// The features `notNull`, `declaredTypes`, `rowLimits`, `bridges`, `columnHints` and `unsharedIdentifiers`.

const columnsDefinedBy = (change: CatalogueChange): readonly (QueryAttribute | ColumnDefinition)[] => {
  if (change.kind === 'addQuery') return [change.attribute];
  return change.kind === 'setTable' ? change.table.columns : [];
};
const domainsDefinedBy = (change: CatalogueChange): readonly Pick<Domain, 'maxRows' | 'links' | 'unshared'>[] => {
  if (change.kind === 'addDomain') return [change.domain];
  return change.kind === 'setTable' ? [change.table] : [];
};

export const needsNotNull = (columns: readonly Pick<QueryAttribute, 'nullable'>[]): boolean =>
  columns.some(({ nullable }) => nullable === false);

export const changeNeedsNotNull = (change: CatalogueChange): boolean =>
  change.kind === 'setTable' && needsNotNull(change.table.columns);

/** Listing the empty text came with the same feature as sqlType, collation and timeZone. */
export const hasDeclaredType = (column: DeclaredType & Pick<QueryAttribute, 'derivation'>): boolean =>
  DECLARED_KEYS.some((key) => key in column) ||
  (column.derivation.kind === 'values' && column.derivation.values.includes(''));

export const changeNeedsDeclaredTypes = (change: CatalogueChange): boolean =>
  columnsDefinedBy(change).some(hasDeclaredType);

export const changeNeedsRowLimits = (change: CatalogueChange): boolean =>
  domainsDefinedBy(change).some((domain) => 'maxRows' in domain);

export const changeNeedsUnshared = (change: CatalogueChange): boolean =>
  domainsDefinedBy(change).some(({ unshared }) => unshared);

/** A bridge is a table that limits the matches of a link, so that a join can follow it back. */
export const isBridge = ({ links = [] }: Pick<Domain, 'links'>): boolean => links.some(({ maxMatches }) => maxMatches);

export const changeNeedsBridges = (change: CatalogueChange): boolean => domainsDefinedBy(change).some(isBridge);

export const hasHints = (column: Pick<QueryAttribute, 'common' | 'long' | 'period' | 'key'>): boolean =>
  isAnySet(column.common, column.long, column.period, column.key);

export const changeNeedsHints = (change: CatalogueChange): boolean => columnsDefinedBy(change).some(hasHints);
