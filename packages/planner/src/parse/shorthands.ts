/** Writes out the forms with rows and arrays, for which a plan has no type. */
import type { A_Expr, FuncCall, Node, SelectStmt } from 'libpg-query';
import {
  as,
  functionName,
  integerNode,
  lastName,
  nameNodes,
  outputName,
  rewrite,
  targetsOf,
} from '../postgres/syntax-tree.ts';
import { meetsFault } from '../known-faults.ts';

const junction = (boolop: 'AND_EXPR' | 'OR_EXPR' | 'NOT_EXPR', args: readonly Node[]): Node =>
  args.length === 1 && boolop !== 'NOT_EXPR' ? args[0]! : { BoolExpr: { boolop, args: [...args] } };

const operation = (operator: string, lexpr: Node, rexpr: Node, location = -1): Node => ({
  A_Expr: { kind: 'AEXPR_OP', name: nameNodes(operator), lexpr, rexpr, location },
});

/** `(a, b) = (1, 2)` and `(a, b) IN ((1, 2), (3, 4))`, and their negations. */
const rowComparison = ({ kind, name, lexpr, rexpr, location }: A_Expr): Node | undefined => {
  const operator = lastName(name);
  const left = as('RowExpr', lexpr)?.args;
  if (!left || (kind !== 'AEXPR_OP' && kind !== 'AEXPR_IN') || (operator !== '=' && operator !== '<>'))
    return undefined;
  const rows = (as('List', rexpr)?.items ?? [rexpr]).map((row) => as('RowExpr', row)?.args ?? []);
  if (rows.some((row) => row.length !== left.length)) return undefined;
  const equalities = rows.map((row) => row.map((right, i) => operation('=', left[i]!, right, location)));
  const isAmong = junction(
    'OR_EXPR',
    equalities.map((row) => junction('AND_EXPR', row)),
  );
  return operator === '=' ? isAmong : junction('NOT_EXPR', [isAmong]);
};

const elementsOf = (node: Node | undefined): Node[] | undefined =>
  as('A_ArrayExpr', as('TypeCast', node)?.arg ?? node)?.elements;

/** One call for each fraction of `percentile_cont(ARRAY[0.25, 0.75])`. */
const percentiles = (call: FuncCall | undefined): Node[] | undefined =>
  call && functionName(call).startsWith('percentile_')
    ? elementsOf(call.args?.[0])?.map((fraction) => ({ FuncCall: { ...call, args: [fraction] } }))
    : undefined;

/** Hands the cast of an array on to an element that it may round, or give a time of day. */
const withCastOf = (array: Node | undefined, arg: Node): Node => {
  const { arrayBounds, ...typeName } = as('TypeCast', array)?.typeName ?? {};
  const { fval, sval } = as('A_Const', arg) ?? {};
  const type = lastName(typeName.names);
  if (!arrayBounds || (type === 'text' && !typeName.typmods)) return arg;
  const rounds = fval?.fval?.includes('.') && /^int[248]$/.test(type);
  if (typeName.typmods || rounds || sval?.sval?.includes(':')) meetsFault('ignoredCasts');
  return { TypeCast: { arg, typeName } };
};

/** `width_bucket(x, ARRAY[5, 20])`, whose edges are in ascending order. */
const bucketsByEdges = (call: FuncCall): Node | undefined => {
  const [value, list] = call.args ?? [];
  const elements = functionName(call) === 'width_bucket' ? elementsOf(list) : undefined;
  if (!value || !elements) return undefined;
  const edges = elements.map((edge) => withCastOf(list, edge));
  const tests = [...edges.map((edge) => operation('<', value, edge)), operation('>=', value, edges.at(-1)!)];
  const args = tests.map((expr, i) => ({ CaseWhen: { expr, result: integerNode(i) } }));
  return { CaseExpr: { args, location: call.location ?? -1 } };
};

const writtenOut = (node: Node): Node | undefined => {
  if ('A_Expr' in node) return rowComparison(node.A_Expr);
  if (!('FuncCall' in node)) return undefined;
  const elements = percentiles(node.FuncCall);
  return elements ? { A_ArrayExpr: { elements } } : bucketsByEdges(node.FuncCall);
};

/** A column keeps the name that PostgreSQL gives to the short form. */
const replace = (node: Node): Node | undefined => {
  if (!('ResTarget' in node)) {
    const long = writtenOut(node);
    return long && rewrite(long, replace);
  }
  const target = rewrite(node.ResTarget, replace);
  const name = outputName(node.ResTarget);
  return { ResTarget: outputName(target) === name ? target : { ...target, name } };
};

/**
 * Writes out all short forms. An array can't show intervals, so each percentile of a shown array
 * also gets a column.
 */
export const withoutShorthands = (select: SelectStmt): SelectStmt => {
  const elements = targetsOf(select).flatMap((target) =>
    (percentiles(as('FuncCall', target.val)) ?? []).map((val, i) => ({
      ResTarget: { name: `${outputName(target)}[${i + 1}]`, val },
    })),
  );
  return rewrite(
    elements.length > 0 ? { ...select, targetList: [...select.targetList!, ...elements] } : select,
    replace,
  );
};
