/** The facts of a training that only all of its rounds together tell. */
import { coverageFrom, coverageOf, type Coverage, type TaskRecord } from '@scs/protocol/task';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import type { TaskProof } from './proof.ts';

export const recordsOfRounds = (proof: TaskProof): TaskRecord[] =>
  [...(proof.training?.earlier ?? []), proof].flatMap(({ bundle }) => tryDecodeTaskRecord(bundle.task) ?? []);

/** A Vault that dropped out keeps the reason from the first round that lacked it. */
export const coverageOfRounds = (rounds: readonly TaskRecord[]): Coverage | undefined => {
  const coverages = rounds.flatMap((record) => coverageOf(record) ?? []);
  const missing = new Map(
    coverages.toReversed().flatMap((of) => of.missing.map((entry) => [entry.vault, entry] as const)),
  );
  const last = coverages.at(-1);
  return last && coverageFrom(last.answered, [...missing.values()]);
};
