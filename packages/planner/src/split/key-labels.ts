/**
 * Takes labels out of GROUP BY, such as the name beside a product's number. Only the Vaults know
 * which name goes with which number, so each pair would need a cell. Where those are too many, a
 * preliminary Task finds the pairs, and the post-processing writes the names in.
 *
 * A label's place is its position in the list of its possible values, from 1 on, and 0 for NULL.
 * The Task counts people by the key and by one digit of the place at a time. In base 10, if a
 * product's people stand out at 2 for the ones and at 4 for the tens, it has the 42nd name.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import { MAX_SQL_OUTPUT_VALUES, type Constant, type Dimension, type Expression } from '@scs/protocol/sql';
import { OTHER_KEY } from '../formats/found-keys.ts';
import { valuesOf } from '../algebra/facts.ts';
import { pointsOf, toConstant, type ValueSet } from '../algebra/value-set.ts';
import { and, call, constant, integer, or, quotedConstant } from '../algebra/value.ts';
import { dependsOn } from '../bind/dependent-columns.ts';
import type { GroupKey, Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { countsIn, isAmong, SHARES } from './found-values.ts';

/** Keeps the search small: its plan lists every cell, and its answer goes into the SQL text. */
const MAX_SEARCH_CELLS = 4000;
/** A key with more values is first narrowed to the common ones. */
export const MAX_LABELLED_VALUES = 200;

export interface Labelled {
  readonly key: GroupKey;
  readonly labels: readonly GroupKey[];
}

const setOf = ({ value }: GroupKey, { relation }: Scope): ValueSet => valuesOf(value.expression, relation.facts);

const listOf = (key: GroupKey, scope: Scope): Constant[] | undefined => {
  const set = setOf(key, scope);
  return pointsOf(set)?.map((point) => toConstant(set.type, point));
};

const LOOKUP_TYPES = ['text', 'integer', 'decimal', 'date'] as const;

const typeOf = (key: GroupKey, scope: Scope): (typeof LOOKUP_TYPES)[number] | undefined =>
  LOOKUP_TYPES.find((type) => type === setOf(key, scope).type);

/**
 * Finds the key that determines the most other keys, which are its labels. Undefined if there is
 * none, or if all combinations fit into a Task with `numbers()` numbers for each cell.
 */
export const labelledKey = (
  keys: readonly GroupKey[],
  numbers: () => number,
  select: SelectStmt,
  scope: Scope,
): Labelled | undefined => {
  if (!scope.context.preliminary || !scope.context.hasDeclaredKeys) return undefined;
  const listed = keys.filter((key) => typeOf(key, scope) && listOf(key, scope));
  const [best] = keys
    .filter((key) => listed.includes(key) || typeOf(key, scope) === 'integer')
    .map((key) => {
      const isDependent = dependsOn([key.value], select, scope);
      return { key, labels: listed.filter((other) => other !== key && isDependent(other.value)) };
    })
    .toSorted((a, b) => b.labels.length - a.labels.length);
  if (!best?.labels.length) return undefined;
  const sizes = keys.map(
    (key) => (listOf(key, scope)?.length ?? MAX_LABELLED_VALUES) + Number(setOf(key, scope).nullable),
  );
  const fits = sizes.reduce((a, b) => a * b, numbers()) <= MAX_SQL_OUTPUT_VALUES;
  return fits ? undefined : best;
};

/** Builds an expression that gives `numbers[i]` where the key equals `from[i]`, and else 0. */
const numbered = (key: GroupKey, from: readonly Constant[], numbers: readonly number[], scope: Scope): Expression => {
  const keys = typeOf(key, scope)!;
  const table = { value: key.value.expression, from, to: numbers.map(String), ...(keys !== 'text' && { keys }) };
  return from.length === 0 ? integer(0) : call('coalesce', { op: 'lookup', type: 'integer', ...table }, integer(0));
};

interface Label extends GroupKey {
  readonly list: readonly Constant[];
  /** Computes a row's place in `list`. */
  readonly place: Expression;
}

const labelOf = (key: GroupKey, scope: Scope): Label => {
  const list = listOf(key, scope)!;
  const places = list.map((_, i) => i + 1);
  return { ...key, list, place: numbered(key, list, places, scope) };
};

interface Digit {
  readonly labelIndex: number;
  /** A power of the base. */
  readonly unit: number;
}

interface Encoding {
  readonly base: number;
  readonly digits: readonly Digit[];
}

const MIN_BASE = 2;

/** Chooses the fewest digits whose cells fit into the search. Fewer digits have less noise. */
const encodingFor = (labels: readonly Label[], valueCount: number, at: Node): Encoding => {
  const sizes = labels.map(({ list }) => list.length + 1);
  for (let count = 1; MIN_BASE * count * valueCount <= MAX_SEARCH_CELLS; count++) {
    const base = Math.max(MIN_BASE, Math.ceil(Math.max(...sizes) ** (1 / count)));
    const units = Array.from({ length: count + 1 }, (_, i) => base ** i);
    const digits = sizes.flatMap((size, labelIndex) =>
      units.filter((unit) => unit === 1 || unit < size).map((unit) => ({ labelIndex, unit })),
    );
    if (digits.length * base * valueCount <= MAX_SEARCH_CELLS) return { base, digits };
  }
  const message = `This has too many values to find the columns that depend on it. Group by it alone or by its name alone, or limit it in WHERE.`;
  throw new Refusal('SqlTooManyCells', message, at);
};

interface LabelSearch extends Encoding {
  readonly key: GroupKey;
  /** The key's possible values. */
  readonly values: readonly Constant[];
  readonly labels: readonly Label[];
}

/** A value of the key, and the place that was found for each of its labels. */
interface FoundValue {
  readonly value: Constant;
  readonly places: readonly number[];
}

/**
 * Builds one dimension, a grouped expression with its possible values, for each digit. A row with
 * the key `values[i]` and the digit d falls into the cell i * base + d.
 */
const dimensionsOf = ({ key, values, labels, base, digits }: LabelSearch, scope: Scope): Dimension[] => {
  const firstCells = values.map((_, i) => i * base);
  const firstCell = numbered(key, values, firstCells, scope);
  const cells = Array.from({ length: Math.max(1, values.length) * base }, (_, i) => String(i));
  return digits.map(({ labelIndex, unit }) => {
    const digit = call('modulo', call('divide', labels[labelIndex]!.place, integer(unit)), integer(base));
    return { value: call('add', firstCell, digit), cells };
  });
};

/** Asks for the cells in which people stand out, and reads the labels' places back from them. */
const findValues = (search: LabelSearch, scope: Scope): FoundValue[] => {
  const { key, values, labels, base, digits } = search;
  const counts = countsIn(dimensionsOf(search, scope), key.value.expression, scope, key.node);
  const cellsByDigit = scope.context.preliminary?.answerTo(counts, 'keys', SHARES.fine)?.rows;
  return values.flatMap((value, valueIndex) => {
    const places = labels.map(() => 0);
    // While the question is open, zeros are the placeholders.
    if (!cellsByDigit) return [{ value, places }];
    for (const [i, { labelIndex, unit }] of digits.entries()) {
      const cells = (cellsByDigit[i] ?? []).map(Number).filter((cell) => Math.floor(cell / base) === valueIndex);
      // Vaults may disagree on a key's label.
      if (cells.length !== 1) return [];
      places[labelIndex]! += (cells[0]! % base) * unit;
    }
    return [{ value, places }];
  });
};

/**
 * Whether rows are kept if the search found no labels for their key. They then show the text
 * OTHER_KEY as each label, so all labels must be texts.
 */
const keepsOthers = (labels: readonly Label[]): boolean => labels.every(({ value }) => value.type === 'text');

const noteSearch = ({ key, values, labels }: LabelSearch, found: readonly FoundValue[], { context }: Scope): void => {
  const name = key.value.source?.name ?? context.postgres.deparse(key.node);
  const others = keepsOthers(labels) ? `show ${OTHER_KEY} there` : 'are left out, also of totals and ranks';
  const text = `A private search found the columns that depend on ${name} for ${found.length} of its ${values.length} values. Any others ${others}. Rows to which a Vault gives a different name are left out. Grouping by the key alone or by its name alone needs no such search.`;
  context.preliminary?.notes.push(noteOf('cells-searched', text, { columns: [name] }));
};

const agreesWithFound = (
  { key, values, labels }: LabelSearch,
  found: readonly FoundValue[],
  scope: Scope,
): Expression => {
  const named = found.map(({ value }) => value);
  const unnamed = keepsOthers(labels) ? values.filter((value) => !named.includes(value)) : [];
  const labelsAgree = labels.map(({ place }, i) => {
    const expected = found.map(({ places }) => places[i]!);
    return call('eq', place, numbered(key, named, expected, scope));
  });
  const { expression } = key.value;
  const isNamed = and(isAmong(expression, named, setOf(key, scope).nullable, key.node), ...labelsAgree);
  return or(isNamed, isAmong(expression, unnamed, false, key.node));
};

/** A constant as SQL, in the type of the key. */
const quoted = ({ value }: GroupKey, item: Constant): string =>
  quotedConstant({ ...value, expression: constant('text', item) });

const labelsSql = ({ key, labels }: LabelSearch, found: readonly FoundValue[], column: string): string[] =>
  labels.map((label, i) => {
    const cases = found.map(({ value, places }) => {
      const item = label.list[places[i]! - 1] ?? null;
      return `WHEN ${column} = ${quoted(key, value)} THEN ${quoted(label, item)}`;
    });
    const other = quoted(label, keepsOthers(labels) ? OTHER_KEY : null);
    return `CASE ${cases.join(' ')} WHEN ${column} IS NOT NULL THEN ${other} END`;
  });

interface FoundLabels {
  /** Drops the rows whose labels differ from those found, so no row gets a wrong label. */
  readonly holds: Expression;
  /** Computes each label from the key's column of the cells. */
  readonly sqlOf: (column: string) => string[];
}

/** Asks which labels go with each value of the key. Throws Refusal. */
export const foundLabels = (labelled: Labelled, scope: Scope): FoundLabels => {
  const { key } = labelled;
  const values = listOf(key, scope)!;
  const labels = labelled.labels.map((label) => labelOf(label, scope));
  const search = { key, values, labels, ...encodingFor(labels, Math.max(1, values.length), key.node) };
  const found = findValues(search, scope);
  noteSearch(search, found, scope);
  return { holds: agreesWithFound(search, found, scope), sqlOf: (column) => labelsSql(search, found, column) };
};
