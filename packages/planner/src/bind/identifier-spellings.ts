/**
 * Takes the functions off an identifier by which other systems bring it into one spelling, as in
 * `md5(lower(trim(email)))`. Each Vault has normalised and hashed it already.
 */
import type { Node, SelectStmt } from 'libpg-query';
import type { Identifier } from '@scs/protocol/catalogue';
import type { Table } from '@scs/protocol/sql';
import { as, binaryOperation, findAll, functionName, lastName, rewrite } from '../postgres/syntax-tree.ts';
import { tablesNamedIn } from './links.ts';

/** These give different results for different texts. Their further arguments name an encoding. */
const DIGESTS = /^(md5|sha(224|256|384|512)|encode|convert_to)$/;
const TRIMS = /^(btrim|ltrim|rtrim)$/;
const CASES = /^(lower|upper)$/;

/** The argument of a call or a cast that changes no match. Letter case and spaces count in a code. */
const wrappedIn = (node: Node, { kind }: Identifier): Node | undefined => {
  const cast = as('TypeCast', node);
  const isWhole = cast?.typeName?.typmods === undefined;
  if (cast) return isWhole && /^(text|varchar|bytea)$/.test(lastName(cast.typeName?.names)) ? cast.arg : undefined;
  const call = as('FuncCall', node);
  if (!call?.args) return undefined;
  const name = functionName(call);
  const isNormalising = kind !== 'code' && call.args.length === 1 && (TRIMS.test(name) || CASES.test(name));
  return isNormalising || DIGESTS.test(name) ? call.args[0] : undefined;
};

const isEmptyText = (node: Node): boolean => {
  const text = as('A_Const', node)?.sval;
  return text !== undefined && (text.sval ?? '') === '';
};

/** A name that may also mean another column keeps its functions. */
export const withPlainIdentifier = (
  select: SelectStmt,
  identifier: Identifier,
  tables: readonly Table[],
): SelectStmt => {
  const names = new Set([identifier.name]);
  const bare = (node: Node | undefined): Node | undefined => {
    if (!node) return undefined;
    if ('ColumnRef' in node) return names.has(lastName(node.ColumnRef.fields)) ? node : undefined;
    return bare(wrappedIn(node, identifier));
  };
  const aliases = findAll('ResTarget', select).filter(({ name }) => name !== undefined);
  for (const { name, val } of aliases) if (bare(val)) names.add(name!);
  for (const { name, val } of aliases)
    if (!bare(val) && !as('CoalesceExpr', val)?.args?.every(bare)) names.delete(name!);
  for (const { name } of tablesNamedIn(select, tables).flatMap(({ columns }) => columns)) names.delete(name);

  return rewrite(select, (node) => {
    const { operator, left, right } = binaryOperation(node) ?? {};
    // No Vault stores an empty identifier.
    const tested = operator === '<>' && isEmptyText(right!) ? bare(left) : undefined;
    return tested ? { NullTest: { arg: tested, nulltesttype: 'IS_NOT_NULL' } } : bare(node);
  });
};
