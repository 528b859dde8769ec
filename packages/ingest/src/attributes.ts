/**
 * Reads from the catalogue what an import needs to know of a table. A record stores attributes. A
 * question sees columns, each of which is derived from an attribute and may limit its values.
 */
import {
  identifierName,
  lineageOf,
  recordAttributesOf,
  type CanonicalAttribute,
  type Catalogue,
  type IdentifierForm,
  type QueryAttribute,
} from '@scs/protocol/catalogue';

/** A Vault stores every value, but a question sees only those within its column's limit. */
export type ValueLimit = { readonly column: string } & (
  | { readonly kind: 'OutOfRange'; readonly low: string; readonly high: string }
  | {
      readonly kind: 'NotListed';
      readonly values: readonly string[];
      /** The value that a question sees in place of an unlisted one. */
      readonly otherwise: string;
      /** The list is meant to leave values out, so only near misses are reported. */
      readonly isPartial: boolean;
    }
);
export interface ImportAttribute {
  readonly name: string;
  readonly type: CanonicalAttribute['type'];
  /** The digits after the point, for a decimal. */
  readonly places?: number | undefined;
  /** The time zone of its table, which takes precedence over a mapping's. */
  readonly timeZone?: string | undefined;
  /** The short name from the table's definition, such as `age` for `study.patient.age`. */
  readonly field?: string | undefined;
  readonly identifier?: IdentifierForm | undefined;
  /** Set for an attribute that only this Vault keeps (S3): the name of its column in the file. */
  readonly local?: string;
  /** Another attribute has superseded it, so no file is expected to have it. */
  readonly isReplaced?: boolean;
  /** All columns that read it have left the table. It is still stored if a file has it. */
  readonly isDropped?: boolean;
  readonly limits?: readonly ValueLimit[];
  /** The columns that read it and are never NULL. */
  readonly notNull?: readonly string[];
  /** A column that reads it as free text, and is not declared long. */
  readonly shortText?: string | undefined;
}

/** Returns the range or the list of values to which a column is limited, if it has one. */
const limitsOf = ({ name: column, derivation: rule }: QueryAttribute): readonly ValueLimit[] => {
  switch (rule.kind) {
    case 'number':
      return rule.range ? [{ column, kind: 'OutOfRange', ...rule.range }] : [];
    case 'listedNumbers':
      return [{ column, kind: 'NotListed', values: rule.values, otherwise: 'NULL', isPartial: false }];
    case 'values': {
      const values = rule.otherwise ? [...rule.values, rule.otherwise] : rule.values;
      return [{ column, kind: 'NotListed', values, otherwise: rule.otherwise ?? 'NULL', isPartial: false }];
    }
    case 'boolean':
      return [{ column, kind: 'NotListed', values: rule.values, otherwise: 'false', isPartial: true }];
    case 'bucket': {
      const values = rule.buckets.flatMap((bucket) => bucket.values);
      const isPartial = rule.otherwise !== undefined;
      return [{ column, kind: 'NotListed', values, otherwise: rule.otherwise ?? 'NULL', isPartial }];
    }
    default:
      return [];
  }
};

/** The values that any of the attribute's columns lists. */
export const listedValues = ({ limits = [] }: ImportAttribute): string[] => [
  ...new Set(limits.flatMap((limit) => (limit.kind === 'NotListed' ? limit.values : []))),
];

const isServed = ({ state }: QueryAttribute): boolean => state === 'active' || state === 'deprecated';
const hasLeftTable = ({ state }: QueryAttribute): boolean => state === 'retired' || state === 'superseded';

/** A field that statements name directly has no settings of its own, so it is long if a column of it is. */
const shortTextOf = (attribute: CanonicalAttribute, { queryAttributes }: Catalogue): string | undefined => {
  const { name, domain, type, field = name, directlyQueryable } = attribute;
  const texts = queryAttributes.filter(
    (column) => isServed(column) && column.derivation.kind === 'text' && column.derivation.from === name,
  );
  const isShortField = directlyQueryable && type === 'string' && !texts.some((column) => column.domain === domain);
  return texts.find(({ long }) => !long)?.name ?? (isShortField ? field : undefined);
};

/** The line of a table file that declares a column of the attribute as long. */
export const longColumnLine = ({ name, field = name }: ImportAttribute, column: string): string =>
  `${column}: { type: text, ${field === column ? '' : `from: ${field}, `}long: true }`;

/** Returns the attributes that a table's records store, each with the limits of its columns. */
export const importAttributesOf = (catalogue: Catalogue, domain: string): readonly ImportAttribute[] => {
  const lineage = lineageOf(catalogue, domain);
  const allColumns = catalogue.queryAttributes.filter(({ domain: home }) => lineage.includes(home));
  const attributes = recordAttributesOf(catalogue, domain);
  // An identifier gets a short name such as `email` only if the table has short names. In an older
  // table without them, a file's column `email` stays unread until a mapping names it.
  const hasShortNames = attributes.some(({ field }) => field !== undefined);
  return attributes.map((attribute) => {
    const { name, type, places, field, identifier, tables, state, directlyQueryable } = attribute;
    const columns = allColumns.filter(({ derivation }) => derivation.from === name);
    const served = columns.filter(isServed);
    const getsShortName = hasShortNames && tables?.some((table) => lineage.includes(table));
    return {
      name,
      type,
      places,
      identifier,
      field: field ?? (getsShortName ? identifierName(name) : undefined),
      timeZone: columns[0]?.timeZone,
      isReplaced: state === 'superseded',
      isDropped: !directlyQueryable && columns.length > 0 && columns.every(hasLeftTable),
      limits: served.flatMap(limitsOf),
      notNull: served.filter((column) => column.nullable === false).map((column) => column.name),
      shortText: shortTextOf(attribute, catalogue),
    };
  });
};

export const hasOneRowPerSubject = ({ domains }: Catalogue, domain: string): boolean =>
  domains.some(({ name, rows }) => name === domain && rows === 'one-per-subject');

/**
 * Chooses the table of a file for which none was named: the only one, or the one that the file is
 * named after, as `visit-2026.csv` is after `study.visit`.
 */
export const tableOfFile = (path: string, tables: readonly string[]): string | undefined => {
  if (tables.length === 1) return tables[0];
  const file = (path.split(/[/\\]/).at(-1) ?? '').toLowerCase();
  // The table's name may take a plural s. Then comes a number, the extension or nothing.
  const isNamed = (name: string): boolean =>
    file.startsWith(name) && /^s?([-_ ]?\d|\.|$)/.test(file.slice(name.length));
  const named = tables.filter((table) => isNamed(table) || isNamed(table.slice(table.lastIndexOf('.') + 1)));
  return named.length === 1 ? named[0] : undefined;
};
