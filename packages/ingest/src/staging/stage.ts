/**
 * Stages a file's rows and checks every cell before anything in the Vault changes. Parquet is
 * reread as needed, which is cheaper than holding its rows in memory. Text is parsed once and kept.
 */
import { quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { absentNotes, columnNotes, deletionNote } from '../notes.ts';
import { currencyColumns } from '../remarks.ts';
import { describeExpected, formatColumnNames, matchColumns, unreadColumns } from '../fields.ts';
import { ImportError } from '../import-error.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { isDeletionName } from '../column-names.ts';
import type { Finding } from '../findings.ts';
import type { RejectedRows } from '../check.ts';
import type { Sql } from './database/sql.ts';
import { changeLogNotes } from './cells/change-log.ts';
import { check } from './cells/checked.ts';
import { inputOf, isKeptSql, tidyCell, withMarksOfFile } from './cells/inputs.ts';
import type { ExpectedField } from './columns.ts';
import type { Computing } from './computed/columns.ts';
import { findingsOf } from './findings.ts';
import { assertNoSharedIdentifier, digestReaders } from './identifiers.ts';
import { countLocal, type LocalCount } from './local-counts.ts';
import { partialKeyNotes, stagedPlaceholderNotes } from './rows/merged-people.ts';
import { withFormatErrors, type FileTable, type TableColumn } from './table.ts';

export interface StagingRules extends Computing {
  readonly expected: readonly ExpectedField[];
  /** The producer of all rows, if no column names one. */
  readonly producer?: string | undefined;
  /** Whether unread columns are ignored, counted (S3) or named in a note. */
  readonly others: 'ignore' | 'report' | 'note';
  readonly unmatched: 'refuse' | 'skip';
  /** The lists and ranges were made from this very file, and inference has noted its doubts. */
  readonly skipsFindings?: boolean | undefined;
  readonly csv?: Mapping['csv'];
  readonly sheet?: Mapping['sheet'];
}
export type UnmatchedCount = Omit<RejectedRows, 'expected'>;
export interface StagedFile {
  readonly rows: bigint;
  /** The approximate number of subjects. */
  readonly subjects: number;
  /**
   * The fields that the file has. They are the columns of `staged`, along with `number` (from 1).
   */
  readonly fields: readonly ExpectedField[];
  /** Whether a subject or key was normalized. If so, `originalColumn` names them as written. */
  readonly tidied: boolean;
  /** The fields whose columns are computed, each with the mapping's expression. */
  readonly computed: readonly { readonly field: string; readonly sql: string }[];
  readonly losses: readonly RejectedRows[];
  /** The rows that are left out, because their subject is a phone number that can't exist. */
  readonly impossible?: UnmatchedCount;
  /** The identifiers that release 4 read otherwise in some cell. See `formerColumn`. */
  readonly reread: readonly string[];
  readonly unread: readonly string[];
  readonly notes: readonly ImportNote[];
  readonly findings: readonly Finding[];
  /** The producer of all rows, if no column names one. */
  readonly producer: string | undefined;
  readonly local: readonly LocalCount[];
}

/**
 * A file is imported only once, so a column that looks like an attribute is rejected rather than
 * skipped. It may be a typo, or belong to a later catalogue.
 */
const unreadNotes = (columns: readonly TableColumn[], { expected }: StagingRules): readonly ImportNote[] => {
  const unread = columns.map(({ name }) => name);
  const unknown = expected.some(({ optional }) => optional)
    ? columns.find(({ name, isInner }) => !isInner && /^[a-z_]+\.[a-z_]+$/.test(name))?.name
    : undefined;
  if (unknown !== undefined)
    throw new ImportError(
      'ColumnUnknown',
      `column ${unknown} is not known; expected ${formatColumnNames(expected.map(({ from }) => from))}`,
    );
  return unread.length === 0
    ? []
    : [importNote('columns-unread')`columns that are not read: ${formatColumnNames(unread)}`];
};

const FILLS_NOTHING = "is not read; give it the name of one of the table's columns";

const changeRulesOf = (expected: readonly ExpectedField[]) => ({
  hasKey: expected.some(({ name }) => name === 'key'),
  handled: expected.filter(({ deleted, filter }) => deleted ?? filter).map(({ from }) => from),
});

const deletionNotes = (unread: readonly TableColumn[], expected: readonly ExpectedField[]): readonly ImportNote[] =>
  expected.some(({ of }) => of) && !expected.some(({ name }) => name === 'deleted')
    ? unread
        .filter(({ name }) => isDeletionName(name))
        .map(({ name }) => importNote('deletions-unmapped', { column: name })`column ${name} ${deletionNote(name)}`)
    : [];

/** The file's column for each expected field, in the order of those fields. */
type MatchedColumns = readonly (TableColumn | undefined)[];
type CheckedRows = Awaited<ReturnType<typeof check>>;
interface ColumnUse {
  readonly matched: MatchedColumns;
  readonly unread: readonly TableColumn[];
  readonly hasAttributes: boolean;
}

/** Returns the notes on how the file's columns fit the expected fields. Throws ImportError. */
const mappingNotes = async (
  sql: Sql,
  table: FileTable,
  rules: StagingRules,
  { matched, unread, hasAttributes }: ColumnUse,
): Promise<ImportNote[]> => {
  const { expected, others } = rules;
  return [
    ...table.notes,
    ...absentNotes(expected, matched),
    ...columnNotes(expected, matched),
    ...unread.flatMap(({ name, expression }) =>
      expression && hasAttributes
        ? importNote('computed-unread', { column: name })`computed column ${name} ${FILLS_NOTHING}`
        : [],
    ),
    ...deletionNotes(unread, expected),
    ...(hasAttributes ? await changeLogNotes(sql, table, changeRulesOf(expected)) : []),
    ...(others === 'note' ? unreadNotes(unread, rules) : []),
  ];
};

/** Returns the columns to report (S3). They include the local attributes that this Vault keeps. */
const nonCanonicalColumns = (table: FileTable, expected: readonly ExpectedField[], matched: MatchedColumns) => {
  const canonical = matched.filter((_, i) => expected[i]!.optional !== 'local');
  return table.columns.filter((column) => !column.isInner && !column.problem && !canonical.includes(column));
};

const stagedViewSql = ({ hidden, isWhole }: CheckedRows, producer: string | undefined): string => {
  const producerColumn = producer === undefined ? '' : `, ${quoteLiteral(producer)} AS producer`;
  return `CREATE OR REPLACE TEMP VIEW staged AS SELECT * EXCLUDE (${hidden.join(', ')}) ${producerColumn}
    FROM checked ${isWhole ? '' : 'WHERE wrong IS NULL'}`;
};

const lossesOf = ({ rejected, faults }: CheckedRows): RejectedRows[] =>
  rejected.map((row) => {
    const { field, reason, says } = faults[Number(row['wrong'])]!;
    return {
      column: field.from,
      reason,
      rows: String(row['rows']),
      firstRow: String(row['first']),
      expected: says ?? describeExpected(field),
    };
  });

/**
 * Creates the temporary view `staged` of the rows that map, and counts the others. Throws
 * ImportError if the columns do not match.
 */
export const stage = (sql: Sql, table: FileTable, rules: StagingRules): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const { expected, others } = rules;
    const matched = matchColumns(expected, table.columns, table.shape);
    const present = expected.flatMap((field, i) => (matched[i] ? inputOf(field, matched[i]) : []));
    const inputsAndFilters = await withMarksOfFile(sql, table, present);
    const producer = inputsAndFilters.some(({ field }) => field.name === 'producer') ? undefined : rules.producer;
    const inputs = inputsAndFilters.filter(({ field }) => !field.filter);
    const fields = inputs.map(({ field }) => field);
    const unread = unreadColumns(table.columns, matched).filter(({ isInput }) => !isInput);
    const attributes = fields.flatMap(({ of }) => of ?? []);
    const hasAttributes = attributes.length > 0;

    const isKept = isKeptSql(inputsAndFilters.filter(({ field }) => field.filter));
    const identifiers = inputs.flatMap((input) =>
      input.field.identifier ? [{ ...input, cell: tidyCell(input) }] : [],
    );
    const digests = await digestReaders(sql, table.source, identifiers);
    const failures = expected.flatMap((field, i) => (matched[i]?.failed ? { field, failed: matched[i].failed } : []));
    const currencies = currencyColumns(fields, rules.skipsFindings ? unread : table.columns);
    const notes = await mappingNotes(sql, table, rules, { matched, unread, hasAttributes });

    const checked = await check(sql, table, { expected, inputs, isKept, currencies, digests, failures });
    await sql.run(stagedViewSql(checked, producer));
    await assertNoSharedIdentifier(sql, fields);
    const subjectColumn = matched[expected.findIndex(({ name }) => name === 'subject')];
    if (subjectColumn && hasAttributes && !rules.skipsFindings)
      notes.push(
        ...(await partialKeyNotes(sql, table, subjectColumn)),
        ...(await stagedPlaceholderNotes(sql, subjectColumn.name)),
      );
    return {
      rows: (checked.valid?.['rows'] as bigint | undefined) ?? 0n,
      subjects: Math.max(1, Number(checked.valid?.['subjects'] ?? 1)),
      fields,
      tidied: checked.tidied,
      computed: expected.flatMap(({ name }, i) =>
        matched[i]?.expression ? { field: name, sql: matched[i].expression } : [],
      ),
      losses: lossesOf(checked),
      reread: [...digests].flatMap(([name, { former }]) => (former ? [name] : [])),
      unread: unread.map(({ name }) => name),
      notes: [...notes, ...checked.notes],
      findings: rules.skipsFindings ? [] : await findingsOf(sql, attributes, checked.tooPrecise),
      producer,
      local:
        others === 'report' ? await countLocal(sql, table.source, nonCanonicalColumns(table, expected, matched)) : [],
    };
  });
