/** The semantic catalogue: domains, attributes, and the changes that masters vote on. */
export { attributeLabelOf, type AttributeLabel } from './attribute-labels.ts';
export { CatalogueChange, tryChanges } from './catalogue-change.ts';
export { catalogueFaults, type CatalogueFault } from './catalogue-problem.ts';
export {
  attributeStates,
  attributeTypes,
  CanonicalAttribute,
  Catalogue,
  DerivationRule,
  Domain,
  fullName,
  groupNames,
  IdentifierForm,
  identifierKinds,
  isServed,
  lineageOf,
  MAX_DOMAINS,
  columnPeriods,
  MAX_COMMON_VALUES,
  MAX_LISTED_VALUES,
  MAX_MATCHES,
  MAX_ROW_LIMIT,
  QueryAttribute,
  semanticVersion,
  type Link,
} from './catalogue.ts';
export { Heaviest, HEAVIEST, heldAtMost } from './heaviest.ts';
export { identifierName, identifiersOf, unapprovedJoin, type Identifier } from './identifiers.ts';
export { onlyTightens } from './tightening.ts';
export { connectedTables, unapprovedSides, unapprovedTables } from './joined-tables.ts';
export {
  domainNamed,
  isWithoutPeople,
  namesItsPerson,
  ownerChainOf,
  ownerLinkOf,
  storedFields,
  storedTables,
  SUBJECT,
  type StoredLink,
  type StoredTable,
} from './links.ts';
export { recordAttributesOf } from './lookup.ts';
export { scaledNumber } from './numbers.ts';
export { OwnAttribute } from './own-attribute-spec.ts';
export {
  deriveOwnAttribute,
  localColumn,
  ownIn,
  ownName,
  ownOfManifest,
  parseOwnName,
  stateIn,
  type CatalogueWithOwn,
  type OwnAttributesOf,
} from './own-attributes.ts';
export { hashGroup, semanticHashKey } from './semantic-hash.ts';
export {
  ColumnDefinition,
  FieldDefinition,
  IdentifierDefinition,
  MAX_TABLE_COLUMNS,
  MAX_TABLE_FIELDS,
  MAX_TABLE_IDENTIFIERS,
  ROOT_DOMAIN,
  TableDefinition,
} from './tables/definition.ts';
export { mayBeMoney, namesCurrency } from './tables/money-names.ts';
export { connectionDifference, tableDifference } from './tables/difference.ts';
export { DECLARED_KEYS, DeclaredType, isNumberType } from './declared-type.ts';
