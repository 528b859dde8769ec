/** Helpers for the syntax tree of PostgreSQL's parser. */
import type { FuncCall, Node, RangeVar, ResTarget, SelectStmt, SortBy } from 'libpg-query';

type Kinds = { [N in Node as keyof N]: N[keyof N] };

/** The node's content if it is of this kind. */
export const as = <K extends keyof Kinds>(kind: K, node: object | undefined): Kinds[K] | undefined =>
  (node as Partial<Kinds> | undefined)?.[kind];

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Every object of the tree, parents first. `enter` says whether to look inside an object. */
export const walk = (tree: unknown, enter: (node: object) => boolean = () => true): object[] => {
  const found: object[] = [];
  const visit = (node: unknown): void => {
    if (!isObject(node)) return;
    found.push(node);
    if (enter(node)) for (const child of Object.values(node)) visit(child);
  };
  visit(tree);
  return found;
};

export const findAll = <K extends keyof Kinds>(kind: K, tree: unknown): Kinds[K][] =>
  walk(tree).flatMap((node) => as(kind, node) ?? []);

/** Like `findAll`, but leaves out what belongs to subqueries. */
export const findOwn = <K extends keyof Kinds>(kind: K, tree: unknown): Kinds[K][] =>
  walk(tree, (node) => !('SelectStmt' in node)).flatMap((node) => as(kind, node) ?? []);

/** A copy of the tree. Where `replace` returns a node, that node stands for the whole subtree. */
export const rewrite = <T>(tree: T, replace: (node: Node) => Node | undefined): T => {
  const copy = (node: unknown): unknown => {
    if (Array.isArray(node)) return node.map(copy);
    if (!isObject(node)) return node;
    const entries = Object.entries(node);
    const isNode = entries.length === 1 && /^[A-Z]/.test(entries[0]![0]);
    return (
      (isNode ? replace(node as Node) : undefined) ??
      Object.fromEntries(entries.map(([key, child]) => [key, copy(child)]))
    );
  };
  return copy(tree) as T;
};

/** The first byte offset in the text that the tree records. */
export const locationOf = (tree: unknown): number | undefined => {
  for (const node of walk(tree))
    if ('location' in node && typeof node.location === 'number' && node.location >= 0) return node.location;
  return undefined;
};

export const namesOf = (nodes: readonly Node[] = []): string[] => nodes.map((node) => as('String', node)?.sval ?? '*');
export const lastName = (nodes: readonly Node[] | undefined): string => namesOf(nodes).at(-1) ?? '';
export const tableName = ({ catalogname, schemaname, relname }: RangeVar): string =>
  [catalogname, schemaname, relname].filter(Boolean).join('.');
export const functionName = (call: FuncCall): string => lastName(call.funcname);
export const nameNodes = (...names: readonly string[]): Node[] => names.map((sval) => ({ String: { sval } }));
export const columnNode = (...names: readonly string[]): Node => ({ ColumnRef: { fields: nameNodes(...names) } });
export const integerNode = (ival: number): Node => ({ A_Const: { ival: { ival } } });

export const conjuncts = (node: Node | undefined): Node[] => {
  const junction = as('BoolExpr', node);
  if (junction?.boolop === 'AND_EXPR') return junction.args!.flatMap(conjuncts);
  return node ? [node] : [];
};

export const allOf = (args: readonly Node[]): Node => ({ BoolExpr: { boolop: 'AND_EXPR', args: [...args] } });

/** The items of FROM, with joins taken apart. */
export const fromItems = (nodes: readonly Node[] = []): Node[] =>
  nodes.flatMap((node) => ('JoinExpr' in node ? fromItems([node.JoinExpr.larg!, node.JoinExpr.rarg!]) : [node]));

/** The operator and operands of `left OPERATOR right`. */
export const binaryOperation = (node: Node): { operator: string; left: Node; right: Node } | undefined => {
  const { kind, name, lexpr, rexpr } = as('A_Expr', node) ?? {};
  return kind === 'AEXPR_OP' && lexpr && rexpr ? { operator: lastName(name), left: lexpr, right: rexpr } : undefined;
};

export const directionOf = ({ sortby_dir: direction, sortby_nulls: nulls }: SortBy) => {
  const descending = direction === 'SORTBY_DESC';
  return { descending, nullsFirst: nulls === 'SORTBY_NULLS_DEFAULT' ? descending : nulls === 'SORTBY_NULLS_FIRST' };
};

export const targetsOf = (select: SelectStmt): ResTarget[] =>
  (select.targetList ?? []).map((node) => as('ResTarget', node)!);

const impliedName = (node: Node | undefined): string | undefined => {
  if (!node) return undefined;
  if ('ColumnRef' in node) return lastName(node.ColumnRef.fields);
  if ('FuncCall' in node) return functionName(node.FuncCall);
  if ('TypeCast' in node) return impliedName(node.TypeCast.arg) ?? lastName(node.TypeCast.typeName?.names);
  if ('CaseExpr' in node) return impliedName(node.CaseExpr.defresult) ?? 'case';
  if ('A_Indirection' in node) return impliedName(node.A_Indirection.arg);
  if ('A_ArrayExpr' in node) return 'array';
  if ('CoalesceExpr' in node) return 'coalesce';
  if ('GroupingFunc' in node) return 'grouping';
  if ('MinMaxExpr' in node) return node.MinMaxExpr.op === 'IS_LEAST' ? 'least' : 'greatest';
  if ('A_Expr' in node) return node.A_Expr.kind === 'AEXPR_NULLIF' ? 'nullif' : undefined;
  if (!('SubLink' in node)) return undefined;
  if (node.SubLink.subLinkType === 'EXISTS_SUBLINK') return 'exists';
  const [first] =
    node.SubLink.subLinkType === 'EXPR_SUBLINK' ? targetsOf(as('SelectStmt', node.SubLink.subselect)!) : [];
  return first && outputName(first);
};

/** The name that PostgreSQL gives to a column of the select list. */
export const outputName = ({ name, val }: ResTarget): string => name ?? impliedName(val) ?? '?column?';
