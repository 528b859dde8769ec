/** Makes room in GROUP BY for the values of open texts, which a search finds later (ADR 0115). */
import type { Node } from 'libpg-query';
import { cellCount, type Dimension } from '@scs/protocol/sql';
import { as, locationOf } from '../../syntax-tree.ts';
import { dimensionWith, MAX_FOUND_KEYS, OTHER_KEY, standInKeys } from '../../found-keys.ts';
import { VAULT } from '../algebra/relation.ts';
import { columnsIn, withOrigin, type Value } from '../algebra/value.ts';
import type { Scope } from '../bind/scope.ts';
import { isOpenValue } from '../lower/open-text.ts';
import { Refusal } from '../refusal.ts';
import { quoteLiteral } from '../../names.ts';

/** A table with further dimensions gets fewer keys, so that eight sums still fit into a Task. */
const USUAL_CELLS = 1000;
const MIN_FOUND_KEYS = 10;

interface Key {
  readonly node: Node;
  readonly value: Value;
}

/** Throws Refusal. */
export const isSearched = ({ node, value }: Key, scope: Scope): boolean => {
  if (!isOpenValue(value, scope) || columnsIn(value.expression).includes(VAULT)) return false;
  if (!scope.context.report.matching) return true;
  const message =
    'Open text stays in its Vault, so a join across Vaults does not find its values. Ask its table alone for the commonest, and name them with WHERE ... IN (...).';
  throw new Refusal('SqlCellsUnknown', message, node);
};

/** `listed` has the dimension of each key, and undefined where the key is searched. */
export const withStandIns = (keys: readonly Key[], listed: readonly (Dimension | undefined)[]): Dimension[] => {
  const dimensions = listed.filter((dimension) => dimension !== undefined);
  const cells = (USUAL_CELLS / cellCount({ dimensions })) ** (1 / (keys.length - dimensions.length));
  const room = Math.max(MIN_FOUND_KEYS, Math.min(MAX_FOUND_KEYS, Math.floor(cells) - 2));
  return keys.map(
    ({ node, value }, i) =>
      listed[i] ?? withOrigin(dimensionWith({ text: value.expression, keys: standInKeys(room) }), locationOf(node)),
  );
};

/**
 * Items of ORDER BY that put the row of all other values last, so that it takes no place of a
 * LIMIT.
 */
export const othersLast = (columns: readonly string[], { context }: Scope): Node[] => {
  if (columns.length === 0) return [];
  const isOther = columns.map((name) => `${name} IS NOT DISTINCT FROM ${quoteLiteral(OTHER_KEY)}`).join(' OR ');
  return as('SelectStmt', context.postgres.parse(`SELECT ORDER BY ${isOther}`)[0]!.stmt)!.sortClause!;
};
