/** The notes on answers that add to earlier ones. */
import { epsilonFor, formatEpsilon, ifSettable, mention, msg, noteOf, rhoFor, type Note } from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { total } from '@scs/statistics/numbers';
import type { ReleasedTask } from '../asking/runner.ts';
import type { Adding, AnsweredStatement } from '../asking/stored/reuse.ts';

const AND = new Intl.ListFormat('en-GB');
const namesOf = (tasks: readonly string[]): string => AND.format(tasks.map((task) => `task/${task}`));

const budgetText = (releases: readonly ReleasedTask[], adding: Adding | undefined): string => {
  const rho = total(releases.map(({ epsilon }) => rhoFor(epsilon)));
  if (!adding) return `the budget of epsilon ${formatEpsilon(epsilonFor(rho))}`;
  return `${Number(((100 * rho) / adding.epochRho).toPrecision(2))}% of ${budgetName(adding.period)}`;
};

export const combinationNote = ({ answers, adding }: AnsweredStatement): Note[] => {
  const all = answers.flatMap(({ release, combinedWith }) =>
    combinedWith.length > 0 ? [release, ...combinedWith] : [],
  );
  const releases = [...new Map(all.map((release) => [release.task, release])).values()];
  if (releases.length === 0) return [];
  const names = namesOf(releases.map(({ task }) => task));
  return [
    noteOf('answers-combined', `The numbers combine ${names}, which took ${budgetText(releases, adding)} together.`),
  ];
};

/** For a quote. */
export const differenceNote = (earlier: readonly ReleasedTask[]): Note[] => {
  if (earlier.length === 0) return [];
  const names = namesOf(earlier.map(({ task }) => task));
  const text = msg`No Vault has imported records since ${names}, so this buys only the difference.${ifSettable(msg` ${mention('fresh')} buys a wholly new answer.`)}`;
  return [noteOf('difference-bought', text)];
};

/** Warns of a result that has less budget than was asked for, because it stands without those that it adds to. */
export const aloneWarning = ({ task, addsTo = [], earlier, hasLostEarlier }: ReleasedTask): Note[] => {
  const opening = `task/${task} bought only the difference to ${namesOf(addsTo)}`;
  const alone = (rest: string): Note[] => [noteOf('difference-alone', `${opening}${rest}`)];
  if (hasLostEarlier)
    return alone(', but is of other people, records or Vaults. Nothing is combined, and asking again buys the rest.');
  if (earlier || addsTo.length === 0) return [];
  return alone(', and these are its own numbers. Ask its statement again to get the whole answer for free.');
};
