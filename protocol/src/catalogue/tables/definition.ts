/**
 * A table as its file describes it, and as the change `setTable` carries it
 * (docs/design/governance.md, "Table definitions"). A field is a value that records hold, and a column is a value that
 * a question may ask of a field.
 */
import * as z from 'zod';
import { CanonicalAttribute, Domain, IdentifierForm, QueryAttribute, type DerivationRule } from '../catalogue.ts';
import { DeclaredType } from '../declared-type.ts';

const { joins, description } = Domain.shape;
const { name } = QueryAttribute.shape;

/** A bound can rise and never fall, so the default is low. */
export const DEFAULT_OVERLAP_BOUND = 3;
export const ROOT_DOMAIN = 'global';

/** `derivation.from` is a field's short name or a canonical attribute's full name. */
export const ColumnDefinition = QueryAttribute.pick({ name: true, derivation: true, measure: true, unit: true }).extend(
  {
    granularity: QueryAttribute.shape.granularity.exactOptional(),
    /** Without it, a column can be grouped by if its kind allows that. */
    groupable: z.literal(false).exactOptional(),
    nullable: QueryAttribute.shape.nullable,
    ...DeclaredType.shape,
    common: QueryAttribute.shape.common,
    period: QueryAttribute.shape.period,
    key: QueryAttribute.shape.key,
    long: QueryAttribute.shape.long,
    heaviest: QueryAttribute.shape.heaviest,
    description: description.exactOptional(),
  },
);
export type ColumnDefinition = z.infer<typeof ColumnDefinition>;

/** Tables whose identifiers agree in name and form share one canonical attribute. */
export const IdentifierDefinition = z.strictObject({
  name,
  form: IdentifierForm,
  /** Joins across Vaults may match this table's people with those of these tables. */
  joins,
  description: description.exactOptional(),
});
export type IdentifierDefinition = z.infer<typeof IdentifierDefinition>;

/** A field needs a definition only if its columns don't say all about it. */
export const FieldDefinition = CanonicalAttribute.pick({
  name: true,
  type: true,
  places: true,
  identifier: true,
}).extend({
  directlyQueryable: z.literal(true).exactOptional(),
  description: description.exactOptional(),
});
export type FieldDefinition = z.infer<typeof FieldDefinition>;

export const MAX_TABLE_COLUMNS = 500;
export const MAX_TABLE_IDENTIFIERS = 8;
export const MAX_TABLE_FIELDS = 500;

export const TableDefinition = Domain.extend({
  /** Without it, a table keeps the bound that it has. */
  overlapBound: Domain.shape.overlapBound.exactOptional(),
  description: description.exactOptional(),
  columns: z.array(ColumnDefinition).max(MAX_TABLE_COLUMNS),
  identifiers: z.array(IdentifierDefinition).min(1).max(MAX_TABLE_IDENTIFIERS).exactOptional(),
  fields: z.array(FieldDefinition).min(1).max(MAX_TABLE_FIELDS).exactOptional(),
});
export type TableDefinition = z.infer<typeof TableDefinition>;

/** How a field's values are stored. It never changes under one canonical name. */
export type StoredForm = Pick<CanonicalAttribute, 'type' | 'places' | 'identifier'>;

export const isSameForm = (a: StoredForm, b: StoredForm): boolean =>
  a.type === b.type &&
  a.places === b.places &&
  a.identifier?.kind === b.identifier?.kind &&
  (a.identifier?.normalization ?? 'uid2') === (b.identifier?.normalization ?? 'uid2');

export const formText = ({ type, places, identifier }: StoredForm): string => {
  if (identifier)
    return `identifiers of kind ${identifier.kind}${identifier.normalization ? ` (${identifier.normalization})` : ''}`;
  if (type === 'decimal') return `decimals with ${places} places`;
  return type === 'string' ? 'texts' : `${type}s`;
};

/** The form of a field about which nothing is known but this rule. */
export const formOf = (rule: DerivationRule): StoredForm => {
  if (rule.kind === 'number' || rule.kind === 'listedNumbers')
    return rule.places ? { type: 'decimal', places: rule.places } : { type: 'integer' };
  if (rule.kind === 'aggregate') return { type: rule.unit === 'day' ? 'date' : 'integer' };
  if (rule.kind === 'threshold') return { type: 'integer' };
  if (rule.kind === 'nullableBoolean') return { type: 'boolean' };
  return { type: rule.kind === 'timestamp' ? 'timestamp' : 'string' };
};

/** A field without a definition follows the column of its name, or else the first that reads it. */
export const impliedField = (columns: readonly ColumnDefinition[], field: string): FieldDefinition | undefined => {
  const readers = columns.filter(({ derivation }) => derivation.from === field);
  const column = readers.find((reader) => reader.name === field) ?? readers[0];
  return column && { name: field, ...formOf(column.derivation), description: column.description ?? '' };
};

/** `study.patient` is below `study`, and a name without a dot is below the root. */
export const defaultParent = (table: string, root: string): string | undefined => {
  if (table === root) return undefined;
  return table.includes('.') ? table.slice(0, table.lastIndexOf('.')) : root;
};

export const rootOf = (domains: readonly Domain[]): string =>
  domains.find(({ parent }) => parent === undefined)?.name ?? ROOT_DOMAIN;
