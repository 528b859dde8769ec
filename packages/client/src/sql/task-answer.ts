/**
 * Turns a SQL Task that has run into its answer. The Task carries a presentation: an annotation that says how to
 * compute and print the rows from its noised sums (docs/design/planner.md, "Results outlive the planner").
 *
 * "Release 4" is a version of this product, whereas a variable `release` is a Task's opened result.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import { searchesKeys } from '@scs/protocol/sql';
import { formatOf, type Presentation } from '@scs/planner/formats';
import { itemAt, printableStatement, statementResult } from '@scs/statistics/answer';
import { loadPostgres, readOnly } from '@scs/planner/postgres';
import { ScsError } from '../errors.ts';
import { readSeed } from '../keys/key-folder.ts';
import { openProof } from '../result/open-proof.ts';
import { asPrinted, openPrinted, printedOf, sealPrinted } from './printed.ts';
import type { TaskProof } from '../result/proof.ts';
import { releaseOf } from './asking/cluster-runner.ts';
import { reportAnswer, withLasting, type ReportAnswer } from './asking/report-answer.ts';
import { answersByIndex } from './asking/stored/reuse.ts';
import type { ReleasedTask } from './asking/runner.ts';
import { replanAsRelease4 } from './legacy/release-4.ts';
import { PRESENTATION, presentationIn } from '../task/annotation.ts';
import { replan, type Replanned } from './replanning.ts';

/** Whether the Task found bounds or keys for another, and so holds no answer. */
export const foundBoundsOnly = ({ plan }: Pick<ReleasedTask, 'plan'>): boolean =>
  plan.statements.every((statement) => statement.kind === 'lengths' || searchesKeys(statement));

/**
 * Tries the planner of release 4 on a report first, and then the current one. A report without a
 * presentation is one of release 4, or else it has lost its annotation.
 */
export const replanWithoutPresentation = async (spec: TaskSpec, catalogue: Catalogue): Promise<Replanned> => {
  if (spec.class !== 'query') return replan(spec, catalogue);
  const ofRelease4 = await replanAsRelease4(spec, catalogue);
  if (ofRelease4.problem === undefined) return ofRelease4;
  const current = await replan(spec, catalogue);
  return current.problem === undefined ? current : ofRelease4;
};

/**
 * `findCatalogue` gives the catalogue that the Task was resolved by. Only a Task without a
 * presentation needs it. Throws ScsError.
 */
export const presentationOfTask = async (
  task: Pick<Task, 'metadata' | 'spec'>,
  findCatalogue: () => Promise<Catalogue>,
): Promise<Presentation> => {
  const name = `task/${task.metadata.name}`;
  const carried = presentationIn(task);
  if (carried.kind === 'valid') return carried.presentation;
  if (carried.kind === 'later')
    throw new ScsError('PresentationInvalid', `A later release of the plugin wrote ${name}. Upgrade to open it.`);
  if (carried.kind === 'invalid')
    throw new ScsError(
      'PresentationInvalid',
      `${name} is not opened: ${carried.problem}. Restore it from the signed manifest, or remove it to have the SQL planned again.`,
    );
  const { presentation } = await replanWithoutPresentation(task.spec, await findCatalogue());
  if (presentation) return presentation;
  throw new ScsError(
    'ResultMismatch',
    `The Task's plan does not answer all of its SQL. kubectl symphony verify says more. If the Task had the annotation ${PRESENTATION}, restore it.`,
  );
};

interface PresentedRelease extends Pick<Presentation, 'statements'> {
  readonly release: ReleasedTask;
}

/** Computes the rows from Tasks that each have some aggregates of the same statements. Throws ScsError. */
export const answerOfReleases = async (parts: readonly PresentedRelease[]): Promise<ReportAnswer> => {
  const postgres = readOnly(await loadPostgres());
  const answered = parts[0]!.statements.map((first, i) => {
    const { answeredBy: _answeredBy, ...presented } = first;
    const aggregates = parts.flatMap(({ statements }) => itemAt(statements, i).aggregates);
    const answers = parts.flatMap(({ statements, release }) =>
      itemAt(statements, i).answeredBy.map((index) => itemAt(answersByIndex(release), index)),
    );
    return { statement: printableStatement({ ...presented, aggregates }, answers), answers };
  });
  const statements = answered.map(({ statement, answers }) => ({
    statement,
    answers,
    result: statementResult(statement, answers, postgres, answered),
  }));
  return reportAnswer(
    statements,
    parts.map(({ release }) => release),
  );
};

/** Computes each statement's rows from the Task's released numbers. Throws ScsError. */
export const answerOfTask = ({ statements }: Presentation, release: ReleasedTask): Promise<ReportAnswer> =>
  answerOfReleases([{ statements, release }]);

const FIRST_FORMAT_WITH_PRINTED = 3;

/**
 * Whether an earlier version may have printed other numbers for this result. This holds for every
 * proof from a saved file, where `printed` is a text or null, and for old presentation formats.
 */
const mayBeOlder = ({ printed }: TaskProof, presentation: Presentation): boolean =>
  printed !== undefined || formatOf(presentation) < FIRST_FORMAT_WITH_PRINTED;

/** The answer with the numbers that its file has kept, if any. Throws ScsError. */
export const answerOfProof = async (
  proof: TaskProof,
  presentation: Presentation,
  release: ReleasedTask,
  keys: string,
) => {
  const answer = withLasting(await answerOfTask(presentation, release), release.notes);
  if (!mayBeOlder(proof, presentation)) return answer;
  const seed = await readSeed(keys, 'result.key');
  return asPrinted(answer, proof.printed ? openPrinted(proof.printed, seed, proof.bundle.sealed) : undefined);
};

/**
 * Adds the encrypted printed numbers to a proof that is to be saved. A proof that these keys don't
 * open is returned unchanged, because it is still evidence.
 */
export const withPrinted = async (proof: TaskProof, keys: string | undefined): Promise<TaskProof> => {
  const carried = presentationIn(proof.task);
  if (keys === undefined || carried.kind !== 'valid' || mayBeOlder(proof, carried.presentation)) return proof;
  try {
    const answer = await answerOfTask(carried.presentation, releaseOf(proof.task, await openProof(proof, keys)));
    return {
      ...proof,
      printed: sealPrinted(printedOf(answer), await readSeed(keys, 'result.key'), proof.bundle.sealed),
    };
  } catch (error) {
    if (error instanceof ScsError) return proof;
    throw error;
  }
};
