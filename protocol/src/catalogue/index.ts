/** The semantic catalogue: domains, attributes, and the changes that masters vote on. */
export * from './attribute-labels.ts';
export { CatalogueChange, tryChanges } from './catalogue-change.ts';
export { catalogueFaults, type CatalogueFault } from './catalogue-problem.ts';
export * from './catalogue.ts';
export { identifierName, identifiersOf, unapprovedJoin, type Identifier } from './identifiers.ts';
export * from './joined-tables.ts';
export * from './links.ts';
export { recordAttributesOf } from './lookup.ts';
export { scaledNumber } from './numbers.ts';
export * from './own-attribute-spec.ts';
export * from './own-attributes.ts';
export * from './semantic-hash.ts';
export * from './tables/definition.ts';
