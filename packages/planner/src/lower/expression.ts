/**
 * Phase 3, lower: translates SQL over one person's rows into the plan's operators. This file takes
 * expressions, and the files beside it take joins, subqueries and aggregates. For example,
 *
 *   SELECT subject, count(DISTINCT basket) AS baskets, sum(spend) AS spent
 *   FROM purchase WHERE category LIKE '%EE%' GROUP BY subject
 *
 * gives a tree of relations, and a name for each column of the select list:
 *
 *   aggregate by (person) _aggregate1_0 = countDistinct(basket), _aggregate1_1 = sum(spend)
 *     filter category in ('COFFEE', 'BEER')
 *       scan of retail.purchase: day, category, is_drink, age, spend, quantity, size, basket, store
 *   subject   subject  true
 *   baskets   bigint   _aggregate1_0
 *   spent     numeric  _aggregate1_1
 *
 * A plan has no LIKE. PostgreSQL has tried it on each of the catalogue's categories (evaluate.ts).
 */
import type { A_Const, BooleanTest, CaseExpr, CollateClause, Node, NullTest } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import { MAX_EXPRESSION_NODES, type Expression } from '@scs/protocol/sql';
import { as, findAll, functionName, lastName, locationOf } from '../postgres/syntax-tree.ts';
import { evaluate, isConstantNode } from './evaluate.ts';
import { underGuard, warnOfFilledNull } from './filled-nulls.ts';
import { translateElement } from './array-element.ts';
import { ofNamedValues } from './named-values.ts';
import { translateCast } from './casts.ts';
import { translateFunction } from './functions.ts';
import { translateOperator } from './operator-syntax.ts';
import { compare, condition, unify } from './operators.ts';
import { tieSubjects } from './same-person.ts';
import { translateWindow } from './windows.ts';
import { checkSiteUse } from '../bind/site-column.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { resolveColumn, type Scope } from '../bind/scope.ts';
import { translateSubquery } from './subquery.ts';
import { assuming, unless } from '../algebra/facts.ts';
import {
  and,
  booleanValue,
  call,
  columnsIn,
  constant,
  constantIn,
  FALSE,
  isDay,
  literal,
  nodeCount,
  not,
  or,
  TRUE,
  withKnownType,
  withOrigin,
  type Value,
} from '../algebra/value.ts';
import { isZoned } from './timestamps.ts';
import { meetsFault } from '../known-faults.ts';

const NULL: Value = { expression: constant('text', null), type: 'unknown' };

const translateConstant = (node: Node, { isnull, ival, sval, boolval }: A_Const, scope: Scope): Value => {
  if (isnull) return NULL;
  if (ival) return literal(String(ival.ival ?? 0), 'integer', node);
  if (boolval) return literal(boolval.boolval ? 't' : 'f', 'boolean', node);
  return sval ? literal(sval.sval ?? '', 'unknown', node) : evaluate(node, scope);
};

/**
 * Converts the alternatives of CASE and the like to one type. They may also all be subjects or
 * NULL. A subject's expression is the condition that it is not NULL, so NULL then becomes FALSE.
 */
const alternatives = (
  values: readonly Value[],
  scope: Scope,
  at: object,
): { expressions: Expression[]; result: Omit<Value, 'expression'> } => {
  const present = values.filter(({ expression }) => constantIn(expression) !== null);
  if (present.length > 0 && present.every(({ type }) => type === 'subject')) {
    tieSubjects(present, scope.context, at);
    return {
      expressions: values.map(({ type, expression }) => (type === 'subject' ? expression : FALSE)),
      result: { type: 'subject', subjectOf: present[0]!.subjectOf },
    };
  }
  const unified = unify(values, scope, at);
  const units = new Set(values.filter(({ expression }) => expression.op !== 'constant').map(({ unit }) => unit));
  return {
    expressions: unified.map(({ expression }) => expression),
    result: {
      type: unified[0]!.type,
      unit: units.size === 1 ? [...units][0] : undefined,
      hasZone: values.some(isZoned),
    },
  };
};

/**
 * Translates the result of a CASE branch. If that is refused, it tries again assuming the branch's
 * conditions, which may leave few enough values, as in WHEN n < 5 THEN n::text.
 */
const translateBranch = (result: Node, earlier: readonly Expression[], when: Expression, scope: Scope): Value => {
  try {
    return underGuard(scope, { holds: when, fail: earlier }, () => translateExpression(result, scope));
  } catch (error) {
    // A subquery or a window would join to the copy of the scope, and be lost.
    const joins = findAll('SubLink', result).length > 0 || findAll('FuncCall', result).some(({ over }) => over);
    if (!(error instanceof Refusal) || joins) throw error;
    const facts = assuming(earlier.reduce(unless, scope.relation.facts), when);
    return translateExpression(result, { ...scope, relation: { ...scope.relation, facts } });
  }
};

const translateCase = (node: Node, { arg, args = [], defresult }: CaseExpr, scope: Scope): Value => {
  const branches = args.map((branch) => as('CaseWhen', branch)!);
  const tested = arg && translateExpression(arg, scope);
  const conditions = branches.map(({ expr }) =>
    tested ? compare('=', tested, translateExpression(expr!, scope), scope, expr!) : condition(expr!, scope),
  );
  const values = [...branches.map(({ result }) => result), defresult].map((result, i) =>
    result ? translateBranch(result, conditions.slice(0, i), conditions[i] ?? TRUE, scope) : NULL,
  );
  const { expressions, result } = alternatives(values, scope, node);
  return {
    ...result,
    expression: call('case', ...conditions.flatMap((when, i) => [when, expressions[i]!]), expressions.at(-1)!),
  };
};

const translateChoice = (
  op: 'coalesce' | 'least' | 'greatest',
  node: Node,
  args: readonly Node[],
  scope: Scope,
): Value => {
  const values = args.map((argument) => translateExpression(argument, scope));
  const { expressions, result } = alternatives(values, scope, node);
  if (op !== 'coalesce') warnOfFilledNull(op, args, expressions, scope);
  // cell-weights.ts uses a coalesce of one argument as its mark, so a user's is unwrapped.
  if (op === 'coalesce' && expressions.length === 1) return { ...result, expression: expressions[0]! };
  return { ...result, expression: result.type === 'subject' ? or(...expressions) : call(op, ...expressions) };
};

const translateNullTest = ({ arg, nulltesttype }: NullTest, scope: Scope): Value => {
  const { expression, type } = translateExpression(arg!, scope);
  const isNull = type === 'subject' ? not(expression) : call('isNull', expression);
  return booleanValue(nulltesttype === 'IS_NULL' ? isNull : not(isNull));
};

const translateBooleanTest = ({ arg, booltesttype }: BooleanTest, scope: Scope): Value => {
  const tested = condition(arg!, scope);
  const holds = booltesttype!.endsWith('UNKNOWN')
    ? call('isNull', tested)
    : call('same', tested, booltesttype!.endsWith('TRUE') ? TRUE : FALSE);
  return booleanValue(booltesttype!.includes('NOT') ? not(holds) : holds);
};

const BYTE_ORDERS = /^(default|C|POSIX|C\.utf8|ucs_basic|pg_c_utf8|pg_unicode_fast)$/;

/** A value forgets its collation. Only a test of equality, which all collations answer alike, can do without. */
const checkCollation = ({ collname, location }: CollateClause, { context }: Scope): void => {
  const isOperand = (node: Node | undefined): boolean => as('CollateClause', node)?.location === location;
  const testsEquality = findAll('A_Expr', context.outermost).some(
    ({ name, lexpr, rexpr }) => /^(=|<>|!?~~)$/.test(lastName(name)) && [lexpr, rexpr].some(isOperand),
  );
  if (testsEquality || BYTE_ORDERS.test(lastName(collname))) return;
  meetsFault('collations');
  const message =
    'Before the aggregation, texts are ordered by their bytes. Leave out COLLATE here. The ORDER BY of an aggregated result takes it.';
  throw new Refusal('SqlUnsupported', message, location);
};

const translateNode = (node: Node, scope: Scope): Value => {
  const { postgres } = scope.context;
  if ('A_Const' in node) return translateConstant(node, node.A_Const, scope);
  if ('ColumnRef' in node) {
    const { value } = resolveColumn(node.ColumnRef, scope.bindings);
    checkSiteUse(node.ColumnRef, value, scope.context);
    // Each mention of a column gets its own place in the text.
    return value.expression.op === 'column' ? { ...value, expression: { ...value.expression } } : value;
  }
  if ('SubLink' in node)
    return withKnownType(ofNamedValues(node.SubLink, scope) ?? translateSubquery(node.SubLink, scope));
  if ('CollateClause' in node) checkCollation(node.CollateClause, scope);
  if (isConstantNode(node, postgres)) return evaluate(node, scope);
  if ('A_Expr' in node) return translateOperator(node, node.A_Expr, scope);
  if ('A_Indirection' in node) return translateElement(node.A_Indirection, scope);
  if ('TypeCast' in node) return translateCast(node, node.TypeCast, scope);
  if ('CaseExpr' in node) return translateCase(node, node.CaseExpr, scope);
  if ('NullTest' in node) return translateNullTest(node.NullTest, scope);
  if ('BooleanTest' in node) return translateBooleanTest(node.BooleanTest, scope);
  if ('CoalesceExpr' in node) return translateChoice('coalesce', node, node.CoalesceExpr.args!, scope);
  if ('MinMaxExpr' in node) {
    const { op, args } = node.MinMaxExpr;
    return translateChoice(op === 'IS_LEAST' ? 'least' : 'greatest', node, args!, scope);
  }
  if ('BoolExpr' in node) {
    const conditions = node.BoolExpr.args!.map((argument) => condition(argument, scope));
    if (node.BoolExpr.boolop === 'NOT_EXPR') return booleanValue(not(conditions[0]!));
    return booleanValue(node.BoolExpr.boolop === 'AND_EXPR' ? and(...conditions) : or(...conditions));
  }
  if (!('FuncCall' in node)) return evaluate(node, scope);
  if (node.FuncCall.over) return translateWindow(node.FuncCall, scope);
  if (postgres.functions.get(functionName(node.FuncCall)) !== 'aggregate')
    return translateFunction(node, node.FuncCall, scope);
  throw new Refusal(
    'SqlInvalid',
    msg`An aggregate can't stand here. Use HAVING, or compute it in a subquery with GROUP BY ${SUBJECT}.`,
    node,
  );
};

export const translateExpression = (node: Node, scope: Scope): Value => {
  const translated = scope.computed?.(node) ?? translateNode(node, scope);
  // A column may stand for a constant, and the check of granularity needs constants folded.
  const isFoldable =
    ('A_Expr' in node || 'FuncCall' in node) && isDay(translated.type) && translated.expression.op !== 'constant';
  const value = isFoldable && columnsIn(translated.expression).length === 0 ? evaluate(node, scope) : translated;
  if (nodeCount(value.expression) > MAX_EXPRESSION_NODES)
    throw new Refusal('SqlTooLarge', 'This expression is too large. Simplify it.', node);
  withOrigin(value.expression, locationOf(node));
  return value;
};
