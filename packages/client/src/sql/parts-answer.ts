/** Unites the results of the Tasks that one question with GROUP BY vault has taken. */
import type { Genesis } from '@scs/protocol/governance';
import type { Task } from '@scs/protocol/resources';
import type { Coverage } from '@scs/protocol/task';
import { PART_TEXT, type Presentation } from '@scs/planner/formats';
import { ScsError } from '../errors.ts';
import type { TaskProof } from '../result/proof.ts';
import { presentationIn } from '../task/annotation.ts';
import { releaseOf } from './asking/cluster-runner.ts';
import { withLasting, type ReportAnswer } from './asking/report-answer.ts';
import { missingSitesNotes } from './asking/sites/quorum.ts';
import { findCatalogueOf } from '../verify/bundle.ts';
import { answerOfReleases } from './task-answer.ts';
import { openJudged } from './wrong-answers.ts';

export interface AnswerParts {
  /** Each of these Tasks has all statements of the question. */
  readonly proofs: readonly TaskProof[];
  readonly coverage: Pick<Coverage, 'answered' | 'missing'>;
}

const partIn = (task: Pick<Task, 'metadata' | 'spec'>): Presentation | undefined => {
  const carried = presentationIn(task);
  const presentation = carried.kind === 'valid' ? carried.presentation : undefined;
  return presentation?.statements.some(({ notes }) => notes?.includes(PART_TEXT)) ? presentation : undefined;
};

export const holdsPart = (task: Pick<Task, 'metadata' | 'spec'>): boolean => partIn(task) !== undefined;

/** `keys` is the submitter's key folder. Throws ScsError. */
export const answerOfParts = async (
  { proofs, coverage }: AnswerParts,
  keys: string,
  findGenesis: () => Promise<Genesis | undefined>,
): Promise<ReportAnswer> => {
  const parts = await Promise.all(
    proofs.map(async (proof) => {
      const presentation = partIn(proof.task);
      if (!presentation)
        throw new ScsError('PresentationInvalid', `task/${proof.task.metadata.name} holds no part of an answer.`);
      const statements = presentation.statements.map((statement) => ({
        ...statement,
        notes: statement.notes?.filter((text) => text !== PART_TEXT),
      }));
      const opened = await openJudged(proof, keys, () => findCatalogueOf(proof.bundle, findGenesis));
      return { statements, release: releaseOf(proof.task, opened) };
    }),
  );
  const answer = withLasting(await answerOfReleases(parts), parts.at(-1)!.release.notes);
  return { ...answer, warnings: [...missingSitesNotes(coverage.answered, coverage.missing), ...answer.warnings] };
};
