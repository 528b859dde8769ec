/**
 * Describes a study for its owners and their ethics board. Only the title, the purpose and the
 * descriptions are the submitter's words. All else follows from the plans that the Vault enforces.
 */
import { overlapOf } from '@scs/protocol/governance';
import { lossText } from '@scs/protocol/privacy';
import type { ApprovedStudy } from '@scs/protocol/rules';
import { decodeSignedPlan, isJoin } from '@scs/protocol/sql';
import { inOneLine } from '../permissions/own-rules.ts';
import { useIn } from '../permissions/ruled-quote.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import { inMicroRho, spendingOf, unitsOf } from './budget.ts';
import { percentOf } from './file.ts';
import type { PlannedStep, PlannedStudy } from './plan.ts';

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
    kind === 'sites' && 'for each Vault by name',
    where !== undefined && `where ${where}`,
    identifier !== undefined && `matching people by ${identifier} with any partner that your Vault lists`,
  ];
  return `${[name, ...remarks.filter(Boolean)].join(', ')}: ${outputs.join('; ')}`;
};

const lossLines = ({ file, steps }: PlannedStudy, microRho: number, context: QuoteContext): string[] => {
  const places = Math.max(...steps.flatMap(({ tables }) => tables.map(({ overlapBound }) => overlapBound)));
  const vaults = overlapOf(context.policy, places);
  const lossIn = (count: number): string => lossText(spendingOf(microRho, count, unitsOf(context)).privacyLoss);
  return [
    `${file.spec.budget} of the submitter's budget for ${file.spec.usage}, once, with failed and repeated runs`,
    `at most ${lossIn(1)} for a person, from this Vault`,
    ...(vaults > 1 ? [`at most ${lossIn(vaults)} for a person in ${vaults} Vaults that all approve this total`] : []),
  ];
};

const SAFEGUARDS = [
  'Every number that the submitter gets has random noise, and no record reaches the submitter.',
  'Under this approval the Vault computes only these outputs, and stops at the total.',
  "People's consent and your rule for the submitter still apply.",
];
const FREEDOM = 'any split of the total among the steps, repeating a step, and asking this Vault alone';

/** `allows` says what a Vault lets a submitter vary in these plans. */
export const studyToApprove = (
  study: PlannedStudy,
  context: QuoteContext,
  allows: readonly string[],
): ApprovedStudy => {
  const { file, sql, criteria, steps } = study;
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
    ['also allows', [FREEDOM, ...allows]],
    ['file', [`SHA-256 ${file.digest}`]],
  ];
  return {
    name,
    microRho: String(microRho),
    page: page.map(([heading, lines]) => [heading, lines.map(inOneLine)]),
    steps: steps.map((step) => ({ name: step.name, ...step.question })),
  };
};
