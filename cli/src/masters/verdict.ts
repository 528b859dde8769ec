/** Says whether the group can decide, and whether it can lose a master (rules N1, N7). */
import { areOthersLinked, HEARD, type MasterLink } from '@scs/runtime';

export const AWAY = 'MasterAway';
export const ONE_MAY_FAIL = 'One of three may fail.';

interface JudgedMaster {
  readonly master: number;
  readonly condition: string;
  readonly remote?: true;
  readonly outOfStep?: true;
}
type Masters = readonly JudgedMaster[];

const isFine = ({ condition }: JudgedMaster): boolean => condition === 'fine';
const numbersOf = (masters: Masters): number[] => masters.map(({ master }) => master);

const namesOf = (masters: Masters): string =>
  `${masters.length > 1 ? 'masters' : 'master'} ${new Intl.ListFormat('en-GB').format(numbersOf(masters).map(String))}`;

/** Says which evidence is lacking about the masters that report no fault. */
const doubtAbout = (masters: Masters, links: readonly MasterLink[]): string | undefined => {
  const fine = masters.filter(isFine);
  const outOfStep = fine.filter((one) => one.outOfStep);
  if (outOfStep.length > 0) return `the register has not confirmed the log of ${namesOf(outOfStep)}`;
  const silent = fine.filter(({ master }) => links.filter(({ from }) => from === master).length < masters.length - 1);
  return silent.length > 0 ? `not all links of ${namesOf(silent)} are reported` : undefined;
};

/** A NetworkPolicy can keep the API server from a master that works. */
const isOnlyOutOfSight = ({ master, condition }: JudgedMaster, links: readonly MasterLink[]): boolean =>
  condition === AWAY && links.filter(({ to, state }) => to === master && state === HEARD).length === 2;

/** Judges a group in which some two masters take part and hear each other. */
const whileDeciding = (masters: Masters, needed: Masters, links: readonly MasterLink[]): string => {
  const unseen = masters.find((one) => !one.remote && isOnlyOutOfSight(one, links));
  if (unseen)
    return `Master ${unseen.master} does not answer here, but the others hear it. It is not known whether the group can lose one.`;
  const doubt = doubtAbout(masters, links);
  const caveat = doubt ? ` It may be worse, because ${doubt}.` : '';
  if (!masters.every(isFine)) return `Two of three take part: one more lost, and nothing is decided.${caveat}`;
  if (needed.length > 0)
    return `Not all masters hear each other: without master ${numbersOf(needed).join(' or ')}, nothing is decided.${caveat}`;
  return doubt ? `It is not known whether the group can lose one, because ${doubt}.` : ONE_MAY_FAIL;
};

/**
 * Judges a group without two such masters. Masters that don't answer here may still work together,
 * unless one in their own cluster says that it is alone.
 */
const withoutPair = (masters: Masters): string => {
  const count = (wanted: string): number => masters.filter(({ condition }) => condition === wanted).length;
  const fine = count('fine');
  const unheard = masters.filter(({ remote, condition }) => remote && condition === AWAY).length;
  if (unheard > 0 && unheard + fine >= 2)
    return 'Fewer than two take part as seen from this cluster. The other operators can tell whether the group decides.';
  if (fine >= 2) return 'No two masters that take part hear each other, so the group may decide nothing.';
  const clocksWrong = count('ClockWrong');
  if (clocksWrong > 0 && clocksWrong + fine >= 2) return "The masters' clocks differ, so the group may decide nothing.";
  if (count(AWAY) > 1 && count('PeersAway') === 0)
    return 'Fewer than two answer, so it is not known whether the group decides.';
  return 'Fewer than two take part: the group is read-only.';
};

export const verdictOn = (masters: Masters, links: readonly MasterLink[]): string => {
  const doOthersGoOn = ({ master }: JudgedMaster): boolean =>
    masters.every((other) => other.master === master || isFine(other)) && areOthersLinked(links, master);
  const needed = masters.filter((master) => !doOthersGoOn(master));
  if (needed.length === masters.length) return withoutPair(masters);
  return whileDeciding(masters, needed, links);
};
