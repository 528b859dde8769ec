/** Writes the planner's known faults into the upgrade notes, so that no row can be forgotten there. */
import { KNOWN_FAULTS } from '../../../packages/planner/src/known-faults.ts';
import { wrapped } from '../../../protocol/scripts/wrapped.ts';

const LIST = /(?<=<!-- generated from known-faults\.ts -->\n)[^]*?(?=<!-- end -->)/;

const PLANNER_OF_RELEASE_10 = 8;
const IN_OLDER_PLANS = "Release 10 had this fault only in audiences, fits, a study's tables and approved statements.";

export const withKnownFaults = (notes: string): string => {
  if (!LIST.test(notes)) throw new Error('The upgrade notes have no place for the known faults.');
  const items = Object.values(KNOWN_FAULTS).map(({ lastPlanner, wrong }) => {
    const text = lastPlanner < PLANNER_OF_RELEASE_10 ? `${wrong} ${IN_OLDER_PLANS}` : wrong;
    return `- ${wrapped(text).replaceAll('\n', '\n  ')}\n`;
  });
  return notes.replace(LIST, () => items.join(''));
};
