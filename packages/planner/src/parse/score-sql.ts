/** Writes a model's prediction as an expression of plain SQL (docs/design/models.md, "One row for each person"). */
import { quoteLiteral } from '@scs/protocol/core';
import type { ModelTerm, ModelTree, TermModel } from '../formats/model-file.ts';

/** Gives the SQL that names one of the model's columns. */
export type Naming = (column: string) => string;

/** A plan's decimals have nine places. The point keeps a division from being one of integers. */
export const numberSql = (number: number): string => number.toFixed(9).replace(/(\.\d+?)0*$/, '$1');

/** Adds the parts as a balanced tree, because a plan limits the depth of an expression. */
export const sumSql = (parts: readonly string[]): string => {
  if (parts.length === 1) return parts[0]!;
  const half = Math.ceil(parts.length / 2);
  return `(${sumSql(parts.slice(0, half))} + ${sumSql(parts.slice(half))})`;
};

const choiceSql = (condition: string, yes: string, no: string): string =>
  yes === no ? yes : `CASE WHEN ${condition} THEN ${yes} ELSE ${no} END`;

/** A coefficient below this would lose too many digits, as that of an amount in cents can. */
const SMALL_COEFFICIENT = 0.001;
const MILLION = 1_000_000;

const productSql = (term: ModelTerm, coefficient: number, named: Naming): string => {
  const column = named(term.column);
  if ('value' in term) return choiceSql(`${column} = ${quoteLiteral(term.value)}`, numberSql(coefficient), '0');
  const [low, high] = term.range.map(numberSql);
  const clamped = `least(greatest(${column}, ${low}), ${high})`;
  return Math.abs(coefficient) < SMALL_COEFFICIENT
    ? `${numberSql(coefficient * MILLION)} * ${clamped} / ${MILLION}`
    : `${numberSql(coefficient)} * ${clamped}`;
};

const treeSql = (tree: ModelTree, terms: readonly ModelTerm[], named: Naming): string => {
  if (typeof tree === 'number') return numberSql(tree);
  const term = terms[tree.term]!;
  const yes = treeSql(tree.yes, terms, named);
  const no = treeSql(tree.no, terms, named);
  const [low, high] = 'range' in term ? term.range : [0, 1];
  // A term is clamped to its range, so a split outside of the range always goes one way. A split
  // inside of it gives the same outcome without clamping.
  if (tree.above < low) return yes;
  if (tree.above >= high) return no;
  const test = 'value' in term ? `= ${quoteLiteral(term.value)}` : `> ${numberSql(tree.above)}`;
  return choiceSql(`${named(term.column)} ${test}`, yes, no);
};

const lastTermOf = (tree: ModelTree): number =>
  typeof tree === 'number' ? 0 : Math.max(tree.term, lastTermOf(tree.no), lastTermOf(tree.yes));

/** Whether the coefficients or trees match the list of terms, which the schema can't check. */
export const fitsItsTerms = (model: TermModel): boolean =>
  model.kind === 'trees'
    ? model.trees.every((tree) => lastTermOf(tree) < model.terms.length)
    : model.coefficients.length === model.terms.length;

/** The label of a linear model, and otherwise the label's probability. NULL if any column is. */
export const scoreSql = (model: TermModel, named: Naming): string => {
  const { terms, intercept } = model;
  const parts =
    model.kind === 'trees'
      ? model.trees.map((tree) => treeSql(tree, terms, named))
      : terms.map((term, i) => productSql(term, model.coefficients[i]!, named));
  const sum = sumSql([numberSql(intercept), ...parts]);
  const isKnown = [...new Set(terms.map(({ column }) => `${named(column)} IS NOT NULL`))].join(' AND ');
  const score = model.kind === 'linear' ? sum : `1 / (1 + exp(0 - ${sum}))`;
  return `CASE WHEN ${isKnown} THEN ${score} END`;
};
