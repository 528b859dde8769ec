/**
 * Finds out whether a join has one row at most for each person. Its operators may prove that, or its tables declare it
 * by `rows: one-per-subject` and `unshared`. A declaration holds within one Vault, so the client then checks the side.
 */
import { remembered } from '@scs/protocol/core';
import { isPerPerson, type PersonRelation } from '../../algebra/relation.ts';
import { relationsIn } from '../../algebra/tables-read.ts';
import { columnsIn, isTrue } from '../../algebra/value.ts';
import { hasOneSubjectEach, isUnshared } from '../../bind/join-identifier.ts';
import type { Context, Matching } from '../../bind/scope.ts';

interface Rows {
  readonly isSingle: boolean;
  /** The columns that have the same value in all rows of a person. */
  readonly fixed: readonly string[];
}

const rowsAfter = ({ operator }: PersonRelation, left: Rows, right: Rows = left): Rows => {
  const isFixed = (name: string): boolean => left.fixed.includes(name);
  const both = [...left.fixed, ...right.fixed];
  switch (operator.op) {
    case 'filter':
    case 'window':
      return left;
    case 'project': {
      const fixed = operator.columns.filter(({ value }) => columnsIn(value).every(isFixed));
      return { ...left, fixed: fixed.map(({ name }) => name) };
    }
    case 'aggregate':
      return { isSingle: operator.keys.every(isFixed), fixed: operator.keys.filter(isFixed) };
    case 'join':
      return operator.on.every((pair) => isFixed(pair.left)) ? { ...left, fixed: both } : left;
    case 'product':
      return operator.paired === undefined
        ? { isSingle: left.isSingle && right.isSingle, fixed: both }
        : { isSingle: false, fixed: left.fixed };
    case 'pairing': {
      // An outer join's condition may give one row of a person a match, and another NULLs.
      const isAlike = operator.kind === 'inner' || isTrue(operator.on);
      const isSingle = left.isSingle && (operator.kind === 'first' || right.isSingle);
      return { isSingle, fixed: isAlike ? both : left.fixed };
    }
    default:
      return { isSingle: false, fixed: [] };
  }
};

const isSingleWith = (singleScans: readonly PersonRelation[], whole: PersonRelation): boolean => {
  const rowsOf = remembered((relation: PersonRelation): Rows => {
    const [left, right] = relation.inputs.map((input) => rowsOf(input));
    const rows = left ? rowsAfter(relation, left, right) : { isSingle: singleScans.includes(relation), fixed: [] };
    return rows.isSingle || isPerPerson(relation) ? { isSingle: true, fixed: relation.columns } : rows;
  });
  return rowsOf(whole).isSingle;
};

const isDeclaredSingle = ({ use }: PersonRelation, { tables }: Context, matching: Matching): boolean => {
  const { identifier, placement, reads } = matching;
  const table = tables.find(({ name }) => name === use?.domain);
  if (!table?.onePerSubject || !isUnshared(table, identifier)) return false;
  // A join of one table matches its Vaults with each other.
  const isPooled = (use!.vaults?.length ?? 1) > 1 || reads.every((read) => read.table.name === table.name);
  return !isPooled && hasOneSubjectEach(table, identifier, placement);
};

/** If so, it adds the tables on whose declaration that rests to `matching.inOneVault`. */
export const hasOneJoinedRow = (relation: PersonRelation, context: Context, matching: Matching): boolean => {
  const scans = relationsIn([relation]).filter(({ operator }) => operator.op === 'scan');
  let needed = scans.filter((scan) => isDeclaredSingle(scan, context, matching));
  if (!isSingleWith(needed, relation)) return false;
  for (const scan of scans) {
    const others = needed.filter((one) => one !== scan);
    if (isSingleWith(others, relation)) needed = others;
  }
  for (const { use } of needed) matching.inOneVault.add(use!.domain);
  return true;
};
