/** The facts of a training that only all of its rounds together tell. */
import { noteOf, type Note } from '@scs/protocol/core';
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
  const unsupplied = coverages.flatMap((of) => of.unsupplied ?? []);
  const last = coverages.at(-1);
  return last && coverageFrom(last.answered, [...missing.values()], unsupplied);
};

/** Returns the numbers of the rounds on which Vaults spent budget before an outage ended them. */
export const roundsSpentInVain = ({ training }: TaskProof): number[] =>
  (training?.parent.status?.training?.interrupted ?? []).flatMap(({ round, spentBudget }) =>
    spentBudget ? round : [],
  );

export const outageWarning = (proof: TaskProof): Note | undefined => {
  if (!proof.training?.parent.status?.training?.interrupted) return undefined;
  const lost = roundsSpentInVain(proof);
  const cost = lost.length > 0 ? `It cost the budget of round ${lost.join(' and ')} once more` : 'It cost no budget';
  return noteOf(
    'fit-interrupted',
    `An outage interrupted this fit. ${cost}. If a site's records changed meanwhile, the rounds describe different people.`,
  );
};
