/**
 * Finds out whether a join has one row at most for each person. Its operators may prove that, or its tables declare it
 * by `rows: one-per-subject` and `unshared`. A declaration holds within one Vault, so the client then checks the side.
 */
import { remembered } from '@scs/protocol/core';
import { isPerPerson, type PersonRelation } from '../../algebra/relation.ts';
import { relationsIn, tablesUnder } from '../../algebra/tables-read.ts';
import { columnsIn, isTrue } from '../../algebra/value.ts';
import { singledOutBy } from '../../algebra/window.ts';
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

/**
 * Whether a filter keeps one row number of a window over all of a person's rows, as DISTINCT ON (email) does. A window
 * without a reach numbers the rows of one subject, so each subject must be a person.
 */
const isFirstRow = (relation: PersonRelation, { tables }: Context, matching: Matching): boolean => {
  const found = relation.operator.op === 'filter' ? singledOutBy(relation) : undefined;
  if (found?.partition.length !== 0) return false;
  if (found.numbered.reach) return found.numbered.reach === 'person';
  const read = tablesUnder([found.numbered]);
  return tables
    .filter(({ name }) => read.includes(name))
    .every((table) => hasOneSubjectEach(table, matching.identifier, matching.placement));
};

/** `single` are relations that are known to have one row for each person. */
const isSingleWith = (single: readonly PersonRelation[], whole: PersonRelation): boolean => {
  const rowsOf = remembered((relation: PersonRelation): Rows => {
    const [left, right] = relation.inputs.map((input) => rowsOf(input));
    const rows = left ? rowsAfter(relation, left, right) : { isSingle: false, fixed: [] };
    const isSingle = rows.isSingle || single.includes(relation) || isPerPerson(relation);
    return isSingle ? { isSingle: true, fixed: relation.columns } : rows;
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
  const all = relationsIn([relation]);
  const firstRows = all.filter((one) => isFirstRow(one, context, matching));
  const scans = all.filter(({ operator }) => operator.op === 'scan');
  let needed = scans.filter((scan) => isDeclaredSingle(scan, context, matching));
  if (!isSingleWith([...firstRows, ...needed], relation)) return false;
  for (const scan of scans) {
    const others = needed.filter((one) => one !== scan);
    if (isSingleWith([...firstRows, ...others], relation)) needed = others;
  }
  for (const { use } of needed) matching.inOneVault.add(use!.domain);
  return true;
};
