/**
 * Finds the keys of GROUP BY that depend on others, so that the answer can tell a cell that can't
 * exist from a suppressed one (formats/key-dependencies.ts).
 */
import type { SelectStmt } from 'libpg-query';
import { cellCount, linkedName, MAX_SQL_OUTPUT_VALUES, type Dimension } from '@scs/protocol/sql';
import { assuming, valuesOf, type Facts } from '../algebra/facts.ts';
import { mergesValues } from '../algebra/relation.ts';
import { pointsOf, toConstant } from '../algebra/value-set.ts';
import { call, columnsIn, constant, type Value } from '../algebra/value.ts';
import { dependsOn } from '../bind/dependent-columns.ts';
import { tableOfValue } from '../bind/links.ts';
import type { Scope } from '../bind/scope.ts';
import { isListed, placesOfCell, type KeyDependency } from '../formats/key-dependencies.ts';
import type { Grouping } from '../model.ts';

/** Each value takes a pass over a lookup. The key with fewer values mostly tells the same. */
const MAX_TRIED_VALUES = 512;

/** For each cell of `from`, the places that `to` can have beside it. Undefined if all. */
const pairsOf = (from: Dimension, to: Dimension, facts: Facts): number[][] | undefined => {
  const { type } = valuesOf(from.value, facts);
  const sharesColumn = columnsIn(from.value).some((name) => columnsIn(to.value).includes(name));
  if (!sharesColumn || type === 'key' || from.cells.length > MAX_TRIED_VALUES) return undefined;
  const pairs = from.cells.map((cell) => {
    const condition = cell === null ? call('isNull', from.value) : call('eq', from.value, constant(type, cell));
    const set = valuesOf(to.value, assuming(facts, condition));
    const points = pointsOf(set)?.map((point) => toConstant(set.type, point));
    const possible = new Set(points ?? to.cells);
    return [...to.cells.keys()].filter((place) =>
      to.cells[place] === null ? set.nullable : possible.has(to.cells[place]!),
    );
  });
  return pairs.some(({ length }) => length < to.cells.length) ? pairs : undefined;
};

/**
 * The names of the linked columns that this column determines begin with one of these. Unlike the
 * tables of FROM, such names also show through a subquery.
 */
const linkPrefixes = (value: Value, { context }: Scope): string[] => {
  const { expression, source } = value;
  const table = tableOfValue(value, context);
  if (!table || !source || mergesValues(source) || context.report.matching) return [];
  if (expression.op !== 'column' || !expression.name.endsWith(source.name)) return [];
  const path = expression.name.slice(0, -source.name.length);
  const links = (table.links ?? []).filter(({ columns }) => columns.join() === source.name);
  const isKey = table.key?.join() === source.name && path.endsWith('>');
  return [...links.map((link) => path + linkedName([link])), ...(isKey ? [path] : [])];
};

const determines = (keys: readonly Value[], label: Value, select: SelectStmt, scope: Scope): boolean => {
  const isDependent = dependsOn(keys, select, scope);
  const prefixes = keys.flatMap((key) => linkPrefixes(key, scope));
  const isKnown = (name: string): boolean =>
    prefixes.some((prefix) => name.startsWith(prefix)) ||
    scope.bindings.some(
      ({ value }) => value.expression.op === 'column' && value.expression.name === name && isDependent(value),
    );
  return isDependent(label) || columnsIn(label.expression).every(isKnown);
};

/** A grouping set's key. A free text has no dimension, since one cell holds all rare values. */
export interface ListedKey {
  readonly value: Value;
  readonly dimension: Dimension | undefined;
}

const listedDependencies = (keys: readonly ListedKey[], facts: Facts): KeyDependency[] =>
  keys.flatMap(({ dimension: first }, from) =>
    keys.flatMap(({ dimension: second }, to) => {
      const pairs = first && second && from !== to ? pairsOf(first, second, facts) : undefined;
      return pairs ? [{ from: [from], to, pairs }] : [];
    }),
  );

/** Gives each label the fewest keys that determine it. The later of two equal keys is a label. */
const labelDependencies = (keys: readonly ListedKey[], select: SelectStmt, scope: Scope): KeyDependency[] => {
  const found: KeyDependency[] = [];
  for (const [to, label] of [...keys.entries()].toReversed()) {
    const suffice = (from: readonly number[]): boolean =>
      from.length > 0 &&
      determines(
        from.map((i) => keys[i]!.value),
        label.value,
        select,
        scope,
      );
    let from = [...keys.keys()].filter((i) => i !== to && keys[i]!.dimension && !found.some((one) => one.to === i));
    if (!suffice(from)) continue;
    for (const spare of from) {
      const fewer = from.filter((i) => i !== spare);
      if (suffice(fewer)) from = fewer;
    }
    found.push({ from, to });
  }
  return found;
};

export type Dependencies = Pick<Grouping, 'dependencies' | 'possibleCells'>;

/** The dependencies among the keys of one grouping set, if there are any. */
export const dependenciesOf = (
  keys: readonly ListedKey[],
  dimensions: readonly Dimension[],
  select: SelectStmt,
  scope: Scope,
): Dependencies => {
  const length = cellCount({ dimensions: [...dimensions] });
  // Such a table is refused.
  if (length > MAX_SQL_OUTPUT_VALUES) return {};
  const listed = listedDependencies(keys, scope.relation.facts);
  const isKnown = ({ from, to }: KeyDependency): boolean =>
    listed.some((one) => [one.to, ...one.from].every((i) => i === to || from.includes(i)));
  const labels = labelDependencies(keys, select, scope).filter((one) => !isKnown(one));
  if (listed.length + labels.length === 0) return {};
  const dependencies = [...listed, ...labels];
  const cells = Array.from({ length }, (_, i) => placesOfCell(dimensions, i));
  const unlabelled = cells
    .filter((places) => isListed(listed, places))
    .map((places) => places.filter((_, i) => !labels.some(({ to }) => to === i)).join());
  return { dependencies, possibleCells: Math.max(1, new Set(unlabelled).size) };
};
