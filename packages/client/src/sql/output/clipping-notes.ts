/**
 * The sentences that say what clipping did to an answer, and how much
 * (docs/design/intervals.md, "Correcting for clipping").
 */
import {
  ifSettable,
  joinMessages,
  mention,
  MORE_BUDGET,
  msg,
  noteOf,
  withAdvice,
  type Message,
  type Note,
} from '@scs/protocol/core';
import type { AddedBack, NoEstimate, People, StatementResult } from '@scs/statistics/answer';
import { formatNumber } from '@scs/statistics/numbers';

export const peopleText = ({ value, interval }: People): string =>
  interval.low > 0
    ? `About ${formatNumber(value)} people (${formatNumber(interval.low)} to ${formatNumber(interval.high)})`
    : `Up to ${formatNumber(Math.max(2, interval.high))} people`;

const REASONS: Readonly<Record<NoEstimate, Message>> = {
  guessed: 'The contribution bound was guessed.',
  noHistogram: 'The contribution bound was given by hand, or the result is of an earlier release.',
  outgrown: msg`The data have outgrown the stored bound${ifSettable(msg`, and ${mention('fresh')} finds a new one`)}.`,
};

const nameOf = ({ sum, written = sum }: AddedBack): string => written;

/** Warns of clipping for which nothing could be added back. This is the gravest note. */
export const biasNotes = ({ scaling, scaledDown, columns }: StatementResult): Note[] => {
  const reasons = (scaling?.withoutEstimate ?? []).map((reason) => REASONS[reason]);
  if (reasons.length === 0) return [];
  const who = scaledDown ? peopleText(scaledDown).toLowerCase() : 'some people';
  const corrected = (scaling?.addedBack ?? []).map(nameOf);
  const exception = corrected.length > 0 ? `, except to ${corrected.join(', ')}` : '';
  const fault = `May be biased: ${who} were clipped, and nothing is added back for them${exception}.`;
  const note = noteOf('clipping-uncorrected', joinMessages([fault, ...reasons], ' '), {
    columns: columns.filter(({ noiseOnly }) => noiseOnly).map(({ name }) => name),
  });
  return [scaling?.withoutEstimate.includes('guessed') ? withAdvice(note, fault, MORE_BUDGET) : note];
};

/** Returns one note for the columns in which individual values are marked as possibly biased. */
export const unevenNotes = ({ columns, rows }: StatementResult): Note[] => {
  const names = columns.filter((_, i) => rows.some((row) => row[i]!.mayBeBiased)).map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `May be biased: the people who add most seem to gather in some groups, so ${names.join(', ')} can be far off where marked. Go by those intervals, or ask for such a group alone with WHERE.`;
  return [noteOf('clipping-uneven', text, { columns: names })];
};

/** Warns of the columns for which the Task has not measured what each cell lost. */
export const unmeasuredNotes = ({ columns }: StatementResult): Note[] => {
  const names = columns.filter(({ isUnmeasured }) => isUnmeasured).map(({ name }) => name);
  if (names.length === 0) return [];
  const fault = `May be biased: ${names.join(', ')}, because people were clipped, and it was not measured in which groups.`;
  const text = `${fault} A Task measures that only if its report has room, the owners' approvals include it, and the group's protocol allows it. Split the report, have older approvals renewed, or ask for a group alone with WHERE.`;
  const note = noteOf('clipping-unmeasured', text, { columns: names });
  return [withAdvice(note, fault, 'Ask for a group alone, with WHERE.')];
};

/** Warns of the sums whose intervals assume how heavy the people are whom noise hides. */
export const uncheckedNotes = ({ scaling }: StatementResult): Note[] => {
  const sums = scaling?.unchecked ?? [];
  if (sums.length === 0) return [];
  const fault = `The interval of ${sums.join(', ')} can miss: noise can hide a few very heavy people, and the table declares no heaviest that limits them here.`;
  const remedy = 'The clipped value holds in any case.';
  const text = `${fault} ${remedy} An owner gets the table's heaviest from table new. A condition that picks very unequal people needs a higher one.`;
  return [
    withAdvice(noteOf('heavy-people-unchecked', text, { columns: sums }), fault, "Have the table's owners declare it."),
  ];
};

/** Estimates of people have one significant digit, or two from a hundred on. */
const roughPeople = (people: number): string =>
  formatNumber(Number(Math.max(2, people).toPrecision(people < 100 ? 1 : 2)));

/** Such as "5", or "3 to 9". */
export const percentRange = (sums: readonly Pick<AddedBack, 'share'>[]): string => {
  const percents = sums.map(({ share }) => Math.max(1, Math.round(100 * share)));
  return [...new Set([Math.min(...percents), Math.max(...percents)])].join(' to ');
};

const addedBackNote = (sums: readonly AddedBack[], isShared: boolean): Note[] => {
  const [first] = sums;
  if (!first) return [];
  const subject = sums.length === 1 ? `${nameOf(first)} includes` : 'The sums include';
  const people = roughPeople(Math.max(...sums.map((sum) => sum.people)));
  const together = isShared ? ' All cells share that correction, so they err together.' : '';
  const isAllowedFor = sums.some(({ allowsForHeaviest }) => allowsForHeaviest);
  const doubt = isAllowedFor ? '' : ' No interval allows for a few people far above all others.';
  return [
    noteOf(
      'clipping-corrected',
      `${subject} an estimated ${percentRange(sums)} % for about ${people} people who were clipped.${together}${doubt}`,
      { columns: sums.map(nameOf) },
    ),
  ];
};

const outliersNote = (sums: readonly string[], hasBounds: boolean): Note[] => {
  if (sums.length === 0) return [];
  const rowLimit = hasBounds ? 'a low maxRows' : 'rows: one-per-subject';
  const text = `Noise may hide outliers that hold part of ${sums.join(', ')}. The intervals are wider for that, and still hold less often than 95 % if some lie very far out. To rule them out, declare a narrow range and ${rowLimit}, or put CASE WHEN x IS NOT NULL THEN least(x, LIMIT) END around each person's value or count.`;
  return [noteOf('hidden-outliers', text, { columns: sums })];
};

const bothSignsNote = (sums: readonly string[]): Note[] => {
  if (sums.length === 0) return [];
  const text = `People add to ${sums.join(', ')} with both signs. The part of the heaviest can't be added back, and widens the intervals on both sides.`;
  return [noteOf('both-signs', text, { columns: sums })];
};

/** Says how much was added back for clipped people, and where that estimate is weak. */
export const estimateNotes = ({ scaling, columns, rows }: StatementResult): Note[] => {
  if (!scaling) return [];
  const hasBounds = columns.some(({ bounds }) => bounds);
  const isCorrectionShared = rows.length > 1 && hasBounds;
  return [
    ...outliersNote(scaling.withOutliers, hasBounds),
    ...addedBackNote(scaling.addedBack, isCorrectionShared),
    ...bothSignsNote(scaling.withBothSigns),
  ];
};
