/**
 * Takes labels out of GROUP BY, such as the name beside a product's number. Only the Vaults know
 * which name goes with which number, so each pair would need a cell. Where those are too many, a
 * preliminary Task finds the pairs, and the post-processing writes the names in.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import { MAX_DIMENSIONS, MAX_SQL_OUTPUT_VALUES, type Constant, type Expression } from '@scs/protocol/sql';
import { OTHER_KEY } from '../formats/found-keys.ts';
import { valuesOf } from '../algebra/facts.ts';
import { pointsOf, toConstant } from '../algebra/value-set.ts';
import { and, call, constant, integer, or, quotedConstant } from '../algebra/value.ts';
import { dependsOn } from '../bind/dependent-columns.ts';
import type { GroupKey, Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { countsIn, isAmong, SHARES } from './found-values.ts';

/** The search's cells are written into its plan, and its finding into the text. */
const MAX_SEARCH_CELLS = 4000;
/** A key with more values is first narrowed to the common ones. */
export const MAX_LABELLED_VALUES = 200;

export interface Labelled {
  readonly key: GroupKey;
  readonly labels: readonly GroupKey[];
}

const setOf = ({ value }: GroupKey, { relation }: Scope) => valuesOf(value.expression, relation.facts);

const listOf = (key: GroupKey, scope: Scope): Constant[] | undefined => {
  const set = setOf(key, scope);
  return pointsOf(set)?.map((point) => toConstant(set.type, point));
};

const typeOf = (key: GroupKey, scope: Scope) =>
  (['text', 'integer', 'decimal', 'date'] as const).find((type) => type === setOf(key, scope).type);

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
  const fits = keys.length <= MAX_DIMENSIONS && sizes.reduce((a, b) => a * b, numbers()) <= MAX_SQL_OUTPUT_VALUES;
  return fits ? undefined : best;
};

/** Gives each of the values its number, and any other 0. */
const numbered = (key: GroupKey, from: readonly Constant[], numbers: readonly number[], scope: Scope): Expression => {
  const keys = typeOf(key, scope)!;
  const table = { value: key.value.expression, from, to: numbers.map(String), ...(keys !== 'text' && { keys }) };
  return from.length === 0 ? integer(0) : call('coalesce', { op: 'lookup', type: 'integer', ...table }, integer(0));
};

/** A label's place in its list is sought digit by digit. Fewer digits have less noise. */
const digitsFor = (sizes: readonly number[], keys: number, at: Node) => {
  for (let count = 1; 2 * count * keys <= MAX_SEARCH_CELLS; count++) {
    const base = Math.max(2, Math.ceil(Math.max(...sizes) ** (1 / count)));
    const digits = sizes.flatMap((size, label) =>
      Array.from({ length: count + 1 }, (_, i) => ({ label, unit: base ** i })).filter(
        ({ unit }) => unit === 1 || unit < size,
      ),
    );
    if (digits.length * base * keys <= MAX_SEARCH_CELLS) return { base, digits };
  }
  const message = `This has too many values to find the columns that depend on it. Group by it alone or by its name alone, or limit it in WHERE.`;
  throw new Refusal('SqlTooManyCells', message, at);
};

/**
 * Asks which labels go with each value of the key. `holds` drops the rows whose labels differ from
 * those found, so no row gets a wrong label. `sqlOf` computes each label from the key's column of
 * the cells. Throws Refusal.
 */
export const foundLabels = ({ key, labels }: Labelled, scope: Scope) => {
  const values = listOf(key, scope)!;
  const lists = labels.map((label) => listOf(label, scope)!);
  const places = lists.map((list, i) =>
    numbered(
      labels[i]!,
      list,
      list.map((_, place) => place + 1),
      scope,
    ),
  );
  const { base, digits } = digitsFor(
    lists.map((list) => list.length + 1),
    Math.max(1, values.length),
    key.node,
  );
  // Each value of the key has `base` cells in a row, one for each value of a digit.
  const start = numbered(
    key,
    values,
    values.map((_, i) => i * base),
    scope,
  );
  const cells = Array.from({ length: Math.max(1, values.length) * base }, (_, i) => String(i));
  const dimensions = digits.map(({ label, unit }) => ({
    value: call('add', start, call('modulo', call('divide', places[label]!, integer(unit)), integer(base))),
    cells,
  }));
  const search = countsIn(dimensions, key.value.expression, scope, key.node);
  const bins = scope.context.preliminary?.answerTo(search, 'keys', SHARES.fine)?.rows;
  // Read each label's place back from the cells in which people were found.
  const found = values.flatMap((value, i) => {
    const labelPlaces = labels.map(() => 0);
    for (const [d, { label, unit }] of digits.entries()) {
      const seen = bins ? (bins[d] ?? []).map(Number).filter((bin) => Math.floor(bin / base) === i) : [0];
      // Vaults may disagree on a key's label.
      if (seen.length !== 1) return [];
      labelPlaces[label]! += (seen[0]! % base) * unit;
    }
    return { value, own: labelPlaces };
  });
  const named = found.map(({ value }) => value);
  // Only a text can say that it is unknown.
  const keepsOthers = labels.every(({ value }) => value.type === 'text');
  const { preliminary, postgres } = scope.context;
  const name = key.value.source?.name ?? postgres.deparse(key.node);
  const others = keepsOthers ? `show ${OTHER_KEY} there` : 'are left out, also of totals and ranks';
  preliminary?.notes.push(
    noteOf(
      'cells-searched',
      `A private search found the columns that depend on ${name} for ${named.length} of its ${values.length} values. Any others ${others}. Rows to which a Vault gives a different name are left out. Grouping by the key alone or by its name alone needs no such search.`,
      { columns: [name] },
    ),
  );
  const agree = places.map((place, i) => {
    const expected = found.map(({ own }) => own[i]!);
    return call('eq', place, numbered(key, named, expected, scope));
  });
  const quoted = ({ value }: GroupKey, item: Constant = null): string =>
    quotedConstant({ ...value, expression: constant('text', item) });
  const sqlOf = (column: string): string[] =>
    labels.map((label, i) => {
      const cases = found.map(
        ({ value, own }) => `WHEN ${column} = ${quoted(key, value)} THEN ${quoted(label, lists[i]![own[i]! - 1])}`,
      );
      return `CASE ${cases.join(' ')} WHEN ${column} IS NOT NULL THEN ${quoted(label, keepsOthers ? OTHER_KEY : null)} END`;
    });
  const { expression } = key.value;
  const unnamed = keepsOthers ? values.filter((value) => !named.includes(value)) : [];
  const isNamed = and(isAmong(expression, named, setOf(key, scope).nullable, key.node), ...agree);
  return { holds: or(isNamed, isAmong(expression, unnamed, false, key.node)), sqlOf };
};
