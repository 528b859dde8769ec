/**
 * Says by their names whether a column refers to another table's column. Values alone can't,
 * because any small number is also some product's id.
 */
import { isKeyHeading } from '@scs/ingest';

export interface NamedColumn {
  readonly name: string;
  /** The thing that it names: `order` for l_orderkey and OrderID, and nothing for `id`. */
  readonly stem: string;
  readonly isKeyLike: boolean;
}
export interface NamedTable {
  readonly name: string;
  readonly columns: readonly NamedColumn[];
}

/** The part of a name that marks a key, as in order_id and fk_order. `paid` has none. */
const KEY_WORD = /^(id|fk)_|(^|_)(no|num|sk|fk|ref|cd)$|(uuid|guid|(?<!pa)id|key|nr|num[bm]er|code|reference)(_?\d)?$/;
const ARTICLE_NUMBER = /(^|_)(sku|ean|upc|gtin|isbn)$/;
/** Each table may have such a column, and none refers to another. */
export const ROW_NUMBER = /^(id|uuid|guid|row_?(id|number)?|index|unnamed_0)$/;
/** A crude stem that a word shares with its plural. It need not be a word. */
export const singular = (word: string): string =>
  word
    .replace(/ies?$/, 'y')
    .replace(/s?es?$/, '')
    .replace(/s+$/, '');

const SHORT_PREFIX = /^[a-z]{1,3}_(?!id$)/;
/** Underscores, and the words that warehouses put before or after a table's name. */
const TABLE_DECORATION = /^(dim|fact|fct|tbl|raw|stg)_|_(dim|data|dataset|table)$|_/g;

/** The short prefix that all names share, such as l_ in l_orderkey. Empty if there is none. */
const sharedPrefix = (names: readonly string[]): string => {
  const [first = '', ...others] = names.map((name) => SHORT_PREFIX.exec(name)?.[0] ?? '');
  return others.every((prefix) => prefix === first) ? first : '';
};

/** Adds to each column of one table what its name tells. */
export const namedColumns = <C extends { name: string; heading: string }>(
  columns: readonly C[],
): (C & NamedColumn)[] => {
  const prefix = sharedPrefix(columns.map(({ name }) => name));
  return columns.map((column) => ({
    ...column,
    stem: singular(column.name.slice(prefix.length).replace(KEY_WORD, '').replaceAll('_', '')),
    isKeyLike: isKeyHeading(column.heading) || KEY_WORD.test(column.name) || ARTICLE_NUMBER.test(column.name),
  }));
};

/** The thing that each row of a table is, by its name: `dim_order_items` gives `orderitem`. */
export const thingOf = ({ name }: NamedTable): string =>
  singular(name.replaceAll(TABLE_DECORATION, '').replace('people', 'person'));

/** Whether the column names the rows of its own table, as `id` and orders' o_orderkey do. */
export const isOwnName = (table: NamedTable, { stem, isKeyLike }: NamedColumn): boolean =>
  stem === thingOf(table) || (isKeyLike && thingOf(table).endsWith(stem));

export const LIKENESS = { none: 0, role: 1, thing: 2, name: 3 } as const;

/**
 * Rates how strongly the names suggest that `column` refers to `key`: by the same name, by the same
 * thing, or by a role before the thing, as in gender_concept_id.
 */
export const likeness = (column: NamedColumn, table: NamedTable, key: NamedColumn): number => {
  const namesake = table.columns.find(({ name }) => name === column.name);
  if (ROW_NUMBER.test(column.name)) return LIKENESS.none;
  if (namesake?.name === key.name) return LIKENESS.name;
  // If the target has a column of this name beside its key, the name means that column, such as a
  // person's second id. The exception is a name like parent_category_id, which refers to the key.
  const hasRoleBeforeThing = namesake?.stem.match(`.${thingOf(table)}$`);
  if (namesake && !hasRoleBeforeThing) return LIKENESS.none;
  const things = [key.stem, thingOf(table)].filter(Boolean);
  if (things.includes(column.stem)) return LIKENESS.thing;
  return column.isKeyLike && things.some((thing) => column.stem.endsWith(thing)) ? LIKENESS.role : LIKENESS.none;
};
