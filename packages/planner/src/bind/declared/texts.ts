/** A plan compares texts by their bytes. These rules add enums, citext, char(n) and collations. */
import type { A_Expr, Node } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { as, integerNode, lastName, nameNodes } from '../../postgres/syntax-tree.ts';
import { meetsFault } from '../../known-faults.ts';
import { Refusal } from '../../refusal.ts';
import { queryAt } from '../sources.ts';
import {
  alternativesIn,
  calledIn,
  callNode,
  comparedIn,
  isExtreme,
  isOrdering,
  operandsOf,
  operatorIn,
  textIn,
  textNode,
  withOperands,
} from './expression-nodes.ts';
import { typeAmong, type Rule, type Typed, type Typing } from './typing.ts';

/** An enum value's position among its labels, from 1. */
const rankOf = (node: Node, { name, values = [] }: Typed): Node => {
  const label = textIn(node);
  if (label === undefined)
    return callNode('array_position', { A_ArrayExpr: { elements: values.map((one) => textNode(one)) } }, node);
  if (values.includes(label)) return integerNode(values.indexOf(label) + 1);
  throw new Refusal(
    'SqlUnknownName',
    `${name} has no value ${quoteLiteral(label)}. It has ${values.map(quoteLiteral).join(', ')}.`,
    node,
  );
};

const labelOf = (rank: Node, { values = [] }: Typed): Node => ({
  CaseExpr: {
    arg: rank,
    args: values.map((label, i) => ({ CaseWhen: { expr: integerNode(i + 1), result: textNode(label) } })),
  },
});

/** The "de" of de_DE.utf8 or de-x-icu. */
const LANGUAGE = /^[a-z]{2}(?![a-z])/;
/** ICU's option that orders digits as numbers, so that a2 comes before a10. */
const NUMERIC_OPTION = /-kn\b(?!-false)/;

/** A locale that Unicode lacks is ordered as English, which has Unicode's default order. */
const collatorOf = (collation: string): Intl.Collator => {
  const language = LANGUAGE.exec(collation)?.[0] ?? 'en';
  return new Intl.Collator([language, 'en'], { numeric: NUMERIC_OPTION.test(collation) });
};

/**
 * Whether ordering by bytes agrees with the collation. `limits` are the constants with which the
 * values are compared. Without any, the values are compared with each other.
 */
const ordersAlike = (collation: string, values: readonly string[], limits: readonly string[]): boolean => {
  const collator = collatorOf(collation);
  const agree = (a: string, b: string): boolean =>
    Math.sign(collator.compare(a, b)) === Buffer.compare(Buffer.from(a), Buffer.from(b));
  if (limits.length > 0) return limits.every((limit) => values.every((value) => agree(value, limit)));
  return values.toSorted().every((value, i, sorted) => agree(value, sorted[i + 1] ?? value));
};

/** Refuses an order that is known to change a comparison, and warns of one that may matter. */
const checkOrder = ({ name, sqlType, collation, values }: Typed, node: Node, { warnings }: Typing): void => {
  const folded = (text: string): string => (sqlType === 'citext' ? text.toLowerCase() : text);
  const limits = operandsOf(node).flatMap((operand) => textIn(operand) ?? []);
  const isAlike = !collation || (values && ordersAlike(collation, values.map(folded), limits.map(folded)));
  if (isAlike && sqlType !== 'other') return;
  const order = collation ? `the collation ${collation}` : 'a type that SCS lacks';
  const message = `The database orders ${name} by ${order}, and SCS orders texts by their bytes. Name the values with IN (...), or write ${name}::text COLLATE "C".`;
  const isKnownToDiffer = values !== undefined || sqlType === 'other';
  if (isKnownToDiffer && !('SortBy' in node)) throw new Refusal('SqlUnsupported', message, node);
  warnings.push(noteOf('ordered-by-bytes', message, { columns: [name] }));
};

const orderedIn = (node: Node): Node[] => {
  if ('SortBy' in node) return [node.SortBy.node!];
  return isOrdering(node) || isExtreme(node) ? operandsOf(node) : [];
};

/** Orders an enum by its ranks, and checks the order of other texts. */
const orders: Rule = (node, typing) => {
  const operands = orderedIn(node);
  const type = typeAmong(operands, typing);
  if (!type) return undefined;
  checkOrder(type, node, typing);
  if (type.sqlType !== 'enum') return undefined;
  const ranked = withOperands(node, operands, (operand) => rankOf(operand, type));
  if ('SortBy' in ranked) typing.types.set(ranked, type);
  return isExtreme(node) ? labelOf(ranked, type) : ranked;
};

/**
 * Refuses an enum where its order would be lost. A percentile, a row and ANY of a subquery order
 * their operands too, but take no ranks.
 */
const unrankedEnums: Rule = (node, typing) => {
  const { agg_within_group: isPercentile, agg_order: ordered = [] } = as('FuncCall', node) ?? {};
  const { operName, subselect } = as('SubLink', node) ?? {};
  const operands: Node[] = [];
  if (isPercentile) operands.push(...ordered);
  if (['<', '<=', '>', '>='].includes(lastName(operName))) operands.push(subselect!);
  operands.push(...orderedIn(node).flatMap((operand) => as('RowExpr', operand)?.args ?? []));
  const type = operands.map((operand) => typing.types.get(operand)).find((one) => one?.sqlType === 'enum');
  if (!type) return undefined;
  throw new Refusal(
    'SqlUnsupported',
    `${type.name} is an enum, whose order does not reach here. Number its values with CASE.`,
    node,
  );
};

/** Drops COLLATE "C", which is a plan's own order. */
const byteOrder: Rule = (node) => {
  const { arg, collname } = as('CollateClause', node) ?? {};
  // The copy has no type, and so no collation.
  return arg && lastName(collname) === 'C' ? { ...arg } : undefined;
};

const spellings = new WeakMap<Node, Node>();
/** Undoes the lower() that `citextColumns` put around a column. Any other node stays as it is. */
export const asSpelled = (node: Node): Node => spellings.get(node) ?? node;

const hasOneSpellingEach = ({ values }: Typed): boolean =>
  new Set(values?.map((value) => value.toLowerCase())).size === values?.length;

/** PostgreSQL has a version of these for citext, which matches without case. */
const CASELESS_FUNCTIONS = /^(replace|split_part|strpos|translate|regexp_\w+)$/;
/** These give the same result for every spelling. */
const SPELLING_BLIND_FUNCTIONS = /^(count|lower|upper|initcap|length)$/;
/** `~~` is LIKE and `~` matches a regular expression. `!` negates them, and `*` ignores case. */
const PATTERN_OPERATOR = /^!?~~?\*?$/;

const isCitext = (node: Node, { types }: Typing): boolean => types.get(node)?.sqlType === 'citext';

/** A citext column is read in lower case, so that its spellings are grouped and counted as one. */
const citextColumns: Rule = (node, typing) => {
  if (!('ColumnRef' in node) || !isCitext(node, typing)) return undefined;
  if (hasOneSpellingEach(typing.types.get(node)!)) return undefined;
  const lowered = callNode('lower', node);
  spellings.set(lowered, node);
  return lowered;
};

const citextComparisons: Rule = (node, typing) => {
  const compared = comparedIn(node);
  if (!compared.some((one) => isCitext(one, typing))) return undefined;
  // Beside a value of the type text, a citext is compared as text.
  const ignoresCase = compared.every((one) => isCitext(one, typing) || 'A_Const' in one);
  return withOperands(node, compared, (one) => (ignoresCase ? callNode('lower', one) : asSpelled(one)));
};

/** Whether the texts have the same order by their bytes as without case. */
const sortsWithoutCase = (texts: readonly string[]): boolean =>
  texts.toSorted().every((text, i, sorted) => text.toLowerCase() <= (sorted[i + 1] ?? text).toLowerCase());

/** `least`, `min` and the like order a citext without case, so 'ann' comes before 'BO'. */
const citextExtremes: Rule = (node, typing) => {
  const operands = isExtreme(node) ? operandsOf(node) : [];
  const column = operands.find((one) => isCitext(one, typing));
  if (!column) return undefined;
  const type = typing.types.get(column)!;
  const literals = operands.flatMap((operand) => textIn(operand) ?? []);
  const isRightAsSpelled = hasOneSpellingEach(type)
    ? sortsWithoutCase([...type.values!, ...literals])
    : literals.every((text) => text === text.toLowerCase());
  if (isRightAsSpelled) return undefined;
  meetsFault('declaredChoices');
  return withOperands(node, operands, (operand) => callNode('lower', operand));
};

/** LIKE becomes ILIKE, and ~ becomes ~*. */
const caselessMatch = (match: A_Expr): Node => {
  if (match.kind === 'AEXPR_SIMILAR')
    throw new Refusal('SqlUnsupported', 'On a citext, write LIKE or ~ in place of SIMILAR TO.', match);
  const caseless: A_Expr = { ...match, name: nameNodes(lastName(match.name).replace(/~$/, '~*')) };
  if (match.kind === 'AEXPR_LIKE') caseless.kind = 'AEXPR_ILIKE';
  return { A_Expr: caseless };
};

/** A pattern ignores a citext's case. Most other operations get it as it is spelled. */
const citextOperands: Rule = (node, typing) => {
  const operands = operandsOf(node);
  if (!operands.some((one) => isCitext(one, typing))) return undefined;
  if ('A_Expr' in node && PATTERN_OPERATOR.test(operatorIn(node))) return caselessMatch(node.A_Expr);
  const hasLetters = operands.some((one) => /\p{L}/u.test(textIn(one) ?? ''));
  if (CASELESS_FUNCTIONS.test(calledIn(node)) && hasLetters)
    throw new Refusal(
      'SqlUnsupported',
      `${calledIn(node)}() ignores the case of a citext, and SCS can't. Give it lower() of the column.`,
      node,
    );
  const needsNoCase = alternativesIn(node).length > 0 || SPELLING_BLIND_FUNCTIONS.test(calledIn(node));
  return needsNoCase ? undefined : withOperands(node, operands, asSpelled);
};

/** A constant beside these types is spelled as the stored values are: '9:00' is '09:00:00'. */
const constantsAmong =
  (operandsIn: (node: Node) => Node[], onChange?: () => void): Rule =>
  (node, typing) => {
    const operands = operandsIn(node);
    const declared = typeAmong(operands, typing)?.sqlType ?? '';
    const family = ['char', 'time', 'uuid'].find((prefix) => declared.startsWith(prefix));
    if (!family) return undefined;
    // A cast to char would keep one character, and bpchar has any length.
    const type = family === 'char' ? 'bpchar' : family;
    return withOperands(node, operands, (operand) => {
      const text = textIn(as('TypeCast', operand)?.arg ?? operand);
      if (text === undefined) return operand;
      const spelled = queryAt(typing.postgres, `SELECT ${quoteLiteral(text)}::${type}::text`, operand).rows[0]![0]!;
      if (spelled !== text) onChange?.();
      return textNode(spelled, operand);
    });
  };

/** Every operator that begins with ~ or !~. */
const MATCH_OPERATOR = /^!?~/;
/** A pattern such as 'ab%' matches alike with and without padding. */
const PADDING_BLIND_PATTERN = /^[^ _]*%$/;
const FUNCTIONS_THAT_SEE_PADDING = /^(concat(_ws)?|format|octet_length)$/;

/** The n of char(n), or 0 for a type without a length. */
const declaredLength = (type: Typed | undefined): number => Number(/\((\d+)/.exec(type?.sqlType ?? '')?.[1] ?? 0);

/** A char(n) is stored without its padding, which only patterns and a few functions see. */
const padding: Rule = (node, { types }) => {
  const operands = operandsOf(node);
  const patternSeesPadding =
    MATCH_OPERATOR.test(operatorIn(node)) && !PADDING_BLIND_PATTERN.test(textIn(operands[1]) ?? '');
  if (!patternSeesPadding && !FUNCTIONS_THAT_SEE_PADDING.test(calledIn(node))) return undefined;
  const lengthOf = (operand: Node): number => declaredLength(types.get(operand));
  const padded = operands.filter((operand) => lengthOf(operand) > 0);
  return withOperands(node, padded, (operand) => callNode('rpad', operand, integerNode(lengthOf(operand))));
};

/** The first rule that rewrites a node wins. */
export const TEXT_RULES = [
  unrankedEnums,
  orders,
  byteOrder,
  citextColumns,
  citextComparisons,
  citextExtremes,
  citextOperands,
  constantsAmong(comparedIn),
  constantsAmong(alternativesIn, () => meetsFault('declaredChoices')),
  padding,
];
