/**
 * The column `vault` outside of a join (formats/site-key.ts). Its value is a placeholder, and a comparison with that
 * would be silently wrong. So it may only be handed on, grouped by, or given a list of names in WHERE.
 */
import type { ColumnRef, JoinExpr, Node, SelectStmt } from 'libpg-query';
import { VaultChoice, vaultChoiceText } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import { valuesOf } from '../algebra/facts.ts';
import type { PersonRelation } from '../algebra/relation.ts';
import type { Value } from '../algebra/value.ts';
import { isSiteValue, SITE_VALUE } from '../formats/site-key.ts';
import type { TableChoices } from '../parse/vault-choice.ts';
import {
  allOf,
  as,
  binaryOperation,
  conjuncts,
  findAll,
  fromItems,
  lastName,
  namesOf,
  targetsOf,
} from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import { findBinding, type Binding, type Context, type Scope, type SiteUse } from './scope.ts';

export const siteColumns = ({ columns }: Table, { report }: Pick<Context, 'report'>): Binding[] =>
  report.sites && columns.every(({ name }) => name !== 'vault')
    ? [{ name: 'vault', value: { expression: SITE_VALUE, type: 'text', isVault: true } }]
    : [];

/** A join makes a side's constants depend on a match. This undoes that where every row has one. */
export const withPlainSites = (scope: Scope): Scope => {
  if (!scope.context.report.sites) return scope;
  const plain = (value: Value): Value =>
    value.isVault && !valuesOf(value.expression, scope.relation.facts).nullable
      ? { ...value, expression: SITE_VALUE }
      : value;
  return { ...scope, bindings: scope.bindings.map((binding) => ({ ...binding, value: plain(binding.value) })) };
};

const groupedItems = (item: Node): Node[] =>
  (as('GroupingSet', item)?.content ?? as('RowExpr', item)?.args)?.flatMap(groupedItems) ?? [item];

/** Lists the places where a column stands alone, and nothing is computed from it. */
export const siteUseIn = (statement: SelectStmt): SiteUse => {
  // The select list of a subquery in an expression is compared with something.
  const compared = new Set(findAll('SelectStmt', findAll('SubLink', statement)));
  const selects = [statement, ...findAll('SelectStmt', statement)].flatMap(function sides(select): SelectStmt[] {
    return select.larg ? [select.larg, select.rarg!].flatMap(sides) : [select];
  });
  const windows = [...findAll('WindowDef', statement), ...findAll('FuncCall', statement).map(({ over }) => over)];
  const alone = [
    ...selects.flatMap((select) => (compared.has(select) ? [] : targetsOf(select).map(({ val }) => val))),
    ...selects.flatMap(({ groupClause = [] }) => groupClause.flatMap(groupedItems)),
    ...selects.flatMap(({ distinctClause = [] }) => distinctClause),
    ...selects.flatMap(({ sortClause = [] }) => sortClause.map((item) => as('SortBy', item)?.node)),
    ...windows.flatMap((window) => window?.partitionClause ?? []),
  ];
  const places = new Set(alone.flatMap((node) => as('ColumnRef', node)?.location ?? []));
  return { places, lists: new Map(), listedReads: new Set(), hasUnlistedBlock: false };
};

const misused = (at: object): Refusal =>
  new Refusal(
    'SqlUnsupported',
    "Each Vault is asked alone, so nothing is computed from vault before people are added up. GROUP BY vault itself, and compute from it in the select list, in HAVING or in an outer query. To ask some Vaults, write WHERE vault IN ('NAME', ...).",
    at,
  );

/** Throws Refusal if something would be computed from the column. */
export const checkSiteUse = (reference: ColumnRef, { isVault }: Value, { report: { sites } }: Context): void => {
  const isOfStar = as('Integer', reference.fields?.[0]) !== undefined;
  if (sites && isVault && !isOfStar && !sites.places.has(reference.location ?? -1)) throw misused(reference);
};

/** Throws Refusal for the column of an outer join's optional side, whose NULLs would form one group of all Vaults. */
export const checkSiteKey = ({ isVault, expression }: Value, at: object, { report }: Context): void => {
  if (!report.sites || !isVault || isSiteValue(expression)) return;
  const message = 'This vault can be NULL, as after an outer join. Write vault without a table.';
  throw new Refusal('SqlUnsupported', message, at);
};

/** Drops `a.vault = b.vault`, which always holds. Throws Refusal if USING compares the column with another. */
export const withoutSiteEqualities = (
  { isNatural, usingClause, rarg }: JoinExpr,
  conditions: readonly Node[],
  operands: readonly { readonly relation: PersonRelation | undefined; readonly bindings: readonly Binding[] }[],
  context: Context,
): readonly Node[] => {
  if (!context.report.sites) return conditions;
  const bindings = operands.flatMap(
    (one) => (one.relation ? withPlainSites({ ...one, relation: one.relation, context }) : one).bindings,
  );
  const merged = bindings.filter(({ name }) => isNatural === true || namesOf(usingClause).includes(name));
  const ofSites = new Set(merged.filter(({ value }) => value.isVault).map(({ name }) => name));
  if (merged.some(({ name, value }) => ofSites.has(name) && !value.isVault)) throw misused(rarg!);
  const isSite = (node: Node): boolean => {
    const reference = as('ColumnRef', node);
    const value = reference && findBinding(reference, bindings)?.value;
    return value !== undefined && isSiteValue(value.expression);
  };
  return conditions.filter((node) => {
    const operation = binaryOperation(node);
    return !(operation?.operator === '=' && isSite(operation.left) && isSite(operation.right));
  });
};

interface SiteList {
  readonly node: Node;
  readonly reference: ColumnRef;
  readonly names: readonly string[];
}

/** Reads `vault = 'a'` or `vault IN ('a', 'b')`. */
const listIn = (node: Node): SiteList | undefined => {
  const { kind, name, lexpr, rexpr } = as('A_Expr', node) ?? {};
  if ((kind !== 'AEXPR_OP' && kind !== 'AEXPR_IN') || lastName(name) !== '=') return undefined;
  const [column, given] = as('ColumnRef', lexpr) ? [lexpr, rexpr] : [rexpr, lexpr];
  const reference = as('ColumnRef', column);
  const items = as('List', given)?.items ?? [given];
  const names = items.flatMap((item) => as('A_Const', item)?.sval?.sval ?? []);
  const isList = reference && lastName(reference.fields) === 'vault' && names.length === items.length;
  return isList ? { node, reference, names } : undefined;
};

/** Takes the lists of Vaults out of WHERE. They choose whom to ask, and filter no rows. */
export const takeSiteLists = (select: SelectStmt, { report }: Context): { rest: SelectStmt; lists: SiteList[] } => {
  const conditions = report.sites ? conjuncts(select.whereClause) : [];
  const lists = conditions.flatMap((node) => listIn(node) ?? []);
  if (lists.length === 0) return { rest: select, lists };
  const { whereClause: _, ...rest } = select;
  const others = conditions.filter((node) => !listIn(node));
  const [first, second] = others;
  return { rest: first ? { ...rest, whereClause: second ? allOf(others) : first } : rest, lists };
};

/** Records the lists as choices of Vaults. Returns those that are about another column of that name. */
export const recordSiteLists = (lists: readonly SiteList[], select: SelectStmt, scope: Scope): Node[] =>
  lists.flatMap(({ node, reference, names }) => {
    const { context } = scope;
    const value = findBinding(reference, scope.bindings)?.value;
    if (!value?.isVault) return node;
    checkSiteKey(value, reference, context);
    const choice = VaultChoice.safeParse({ names: [...new Set(names)] });
    if (!choice.success) {
      const message = `A Vault has a namespace and a name, such as '${names[0]!.split('/')[0]!.toLowerCase()}/main'. GROUP BY vault shows them.`;
      throw new Refusal('SqlInvalid', message, node);
    }
    const { lists: recorded, listedReads } = context.report.sites!;
    recorded.set(reference.location ?? 0, choice.data);
    for (const item of fromItems(select.fromClause)) listedReads.add(as('RangeVar', item)?.location);
    return [];
  });

/** The statement's choices with its lists of Vaults. Throws Refusal unless those hold for all of its rows. */
export const choicesWithLists = (choices: TableChoices, { sites, reads = [] }: Context['report']): TableChoices => {
  if (!sites || sites.lists.size === 0) return choices;
  const isOneList = new Set(sites.lists.values().map((one) => vaultChoiceText(one))).size === 1;
  const holdsForAll = !sites.hasUnlistedBlock || reads.every(({ location }) => sites.listedReads.has(location));
  if (isOneList && holdsForAll) return new Map([...choices, ...sites.lists]);
  const message =
    'This chooses the Vaults of the whole statement, but another part of it reads other Vaults. Write the same condition there. Or GROUP BY vault in a subquery, and choose among its rows.';
  throw new Refusal('SqlUnsupported', message, [...sites.lists.keys()].at(-1));
};
