/**
 * Plans a study's file on an owner's machine, for the page that the owner approves.
 *
 * A study is a file of analyses (steps) on one selection of people (the cohort). The page is a list
 * of labelled facts about it, and the total is the privacy budget that all steps may spend
 * together.
 */
import { hash } from 'node:crypto';
import { isPilot, PILOT_CAVEAT, type Genesis } from '@scs/protocol/governance';
import { templateOf, type Decision, type StatementRequest } from '@scs/protocol/rules';
import { PLANNER_VERSION } from '@scs/client/planner';
import { besideVault, connect, type RulesInForce } from '@scs/client/cluster';
import { vaultNamesOf } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import type { QuoteContext } from '@scs/client/sql';
import { cohortContext, planCohort, planSteps, readStudy, studyToApprove, type PlannedStudy } from '@scs/client/study';
import type { Invocation } from '../shell/command.ts';
import { listRequests } from './requests.ts';
import { releasedLines, type Fact } from './template-facts.ts';
import { spentOfStudy } from './request-lines.ts';

export interface StudyReview {
  readonly decision: Extract<Decision, { kind: 'study' }>;
  /** The hash of all that the Vault would store: the submitter, page, plans and total. */
  readonly digest: string;
  readonly facts: readonly Fact[];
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
  const requests = await listRequests(invocation, vault);
  const decision = { kind: 'study', submitter, usage: file.spec.usage, study } as const;
  const digest = hash('sha256', JSON.stringify(decision));
  const facts: Fact[] = [...study.page, ...earlierVersionFacts(requests, submitter, study.name), ['digest', [digest]]];
  // The digest leaves out the planner, so that an upgrade keeps it while the plans stay.
  return { decision: { ...decision, planner: PLANNER_VERSION }, digest, facts };
};
