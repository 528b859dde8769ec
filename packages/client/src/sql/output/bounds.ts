/** Names the bounds of clipped numbers in the user's terms, and warns where they may mislead. */
import { ifSettable, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { withoutFactor } from '@scs/planner/formats';
import {
  leadsWithClipped,
  type ResultColumn,
  type ResultValue,
  type StatedBound,
  type StatementResult,
} from '@scs/statistics/answer';
import { formatRoughly } from '@scs/statistics/numbers';
import { peopleText } from './clipping-notes.ts';
import { distinctNames } from './values.ts';

const listed = (texts: readonly string[]): string => [...new Set(texts)].join(' and ');
const counted = (number: number, thing: string): string =>
  `${formatRoughly(number)} ${thing}${number === 1 ? '' : 's'}`;

const amountText = ({ sum, unit, divisor }: StatedBound, norm: number): string => {
  if (unit === 'rows') return counted(norm, 'row');
  // A person in n cells has the norm sqrt(n).
  if (unit === 'people') return counted(norm ** 2, 'cell');
  const label = withoutFactor(sum, divisor);
  const amount = formatRoughly(norm / divisor);
  return unit === undefined ? `${amount} in ${label}` : `${amount} ${unit} in ${label}`;
};

/** Such as "clipped at 4 rows a person, counting at most 30 rows a person". */
export const boundPhrase = ({ bounds = [] }: ResultColumn): string => {
  const clipping = bounds.filter(({ isLimit }) => !isLimit).map((one) => amountText(one, one.bound));
  const rowLimits = bounds.flatMap(({ unit, limit }) => {
    if (!limit) return [];
    return [unit === 'rows' ? limit.norm : limit.rows];
  });
  const phrases: string[] = [];
  if (clipping.length > 0) phrases.push(`clipped at ${listed(clipping)} a person`);
  if (rowLimits.length > 0) phrases.push(`counting at most ${counted(Math.max(...rowLimits), 'row')} a person`);
  return phrases.join(', ');
};

/** Such as "up to 200 dollars a person". A sum is named only where the column's own name leaves that open. */
const upToPhrase = ({ bounds = [], unit, isComputed }: ResultColumn): string => {
  const clipping = bounds.filter(({ isLimit }) => !isLimit);
  const amounts = clipping.map((one) => {
    const isOwn = !isComputed && clipping.length === 1 && one.unit === unit && unit !== 'rows' && unit !== 'people';
    return isOwn ? [formatRoughly(one.bound / one.divisor), unit ?? []].flat().join(' ') : amountText(one, one.bound);
  });
  return `up to ${listed(amounts)} a person`;
};

export interface ShownColumn extends ResultColumn {
  /** Set if it has the clipped values of the next column. */
  readonly isClipped?: true;
}

/**
 * For a reader: puts the clipped values before the estimates where they lead, under a name with their bound. Programs
 * find a column by its name or its place, so their formats keep the estimates there.
 */
export const withLeadingClipped = (result: StatementResult): StatementResult & { columns: readonly ShownColumn[] } => {
  const leads = result.columns.map((_, i) => leadsWithClipped(result, i));
  const columns = result.columns.flatMap((column, i): ShownColumn[] => {
    if (!leads[i]) return [column];
    const { bounds: _bounds, ...clipped } = column;
    return [{ ...clipped, name: `${column.name}, ${upToPhrase(column)}`, noiseOnly: false, isClipped: true }, column];
  });
  const rows = result.rows.map((row) =>
    row.flatMap((value, i): ResultValue[] => {
      if (!leads[i]) return [value];
      const { clipped, ...estimate } = value;
      if (!clipped) return [estimate.text === null ? estimate : { text: null, isWithheld: true }, estimate];
      return [{ ...clipped, ...(clipped.interval?.unbiased && { mayBeBiased: true }) }, estimate];
    }),
  );
  return { ...result, columns, rows };
};

/** Warns of the estimates that are of less use than their clipped values. */
export const leadingNotes = (result: StatementResult): Note[] => {
  const columns = distinctNames(result.columns).filter((_, i) => leadsWithClipped(result, i));
  if (columns.length === 0) return [];
  const text = `The interval of ${columns.join(', ')} is wide, because noise can hide a few people who add far more than the rest. The clipped value is more precise, but counts each person only up to the bound.`;
  return [noteOf('clipped-value-leads', text, { columns })];
};

export const CLIPPED_COLUMN =
  'A column "clipped" counts each person only up to the bound. Its interval rests on no model.';

/**
 * Returns a line for each bound, with the columns that have it. These lines are not notes, because
 * most sums have one, and programs would raise a note as a warning.
 */
export const boundLines = ({ columns, rows }: StatementResult): string[] => {
  const named = distinctNames(columns)
    .map((name, i) => ({ name, phrase: boundPhrase(columns[i]!) }))
    .filter(({ phrase }, i) => phrase !== '' && rows.some((row) => row[i]!.text !== null));
  return [...Map.groupBy(named, ({ phrase }) => phrase)].map(
    ([phrase, sharing]) => `${sharing.map(({ name }) => name).join(', ')}: ${phrase}.`,
  );
};

const farBelowLimitNote = (bound: StatedBound): Note => {
  const { norm } = bound.limit!;
  const label = withoutFactor(bound.sum, bound.divisor);
  return noteOf(
    'bound-far-below-limit',
    msg`The total may be higher: the table allows a person ${amountText(bound, norm)}, far above the bound, and noise can hide a few such people.${ifSettable(msg` ${mention('bound', { [label]: Math.ceil(norm / bound.divisor) })} counts them, with more noise.`)}`,
    { columns: [label] },
  );
};

/** Warns of bounds far below a table's declared limit, and of people above its `maxRows`. */
export const limitNotes = ({ columns, scaledDown, cells, suppressed }: StatementResult): Note[] => {
  if (suppressed.length >= cells) return [];
  const bounds = columns.flatMap((column) => column.bounds ?? []);
  const farBelowLimit = bounds.filter(({ isFarBelowLimit }) => isFarBelowLimit);
  const onePerSum = [...Map.groupBy(farBelowLimit, ({ sum }) => sum).values()].map(([first]) => first!);
  const notes = onePerSum.map(farBelowLimitNote);
  const exceededSums = bounds
    .filter(({ isExceeded }) => isExceeded)
    .map(({ sum, divisor }) => withoutFactor(sum, divisor));
  if (scaledDown && exceededSums.length > 0) {
    const text = `${peopleText(scaledDown)} have more rows than the table declares, and count only in part. To count them in full, raise its maxRows.`;
    notes.push(noteOf('max-rows-exceeded', text, { columns: exceededSums }));
  }
  return notes;
};
