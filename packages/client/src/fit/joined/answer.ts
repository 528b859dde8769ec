/**
 * Turns the answer of a lookalike's join into the fit that is printed, with its model file. A
 * lookalike is a linear discriminant over people who are matched across Vaults. It separates those
 * with the label (`yes`) from the others (`no`). Its inputs are the moments: the noised counts and
 * sums of its terms (features), and the sums of their products.
 */
import { mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { inner } from '@scs/protocol/plan';
import type { Estimate } from '@scs/statistics/estimates';
import type { LookalikeDesign, ModelTerm } from '@scs/planner/formats';
import {
  around,
  asAnswered,
  discriminantOf,
  extentOf,
  mapped,
  meansOf,
  momentsIn,
  noisedCount,
  termName,
  asTruth,
  type Discriminant,
  type ModelStatistics,
  type Moments,
  type Noised,
} from '@scs/statistics/fit';
import { designInComment } from '../../sql/legacy/release-5.ts';
import type { PrintableAnswer } from '../../sql/output/printable-answer.ts';
import { saysWrong } from '../../sql/wrong-answers.ts';
import { withProblems, type FitAnswer } from '../answer.ts';

const NOTES = [
  noteOf(
    'ranking-model',
    'The model ranks people. Its coefficients have no intervals, and its score is only roughly a probability.',
  ),
  noteOf('interval-meaning', 'The intervals of counts and means cover noise alone. People with a NULL are left out.'),
];
const NO_INFERENCE = { incomplete: null, coefficients: [], curves: [] };

/** Converts a mean from a share of the term's range into the term's own unit. */
const meanIn = (term: ModelTerm, { value, deviation }: Noised): Estimate => {
  const { low, width } = extentOf(term);
  return mapped(around(value, deviation), (share) => low + width * Math.min(1, Math.max(0, share)));
};

const problemsOf = ({ label, terms }: LookalikeDesign, { isClear, hiddenTerms }: Discriminant): Note[] => {
  const hidden = hiddenTerms.map((i) => termName(terms[i]!));
  const unclear = noteOf(
    'no-clear-difference',
    `Noise and chance may explain how the people with ${label} differ. Select other features, or raise the budget.`,
    { columns: [label] },
  );
  const collinear = noteOf(
    'effect-hidden',
    `Noise hides the spread of ${hidden.join(', ')}. Leave out what nearly repeats a feature or the label, narrow the ranges, or raise the budget.`,
    { terms: hidden },
  );
  return [...(isClear ? [] : [unclear]), ...(hidden.length > 0 ? [collinear] : [])];
};

const statisticsOf = (design: LookalikeDesign, moments: Moments | undefined): ModelStatistics => {
  const { label, terms } = design;
  if (!moments) {
    const problem = noteOf(
      'fit-suppressed',
      msg`Too few people have ${label}, or too few lack it. Ask for the overlap with ${mention('usage', 'training')}, to see how many match and consent.`,
      { columns: [label] },
    );
    return { ...NO_INFERENCE, people: null, trusted: false, problems: [problem] };
  }
  const { yes, no } = moments;
  const discriminant = discriminantOf(moments);
  // The discriminant is fitted to terms that are scaled to (x - low) / width. The coefficients and
  // the intercept are converted back, so that they apply to x itself.
  const extents = terms.map(extentOf);
  const coefficients = discriminant.coefficients.map((scaled, i) => scaled / extents[i]!.width);
  const lows = extents.map(({ low }) => low);
  const labelledMeans = meansOf(yes);
  const otherMeans = meansOf(no);
  const problems = problemsOf(design, discriminant);
  return {
    ...NO_INFERENCE,
    trusted: problems.length === 0,
    problems,
    people: noisedCount(yes.people.value + no.people.value, Math.hypot(yes.people.deviation, no.people.deviation)),
    lookalike: {
      labelled: noisedCount(yes.people.value, yes.people.deviation),
      terms: terms.map((term, i) => ({
        term: termName(term),
        coefficient: coefficients[i]!,
        labelled: meanIn(term, labelledMeans[i]!),
        others: meanIn(term, otherMeans[i]!),
      })),
    },
    model: {
      kind: 'logistic',
      label,
      terms,
      intercept: discriminant.intercept - inner(coefficients, lows),
      coefficients,
    },
  };
};

/**
 * Reads an answer as a fit. Undefined unless the answer is to the statement that `planLookalike`
 * writes.
 */
export const lookalikeOf = ({ tables: [table], warnings, tasks, trial }: PrintableAnswer): FitAnswer | undefined => {
  const design = table && (table.lookalike ?? designInComment(table.sql));
  if (!design) return undefined;
  const { sql, result, notes } = table;
  return {
    warnings: warnings.filter((note) => !saysWrong(note)),
    tasks,
    sql,
    fit: { kind: 'logistic', label: design.label },
    statistics: withProblems(statisticsOf(design, momentsIn(result, design, asAnswered)), warnings.filter(saysWrong)),
    notes: [...NOTES, ...notes],
    ...(trial && { trial, withoutNoise: statisticsOf(design, momentsIn(result, design, asTruth)) }),
  };
};
