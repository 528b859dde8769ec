/** An import needs a table's fields from the catalogue, and the limits of its columns. */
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
      /** The value that a question sees in place of another. */
      readonly otherwise: string;
      /** The list is meant to leave values out, so only near misses are reported. */
      readonly isPartial: boolean;
    }
);
export interface ImportAttribute {
  readonly name: string;
  readonly type: CanonicalAttribute['type'];
  readonly places?: number | undefined;
  /** The time zone of its table, which takes precedence over a mapping's. */
  readonly timeZone?: string | undefined;
  /** The short name from the table's file. */
  readonly field?: string | undefined;
  readonly identifier?: IdentifierForm | undefined;
  /** The column of a local attribute (S3). */
  readonly local?: string;
  /** Another attribute has superseded it, so no file is expected to have it. */
  readonly isReplaced?: boolean;
  /** All columns that read it have left the table. It is still stored if a file has it. */
  readonly isDropped?: boolean;
  readonly limits?: readonly ValueLimit[];
  /** The columns that read it and are never NULL. */
  readonly notNull?: readonly string[];
}

/** Returns the range or the list of values to which a column is limited, if it has one. */
const limitsOf = ({ name: column, derivation: rule }: QueryAttribute): readonly ValueLimit[] => {
  const listing = (values: readonly string[], otherwise = 'NULL', isPartial = false): readonly ValueLimit[] => [
    { column, kind: 'NotListed', values, otherwise, isPartial },
  ];
  if (rule.kind === 'number') return rule.range ? [{ column, kind: 'OutOfRange', ...rule.range }] : [];
  if (rule.kind === 'listedNumbers') return listing(rule.values);
  if (rule.kind === 'values')
    return listing([...rule.values, ...(rule.otherwise ? [rule.otherwise] : [])], rule.otherwise);
  if (rule.kind === 'boolean') return listing(rule.values, 'false', true);
  if (rule.kind !== 'bucket') return [];
  const grouped = rule.buckets.flatMap(({ values }) => values);
  return listing(grouped, rule.otherwise, rule.otherwise !== undefined);
};

/** Returns the attributes that a table's records store, each with the limits of its columns. */
export const importAttributesOf = (catalogue: Catalogue, domain: string): readonly ImportAttribute[] => {
  const lineage = lineageOf(catalogue, domain);
  const allColumns = catalogue.queryAttributes.filter(({ domain: home }) => lineage.includes(home));
  const columns = allColumns.filter(({ state }) => state === 'active' || state === 'deprecated');
  const hasLostItsColumns = (name: string): boolean => {
    const readers = allColumns.filter(({ derivation }) => derivation.from === name);
    return readers.length > 0 && readers.every(({ state }) => state === 'retired' || state === 'superseded');
  };
  const attributes = recordAttributesOf(catalogue, domain);
  // In an older table, a column such as `email` stays unread until a mapping names it.
  const hasShortNames = attributes.some(({ field }) => field !== undefined);
  return attributes.map(({ name, type, places, field, identifier, tables, state, directlyQueryable }) => ({
    name,
    type,
    places,
    identifier,
    field:
      field ?? (hasShortNames && tables?.some((table) => lineage.includes(table)) ? identifierName(name) : undefined),
    timeZone: allColumns.find(({ derivation }) => derivation.from === name)?.timeZone,
    isReplaced: state === 'superseded',
    isDropped: !directlyQueryable && hasLostItsColumns(name),
    limits: columns.filter(({ derivation }) => derivation.from === name).flatMap(limitsOf),
    notNull: columns.filter((one) => one.derivation.from === name && one.nullable === false).map((one) => one.name),
  }));
};

export const hasOneRowPerSubject = ({ domains }: Catalogue, domain: string): boolean =>
  domains.some(({ name, rows }) => name === domain && rows === 'one-per-subject');

/**
 * Chooses the table of a file for which none was named: the only one, or the one that the file is
 * named after, as `visit-2026.csv` is after `study.visit`.
 */
export const tableOfFile = (path: string, tables: readonly string[]): string | undefined => {
  const file = (path.split(/[/\\]/).at(-1) ?? '').toLowerCase();
  // The table's name may take a plural s. Then comes a number, the extension or nothing.
  const isNamed = (name: string): boolean =>
    file.startsWith(name) && /^s?([-_ ]?\d|\.|$)/.test(file.slice(name.length));
  const named = tables.filter((table) => isNamed(table) || isNamed(table.slice(table.lastIndexOf('.') + 1)));
  const [table, second] = tables.length === 1 ? tables : named;
  return second === undefined ? table : undefined;
};
