/** Plans a study's file on an owner's machine, for the page that the owner approves. */
import { hash } from 'node:crypto';
import { isPilot, PILOT_CAVEAT, type Genesis } from '@scs/protocol/governance';
import { templateOf, type Decision, type StatementRequest } from '@scs/protocol/rules';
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
  /** It covers all that the Vault would store: the submitter, the page, the plans and the total. */
  readonly digest: string;
  readonly facts: readonly Fact[];
}

interface ReviewContext extends Pick<RulesInForce, 'catalogue' | 'policy'> {
  readonly genesis: Genesis;
  readonly vault: string;
  readonly submitter: string;
}

const IN_A_PILOT =
  "in this pilot, other noised sums over a regression's rows, if the aggregator's host chooses a round's model";

const caveatsOf = (genesis: Genesis): string[] => {
  if (isPilot(genesis)) return [PILOT_CAVEAT];
  return genesis.enclave.kind === 'hardware' ? [] : ["This group's enclaves are simulated, and protect nothing."];
};

const replacedFacts = (earlier: StatementRequest | undefined): Fact[] =>
  earlier?.study
    ? [
        [
          earlier.entry ? 'adds to' : 'replaces',
          [`request ${earlier.number}. Its spending counts towards the new total: ${spentOfStudy(earlier.study)}`],
        ],
      ]
    : [];

/** Returns the page, the plans and the total that a Vault stores for a study. */
export const studyForOwners = (planned: PlannedStudy, context: QuoteContext, genesis: Genesis) => {
  const allows = planned.steps.flatMap(({ kind, question, spec }) => {
    const approved = { ...question, parameters: [], isTextChecked: true };
    if (kind !== 'fit') return releasedLines(templateOf(approved)!, approved);
    return isPilot(genesis) && spec.kind !== 'survival' ? IN_A_PILOT : [];
  });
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
  const versions = requests.filter((one) => one.submitter === submitter && one.study?.name === study.name);
  const earlier = versions.find(({ entry }) => !entry) ?? versions.at(-1);
  const decision = { kind: 'study', submitter, usage: file.spec.usage, study } as const;
  const digest = hash('sha256', JSON.stringify(decision));
  return { decision, digest, facts: [...study.page, ...replacedFacts(earlier), ['digest', [digest]]] };
};
