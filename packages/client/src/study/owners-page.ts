/**
 * Describes a study for its owners and their ethics board. Only the title, the purpose and the
 * descriptions are the submitter's words. All else follows from the plans that the Vault enforces.
 */
import type { MicroRhoNumber } from '@scs/protocol/core';
import { overlapOf } from '@scs/protocol/governance';
import { bestFactGuessPercent, lossText } from '@scs/protocol/privacy';
import { MAX_STUDY_STEPS, type ApprovedStudy, type CataloguePin } from '@scs/protocol/rules';
import { decodeSignedPlan, encodeSqlPlan, isJoin } from '@scs/protocol/sql';
import { inOneLine } from '../one-line.ts';
import { pinOf } from '../permissions/pin.ts';
import { useIn } from '../permissions/ruled-quote.ts';
import { planOfLosses } from '../permissions/whole-plan.ts';
import { withMarksFact } from '../review/page-marks.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import { inMicroRho, spendingOf, unitsOf } from './budget.ts';
import { percentOf } from './file.ts';
import { printedCohort, questionsOf, type PlannedStep, type PlannedStudy } from './plan.ts';

const columnLines = ({ steps }: PlannedStudy): string[] => {
  const uses = steps.flatMap(({ question, tables }) => {
    const plan = decodeSignedPlan(question.sqlPlan);
    return (isJoin(plan) ? plan.sides : [plan]).map(({ domain }) => useIn(plan, tables, domain));
  });
  const reads = uses.flatMap((use) => use.reads);
  return [...new Set(uses.flatMap(({ tables }) => tables))].map((table) => {
    const columns = new Set(reads.filter((one) => one.table === table).map(({ column }) => column));
    return `${table}: ${[...columns].toSorted().join(', ') || 'no column'}`;
  });
};

const outputLine = (step: PlannedStep): string => {
  const { name, kind, outputs, where } = step;
  const identifier = step.kind === 'sql' ? step.report.join?.identifier.name : undefined;
  const remarks = [
    kind === 'sql' && 'which may read people outside the cohort',
    kind === 'sites' && 'for each Vault by name',
    where !== undefined && `where ${where}`,
    identifier !== undefined && `matching people by ${identifier} with any partner that your Vault lists`,
  ];
  return `${[name, ...remarks.filter(Boolean)].join(', ')}: ${outputs.join('; ')}`;
};

const lossLines = ({ file, steps }: PlannedStudy, microRho: MicroRhoNumber, context: QuoteContext): string[] => {
  const largestOverlap = Math.max(...steps.flatMap(({ tables }) => tables.map(({ overlapBound }) => overlapBound)));
  const vaults = overlapOf(context.policy, largestOverlap);
  const lossIn = (count: number): string => {
    const { privacyLoss } = spendingOf(microRho, count, unitsOf(context));
    const guess = bestFactGuessPercent(BigInt(microRho * count));
    return `at most ${lossText(privacyLoss)}, so an even guess at a fact about them can become up to ${guess}% right`;
  };
  return [
    `${file.spec.budget} of the submitter's budget for ${file.spec.usage}, once, with failed and repeated runs`,
    `for a person in this Vault: ${lossIn(1)}`,
    ...(vaults > 1 ? [`for a person in ${vaults} Vaults that all approve it: ${lossIn(vaults)}`] : []),
    'this adds to the loss from other questions',
  ];
};

/** It holds only for a submitter whose rule asks for approvals. */
export const ONLY_THIS_PAGE =
  'Under this approval the Vault computes only what this page lists, and stops at the total.';
const SAFEGUARDS = [
  'The answers are totals with random noise, and hold no record.',
  ONLY_THIS_PAGE,
  "People's consent and your rule for the submitter still apply.",
];
const FREEDOM = 'any split of the total among the steps, repeating a step, and asking this Vault alone';

/**
 * Lists each step under each planner, because other owners' approvals may hold only the older one's plan. The forms that
 * exceed the approval's limit are left out. Entries in manifests pin this order: the newest form of each step, then the
 * older forms, and last the losses of SQL's cells.
 */
const listedSteps = (steps: readonly PlannedStep[]): ApprovedStudy['steps'] => {
  const ranked = steps.flatMap((step) =>
    questionsOf(step).map((question, i) => ({ rank: i === 0 ? 0 : 1, name: step.name, ...question })),
  );
  const losses = steps.flatMap((step) => {
    const plan = step.kind === 'sql' && planOfLosses(step.report);
    return plan ? { rank: 2, name: step.name, sqlPlan: encodeSqlPlan(plan) } : [];
  });
  const inOrder = [...ranked, ...losses].toSorted((a, b) => a.rank - b.rank);
  return inOrder.slice(0, MAX_STUDY_STEPS).map(({ rank: _rank, ...step }) => step);
};

/**
 * Returns the page, the total and the plans that an owner approves. `allows` says what a submitter
 * may vary in these plans, and `limits` what the group lacks.
 */
export const studyToApprove = (
  study: PlannedStudy,
  context: QuoteContext,
  { allows, limits }: Readonly<Record<'allows' | 'limits', readonly string[]>>,
): ApprovedStudy & { readonly catalogue: CataloguePin } => {
  const { file, steps, catalogue, postgres } = study;
  const { sql, criteria } = printedCohort(study);
  const { name, title, purpose, budget } = file.spec;
  const microRho = inMicroRho(percentOf(budget), unitsOf(context));
  const page: ApprovedStudy['page'] = [
    ['title', [title]],
    ['purpose', [`In the submitter's words: ${purpose}`]],
    ['cohort', [sql]],
    ['criteria', criteria.map(({ label, condition }) => `${condition} (described as ${JSON.stringify(label)})`)],
    ['columns', columnLines(study)],
    ['outputs', steps.map(outputLine)],
    ['privacy loss', lossLines(study, microRho, context)],
    ['safeguards', SAFEGUARDS],
    ['limits', [...limits]],
    ['also allows', [FREEDOM, ...allows]],
    ['file', [`SHA-256 ${file.digest}`]],
  ];
  const texts = steps.map(({ source, question }) => ({ sql: source.text, sqlPlan: question.sqlPlan }));
  return {
    name,
    microRho: String(microRho),
    page: withMarksFact(page.map(([heading, lines]) => [heading, lines.map(inOneLine)])),
    steps: listedSteps(steps),
    catalogue: pinOf(texts, catalogue, postgres),
  };
};
