/** Prints a study's shares, precision and obstacles, before anything is paid. */
import { formatSym, textsOf } from '@scs/protocol/core';
import { budgetName, needsCoins } from '@scs/protocol/governance';
import { personLossText } from '@scs/protocol/privacy';
import { inOneLine } from '../one-line.ts';
import { percentOfEpoch } from '../sql/asking/quote-context.ts';
import { line, vaultsLine } from '../sql/output/explain.ts';
import { tableLines } from '../sql/output/text.ts';
import { vaultsIn } from './answers.ts';
import { inMicroRho, spendingOf, unitsOf } from './budget.ts';
import { percentOf, percentText } from './file.ts';
import { ordersOf, priceOf, type Order, type StudyQuote } from './quote.ts';
import type { Spending } from './result.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';

/**
 * Counts the Vaults that the study asks or has asked. Where no cluster shows the Vaults, they all
 * have the empty name, so the longest list gives their number.
 */
const vaultCountOf = (quote: StudyQuote): number => {
  const asked = ordersOf(quote).map(({ context }) => context.vaults.map(({ vault }) => vault));
  return Math.max(1, new Set([...asked.flat(), ...vaultsIn(quote.runs)]).size, ...asked.map(({ length }) => length));
};

export const costOfOrders = (quote: StudyQuote, orders: readonly Order[]): Spending =>
  spendingOf(microRhoOf(orders), vaultCountOf(quote), unitsOf(quote.context));

/** The fields of `kubectl symphony study --explain -o json`. */
export const studyExplanation = (quote: StudyQuote) => {
  const { study, context, runs, steps, obstacles } = quote;
  const { name, title, budget } = study.file.spec;
  const units = unitsOf(context);
  return {
    name,
    title,
    vaults: study.sites,
    total: spendingOf(inMicroRho(percentOf(budget), units), vaultCountOf(quote), units),
    spent: spendingOf(microRhoOf(runs), vaultCountOf(quote), units),
    needed: costOfOrders(quote, ordersOf(quote)),
    price: formatSym(priceOf(quote)),
    steps: steps.map(({ step, state, percent, orders }) => ({
      name: step.name,
      kind: step.spec.kind,
      state,
      percent,
      precision: orders[0]?.precision ?? [],
      assumes: orders[0]?.assumes,
      warnings: [...new Set(orders.flatMap(({ warnings }) => textsOf(warnings)))],
    })),
    warnings: textsOf(quote.warnings),
    obstacles: obstacles.map(({ message }) => message),
  };
};

/** Each warning once, after the steps that it concerns. */
export const quoteWarnings = (quote: StudyQuote): string[] => {
  const stepWarnings = studyExplanation(quote).steps.flatMap(({ name, warnings }) =>
    warnings.map((warning) => ({ name, warning })),
  );
  const ofSteps = [...Map.groupBy(stepWarnings, ({ warning }) => warning)].map(
    ([warning, steps]) => `Warning for ${steps.map(({ name }) => name).join(', ')}: ${warning}`,
  );
  return [...textsOf(quote.warnings).map((warning) => `Warning: ${warning}`), ...ofSteps];
};

type StudyExplanation = ReturnType<typeof studyExplanation>;

const overviewLines = (quote: StudyQuote, { vaults, total, spent, needed, price }: StudyExplanation): string[] => {
  const { context } = quote;
  const left = context.availability ? `; you have ${percentOfEpoch(context.leftRho, context)} left` : '';
  const reserve = Math.max(0, total.percent - spent.percent - needed.percent);
  const split = `${percentText(spent.percent)} spent, ${percentText(needed.percent)} to pay, ${percentText(reserve)} in reserve`;
  const lines = [
    vaults.length > 0 ? line('Vaults', vaults.join(', ')) : vaultsLine(context),
    line('total', `${percentText(total.percent)} of ${budgetName(context.policy)}${left}`),
    line('of which', split),
  ];
  if (needsCoins(context.policy)) lines.push(line('price', `at most ${price} SYM`));
  lines.push(line('privacy loss', personLossText(total.privacyLoss, vaultCountOf(quote))));
  return lines;
};

const HEADINGS = ['step', 'kind', 'state', 'budget', 'expected 95 % interval'];

/** A step with several intervals takes a row for each. */
const stepTableLines = ({ steps }: StudyExplanation): string[] => {
  const rows: string[][] = [];
  for (const { name, kind, state, percent, precision } of steps) {
    rows.push([name, kind, state, `${percent}%`, precision[0] ?? '']);
    for (const interval of precision.slice(1)) rows.push(['', '', '', '', interval]);
  }
  return tableLines(
    HEADINGS.map((heading, i) => ({
      cells: [heading, ...rows.map((row) => row[i]!)],
      alignRight: heading === 'budget',
    })),
  );
};

const assumptionLines = ({ steps }: StudyExplanation): string[] =>
  steps
    .filter(({ assumes }) => assumes !== undefined)
    .map(({ name, assumes }) => `- The forecast of ${name} assumes that ${assumes}.`);

export const studyExplainLines = (quote: StudyQuote): string[] => {
  const explanation = studyExplanation(quote);
  const { title, obstacles } = explanation;
  const sections = [
    overviewLines(quote, explanation),
    stepTableLines(explanation),
    assumptionLines(explanation),
    quoteWarnings(quote),
    obstacles.length > 0 ? ["The study can't run yet:", ...obstacles] : [],
  ];
  return [inOneLine(title), ...sections.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines])];
};
