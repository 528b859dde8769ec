/**
 * Follows a column's declared type through the expressions that keep it. The declared type is the
 * one in the owner's database, such as an enum or a time in a zone. If `tier` is an enum, then
 * max(tier) is one too, but length(tier) is not.
 */
import type { Node } from 'libpg-query';
import { isNumberType, type DeclaredType } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import type { Postgres } from '../../postgres/postgres.ts';
import { as } from '../../postgres/syntax-tree.ts';
import { alternativesIn, calledIn, castIn, operandsOf, operatorIn, textIn } from './expression-nodes.ts';

export interface Typed extends DeclaredType {
  /** The column from which the type comes. */
  readonly name: string;
  readonly values?: readonly string[] | undefined;
}

export interface Typing {
  readonly postgres: Postgres;
  readonly types: WeakMap<Node, Typed>;
  readonly warnings: Note[];
  /** The zone of the statement's tables, which takes the place of a session's. */
  readonly timeZone: string | undefined;
  /**
   * Whether a time may be converted to another zone by a CASE that lists the offset between each
   * two clock changes. False if a table has identifiers for joins across Vaults, which have no room
   * for that CASE, or if a zoned column's owner limits how finely its times may be told apart.
   */
  readonly mayListOffsets: boolean;
  /** Whether the statement has a division, the only place where an integer sum's width shows. */
  readonly divides: boolean;
}

/** Rewrites a node whose operands are rewritten already, or returns undefined to leave it. */
export type Rule = (node: Node, typing: Typing) => Node | undefined;

// The operators, functions and casts whose result keeps something of an operand's type.
const KEEPS_COLLATION = /^(\|\||text|varchar|lower|upper|left|right|substr(ing)?|[blr]trim)$/;
const KEEPS_TIME_ZONE = /^([-+]|date_trunc|timestamptz)$/;
const ARITHMETIC = /^([-+*/%]|abs|mod|sum|avg)$/;

/** The first declared type among the nodes. */
export const typeAmong = (nodes: readonly Node[], { types }: Typing): Typed | undefined =>
  nodes.map((node) => types.get(node)).find(Boolean);

export const isFloat = (type: Typed | undefined): boolean => type?.sqlType === 'real' || type?.sqlType === 'float8';

/** The widest declared number type among the nodes. Integer constants and NULL don't count. */
const numberAmong = (nodes: readonly Node[], { types }: Typing): Typed | undefined => {
  const all = nodes
    .filter((node) => !as('A_Const', node)?.ival && !as('A_Const', node)?.isnull)
    .map((node) => types.get(node));
  const fractional = all.find(isFloat) ?? all.find((type) => type?.sqlType === 'numeric');
  if (fractional) return fractional;
  return all.every((type) => type?.sqlType === 'integer') ? all[0] : undefined;
};

/**
 * Whether the node subtracts a time, rather than an interval. A column on the right counts as a
 * time, because tables have no intervals. So does a text literal, as in t - '2024-01-01', because
 * PostgreSQL gives an untyped literal the type of the other operand.
 */
export const isDifference = (node: Node, { types }: Typing): boolean => {
  const [, right] = operatorIn(node) === '-' ? operandsOf(node) : [];
  if (!right) return false;
  return (
    types.get(right)?.timeZone !== undefined ||
    'ColumnRef' in right ||
    textIn(right) !== undefined ||
    /^(date|timestamp)$/.test(castIn(right))
  );
};

/** The declared type that an operator, a function or a cast hands on from its operands. */
const operationType = (node: Node, typing: Typing): Typed | undefined => {
  const operands = operandsOf(node);
  const operation = operatorIn(node) || calledIn(node) || castIn(node);
  const { name = '', collation } = typeAmong(operands, typing) ?? {};
  if (collation && KEEPS_COLLATION.test(operation)) return { name, collation };

  const instant = operands.find((one) => typing.types.get(one)?.timeZone);
  if (instant) {
    const givesInstant = !isDifference(node, typing) && KEEPS_TIME_ZONE.test(operation);
    return givesInstant ? typing.types.get(instant) : undefined;
  }

  if (!ARITHMETIC.test(operation)) return undefined;
  const number = numberAmong(operands, typing);
  if (isFloat(number)) return { name, sqlType: 'float8' };
  // PostgreSQL widens these to bigint or numeric, so the operand's type does not carry over.
  return operation === 'sum' || operation === 'avg' ? undefined : number;
};

/** The declared type of a node's result, if it has one. */
export const resultType = (node: Node, typing: Typing): Typed | undefined => {
  const alternatives = alternativesIn(node);
  const chosen = typeAmong(alternatives, typing);
  if (!chosen) return operationType(node, typing);
  return isNumberType(chosen) ? numberAmong(alternatives, typing) : chosen;
};
