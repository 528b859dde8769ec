/**
 * Plans a study's file on an owner's machine, for the page that the owner approves.
 *
 * A study is a file of analyses (steps) on one selection of people (the cohort). The page is a list
 * of labelled facts about it, and the total is the privacy budget that all steps may spend
 * together.
 */
import { hash } from 'node:crypto';
import { isPilot, PILOT_CAVEAT, type Genesis } from '@scs/protocol/governance';
import {
  replacedBy,
  seenOf,
  templateOf,
  VaultSummary,
  type Decision,
  type StatementRequest,
} from '@scs/protocol/rules';
import { PLANNER_VERSION } from '@scs/client/planner';
import { besideVault, connect, type RulesInForce } from '@scs/client/cluster';
import { vaultNamesOf } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import type { QuoteContext } from '@scs/client/sql';
import {
  cohortContext,
  ONLY_THIS_PAGE,
  planCohort,
  planSteps,
  readStudy,
  studyToApprove,
  type PlannedStudy,
} from '@scs/client/study';
import type { Invocation } from '../shell/command.ts';
import { printedBy } from './exec.ts';
import { listRequests } from './requests.ts';
import { releasedLines, type Fact } from './template-facts.ts';
import { spentOfStudy } from './request-lines.ts';

export interface StudyReview {
  readonly decision: Extract<Decision, { kind: 'study' }>;
  /** The hash of all that the Vault would store: the submitter, page, plans and total. */
  readonly digest: string;
  readonly facts: readonly Fact[];
  /** False if the submitter has no rule that asks for approvals. */
  readonly canApprove: boolean;
}

interface ReviewContext extends Pick<RulesInForce, 'catalogue' | 'policy'> {
  readonly genesis: Genesis;
  readonly vault: string;
  readonly submitter: string;
}

const PILOT_REGRESSION_LINE =
  "in this pilot, other noised sums over a regression's rows, if the aggregator's host chooses a round's model";

const caveatsOf = (genesis: Genesis): string[] => {
  if (isPilot(genesis)) return [PILOT_CAVEAT];
  return genesis.enclave.kind === 'hardware' ? [] : ["This group's enclaves are simulated, and protect nothing."];
};

/**
 * Says how the study relates to the submitter's earlier version of it, if there is one. It replaces
 * a version that was approved by a command, and adds to one that is an entry of the manifest.
 */
const earlierVersionFacts = (requests: readonly StatementRequest[], submitter: string, studyName: string): Fact[] => {
  const versions = requests.filter((request) => request.submitter === submitter && request.study?.name === studyName);
  const earlier = versions.find(({ entry }) => !entry) ?? versions.at(-1);
  if (!earlier?.study) return [];
  const label = earlier.entry ? 'adds to' : 'replaces';
  const line = `request ${earlier.number}. Its spending counts towards the new total: ${spentOfStudy(earlier.study)}`;
  return [[label, [line]]];
};

/** Says why no approval binds the submitter, if none does. */
const whyUnbound = async (invocation: Invocation, { vault, submitter }: ReviewContext): Promise<string | undefined> => {
  const summary: unknown = JSON.parse(await printedBy(invocation, vault, ['summary']));
  const { submitters } = VaultSummary.pick({ submitters: true }).parse(summary);
  const permitted = submitters.find(({ address }) => address === submitter);
  if (!permitted) return 'This submitter may not ask this Vault at all.';
  return permitted.needsApproval === false
    ? 'This submitter needs no approval here, so it can also ask what this page does not list, beyond the total.'
    : undefined;
};

/** Puts the reason first, and takes back the promise that does not hold. */
const unboundPage = (page: readonly Fact[], why: string): Fact[] => [
  ['not binding', [why, 'To bind it to this page, give it a rule with "statements: approved" in spec.rules.']],
  ...page.map(([label, lines]): Fact => [label, lines.filter((line) => line !== ONLY_THIS_PAGE)]),
];

/** Lists the kinds of numbers that the approval of one step lets the submitter obtain. */
const allowedByStep = ({ kind, question, spec }: PlannedStudy['steps'][number], genesis: Genesis): string[] => {
  if (kind === 'fit') return isPilot(genesis) && spec.kind !== 'survival' ? [PILOT_REGRESSION_LINE] : [];
  const approved = { ...question, parameters: [], isTextChecked: true };
  return releasedLines(templateOf(approved)!, approved);
};

/** Returns the page, the plans and the total that a Vault stores for a study. */
export const studyForOwners = (
  planned: PlannedStudy,
  context: QuoteContext,
  genesis: Genesis,
): ReturnType<typeof studyToApprove> => {
  const allows = planned.steps.flatMap((step) => allowedByStep(step, genesis));
  return studyToApprove(planned, context, { allows: [...new Set(allows)], limits: caveatsOf(genesis) });
};

/** Plans a study, and returns its page and the decision that would approve it. Throws ScsError. */
export const reviewStudy = async (
  invocation: Invocation,
  { text, name }: SqlSource,
  reviewing: ReviewContext,
): Promise<StudyReview> => {
  const { catalogue, policy, genesis, vault, submitter } = reviewing;
  const file = readStudy(text, name);
  const cohort = planCohort({ file, catalogue, postgres: await loadPostgres() });
  const context = await cohortContext(cohort, policy, connect(besideVault(invocation)), submitter);
  const planned = planSteps(cohort, vaultNamesOf(context));
  const study = studyForOwners(planned, context, genesis);
  const [requests, unbound] = await Promise.all([listRequests(invocation, vault), whyUnbound(invocation, reviewing)]);
  const decision = { kind: 'study', submitter, usage: file.spec.usage, study } as const;
  const digest = hash('sha256', JSON.stringify(decision));
  const page = unbound === undefined ? study.page : unboundPage(study.page, unbound);
  const facts: Fact[] = [...page, ...earlierVersionFacts(requests, submitter, study.name), ['digest', [digest]]];
  const replaced = replacedBy(decision, requests);
  const seen = replaced ? [seenOf(replaced)] : [];
  // The digest leaves out the planner, so that an upgrade keeps it while the plans stay.
  return {
    decision: { ...decision, planner: PLANNER_VERSION, seen },
    digest,
    facts,
    canApprove: unbound === undefined,
  };
};
