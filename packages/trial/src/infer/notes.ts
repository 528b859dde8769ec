/** Tells the user what inference has guessed, renamed or left out in one table. */
import { mayBeMoney } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import { deletionNote, isCurrencyName, isDeletionName, settingText, sqlNameOf } from '@scs/ingest';
import type { SourceFile } from '@scs/ingest/staging';
import { headingsOf, type TableColumn } from '../names/headings.ts';
import type { DescribedColumn } from './inferred-column.ts';

/** PostgreSQL reserves these words, and people like them as headings. */
const RESERVED = /^(group|order|user|end|from|to|table|column|default|desc|case|when|limit|offset|check|left|right)$/;

const handlesDeletions = ({ settings: { deleted, where } }: SourceFile): boolean =>
  deleted !== undefined || where?.some(({ column }) => isDeletionName(column)) === true;

/** Each of these notes continues the sentence "Column x ...". */
const headingNotes = ({ name, heading, inFiles }: TableColumn, files: readonly SourceFile[]): Note[] => {
  const notes: Note[] = [];
  if (sqlNameOf(heading) !== name) notes.push(noteOf('column-renamed', `is called ${name}`));
  const lacking = files.filter((_, file) => !inFiles[file]).map(({ path }) => path);
  if (lacking.length > 0) {
    const text = `is not in ${lacking.join(' or ')}, and is NULL there; if it has another heading, give the mapping ${settingText(name, 'HEADING', {})}`;
    notes.push(noteOf('column-not-in-file', text));
  }
  if (isDeletionName(heading) && !files.every(handlesDeletions))
    notes.push(noteOf('deletions-unmapped', deletionNote(heading)));
  return notes;
};

/** Returns all notes on a column, as whole sentences. */
export const columnNotes = (column: DescribedColumn, files: readonly SourceFile[]): Note[] => {
  const { name, heading } = column;
  const about = { columns: [...new Set([heading, name])] };
  const asSentence = ({ code, text }: Note): Note => noteOf(code, `Column ${heading} ${text}.`, about);
  if (!column.rule) return column.notes.map(asSentence);

  const notes = [...column.notes, ...headingNotes(column, files)].map(asSentence);
  if (RESERVED.test(name)) {
    const text = `SQL reserves the word ${name}, so write the column as "${name}".`;
    notes.push(noteOf('reserved-word', text, { columns: [name] }));
  }
  return notes;
};

const mayHoldMoney = ({ name, rule }: DescribedColumn): boolean =>
  (rule?.kind === 'number' || rule?.kind === 'listedNumbers') && mayBeMoney(name, 'places' in rule);

/**
 * Warns the author of a proposed table file of periods and of mixed currencies. A trial says these
 * things beside an answer, and only if they concern it.
 */
export const proposalNotes = (columns: readonly DescribedColumn[]): Note[] => {
  const amounts = columns.filter(mayHoldMoney);
  return columns.flatMap(({ name, heading, values, hints }) => {
    const about = { columns: [heading] };
    if (hints?.period)
      return noteOf(
        'read-as-periods',
        `Column ${heading} has ${hints.period}s. If other days may follow, remove its period, or each counts as the first of its ${hints.period}.`,
        about,
      );
    const hasCurrencies = isCurrencyName(heading) && new Set(values.map(({ value }) => value.toUpperCase())).size > 1;
    if (!hasCurrencies || !amounts[0] || amounts.some((amount) => amount.name === name)) return [];
    return noteOf(
      'several-currencies',
      `Column ${heading} names several currencies, so a sum of ${amounts[0].name} must group or filter by ${name}. Or convert the amounts by mapping.computed.`,
      about,
    );
  });
};

export const unreadableNote = ({ heading }: TableColumn, problem: string): Note =>
  noteOf('column-left-out', `Column ${heading} is left out: it ${problem}.`, { columns: [heading] });

export const rareInnerNotes = (columns: readonly TableColumn[], minimumPeople: number): Note[] => {
  if (columns.length === 0) return [];
  const text = `Inner keys that fewer than ${minimumPeople} people have are left out, since their names may be ids: ${headingsOf(columns)}. To keep one, name it in the mapping's attributes.`;
  return [noteOf('column-left-out', text)];
};

export const unnamedRowsNote = (subject: TableColumn): Note =>
  noteOf(
    'rows-left-out',
    `Some rows have no person in column ${subject.heading}. The mapping leaves them out by unmatched: skip.`,
  );

export const sampleNote = (): Note =>
  noteOf('inferred-from-sample', 'The types, lists and ranges of a long file follow a sample of its rows.');

export const neverNullNote = (columns: readonly TableColumn[]): Note =>
  noteOf(
    'never-null',
    `No row lacks ${columns.map(({ name }) => name).join(', ')}. If that holds at every site, give each nullable: false, so that answers need no cell for NULL.`,
  );
