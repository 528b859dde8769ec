/** Opens the result of any kind of Task, and gives its answer as a value. It does not verify the proof. */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { TaskResult } from '@scs/protocol/task';
import { ScsError } from '../errors.ts';
import type { FitAnswer } from '../fit/answer.ts';
import { lookalikeOf } from '../fit/joined/answer.ts';
import { fitOfProof } from '../fit/task-fit.ts';
import { modelImportNotes, withPresentImports } from '../sql/later-imports.ts';
import type { TaskProof } from '../result/proof.ts';
import type { Settings } from '../settings.ts';
import { queryAnswer } from '../spec-query/answer.ts';
import { releaseOf } from '../sql/asking/cluster-runner.ts';
import type { ReleasedTask } from '../sql/asking/runner.ts';
import { addedAsPlanned } from '../sql/asking/stored/additions.ts';
import { uncheckedWarning, withPlanForText } from '../sql/foreign-answer.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import { answerOfParts, type AnswerParts } from '../sql/parts-answer.ts';
import { answerOfProof, foundBoundsOnly, presentationOfTask } from '../sql/task-answer.ts';
import { openJudged } from '../sql/wrong-answers.ts';
import { findCatalogueOf } from '../verify/bundle.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';

export interface ReadingOptions {
  /** The submitter's key folder. */
  readonly keys: string;
  /** Set if the Task is one of several that hold the answer. */
  readonly parts?: AnswerParts | undefined;
  /** The Tasks that it adds to. Without them, its answer has only its own numbers. */
  readonly addsTo?: readonly TaskProof[] | undefined;
  /** It is called only if the genesis' catalogue is needed. */
  readonly findGenesis: () => Promise<Genesis | undefined>;
  /** Set for a Task in a cluster. The answer then says whether its Vaults have imported records since. */
  readonly cluster?: Settings | undefined;
}

/** The result of a Task that only found keys or bounds for another. */
export interface Findings {
  readonly kind: 'findings';
  readonly release: ReleasedTask;
  readonly histogramLabels: readonly string[];
  readonly notes: readonly Note[];
}

export type TaskAnswer =
  | { readonly kind: 'table'; readonly proof: TaskProof; readonly answer: PrintableAnswer }
  | { readonly kind: 'fit'; readonly fit: FitAnswer }
  | {
      readonly kind: 'training';
      readonly proof: TaskProof;
      readonly result: TaskResult;
      readonly notes?: readonly Note[];
    }
  | Findings;

/** A result carries its catalogue, unless it is the one in the genesis. */
const catalogueFor = async ({ bundle }: TaskProof, { findGenesis }: ReadingOptions): Promise<Catalogue | undefined> => {
  if (bundle.catalogue && semanticVersion(bundle.catalogue) === tryDecodeTaskRecord(bundle.task)?.semanticVersion)
    return bundle.catalogue;
  return (await findGenesis())?.catalogue;
};

const readReport = async (proof: TaskProof, release: ReleasedTask, options: ReadingOptions): Promise<TaskAnswer> => {
  const { task } = proof;
  const { keys } = options;
  const presentation = await presentationOfTask(task, async () => {
    const catalogue = await catalogueFor(proof, options);
    if (catalogue) return catalogue;
    throw new ScsError(
      'GenesisMissing',
      "The answer to SQL is read with the group's catalogue. Give its genesis with --genesis FILE.",
    );
  });
  // There is a warning if another key signed the Task, and its SQL text could not be confirmed to
  // match the plan that ran. The answer then shows the plan in place of the text.
  const warning = await uncheckedWarning(task, keys, () => catalogueFor(proof, options));
  if (foundBoundsOnly(release)) {
    const notes = [...(release.faultNotes ?? []), ...(warning ? [warning] : [])];
    return { kind: 'findings', release, histogramLabels: presentation.histogramLabels, notes };
  }
  const answer = await answerOfProof(proof, presentation, release, keys);
  if (warning) return { kind: 'table', proof, answer: withPlanForText(answer, task, warning) };
  // A lookalike is a model that is fitted from a join's answer.
  const fit = lookalikeOf(answer);
  return fit ? { kind: 'fit', fit } : { kind: 'table', proof, answer };
};

const openResult = async (proof: TaskProof, options: ReadingOptions): Promise<TaskAnswer> => {
  const { keys, parts, addsTo = [], findGenesis } = options;
  if (parts) return { kind: 'table', proof, answer: await answerOfParts(parts, keys, findGenesis) };
  const { task, bundle } = proof;
  const open = (one: TaskProof) => openJudged(one, keys, () => findCatalogueOf(one.bundle, findGenesis));
  const opened = await open(proof);
  const { result, faultNotes } = opened;
  if (task.spec.fit) return { kind: 'fit', fit: fitOfProof(proof, opened) };
  if (task.spec.sql !== undefined && task.spec.class === 'query') {
    const earlier = await Promise.all(addsTo.map(async (one) => releaseOf(one.task, await open(one))));
    return readReport(proof, addedAsPlanned(releaseOf(task, opened), earlier), options);
  }
  if (task.spec.train) return { kind: 'training', proof, result };
  const catalogue = result.measures && (await catalogueFor(proof, options));
  const answer = queryAnswer(task, tryDecodeTaskRecord(bundle.task), result, catalogue, faultNotes);
  return { kind: 'table', proof, answer };
};

/** Throws ScsError. */
export const readResult = async (proof: TaskProof, options: ReadingOptions): Promise<TaskAnswer> => {
  const { cluster } = options;
  const read = await openResult(proof, options);
  if (cluster && read.kind === 'table') return { ...read, answer: await withPresentImports(read.answer, cluster) };
  if (cluster && read.kind === 'fit') return { ...read, fit: await withPresentImports(read.fit, cluster) };
  if (cluster && read.kind === 'training') return { ...read, notes: await modelImportNotes(proof, cluster) };
  return read;
};
