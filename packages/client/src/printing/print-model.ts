/** Prints a training's result. */
import { noteOf, type Note } from '@scs/protocol/core';
import { coverageWarning, unansweredWarning, type TaskResult } from '@scs/protocol/task';
import { computeOf, hasLearner, trainingOf } from '@scs/protocol/plan';
import { ScsError } from '../errors.ts';
import { coverageOfRounds, recordsOfRounds, roundsSpentInVain } from '../result/rounds.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import type { TaskProof } from '../result/proof.ts';
import { printJson, type Printer } from './printer.ts';
import { cardLines } from '../spec-train/card-lines.ts';
import { modelCardOf, type ModelCard, type TrainingOutcome } from '../spec-train/card.ts';
import { toScoringModel } from '../spec-train/for-scoring.ts';
import { onnxOf } from '../spec-train/onnx.ts';
import { incompleteNotes, unconfirmedNotes } from '../result/notes.ts';

export const hasNoModel = ({ metadata, spec }: Pick<TaskProof['task'], 'metadata' | 'spec'>): ScsError =>
  new ScsError('NoModel', `Task ${metadata.name} is of class ${spec.class} and has no model. Use -o text or json.`);

const trainedOf = (proof: TaskProof, { model: state }: TaskResult): TrainingOutcome => {
  const { metadata, spec, status } = proof.training?.parent ?? proof.task;
  if (!spec.train) throw hasNoModel({ metadata, spec });
  const plan = tryDecodeTaskRecord(proof.bundle.task)?.plan;
  const training = trainingOf(computeOf(plan));
  if (!plan || !training || !hasLearner(training))
    throw new ScsError('ResultMismatch', 'The certified record is not of a training. See kubectl symphony verify.');
  const least = plan.minimumResultCardinality * plan.overlapBound;
  if (!state)
    throw new ScsError(
      'NoModel',
      `The model is suppressed: the noisy count of subjects is below ${least}. Widen train.where.`,
    );
  const rounds = [...(proof.training?.earlier ?? []), proof];
  const records = recordsOfRounds(proof);
  return {
    task: metadata.name,
    spec: spec.train.model,
    plan,
    training,
    state,
    stoppedBy: status?.training?.stoppedBy,
    spentInVain: roundsSpentInVain(proof),
    coverage: coverageOfRounds(records),
    unconfirmed: unansweredWarning(records.flatMap(({ reviews = [] }) => reviews)),
    proof: rounds.map(({ task }) => ({
      task: task.metadata.name,
      vaults: task.status?.vaults?.filter((part) => part.state === 'released').map(({ vault }) => vault) ?? [],
      envelope: task.status?.envelopeDigest,
      sealedResult: task.status?.result?.digest,
      transaction: task.status?.settlement?.transaction,
    })),
  };
};

/** Throws ScsError when the result holds no model. */
export const cardOfResult = (proof: TaskProof, opened: TaskResult): ModelCard => modelCardOf(trainedOf(proof, opened));

/** These shape the format `model`. */
export interface ScoringOptions {
  readonly item?: string | undefined;
  readonly shiftDays?: string | undefined;
}

/** Throws ScsError when the result holds no model. */
export const showModel = (
  printer: Printer,
  format: 'text' | 'json' | 'model' | 'onnx',
  proof: TaskProof,
  opened: TaskResult,
  { item, shiftDays }: ScoringOptions,
  caveats: readonly Note[] = [],
): void => {
  const trained = trainedOf(proof, opened);
  const card = modelCardOf(trained);
  const findings = modelCardOf({ ...trained, unconfirmed: undefined }).warnings;
  const allNotes = [
    ...incompleteNotes(card.coverage),
    ...unconfirmedNotes(trained.unconfirmed),
    ...findings.map(({ message }) => noteOf('training-finding', message)),
    ...caveats,
  ];
  printer.onNotes?.(allNotes);
  if (format === 'text') return printer.out(cardLines(card).join('\n'));
  if (format === 'json') return printJson(printer, { ...card, allNotes });
  const incomplete = coverageWarning(card.coverage);
  if (incomplete) printer.err(incomplete);
  if (format === 'onnx') printer.outBytes(onnxOf({ ...trained.training, parameters: trained.state.parameters }, card));
  else printer.out(JSON.stringify(toScoringModel(trained, item, shiftDays)));
  for (const { code, message } of card.warnings) printer.err(`${message} (${code})`);
};
