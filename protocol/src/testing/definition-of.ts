/** The inverse of `setTable`: the definition that leaves a table of the catalogue as it is. */
import {
  canBeGroupable,
  isServed,
  type CanonicalAttribute,
  type Catalogue,
  type QueryAttribute,
} from '../catalogue/catalogue.ts';
import { identifierName } from '../catalogue/identifiers.ts';
import {
  DEFAULT_OVERLAP_BOUND,
  defaultParent,
  impliedField,
  isSameForm,
  rootOf,
  type ColumnDefinition,
  type FieldDefinition,
  type IdentifierDefinition,
  type TableDefinition,
} from '../catalogue/tables/definition.ts';

const columnOf = (attribute: QueryAttribute, from: string): ColumnDefinition => {
  const { name, derivation, granularity, groupable, nullable, measure, unit, description } = attribute;
  return {
    name,
    derivation: { ...derivation, from },
    ...((granularity.minimumDays ?? granularity.minimumBuckets) !== undefined && { granularity }),
    ...(!groupable && canBeGroupable(derivation) && { groupable }),
    ...(nullable === false && { nullable }),
    ...(attribute.common && { common: attribute.common }),
    ...(attribute.period && { period: attribute.period }),
    ...(attribute.key && { key: attribute.key }),
    ...(attribute.long && { long: attribute.long }),
    ...(attribute.heaviest && { heaviest: attribute.heaviest }),
    ...(measure && { measure }),
    ...(unit !== undefined && { unit }),
    ...(description !== '' && { description }),
  };
};

const fieldOf = (attribute: CanonicalAttribute, columns: readonly ColumnDefinition[]): FieldDefinition[] => {
  const { field: name = attribute.name, type, places, identifier, directlyQueryable, description } = attribute;
  const implied = impliedField(columns, name);
  if (implied && isSameForm(implied, attribute) && implied.description === description && !directlyQueryable) return [];
  return [
    {
      name,
      type,
      ...(places && { places }),
      ...(identifier && { identifier }),
      ...(directlyQueryable && { directlyQueryable }),
      ...(description !== '' && { description }),
    },
  ];
};

const identifierOf = (attribute: CanonicalAttribute, table: string): IdentifierDefinition[] => {
  const { name, identifier: form, tables = [], joins: approvals = [], description } = attribute;
  const joins = approvals.flatMap(({ domains }) => (domains[0] === table ? domains.slice(1) : []));
  const isListed = tables.includes(table);
  if (!form || (!isListed && joins.length === 0)) return [];
  return [
    {
      name: identifierName(name),
      form,
      ...(joins.length > 0 && { joins }),
      ...(isListed && description !== '' && { description }),
    },
  ];
};

/** Undefined if the catalogue has no such domain. Inherited columns are in their family's. */
export const definitionOf = (catalogue: Catalogue, table: string): TableDefinition | undefined => {
  const domain = catalogue.domains.find(({ name }) => name === table);
  if (!domain) return undefined;
  const { parent, overlapBound, description, ...rest } = domain;
  const served = catalogue.canonicalAttributes.filter(isServed);
  const columns = catalogue.queryAttributes
    .filter((attribute) => attribute.domain === table && isServed(attribute))
    .flatMap((attribute) => {
      const source = served.find(({ name }) => name === attribute.derivation.from);
      return source ? columnOf(attribute, source.domain === table ? (source.field ?? source.name) : source.name) : [];
    });
  const identifiers = served.flatMap((attribute) => identifierOf(attribute, table));
  const fields = served.filter((one) => one.domain === table && !one.tables).flatMap((one) => fieldOf(one, columns));
  return {
    ...rest,
    ...(parent !== undefined && parent !== defaultParent(table, rootOf(catalogue.domains)) && { parent }),
    ...(overlapBound !== DEFAULT_OVERLAP_BOUND && { overlapBound }),
    ...(description !== '' && { description }),
    columns,
    ...(identifiers.length > 0 && { identifiers }),
    ...(fields.length > 0 && { fields }),
  };
};
