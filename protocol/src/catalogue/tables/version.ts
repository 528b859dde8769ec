/** Finds what a release can't read, and so no genesis or block of its version may hold (X4). */
import {
  isTableRule,
  type CanonicalAttribute,
  type Catalogue,
  type Domain,
  type QueryAttribute,
} from '../catalogue.ts';
import type { CatalogueChange } from '../catalogue-change.ts';
import { DECLARED_KEYS, type DeclaredType } from '../declared-type.ts';

const isNewDomain = ({ rows, joins }: Domain): boolean => (rows ?? joins) !== undefined;
const isNewCanonical = ({ type, places, field, tables, formerTables }: CanonicalAttribute): boolean =>
  ['decimal', 'boolean', 'timestamp'].includes(type) || (places ?? field ?? tables ?? formerTables) !== undefined;
const isNewQuery = ({ qualified, derivation }: QueryAttribute): boolean => qualified ?? isTableRule(derivation);

export const needsTables = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): boolean =>
  domains.some(isNewDomain) || canonicalAttributes.some(isNewCanonical) || queryAttributes.some(isNewQuery);

export const changeNeedsTables = (change: CatalogueChange): boolean => {
  if (change.kind === 'addDomain') return isNewDomain(change.domain);
  if (change.kind === 'addQuery') return isNewQuery(change.attribute);
  return 'attribute' in change ? isNewCanonical(change.attribute) : change.kind === 'setTable';
};

const isLinked = ({ rows, subject, key, links }: Pick<Domain, 'rows' | 'subject' | 'key' | 'links'>): boolean =>
  rows === 'without-people' || (subject ?? key ?? links) !== undefined;
type Named = Partial<Pick<CanonicalAttribute, 'name' | 'field' | 'successor'> & Pick<QueryAttribute, 'derivation'>>;
const hasNonAsciiName = ({ name, field, successor, derivation }: Named): boolean =>
  /[^ -~]/.test([name, field, successor, derivation?.from].join());

export const needsLinks = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): boolean =>
  domains.some(isLinked) || [...canonicalAttributes, ...queryAttributes].some(hasNonAsciiName);

export const changeNeedsLinks = (change: CatalogueChange): boolean => {
  if (change.kind === 'addDomain') return isLinked(change.domain);
  if (change.kind !== 'setTable') return 'attribute' in change && hasNonAsciiName(change.attribute);
  const { columns, fields = [], identifiers = [] } = change.table;
  return isLinked(change.table) || [...columns, ...fields, ...identifiers].some(hasNonAsciiName);
};

export const needsNotNull = (columns: readonly Pick<QueryAttribute, 'nullable'>[]): boolean =>
  columns.some(({ nullable }) => nullable === false);

export const changeNeedsNotNull = (change: CatalogueChange): boolean =>
  change.kind === 'setTable' && needsNotNull(change.table.columns);

export const hasDeclaredType = (column: DeclaredType & Pick<QueryAttribute, 'derivation'>): boolean =>
  DECLARED_KEYS.some((key) => key in column) ||
  (column.derivation.kind === 'values' && column.derivation.values.includes(''));

export const changeNeedsDeclaredTypes = (change: CatalogueChange): boolean =>
  change.kind === 'addQuery'
    ? hasDeclaredType(change.attribute)
    : change.kind === 'setTable' && change.table.columns.some(hasDeclaredType);

export const changeNeedsRowLimits = (change: CatalogueChange): boolean =>
  change.kind === 'addDomain' ? 'maxRows' in change.domain : change.kind === 'setTable' && 'maxRows' in change.table;

export const isBridge = ({ links = [] }: Pick<Domain, 'links'>): boolean => links.some(({ maxMatches }) => maxMatches);

export const changeNeedsBridges = (change: CatalogueChange): boolean =>
  change.kind === 'addDomain' ? isBridge(change.domain) : change.kind === 'setTable' && isBridge(change.table);

export const hasHints = (column: Pick<QueryAttribute, 'common' | 'long' | 'period' | 'key'>): boolean =>
  (column.common ?? column.long ?? column.period ?? column.key) !== undefined;

export const changeNeedsHints = (change: CatalogueChange): boolean =>
  change.kind === 'addQuery'
    ? hasHints(change.attribute)
    : change.kind === 'setTable' && change.table.columns.some(hasHints);
