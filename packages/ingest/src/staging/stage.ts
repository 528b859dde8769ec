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

/**
 * Creates the temporary view `staged` of the rows that map, and counts the others. Throws
 * ImportError if the columns do not match.
 */
export const stage = (sql: Sql, table: FileTable, rules: StagingRules): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const { expected, others } = rules;
    const found = matchColumns(expected, table.columns, table.shape);
    const present = expected.flatMap((field, i) => (found[i] ? inputOf(field, found[i]) : []));
    const all = await withMarksOfFile(sql, table, present);
    const producer = all.some(({ field }) => field.name === 'producer') ? undefined : rules.producer;
    const inputs = all.filter(({ field }) => !field.filter);
    const fields = inputs.map(({ field }) => field);
    const unread = unreadColumns(table.columns, found).filter(({ isInput }) => !isInput);
    const attributes = fields.flatMap(({ of }) => of ?? []);
    const isKept = isKeptSql(all.filter(({ field }) => field.filter));
    const identifiers = inputs.flatMap((input) =>
      input.field.identifier ? [{ ...input, cell: tidyCell(input) }] : [],
    );
    const digests = await digestReaders(sql, table.source, identifiers);
    const failures = expected.flatMap((field, i) => (found[i]?.failed ? { field, failed: found[i].failed } : []));
    const currencies = currencyColumns(fields, rules.skipsFindings ? unread : table.columns);
    const pass = { expected, inputs, isKept, currencies, digests, failures };
    const notes = [
      ...table.notes,
      ...absentNotes(expected, found),
      ...columnNotes(expected, found),
      ...unread.flatMap(({ name, expression }) =>
        expression && attributes.length > 0
          ? importNote('computed-unread', { column: name })`computed column ${name} ${FILLS_NOTHING}`
          : [],
      ),
      ...deletionNotes(unread, expected),
      ...(attributes.length > 0 ? await changeLogNotes(sql, table, changeRulesOf(expected)) : []),
      ...(others === 'note' ? unreadNotes(unread, rules) : []),
    ];
    // A local attribute that this Vault keeps is still not canonical, so it is reported too (S3).
    const notCanonical = table.columns.filter(
      (column) =>
        !column.isInner &&
        !column.problem &&
        !expected.some(({ optional }, i) => optional !== 'local' && found[i] === column),
    );

    const checked = await check(sql, table, pass);
    const { tidied, faults, right, bad } = checked;
    await sql.run(
      `CREATE OR REPLACE TEMP VIEW staged AS SELECT * EXCLUDE (${checked.hidden.join(', ')}) ${producer === undefined ? '' : `, ${quoteLiteral(producer)} AS producer`}
         FROM checked ${checked.isWhole ? '' : 'WHERE wrong IS NULL'}`,
    );
    await assertNoSharedIdentifier(sql, fields);
    const person = found[expected.findIndex(({ name }) => name === 'subject')];
    if (person && attributes.length > 0 && !rules.skipsFindings)
      notes.push(...(await partialKeyNotes(sql, table, person)), ...(await stagedPlaceholderNotes(sql, person.name)));
    return {
      rows: (right?.['rows'] as bigint | undefined) ?? 0n,
      subjects: Math.max(1, Number(right?.['subjects'] ?? 1)),
      fields,
      tidied,
      computed: expected.flatMap(({ name }, i) =>
        found[i]?.expression ? { field: name, sql: found[i].expression } : [],
      ),
      losses: bad.map((row): RejectedRows => {
        const { field, reason, says } = faults[Number(row['wrong'])]!;
        return {
          column: field.from,
          reason,
          rows: String(row['rows']),
          firstRow: String(row['first']),
          expected: says ?? describeExpected(field),
        };
      }),
      reread: [...digests].flatMap(([name, { former }]) => (former ? [name] : [])),
      unread: unread.map(({ name }) => name),
      notes: [...notes, ...checked.notes],
      findings: rules.skipsFindings ? [] : await findingsOf(sql, attributes, checked.tooPrecise),
      producer,
      local: others === 'report' ? await countLocal(sql, table.source, notCanonical) : [],
    };
  });
