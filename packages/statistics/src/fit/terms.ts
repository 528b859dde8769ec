/** The terms of a model: a number's range, or an indicator for each listed value but the first. */
import type { FitColumn } from '@scs/protocol/plan';
import type { ModelTerm } from '@scs/planner/formats';

export const INTERCEPT = '(intercept)';

export const termsOfColumn = ({ name: column, values, low, high }: FitColumn): ModelTerm[] =>
  values ? values.slice(1).map((value) => ({ column, value })) : [{ column, range: [Number(low), Number(high)] }];

/** `columns` end with the label. */
export const featureTerms = (columns: readonly FitColumn[]): ModelTerm[] => columns.slice(0, -1).flatMap(termsOfColumn);

export const termName = (term: ModelTerm): string =>
  'value' in term && term.value !== 'true' ? `${term.column}[${term.value}]` : term.column;

export const extentOf = (term: ModelTerm): { readonly low: number; readonly width: number } =>
  'range' in term ? { low: term.range[0], width: term.range[1] - term.range[0] } : { low: 0, width: 1 };

/**
 * Picks a regression's main effects among the names of its terms. A formula names the exposure
 * first. If that interacts, its own term holds at one value only, so its interactions stand for it.
 */
export const mainTerms = (columns: readonly FitColumn[], terms: readonly string[]): string[] => {
  const first = terms.find((term) => term !== INTERCEPT) ?? '';
  const byColumn = columns.map((column) => termsOfColumn(column).map(termName));
  const exposureTerms = byColumn.find((names) => names.includes(first)) ?? [];
  const products = exposureTerms.flatMap((a) => byColumn.flat().flatMap((b) => [`${a}:${b}`, `${b}:${a}`]));
  const interactions = terms.filter((term) => products.includes(term));
  return interactions.length > 0 ? interactions : exposureTerms;
};
