/**
 * Translates IN through EXISTS, which takes any condition on the outer row. `x IN (SELECT y FROM t WHERE c)` is:
 * - true if a row of t with c has y = x;
 * - otherwise NULL if such a row could have matched, because x or its y is NULL;
 * - otherwise false.
 */
import type { Node, SelectStmt, SubLink } from 'libpg-query';
import type { Expression } from '@scs/protocol/sql';
import { and, booleanValue, call, constant, FALSE, isNotNull, not, or, TRUE, type Value } from '../algebra/value.ts';
import { translate, type Scope } from '../bind/scope.ts';
import { allOf, columnNode, conjuncts, findOwn, nameNodes, targetsOf } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import { aggregateCalls } from './per-person-aggregates.ts';
import { checkWidth, testedNodes } from './subquery-joins.ts';

/** Whether a condition on the select list means the same in WHERE. */
export const selectsPlainRows = (select: SelectStmt, { context }: Scope): boolean => {
  const { larg, limitCount, limitOffset, distinctClause = [], targetList } = select;
  const choosesRows = larg ?? limitCount ?? limitOffset ?? distinctClause.find((on) => Object.keys(on).length > 0);
  const hasWindow = findOwn('FuncCall', targetList).some(({ over }) => over);
  return !choosesRows && !hasWindow && aggregateCalls(targetList, context.postgres).length === 0;
};

/** One column of IN. */
interface Compared {
  readonly tested: Value;
  readonly selected: Node;
  readonly equality: Node;
}

type Exists = (conditions: readonly Node[]) => Expression;

const isPresent = ({ tested }: Compared): Expression =>
  tested.type === 'subject' ? tested.expression : isNotNull(tested.expression);

/** Whether a row that does not match could have matched without its NULLs, or those of the outer row. */
const couldMatch = (columns: readonly Compared[], exists: Exists): Expression => {
  const subjects = columns.filter(({ tested }) => tested.type === 'subject');
  const values = columns.filter((column) => !subjects.includes(column));
  const existsWith = (...conditions: Node[]): Expression =>
    exists([...subjects.map(({ equality }) => equality), ...conditions]);
  const lacksSubject = not(and(...subjects.map(isPresent)));
  const [only, second] = values;
  if (!only) return lacksSubject;
  if (second) {
    const mayBeEqual = values.map(({ equality: arg }): Node => ({
      BooleanTest: { arg, booltesttype: 'IS_NOT_FALSE' },
    }));
    return or(lacksSubject, existsWith(...mayBeEqual));
  }
  // Two tests need no pairs of rows, which one test with OR would.
  const hasNull = existsWith({ NullTest: { arg: only.selected, nulltesttype: 'IS_NULL' } });
  return or(lacksSubject, hasNull, and(not(isPresent(only)), existsWith()));
};

export const inAsExists = (link: SubLink, select: SelectStmt, outer: Scope): Value => {
  const targets = targetsOf(select);
  checkWidth(link, targets.length);
  // The tested values get names that no column of the subquery can hide.
  const named = testedNodes(link).map((node, i) => ({
    name: ` tested ${link.location} ${i}`,
    value: translate(node, outer),
  }));
  const scope: Scope = { ...outer, bindings: [...outer.bindings, ...named] };
  const location = link.location ?? -1;
  const columns = named.map(({ name, value }, i): Compared => {
    const selected = targets[i]!.val!;
    const operands = { lexpr: selected, rexpr: columnNode(name) };
    return {
      tested: value,
      selected,
      equality: { A_Expr: { kind: 'AEXPR_OP', name: nameNodes('='), ...operands, location } },
    };
  });
  const { distinctClause: _, ...rows } = select;
  const exists: Exists = (conditions) => {
    const subselect = { SelectStmt: { ...rows, whereClause: allOf([...conjuncts(rows.whereClause), ...conditions]) } };
    return translate({ SubLink: { subLinkType: 'EXISTS_SUBLINK', subselect, location } }, scope).expression;
  };

  const found = exists(columns.map(({ equality }) => equality));
  let isUnknown: Expression;
  try {
    isUnknown = couldMatch(columns, exists);
  } catch (error) {
    if (!(error instanceof Refusal) || error.code !== 'SqlMixesPeople') throw error;
    // Only a tested key ties the rows to their person, and a row without it is another person's.
    isUnknown = not(and(...columns.map(isPresent)));
  }
  outer.relation = scope.relation;
  return booleanValue(call('case', found, TRUE, isUnknown, constant('boolean', null), FALSE));
};
