/** Checks the texts of a statement against the values that the catalogue lists for a column. */
import { nearestName, noteOf, quoteLiteral } from '@scs/protocol/core';
import type { TableColumn } from '@scs/protocol/sql';
import { as, lastName, locationOf, walk } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import type { Scope } from '../bind/scope.ts';
import { constantIn, type Value } from '../algebra/value.ts';

const SHOWN_VALUES = 12;
const SHOWN_UNLISTED = 3;

const nearestValue = (text: string, values: readonly string[]): string | undefined => {
  const folded = values.map((value) => value.toLowerCase());
  const nearest =
    nearestName(text.toLowerCase(), folded) ??
    folded.find((value) => text !== '' && value.includes(text.toLowerCase()));
  return nearest === undefined ? undefined : quoteLiteral(values[folded.indexOf(nearest)]!);
};

/** Says which texts the column lacks, as in "state has no value 'XX', 'YY'". */
const lacksText = ({ name, type }: TableColumn, unlisted: readonly string[]): string => {
  const asLiteral = type === 'text' ? quoteLiteral : String;
  const more = unlisted.length > SHOWN_UNLISTED ? ` and ${unlisted.length - SHOWN_UNLISTED} more` : '';
  return `${name} has no value ${unlisted.slice(0, SHOWN_UNLISTED).map(asLiteral).join(', ')}${more}`;
};

const spellingHint = ({ type, values = [] }: TableColumn, text: string): string | undefined => {
  const nearest = type === 'text' ? nearestValue(text, values) : undefined;
  return nearest === undefined ? undefined : `Did you mean ${nearest}?`;
};

const valuesHint = ({ type, values = [] }: TableColumn): string => {
  if (values.length > SHOWN_VALUES) return 'kubectl symphony describe lists its values.';
  const asLiteral = type === 'text' ? quoteLiteral : String;
  return `It has ${values.map(asLiteral).join(', ')}.`;
};

const matchesNothingText = (column: TableColumn, unlisted: readonly string[]): string => {
  if (unlisted.length > 1) return `${lacksText(column, unlisted)}, so these match nothing.`;
  const text = `${lacksText(column, unlisted)}, so it matches nothing.`;
  const hint = spellingHint(column, unlisted[0]!);
  return hint === undefined ? text : `${text} ${hint}`;
};

/** The parts of the node that exclude rows, or that are one of several alternatives. */
const optionalParts = (node: object): unknown => {
  if ('BoolExpr' in node) return as('BoolExpr', node)!.boolop !== 'AND_EXPR' && node;
  if ('BooleanTest' in node) return /NOT_TRUE|IS_FALSE/.test(as('BooleanTest', node)!.booltesttype!) && node;
  if ('CaseExpr' in node) return as('CaseExpr', node)!.args!.length > 1 && node;
  if ('SubLink' in node) return as('SubLink', node)!.subLinkType === 'ALL_SUBLINK' && node;
  if ('JoinExpr' in node) return as('JoinExpr', node)!.jointype === 'JOIN_LEFT' && as('JoinExpr', node)!.quals;
  if ('SelectStmt' in node) return as('SelectStmt', node)!.op === 'SETOP_EXCEPT' && as('SelectStmt', node)!.rarg;
  const { kind, name } = as('A_Expr', node) ?? {};
  return (kind === 'AEXPR_DISTINCT' || kind === 'AEXPR_NULLIF' || lastName(name) === '<>') && node;
};

/**
 * Whether the statement makes sense although the test at this place matches nothing. Shared reports are full of
 * guards such as `status <> 'test'`.
 */
export const mayMatchNothing = (at: object, { context }: Pick<Scope, 'context'>): boolean => {
  const location = locationOf(at);
  const optional = walk(walk({ SelectStmt: context.outermost }).map(optionalParts));
  return optional.some((node) => 'location' in node && node.location === location);
};

/**
 * Drops the items of an IN list or equality that the value's column does not list. Some unlisted
 * items only get a warning, because a published list of codes may have some that no Vault has. If
 * no item remains and the statement needs a match, it is refused before anything is paid. `places`
 * has each item's node.
 */
export const listedItems = (
  { source }: Value,
  items: readonly Value[],
  { context }: Pick<Scope, 'context'>,
  places: readonly object[],
): readonly Value[] => {
  if (!source?.values) return items;
  const listed = new Set(source.values);
  const unlistedText = ({ expression }: Value): string | undefined => {
    const text = constantIn(expression);
    return typeof text === 'string' && !listed.has(text) ? text : undefined;
  };
  const unlisted = [...new Set(items.flatMap((item) => unlistedText(item) ?? []))];
  const [first] = unlisted;
  if (first === undefined) return items;
  const kept = items.filter((item) => unlistedText(item) === undefined);
  // `mayBeBiased` is set once the statement uses a subquery across people. An unlisted number may
  // then be that subquery's noised result or its placeholder, and not a misspelling.
  if (context.preliminary?.mayBeBiased && source.type !== 'text') return kept;
  const at = places[items.findIndex((item) => unlistedText(item) === first)] ?? places[0]!;
  if (kept.some(({ expression }) => constantIn(expression) !== null) || mayMatchNothing(at, { context })) {
    context.warnings.push(
      noteOf('value-matches-nothing', matchesNothingText(source, unlisted), { columns: [source.name] }),
    );
    return kept;
  }
  const hint = spellingHint(source, first) ?? valuesHint(source);
  throw new Refusal('SqlUnknownName', `${lacksText(source, unlisted)}. ${hint}`, at);
};

const isDigits = (text: unknown): text is string => typeof text === 'string' && /^-?\d+$/.test(text);
/** Whether the value lies on one side of the limit as a number, and on the other as a text. */
const isMisplaced = (value: string, limit: string): boolean =>
  BigInt(value) < BigInt(limit) ? value > limit : value < limit;

/** Any number of this many digits fits into an int. */
const INT_DIGITS = 9;

/** The cast that reads all of a column's digits. */
export const asNumberText = ({ name, values = [] }: TableColumn): string =>
  `${name}::${values.some((value) => value.length > INT_DIGITS) ? 'bigint' : 'int'}`;

/**
 * A catalogue may list integers as texts, and then `grade > '9'` misses 10. This warns if the two orders put a value on
 * different sides of a limit. `advice` writes the condition for the column as a number.
 */
export const warnOfTextOrder = (
  { source }: Value,
  limits: readonly unknown[],
  advice: (column: string) => string,
  { context }: Pick<Scope, 'context'>,
): void => {
  if (source?.type !== 'text' || !source.values?.every(isDigits) || !limits.every(isDigits)) return;
  for (const limit of limits) {
    const misplaced = source.values.find((value) => isMisplaced(value, limit));
    if (misplaced === undefined) continue;
    const order = `'${misplaced}' comes ${misplaced < limit ? 'before' : 'after'} '${limit}'`;
    context.warnings.push(
      noteOf(
        'digits-ordered-as-text',
        `${source.name} holds digits as text, where ${order}. To compare numbers, write ${advice(asNumberText(source))}.`,
        { columns: [source.name] },
      ),
    );
    return;
  }
};
