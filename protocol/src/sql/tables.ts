/**
 * The tables that an analyst sees (rules S1, S2, S4, S7). A domain is a table. Its columns are
 * `subject` and the query attributes that are served for it.
 */
import * as z from 'zod';
import {
  groupNames,
  isServed,
  KeyColumns,
  lineageOf,
  MAX_MATCHES,
  type CanonicalAttribute,
  type Catalogue,
  type QueryAttribute,
} from '../catalogue/catalogue.ts';
import { deriveOwnAttribute, type CatalogueWithOwn } from '../catalogue/own-attributes.ts';
import { identifiersOf, type Identifier } from '../catalogue/identifiers.ts';
import { domainNamed, isWithoutPeople, keyOf } from '../catalogue/links.ts';
import { queryAttributeOf } from '../catalogue/lookup.ts';
import { isNumber, isTime, type ColumnType } from './types.ts';

export const MAX_LINK_STEPS = 8;
export const LinkStep = z.strictObject({
  table: z.string().max(100),
  fields: KeyColumns,
  key: KeyColumns,
  /** In a bridge table several rows match. The step takes the one at this place, from 1 on. */
  nth: z.strictObject({ place: z.int().min(1).max(MAX_MATCHES), order: KeyColumns }).exactOptional(),
});
export type LinkStep = z.infer<typeof LinkStep>;
/** The way from a person's row to a field of a table without people. */
export const LinkPath = z.strictObject({
  /** Each step matches `fields` of the previous table with `key` of the step's `table`. */
  steps: z.array(LinkStep).min(1).max(MAX_LINK_STEPS),
  /** Without it, the value is 1 if the last step finds a row, and else 0. */
  field: z.string().max(100).exactOptional(),
});
export type LinkPath = z.infer<typeof LinkPath>;

/** A foreign key. The person's column is `subject` on both sides. */
export interface TableLink {
  readonly columns: readonly string[];
  readonly table: string;
  readonly key: readonly string[];
  readonly owner?: true;
  readonly maxMatches?: number;
}

export interface TableColumn {
  readonly name: string;
  readonly type: ColumnType;
  /**
   * All values that a listed text or number can have beside NULL, in the catalogue's order. Numbers
   * are written as in a plan. A text without them is open.
   */
  readonly values?: readonly string[];
  /** A decimal has this many digits after the point. */
  readonly places?: number;
  /** A number is clamped to these bounds, which are written as in a plan. */
  readonly range?: { readonly low: string; readonly high: string };
  readonly nullable: boolean;
  /** Whether its values may be cells. Dates are grouped by periods that are long enough. */
  readonly groupable: boolean;
  /** A condition or a cell on a date spans at least this many days. 0 allows any time of day. */
  readonly minimumDays: number;
  /** A condition on a text names at least this many values. */
  readonly minimumValues: number;
  /** The catalogue's grid for percentiles of a number. */
  readonly grid?: readonly number[];
  readonly unit?: string;
  readonly attribute: QueryAttribute;
  readonly linked?: LinkPath;
  /** A linked column reads both ends of each link, and its source. A rule must allow them all. */
  readonly reads?: readonly { readonly table: string; readonly column: string }[];
}

export interface Table {
  readonly name: string;
  readonly description: string;
  readonly overlapBound: number;
  /** Vaults are to hold one row of each subject. Neither privacy nor cost may rely on it. */
  readonly onePerSubject?: true;
  /** Answers count so many rows of a subject at most. A Vault may hold more. */
  readonly maxRows?: number;
  /** The heaviest 1 % of people hold at most this percentage of its rows. Only intervals may rely on it. */
  readonly heaviest?: number;
  /** No plan scans such a table. Its columns are reached by links (linked-columns.ts). */
  readonly withoutPeople?: true;
  /** The table's own name for the column `subject`. */
  readonly subject?: string;
  /** No two subjects of a Vault are to share these identifiers. Neither privacy nor cost may rely on it. */
  readonly unshared?: readonly string[];
  /** The primary key. Vaults refuse duplicates, but neither privacy nor cost may rely on that. */
  readonly key?: readonly string[];
  readonly links?: readonly TableLink[];
  /** Without `subject`, which every table of people has. */
  readonly columns: readonly TableColumn[];
  /**
   * The directly queryable attributes, and the Vaults' own. They stand apart from `columns`, so that they change no
   * statement which does not name them, and no approval.
   */
  readonly further?: readonly TableColumn[];
  /** Only a join can name these, and only to match people. */
  readonly identifiers?: readonly Identifier[];
}

type Shape = Pick<TableColumn, 'type' | 'values' | 'nullable' | 'places' | 'range'>;

/**
 * The type and values of an attribute's column. Undefined for buckets that overlap, because a
 * column has one value in each row.
 */
const shapeOf = ({ derivation }: QueryAttribute): Shape | undefined => {
  if (derivation.kind === 'boolean') return { type: 'boolean', nullable: false };
  if (derivation.kind === 'nullableBoolean') return { type: 'boolean', nullable: true };
  if (derivation.kind === 'timestamp') return { type: 'timestamp', nullable: true };
  if (derivation.kind === 'text') return { type: 'text', nullable: true };
  if (derivation.kind === 'number' || derivation.kind === 'listedNumbers') {
    const { kind: _kind, from: _from, ...declared } = derivation;
    return { type: declared.places ? 'decimal' : 'integer', ...declared, nullable: true };
  }
  if (derivation.kind === 'key') return { type: 'key', nullable: true };
  if (derivation.kind === 'aggregate') return { type: derivation.unit === 'day' ? 'date' : 'integer', nullable: true };
  const raw = derivation.kind === 'bucket' ? derivation.buckets.flatMap(({ values }) => [...new Set(values)]) : [];
  if (new Set(raw).size < raw.length) return undefined;
  const nullable = !('otherwise' in derivation) || derivation.otherwise === undefined;
  return { type: 'text', values: groupNames(derivation), nullable };
};

/**
 * The attribute as a column, if it can be one. A number or a key of another domain can't: its one
 * value would stand beside each of the subject's records, and be counted as often.
 */
export const columnOf = (attribute: QueryAttribute, crossesDomains: boolean): TableColumn | undefined => {
  const shape = shapeOf(attribute);
  if (!shape || attribute.name === 'subject') return undefined;
  if (crossesDomains && (isNumber(shape.type) || shape.type === 'key')) return undefined;
  const { name, granularity, measure, unit } = attribute;
  return {
    name,
    ...shape,
    nullable: shape.nullable && (crossesDomains || attribute.nullable !== false),
    groupable: attribute.groupable || isTime(shape.type) || (isNumber(shape.type) && !shape.values),
    minimumDays: granularity.minimumDays ?? (shape.type === 'timestamp' ? 0 : 1),
    minimumValues: granularity.minimumBuckets ?? 1,
    ...(measure?.grid && { grid: measure.grid }),
    ...(unit !== undefined && { unit }),
    attribute,
  };
};

/**
 * A canonical attribute that is asked by its own name (rule S1). As in `spec.query`, a text gives no cells, and a number
 * can only be asked through a query attribute.
 */
export const directColumnOf = (source: CanonicalAttribute): TableColumn | undefined => {
  const { name, domain, type, state, successor, description } = source;
  if (!source.directlyQueryable || (type !== 'string' && type !== 'date')) return undefined;
  const derivation: QueryAttribute['derivation'] =
    type === 'date' ? { kind: 'aggregate', from: name, unit: 'day' } : { kind: 'text', from: name };
  const plain = { name, domain, state, description, ...(successor !== undefined && { successor }) };
  return columnOf({ ...plain, derivation, granularity: {}, groupable: false }, false);
};

const furtherColumns = (
  { canonicalAttributes, own = {} }: CatalogueWithOwn,
  lineage: readonly string[],
): TableColumn[] => {
  const direct = canonicalAttributes.flatMap(
    (source) => (lineage.includes(source.domain) && directColumnOf(source)) || [],
  );
  const ofVaults = Object.entries(own).flatMap(([vault, { attributes }]) =>
    attributes.flatMap(({ definition, life }) => {
      if (definition.domain !== lineage[0]) return [];
      const derived = deriveOwnAttribute(vault, definition, life.at(-1)!.state);
      return (typeof derived !== 'string' && columnOf(derived.attribute, false)) || [];
    }),
  );
  return [...direct, ...ofVaults].filter(({ attribute }) => isServed(attribute));
};

/** Undefined if the catalogue has no such domain. */
export const tableOf = (catalogue: CatalogueWithOwn, name: string): Table | undefined => {
  const domain = catalogue.domains.find((candidate) => candidate.name === name);
  if (!domain) return undefined;
  const lineage = lineageOf(catalogue, name);
  const sources = new Map(catalogue.canonicalAttributes.filter(isServed).map((source) => [source.name, source]));
  const columns = catalogue.queryAttributes.flatMap((attribute) => {
    const source = sources.get(attribute.derivation.from);
    if (!source || !isServed(attribute) || !lineage.includes(attribute.domain)) return [];
    const crosses = !lineage.includes(source.domain);
    if (crosses && !(attribute.crossDomain?.approved && attribute.crossDomain.from === source.domain)) return [];
    return columnOf(attribute, crosses) ?? [];
  });
  const { description, overlapBound, subject, unshared, key, links } = domain;
  const identifiers = identifiersOf(catalogue, name);
  // A query attribute hides a canonical one of its name.
  const further = furtherColumns(catalogue, isWithoutPeople(domain) ? [] : lineage).filter(
    (one) => !queryAttributeOf(catalogue, name, one.name),
  );
  return {
    name,
    description,
    overlapBound,
    ...(domain.rows === 'one-per-subject' && { onePerSubject: true }),
    ...(domain.maxRows && { maxRows: domain.maxRows }),
    ...(domain.heaviest && { heaviest: domain.heaviest }),
    ...(isWithoutPeople(domain) && { withoutPeople: true }),
    ...(subject && { subject }),
    ...(unshared && { unshared }),
    ...(key && { key }),
    ...(links && { links: links.map((link) => ({ ...link, key: keyOf(domainNamed(catalogue, link.table)) })) }),
    columns,
    ...(further.length > 0 && { further }),
    ...(identifiers.length > 0 && { identifiers }),
  };
};

/** The domains that have columns. */
export const tablesOf = (catalogue: Catalogue): readonly Table[] =>
  catalogue.domains
    .flatMap(({ name }) => tableOf(catalogue, name) ?? [])
    .filter(({ columns, further }) => columns.length > 0 || further);
