/**
 * Describes tables from their files, for `try` and `table new`. A proposal becomes public, so it holds no value of
 * fewer than `minimumPeople` people.
 */
import { mention, msg, textsOf } from '@scs/protocol/core';
import { ScsError } from '@scs/client/core';
import { isWithoutPeople } from '@scs/protocol/catalogue';
import { withFormatErrors } from '@scs/ingest/staging';
import { Mentions } from '../names/mentions.ts';
import { columnNeed } from '../files/needed-columns.ts';
import { inFile } from '../files/scratch.ts';
import { columnCalled, headingsOf, layoutNotes, tableColumns, type TableColumn } from '../names/headings.ts';
import { inferIdentifier } from './identifier.ts';
import { inferTable, type InferenceOptions, type InferredTable, type RowSource, type TableFiles } from './table.ts';

export type { InferenceOptions, InferredTable, TableFiles };

/** Whether inference has kept no column besides the person. Such a table is left out. */
export const isBare = ({ definition }: InferredTable): boolean =>
  definition.columns.length === 0 && !definition.identifiers;

/** A table lists at most so many joins. It reaches the other tables through those. */
const MAX_JOINS = 32;

/**
 * Allows joins of a table of people with the tables of people that come `later` in the list. The
 * table's `joins` apply within one Vault, and an identifier's `joins` across Vaults.
 */
const withJoins = (table: InferredTable, later: readonly InferredTable[]): InferredTable => {
  const { definition } = table;
  if (isWithoutPeople(definition)) return table;
  const others = later.map((other) => other.definition).filter((other) => !isWithoutPeople(other));
  const matching = others.filter(({ identifiers }) => identifiers).map(({ name }) => name);
  const identifiers = definition.identifiers?.map((identifier) => ({
    ...identifier,
    ...(matching.length > 0 && { joins: matching }),
  }));
  return {
    ...table,
    definition: {
      ...definition,
      ...(others.length > 0 && { joins: others.slice(0, MAX_JOINS).map(({ name }) => name) }),
      ...(identifiers && { identifiers }),
    },
  };
};

/** Throws ScsError if `--subject` or `--identifier` names a column that no table has. */
const checkNamedColumns = (
  tables: readonly TableFiles[],
  columns: readonly TableColumn[],
  options: InferenceOptions,
): void => {
  for (const option of ['subject', 'identifier'] as const) {
    const wanted = options[option];
    if (wanted === undefined || columnCalled(columns, wanted)) continue;
    const notes = layoutNotes(tables.flatMap(({ files }) => files));
    throw new ScsError(
      'ColumnMissing',
      msg`${mention(option)} names ${wanted}, but the columns are ${headingsOf(columns)}.${notes}`,
    );
  }
};

/** Makes the error of a failed query name the table's files. */
const withFileErrors = (sql: RowSource, { files }: TableFiles): RowSource => {
  const paths = files.map(({ path }) => path).join(' or ');
  return { rows: (select) => withFormatErrors(files[0]!.table, () => sql.rows(select)).catch(inFile(paths)) };
};

/** Returns the tables in the given order. Throws ScsError. */
export const inferTables = async (
  sql: RowSource,
  tables: readonly TableFiles[],
  options: InferenceOptions = {},
): Promise<readonly InferredTable[]> => {
  const columns = tables.flatMap(({ files }) => tableColumns(files));
  checkNamedColumns(tables, columns, options);
  const inferred: InferredTable[] = [];
  const isAsked = columnNeed(columns, options.mentions ?? new Mentions());
  const queried = tables.map((table) => ({ ...table, sql: withFileErrors(sql, table) }));
  const { identifier: name, isProposal = false } = options;
  const identifier = name === undefined ? undefined : await inferIdentifier(queried, name, isProposal);
  for (const table of queried) inferred.push(await inferTable(table.sql, { ...table, identifier }, options, isAsked));
  if (inferred[0] && inferred.every(isBare)) {
    const paths = tables[0]!.files.map(({ path }) => path).join(' and ');
    throw new ScsError(
      'NoRecords',
      [`Beside the person, ${paths} has no column to ask about.`, ...textsOf(inferred[0].notes)].join(' '),
    );
  }
  return inferred.map((table, i) => {
    const later = inferred.slice(i + 1).filter((other) => !isBare(other));
    return withJoins(table, later);
  });
};
