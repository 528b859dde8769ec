/** Puts the forecast of a lift into words. */
import { ifSettable, joinMessages, mention, msg, type Message } from '@scs/protocol/core';
import { POWER } from '@scs/statistics/answer';
import { formatNumber, roundDown, roundUp } from '@scs/statistics/numbers';
import type { Assumption, Detection, LiftForecast, Remedy } from '../../api/explanation.ts';
import type { QuoteContext } from '../asking/quote-context.ts';
import { messageIn, type Tool } from './tools.ts';

export interface LiftText {
  readonly column: string;
  readonly verdict: string;
  readonly assumes: readonly string[];
  /** Says what the `remedies` would detect. Each of them is enough alone. */
  readonly smaller?: { readonly heading: string; readonly remedies: readonly string[] };
}

const twoDigits = (number: number): string => number.toLocaleString('en-US', { maximumSignificantDigits: 2 });
const percent = (share: number): string => `${twoDigits(100 * share)}%`;

const toTwoDigits =
  (round: (value: number) => number) =>
  (number: number): number => {
    const step = 10 ** (Math.floor(Math.log10(number)) - 1);
    return round(number / step) * step;
  };

/** An effect, a needed amount and a limit must each hold as they are printed. */
const roundedUp = toTwoDigits(roundUp);
const roundedDown = toTwoDigits(roundDown);

const effectText = ({ isRate }: LiftForecast, effect: number): string => {
  if (!isRate) return `${twoDigits(effect)} per person`;
  const points = twoDigits(100 * effect);
  return `${points} ${points === '1' ? 'point' : 'points'}`;
};

const OFTEN = `in ${10 * POWER} of 10 campaigns`;

const verdictOf = (lift: LiftForecast, { effect, assumes }: Detection): string => {
  if (effect === null) return 'This budget detects no lift, because the people are too few for its noise.';
  const atBest = assumes.people.source === 'size bands' ? 'at best ' : '';
  const inRows = lift.rows > 1 ? ' in a row' : '';
  return `This budget ${atBest}detects a lift of ${effectText(lift, roundedUp(effect))}${inRows}, ${OFTEN}.`;
};

const give = (example: string): Message => ifSettable(msg` Give yours with ${mention('expect')}, as in ${example}.`);

const peopleText = ({ value, source, task }: Assumption, isJoin: boolean): Message => {
  const people = `${formatNumber(value)} people`;
  if (source === 'expected') return `${people}.`;
  if (source === 'counted') return `All ${people} whom task/${task} counted.`;
  if (source === 'guessed') return msg`${people}, which is a guess.${give('people=20000')}`;
  const overlap = isJoin ? ' A stored match rate would replace that.' : '';
  return msg`${people}, the most that the Vaults' size bands allow.${overlap}${give('people=20000')}`;
};

const holdoutText = ({ value, source, task }: Assumption): Message => {
  const holdout = `A random holdout of ${percent(value)}`;
  if (source === 'counted') return `${holdout}, as task/${task} counted.`;
  return source === 'guessed' ? msg`${holdout}, which is a guess.${give('holdout=20%')}` : `${holdout}.`;
};

const valuesText = ({ isRate }: LiftForecast, { range, mean, deviation }: Detection['assumes']): Message => {
  if (isRate && mean !== null) return `A rate of ${percent(mean)} without the campaign.`;
  if (isRate) return msg`The hardest rate of up to 50% without the campaign.${give('rate=5%')}`;
  if (mean !== null) return `A mean of ${mean} without the campaign, and a standard deviation of ${deviation}.`;
  return msg`The hardest case, in which each person has ${range.low} or ${range.high}.${give('amount=4+-12')}`;
};

const smallerOf = (lift: LiftForecast, { smaller }: Detection, { epochRho }: QuoteContext): LiftText['smaller'] => {
  const { effect, isExpected, chance, budget, holdout, people } = smaller;
  const expected = `A lift of ${effectText(lift, effect)} is detected in ${Math.floor(100 * chance)} of 100 campaigns.`;
  if (chance >= POWER) return { heading: expected, remedies: [] };
  const remedyText = (
    { needed, most, effectAtMost }: Remedy,
    lever: string,
    text: (value: number) => string,
  ): string => {
    if (needed !== null) return `${text(needed)}.`;
    const reached = effectAtMost === null ? 'no lift' : effectText(lift, roundedUp(effectAtMost));
    return `${lever} is not enough: ${text(most).toLowerCase()} would detect ${reached}.`;
  };
  const upTo = (most: number, share: number): string => percent(Math.min(roundedDown(most), roundedUp(share)));
  return {
    heading: isExpected
      ? `${expected} To detect it ${OFTEN}, change one of these:`
      : `To detect ${effectText(lift, effect)}, change one of these:`,
    remedies: [
      remedyText(budget, 'More budget', (rho) => `A budget of ${upTo(budget.most / epochRho, rho / epochRho)}`),
      remedyText(holdout, 'A larger holdout', (share) => `A holdout of ${upTo(holdout.most, share)}`),
      remedyText(people, 'More people', (count) => `${formatNumber(roundedUp(count))} people`),
    ],
  };
};

const UNLIMITED =
  'There is no forecast, because the statement does not limit what one person adds. That takes one row for each person, and a value with a cap, such as least(greatest(x, 0), 200).';

export const liftText = (lift: LiftForecast, context: QuoteContext, tool: Tool): LiftText => {
  const { column, rows, detection } = lift;
  if (!detection) return { column, verdict: UNLIMITED, assumes: [] };
  const { people, holdout } = detection.assumes;
  const evenly = rows > 1 ? [`They spread evenly over the ${rows} rows.`] : [];
  const assumes = [
    joinMessages([peopleText(people, context.joinedTables !== undefined), ...evenly], ' '),
    holdoutText(holdout),
    valuesText(lift, detection.assumes),
  ];
  const smaller = smallerOf(lift, detection, context);
  return {
    column,
    verdict: verdictOf(lift, detection),
    assumes: assumes.map((one) => messageIn(tool, one)),
    ...(smaller && { smaller }),
  };
};

const bulleted = (items: readonly string[]): string[] => items.map((item) => `  - ${item}`);

export const liftLines = ({ column, verdict, assumes, smaller }: LiftText): string[] => [
  '',
  `${column}: ${verdict}${assumes.length > 0 ? ' That assumes:' : ''}`,
  ...bulleted(assumes),
  ...(smaller ? [smaller.heading, ...bulleted(smaller.remedies)] : []),
];
