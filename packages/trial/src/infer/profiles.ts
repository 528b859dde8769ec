/**
 * Finds the column that names a table's person (the subject), and profiles the needed columns. A
 * profile counts the rows and people of a column's values. It serves a trial (`try`), which is
 * local, or a proposal (`table new`), which becomes public.
 */
import { prefixedNote, type Note } from '@scs/protocol/core';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { placeholderNotes, placeholdersAmong, type CountedName, type Habits } from '@scs/ingest';
import { keptRows, partialKeyNotes, Sample, type Profiled, type SourceFile, type Sql } from '@scs/ingest/staging';
import { columnCalled, layoutNotes, type TableColumn } from '../names/headings.ts';
import { chosenSubject, LINKED_PERSON, peopleOf, settlesPerson, type People } from './subject.ts';

export interface Profiles extends People {
  /** The needed columns. The person's is among them only if it is the identifier too. */
  readonly columns: readonly Profiled<TableColumn>[];
  /** How each file spells its values. */
  readonly habits: readonly Habits[];
  /** The row counts of the people with the most rows, in falling order. */
  readonly heaviest: readonly number[];
  /** The number of rows that were profiled. */
  readonly rows: number;
  /** Whether all rows were profiled, rather than a sample. */
  readonly isWhole: boolean;
  /** Whether some sampled rows name no person. */
  readonly hasUnnamedRows: boolean;
}
interface Profiling {
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  readonly isProposal?: boolean;
  readonly minimumPeople: number;
  readonly isNeeded: (column: TableColumn) => boolean;
}

/**
 * The size of a trial's sample if the person's column is already known. The sample then only has to
 * show how the file spells its values.
 */
const FEW_ROWS = 10_000;

/** Notes the signs that one name stands for several people. */
const mergedPeopleNotes = async (
  sql: Pick<Sql, 'rows'>,
  files: readonly SourceFile[],
  { heading, inFiles }: TableColumn,
  heaviest: readonly CountedName[],
  total: number,
): Promise<Note[]> => {
  const paths = files.map(({ path }) => path).join(' and ');
  const notes = placeholderNotes(heading, placeholdersAmong(heaviest, total), total).map((note) =>
    prefixedNote(`${paths}: `, note),
  );
  for (const [i, { path, table, settings }] of files.entries()) {
    const ofKey = await partialKeyNotes(sql, keptRows(table, settings), inFiles[i]!);
    notes.push(...ofKey.map((note) => prefixedNote(`${path}: `, note)));
  }
  return notes;
};

const takeSample = (
  sql: Pick<Sql, 'rows'>,
  files: readonly SourceFile[],
  readable: readonly TableColumn[],
  { subject, isProposal }: Profiling,
): Promise<Sample> => {
  const chosen = chosenSubject(files, readable, subject);
  const isSettled = !isProposal && readable.some((column) => column === chosen || settlesPerson(column.heading));
  return Sample.of(sql, files, readable, isSettled ? { maxRows: FEW_ROWS, firstWith: chosen } : {});
};

const checkNoFileIsEmpty = (sample: Sample, files: readonly SourceFile[]): void => {
  const empty = files.find((_, i) => sample.rows[i] === 0);
  if (empty)
    throw new ScsError(
      'NoRecords',
      `${empty.path} has headings and no rows. Export it again, or leave it out.${layoutNotes([empty])}`,
    );
};

/** A sample can miss a rare long text, for which an import would then refuse the file. */
const withLongTexts = async (
  sample: Sample,
  subject: TableColumn,
  columns: Profiles['columns'],
): Promise<Profiles['columns']> => {
  if (sample.isWhole) return columns;
  const lengths = await sample.longestAbove(MAX_TEXT_CHARACTERS, subject, columns);
  return columns.map(({ profile, ...column }, i) => ({
    ...column,
    profile: { ...profile, longest: Math.max(profile.longest, lengths[i]!) },
  }));
};

/** Profiles the needed columns, and finds the people with the most rows. */
const profileColumns = async (
  sample: Sample,
  readable: readonly TableColumn[],
  { subject, hasOneRowEach }: People,
  { identifier, isProposal, minimumPeople, isNeeded }: Profiling,
): Promise<{ columns: Profiles['columns']; heaviest: CountedName[] }> => {
  const others = readable.filter((column) => column.name !== subject.name && isNeeded(column));
  // The person's column is profiled first, because `countAllRows` keeps only its repeated values.
  const subjectIsIdentifier = Boolean(identifier && columnCalled([subject], identifier));
  const identifiers = await sample.profiled(subjectIsIdentifier ? [subject] : []);

  const countsAllRows = !sample.isWhole && !isProposal;
  if (countsAllRows) await sample.countAllRows(subject, others, minimumPeople);
  const columns = await withLongTexts(sample, subject, [...identifiers, ...(await sample.profiled(others))]);
  if (hasOneRowEach && !countsAllRows) return { columns, heaviest: [] };
  return { columns, heaviest: await sample.mostRowsBy(subject, minimumPeople) };
};

/**
 * Finds how each file spells its values. The `unneeded` columns are examined too, since the order
 * of day and month may show only there.
 */
const habitsByFile = async (
  sample: Sample,
  files: readonly SourceFile[],
  columns: Profiles['columns'],
  unneeded: readonly TableColumn[],
): Promise<Habits[]> => {
  const habits: Habits[] = [];
  for (const file of files.keys()) habits.push(sample.habitsOf(file, columns, await sample.someCells(file, unneeded)));
  return habits;
};

/** Profiles a sample of a long file for a proposal, and all rows for a trial. Throws ScsError. */
export const profilesOf = async (
  sql: Pick<Sql, 'rows'>,
  files: readonly SourceFile[],
  readable: readonly TableColumn[],
  options: Profiling,
): Promise<Profiles> => {
  await using sample = await takeSample(sql, files, readable, options);
  checkNoFileIsEmpty(sample, files);
  const people = await peopleOf(sample, files, readable, options);
  const { columns, heaviest } = await profileColumns(sample, readable, people, options);
  const unneeded = readable.filter((column) => !options.isNeeded(column));
  const habits = await habitsByFile(sample, files, columns, unneeded);

  const { subject } = people;
  const hasOneRowEach = people.hasOneRowEach && heaviest.every(({ rows }) => rows === 1);
  // LINKED_PERSON is the column that was added to a table whose own rows name no person.
  const namesPerson = subject.heading !== LINKED_PERSON;
  const doubts =
    namesPerson && !hasOneRowEach ? await mergedPeopleNotes(sql, files, subject, heaviest, sample.total) : [];
  return {
    ...people,
    notes: [...people.notes, ...doubts],
    columns,
    habits,
    heaviest: heaviest.map(({ rows }) => rows),
    hasOneRowEach,
    hasUnnamedRows: namesPerson && sample.hasUnnamedRows,
    rows: sample.rows.reduce((a, b) => a + b),
    isWhole: sample.isWhole,
  };
};
