/**
 * Writes the notes about ranks, top lists, filters and faint rows that can't be trusted
 * (docs/design/intervals.md, "Breakdowns"). A top list is the result of ORDER BY with LIMIT. A rival is another group
 * that may rank above a shown row.
 */
import { MORE_BUDGET, noteOf, withAdvice, type Advice, type Note } from '@scs/protocol/core';
import type { StatementResult } from '@scs/statistics/answer';
import { isFaintRow, plainText } from './values.ts';

const MAX_NAMED_ROWS = 6;

const COARSER = 'Group more coarsely.';

const causeOf = (ranking: StatementResult['ranking']): { why: string; remedy: Advice['remedy'] } => {
  if (ranking?.hasClippedRival)
    return {
      why: 'A group whose people were clipped may come first. The whole table marks it.',
      remedy: 'Leave out LIMIT, to see the groups that may be biased.',
    };
  if (ranking?.hasHiddenRival)
    return {
      why: 'A suppressed cell may come first. Leave rare values out with WHERE, or group more coarsely.',
      remedy: COARSER,
    };
  return { why: 'Other rows are too close to tell apart. More budget would help.', remedy: MORE_BUDGET };
};

const HIDDEN_RIVAL = 'The top list is uncertain: a suppressed cell may belong in it.';

/** Such as " (eye; NULL)". Empty if the rows are many, or have no names. */
const rowList = ({ columns, rows }: StatementResult, listed: readonly number[]): string => {
  const names = listed.map((row) =>
    columns
      .flatMap((column, i) =>
        column.noised || rows[row]![i]!.isWithheld ? [] : [plainText(column, rows[row]![i]!.text ?? 'NULL')],
      )
      .join(' / '),
  );
  return names.length <= MAX_NAMED_ROWS && names.every(Boolean) ? ` (${names.join('; ')})` : '';
};

/** Such as "2 of its 5 rows may not belong in it (eye; NULL)". */
const doubtText = (result: StatementResult, uncertain: readonly number[]): string => {
  const { rows } = result;
  const subject = rows.length === 1 ? 'its row' : `${uncertain.length} of its ${rows.length} rows`;
  return `${subject} may not belong in it${rowList(result, uncertain)}`;
};

export const faintNotes = (result: StatementResult): Note[] => {
  const { rows } = result;
  const faint = [...rows.keys()].filter((row) => isFaintRow(rows[row]!));
  if (faint.length === 0) return [];
  const subject = rows.length === 1 ? 'The answer' : `${faint.length} of ${rows.length} rows`;
  const text = `${subject} ${faint.length === 1 ? 'is' : 'are'} faint${rowList(result, faint)}: noise hides whether anybody is in ${faint.length === 1 ? 'it' : 'them'}.`;
  return [noteOf('faint-cells', text)];
};

const UNFILTERED = 'Leave out the filter, to see all intervals.';

const filterNote = (result: StatementResult): Note[] => {
  const { uncertainRows = [], missedByFilter = 0 } = result.ranking ?? {};
  const doubts = uncertainRows.length > 0 ? [doubtText(result, uncertainRows)] : [];
  if (missedByFilter > 0) doubts.push(`${missedByFilter} ${missedByFilter === 1 ? 'row' : 'rows'} may be missing`);
  if (doubts.length === 0) return [];
  const fault = `The filtered list is uncertain: ${doubts.join(', and ')}.`;
  return [withAdvice(noteOf('filter-uncertain', `${fault} ${UNFILTERED}`), fault, UNFILTERED)];
};

const topListNote = (result: StatementResult): Note[] => {
  const { ranking } = result;
  const uncertain = ranking?.uncertainRows ?? [];
  if (uncertain.length === 0)
    return ranking?.hasHiddenRival
      ? [withAdvice(noteOf('top-list-uncertain', HIDDEN_RIVAL), HIDDEN_RIVAL, COARSER)]
      : [];
  const { why, remedy } = causeOf(ranking);
  const fault = `The top list is uncertain: ${doubtText(result, uncertain)}.`;
  return [withAdvice(noteOf('top-list-uncertain', `${fault} ${why}`), fault, remedy)];
};

const REASONS = { rival: 'a rival is suppressed', noise: 'the cell is mostly noise' };

const openRanksNote = ({ ranking }: StatementResult): Note[] => {
  const reasons = new Set(ranking?.openRanks.map(({ reason }) => REASONS[reason]));
  const code = ranking?.openRanks.some(({ reason }) => reason === 'rival') ? 'rival-suppressed' : 'rank-unbounded';
  return reasons.size > 0 ? [noteOf(code, `A rank is unbounded where ${[...reasons].toSorted().join(' or ')}.`)] : [];
};

export const rankingNotes = (result: StatementResult): Note[] => [
  ...(result.ranking?.missedByFilter === undefined ? topListNote(result) : filterNote(result)),
  ...openRanksNote(result),
];
