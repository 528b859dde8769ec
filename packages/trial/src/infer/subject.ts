/** Settles which column names the person, and has the sample count people by it. */
import { ifSettable, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import {
  doubtAbout,
  guessSubject,
  isSubjectHeading,
  repeatedReferences,
  isPersonHeading,
  mayNamePeople,
} from '@scs/ingest';
import type { Sample, SourceFile } from '@scs/ingest/staging';
import { columnCalled, layoutNotes, type TableColumn } from '../names/headings.ts';

/** The heading of the column that is added to a table whose rows don't name their person. */
export const LINKED_PERSON = 'the linked person';

export interface People {
  readonly subject: TableColumn;
  readonly hasOneRowEach: boolean;
  readonly notes: readonly Note[];
}
interface PersonOptions {
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  readonly isProposal?: boolean;
}
/** A column with a summary of its sampled values. */
type SketchedColumn = TableColumn & Parameters<typeof guessSubject>[0][number];

/** A heading such as patient_id needs no further evidence. */
export const settlesPerson = (heading: string): boolean => isPersonHeading(heading) && isSubjectHeading(heading);

/** Warns that another column may name the real person, who has several values of `subject`. */
export const rivalNote = ({ name, heading }: TableColumn, subject: TableColumn): Note =>
  noteOf(
    'other-people',
    msg`Column ${heading} seems to name people who have several values of ${subject.heading}; they are protected only with ${mention('subject', name)}.`,
    { columns: [heading] },
  );

const guessNote = ({ heading }: TableColumn): Note =>
  noteOf('person-guessed', msg`Column ${heading} is taken to name the person; ${mention('subject')} chooses another.`, {
    columns: [heading],
  });

const pathsOf = (files: readonly SourceFile[]): string => files.map(({ path }) => path).join(' and ');

/** The column that the user names as the person: in a file's settings, or else by `--subject`. */
export const chosenSubject = <C extends TableColumn>(
  files: readonly SourceFile[],
  columns: readonly C[],
  option: string | undefined,
): C | undefined => {
  const named = files.map(({ settings }) => settings.subject).find(Boolean) ?? option;
  return named === undefined ? undefined : columnCalled(columns, named);
};

/** The columns whose values are needed to find the person, or to doubt the user's choice. */
const columnsToExamine = (
  readable: readonly TableColumn[],
  chosen: TableColumn | undefined,
): readonly TableColumn[] => {
  const candidates = readable.filter(
    (column) => column === chosen || isSubjectHeading(column.heading) || mayNamePeople(column.heading),
  );
  // Any other column may show that a mere `id` only numbers the rows.
  const isSettled = chosen !== undefined || candidates.some(({ heading }) => settlesPerson(heading));
  return isSettled ? candidates : readable;
};

/** Throws ScsError if no column fits, or if the guess is too unsure for a public proposal. */
const guessedSubject = (
  columns: readonly SketchedColumn[],
  files: readonly SourceFile[],
  { identifier, isProposal }: PersonOptions,
): SketchedColumn => {
  const guess = guessSubject(columns, pathsOf(files));
  const matched = identifier === undefined || isProposal ? undefined : columnCalled(columns, identifier);
  if (matched && 'question' in guess && !guess.isDoubt) return matched;
  if ('question' in guess) throw new ScsError('NoSubjectColumn', msg`${guess.question}${layoutNotes(files)}`);
  const doubt = isProposal ? doubtAbout(guess.column.heading, pathsOf(files)) : undefined;
  if (doubt) throw new ScsError('NoSubjectColumn', doubt);
  return guess.column;
};

const checkInEveryFile = (subject: TableColumn, files: readonly SourceFile[]): void => {
  const lacking = files.find((_, i) => !subject.inFiles[i]);
  if (lacking)
    throw new ScsError(
      'ColumnsDiffer',
      msg`${lacking.path} has no column ${subject.heading}.${ifSettable(msg` Name the person of each file, as in ${mention('mapping', `${lacking.path}=subject: COLUMN`)}.`)} If the files are different tables, put each into a folder of its own.`,
    );
};

/**
 * Finds the person's column: by a file's settings, else by `--subject`, else by a guess. In a trial's table without
 * one, the identifier names the person. Throws ScsError.
 */
export const peopleOf = async (
  sample: Sample,
  files: readonly SourceFile[],
  readable: readonly TableColumn[],
  options: PersonOptions,
): Promise<People> => {
  const chosen = chosenSubject(files, readable, options.subject);
  const examined = columnsToExamine(readable, chosen);
  const columns: SketchedColumn[] = await sample.sketched(examined);
  const subject = chosen ? columns[examined.indexOf(chosen)]! : guessedSubject(columns, files, options);
  checkInEveryFile(subject, files);

  const counted = await sample.countPeopleBy(subject);
  if (counted.people === 0)
    throw new ScsError(
      'NoSubjectColumn',
      msg`Column ${subject.heading} of ${pathsOf(files)} is empty. Name another with ${mention('subject')}.`,
    );
  const rivals = repeatedReferences(subject, columns).filter(({ heading }) => mayNamePeople(heading));
  const notes = rivals.map((rival) => rivalNote(rival, subject));
  if (!chosen) notes.unshift(guessNote(subject));
  return { subject, hasOneRowEach: counted.hasOneRowEach, notes };
};
