/**
 * Quotes and asks a lookalike: a model whose label and features may lie in different
 * Vaults. It is fitted from one SQL join, which releases the sums of the terms and of their
 * products. The `Asker` is a group's session or a local trial.
 */
import { epsilonFor, formatEpsilon } from '@scs/protocol/core';
import type { Report, SqlSource } from '@scs/planner';
import type { AskOptions, FitOptions } from '../../api/options.ts';
import { UsageError } from '../../errors.ts';
import { unitNoise } from '../../sql/asking/bounds/sum-bound.ts';
import { evenBudget, sharesOf } from '../../sql/asking/budget/split.ts';
import type { Preparation } from '../../sql/asking/preparation.ts';
import { peopleOf } from '../../sql/asking/quote-context.ts';
import type { ReportQuote } from '../../sql/asking/quote.ts';
import type { PrintableAnswer } from '../../sql/output/printable-answer.ts';
import type { FitAnswer } from '../answer.ts';
import { namesBudget, tooFewWarning, type FitQuote } from '../quote.ts';
import { lookalikeOf } from './answer.ts';

interface Asker {
  quote(source: SqlSource, options: AskOptions): Promise<ReportQuote>;
  ask(source: SqlSource, options: AskOptions & { onQuote: (quote: ReportQuote) => void }): Promise<PrintableAnswer>;
}

/** The forecast assumes that a term's own deviation is this share of its range. */
const SPREAD = 0.1;
/** The forecast assumes that the label is true of this share of the people. */
const LABELLED = 0.05;
const ASSUMES =
  'the label is true of one person in twenty, the groups lie a standard deviation apart, and each feature varies by a tenth of its range';

/**
 * Estimates the number of people at which both hold:
 * - the noise in the labelled people's means is at most half of their distance from the others;
 * - the noise in the covariances is at most half of the least variance.
 *
 * The noise of all terms together grows with the square root of their number.
 */
const peopleNeeded = ({ report, budgetRequest, known, setting }: Preparation): number => {
  // The first aggregate has a count and each term's sum. Any further ones have the products.
  const shares = sharesOf(report.statements);
  const [noiseOfSums = 0, noiseOfProducts = 0] = shares.map(({ aggregate, share }) => {
    const { rho, sum } = evenBudget(aggregate, share * budgetRequest.rho, { known, setting }).sums.at(-1)!;
    return unitNoise(rho, setting.draws) * sum.sensitivity;
  });
  const termCount = shares[0]!.aggregate.sums.length - 1;
  // For a single term, noise equals the distance or the variance at these numbers of people.
  const peopleForDistance = noiseOfSums / (SPREAD * LABELLED);
  const peopleForVariance = Math.hypot(noiseOfSums, noiseOfProducts) / SPREAD ** 2;
  const people = 2 * Math.sqrt(termCount) * Math.max(peopleForDistance, peopleForVariance);
  return Number(people.toPrecision(2));
};

/** These are about sums that the analyst did not write. */
const ABOUT_SUMS: ReadonlySet<string> = new Set(['noise-expected', 'suppression-expected', 'budget-pace']);

export const asFitQuote = ({ today }: Report, ofJoin: ReportQuote): FitQuote => {
  const { preparation, forecasts: _, isAllNoise: _ofSums, ...quote } = ofJoin;
  const needed = peopleNeeded(preparation);
  const most = peopleOf(quote.quoteContext)?.most ?? Infinity;
  const tooFew = most < needed && !quote.isStored ? [tooFewWarning(needed, most)] : [];
  return {
    ...quote,
    planned: { today, training: { rounds: 1 } },
    noise: { vaults: quote.quoteContext.vaults.length },
    forecast: { peopleNeeded: needed, forecasts: [], assumes: ASSUMES },
    warnings: [...quote.warnings.filter(({ code }) => !ABOUT_SUMS.has(code)), ...tooFew],
  };
};

/** The join's options: the usage training, and by default the most budget that it may take. */
const askOptionsOf = async (asker: Asker, { source }: Report, given: FitOptions): Promise<AskOptions> => {
  if ((given.usage ?? 'training') !== 'training')
    throw new UsageError(
      'A fit across Vaults is for the usage training, which each Vault must offer. Choose that usage.',
    );
  // The report's text holds its lookups already.
  const options = { ...given, usage: 'training', lookups: undefined } as const;
  if (namesBudget(given)) return options;
  // A report would aim at a target error in each sum, which ruins a covariance.
  const { preparation } = await asker.quote(source, options);
  return { ...options, epsilon: formatEpsilon(epsilonFor(preparation.budgetRequest.maxRho)) };
};

/** Pays nothing. Throws ScsError. */
export const quoteLookalike = async (asker: Asker, report: Report, options: FitOptions): Promise<FitQuote> =>
  asFitQuote(report, await asker.quote(report.source, await askOptionsOf(asker, report, options)));

/** Runs the join, and reads its answer as a fit. Throws ScsError. */
export const askLookalike = async (
  asker: Asker,
  report: Report,
  { onQuote, ...options }: FitOptions & { readonly onQuote?: ((quote: FitQuote) => void) | undefined },
): Promise<FitAnswer> => {
  const answer = await asker.ask(report.source, {
    ...(await askOptionsOf(asker, report, options)),
    onQuote: (quote) => onQuote?.(asFitQuote(report, quote)),
  });
  return lookalikeOf(answer)!;
};
