/**
 * Writes the join that adds up a lookalike model's moments, and reads its answer. The answer has a
 * row for label 1 and one for label 0. With two numbers as terms, its columns are:
 *
 *   label, people, x0, x1    the count and the sums of that label's people
 *   x0_x0, x0_x1, x1_x1      the sums of products over all people, the same in both rows
 *
 * A lookalike model is a linear discriminant across Vaults (discriminant.ts). Its design lists its
 * label and its terms. A term is a number, or an indicator that is 1 for one value of a column.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { MAX_SUMS } from '@scs/protocol/sql';
import type { LookalikeDesign, ModelTerm, PresentedStatement } from '@scs/planner/formats';
import { Z95 } from '../../numbers/gaussian.ts';
import type { ResultValue, StatementResult } from '../../answer/result.ts';
import { extentOf } from '../terms.ts';
import type { GroupMoments, Moments, Noised } from './discriminant.ts';

/** The products that fit into one aggregate, which also counts its people. */
const PRODUCTS_EACH = MAX_SUMS - 1;

/**
 * Whether a product needs no sum of its own. An indicator is its own square, and two indicators of
 * the same column are never both 1.
 */
const isKnownProduct = (a: ModelTerm, b: ModelTerm): boolean => a.column === b.column && extentOf(a).width === 1;

/** SQL for a term, shifted to begin at zero, because a signed sum has more noise in a join. */
const termSql = (term: ModelTerm): string =>
  'range' in term
    ? `${quoteIdentifier(term.column)} - ${term.range[0]}`
    : `CASE WHEN ${quoteIdentifier(term.column)} = ${quoteLiteral(term.value)} THEN 1 ELSE 0 END`;

/** One subquery for the sums by label, and as few as can hold the sums of products. */
const aggregateSubqueries = (terms: readonly ModelTerm[]): string[] => {
  const termSums = terms.map((_, i) => `sum(x${i}) AS x${i}`);
  const subqueries = [`(SELECT label, count(*) AS people, ${termSums.join(', ')} FROM term GROUP BY 1) sums`];
  const products = terms.flatMap((a, i) =>
    terms.flatMap((b, j) => (j < i || isKnownProduct(a, b) ? [] : `sum(x${i} * x${j}) AS x${i}_x${j}`)),
  );
  const parts = Math.ceil(products.length / PRODUCTS_EACH);
  for (let part = 0; part < parts; part++) {
    const sums = products.filter((_, i) => i % parts === part);
    subqueries.push(`(SELECT ${sums.join(', ')} FROM term) products${part}`);
  }
  return subqueries;
};

const textAroundRows = ({ label, terms }: LookalikeDesign): { readonly before: string; readonly after: string } => {
  const columns = new Set([label, ...terms.map(({ column }) => column)]);
  const termColumns = terms.map((term, i) => `${termSql(term)} AS x${i}`);
  const notNull = [...columns].map((name) => `${quoteIdentifier(name)} IS NOT NULL`);
  const before = `-- The sums for a lookalike model
WITH term AS (
  SELECT CASE WHEN ${quoteIdentifier(label)}::int = 1 THEN 1 ELSE 0 END AS label,
    ${termColumns.join(',\n    ')}
  FROM (
`;
  const after = `
  ) person
  WHERE ${notNull.join(' AND ')}
)
SELECT * FROM ${aggregateSubqueries(terms).join(',\n  ')}`;
  return { before, after };
};

/** `rows` is a SELECT with one row for each person. */
export const momentsSql = (rows: string, design: LookalikeDesign): string => {
  const { before, after } = textAroundRows(design);
  return before + rows + after;
};

interface Statements {
  readonly statements: readonly Pick<PresentedStatement, 'text' | 'lookalike' | 'showsFaintCells'>[];
}

/**
 * Planning a lookalike's text again does not give its design. So this takes the design of an
 * earlier report or presentation, for each statement whose text adds up that design's moments.
 */
export const withDesignOf = <Planned extends Statements>(
  earlier: Statements | undefined,
  planned: Planned,
): Planned => {
  const lookalike = earlier?.statements[0]?.lookalike;
  if (!lookalike) return planned;
  const { before, after } = textAroundRows(lookalike);
  const statements = planned.statements.map((statement) => {
    if (!statement.text.startsWith(before) || !statement.text.endsWith(after)) return statement;
    // A model's moments have no faint cells. With that flag, the signed presentation would not verify.
    const { showsFaintCells: _showsFaintCells, ...ofModel } = statement;
    return { lookalike, ...ofModel };
  });
  return { ...planned, statements };
};

export type Reading = (value: ResultValue) => Noised;

export const asAnswered: Reading = ({ text, interval }) => {
  const { low = 0, high = 0 } = interval?.unbiased ?? interval ?? {};
  return { value: Number(text ?? Number.NaN), deviation: (high - low) / (2 * Z95) };
};
export const asTruth: Reading = ({ trial }) => ({ value: trial?.truth ?? Number.NaN, deviation: 0 });

/** Scales each term to lie between 0 and 1. Undefined if one of the sums is suppressed. */
export const momentsIn = (
  { columns, rows }: StatementResult,
  { terms }: LookalikeDesign,
  read: Reading,
): Moments | undefined => {
  const widths = terms.map((term) => extentOf(term).width);
  const numberAt = (label: string, name: string, unit = 1): Noised => {
    const row = rows.find(([first]) => first?.text === label);
    const index = columns.findIndex((column) => column.name === name);
    const { value, deviation } = read(row?.[index] ?? { text: null });
    return { value: value / unit, deviation: deviation / unit };
  };
  const groupWith = (label: string): GroupMoments => ({
    people: numberAt(label, 'people'),
    sums: widths.map((width, i) => numberAt(label, `x${i}`, width)),
  });
  const yes = groupWith('1');
  const no = groupWith('0');
  const productOf = (i: number, j: number): Noised => {
    if (!isKnownProduct(terms[i]!, terms[j]!)) return numberAt('1', `x${i}_x${j}`, widths[i]! * widths[j]!);
    if (i !== j) return { value: 0, deviation: 0 };
    return { value: yes.sums[i]!.value + no.sums[i]!.value, deviation: Math.SQRT2 * yes.sums[i]!.deviation };
  };
  const products = terms.map((_, i) => terms.map((__, j) => productOf(Math.min(i, j), Math.max(i, j))));
  const numbers = [yes.people, no.people, ...yes.sums, ...no.sums, ...products.flat()];
  return numbers.every(({ value }) => Number.isFinite(value)) ? { yes, no, products } : undefined;
};
