/** Settles which column names the person, and has the sample count people by it. */
import { noteOf, type Note } from '@scs/protocol/core';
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

/** A heading such as patient_id needs no further evidence. */
export const settlesPerson = (heading: string): boolean => isPersonHeading(heading) && isSubjectHeading(heading);

/** Warns that another column may name the real person, who has several values of `subject`. */
export const rivalNote = ({ name, heading }: TableColumn, subject: TableColumn): Note =>
  noteOf(
    'other-people',
    `Column ${heading} seems to name people who have several values of ${subject.heading}; they are protected only with --subject ${name}.`,
    { columns: [heading] },
  );

/**
 * Finds the person's column: by a file's settings, else by `--subject` (`option`), else by a guess.
 * Throws ScsError.
 */
export const peopleOf = async (
  sample: Sample,
  files: readonly SourceFile[],
  readable: readonly TableColumn[],
  option: string | undefined,
  isProposal = false,
): Promise<People> => {
  const paths = files.map(({ path }) => path).join(' and ');
  const named = files.map(({ settings }) => settings.subject).find(Boolean) ?? option;
  const chosen = named === undefined ? undefined : columnCalled(readable, named);
  const candidates = readable.filter(
    (column) => column === chosen || isSubjectHeading(column.heading) || mayNamePeople(column.heading),
  );
  // Any other column may show that a mere `id` only numbers the rows.
  const isSettled = chosen !== undefined || candidates.some(({ heading }) => settlesPerson(heading));
  const columns = await sample.sketched(isSettled ? candidates : readable);
  const guess = chosen ? { column: columns[candidates.indexOf(chosen)]! } : guessSubject(columns, paths);
  if ('question' in guess) throw new ScsError('NoSubjectColumn', guess.question + layoutNotes(files));
  const { column: subject } = guess;
  const doubt = isProposal && !chosen && doubtAbout(subject.heading, paths);
  if (doubt) throw new ScsError('NoSubjectColumn', doubt);
  const lacking = files.find((_, i) => !subject.inFiles[i]);
  if (lacking)
    throw new ScsError(
      'ColumnsDiffer',
      `${lacking.path} has no column ${subject.heading}. Name the person of each file, as in --mapping '${lacking.path}=subject: COLUMN'. ` +
        'If the files are different tables, put each into a folder of its own.',
    );
  const counted = await sample.countPeopleBy(subject);
  if (counted.people === 0)
    throw new ScsError(
      'NoSubjectColumn',
      `Column ${subject.heading} of ${paths} is empty. Name another with --subject.`,
    );
  const rivals = repeatedReferences(subject, columns).filter(({ heading }) => mayNamePeople(heading));
  const notes = [
    ...(chosen
      ? []
      : [
          noteOf(
            'person-guessed',
            `Column ${subject.heading} is taken to name the person; --subject chooses another.`,
            { columns: [subject.heading] },
          ),
        ]),
    ...rivals.map((rival) => rivalNote(rival, subject)),
  ];
  return { subject, hasOneRowEach: counted.hasOneRowEach, notes };
};
