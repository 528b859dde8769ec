/**
 * Stages a file's rows and checks every cell before anything in the Vault changes. Parquet is
 * reread as needed, which is cheaper than holding its rows in memory. Text is parsed once and kept.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { absentFields, absentNotes, columnNotes } from '../notes.ts';
import { currencyColumns } from '../remarks.ts';
import { describeExpected, formatColumnNames, matchColumns, unreadColumns } from '../fields.ts';
import { ImportError } from '../import-error.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import type { Finding } from '../findings.ts';
import type { RejectedRows } from '../check.ts';
import type { Sql } from './database/sql.ts';
import { changeLogNotes, type ChangeRules } from './cells/change-log.ts';
import { check, type CheckedRows } from './cells/checked.ts';
import { inputOf, isKeptSql, tidyCell, withMarksOfFile, type FieldInput } from './cells/inputs.ts';
import type { ExpectedField } from './columns.ts';
import type { Computing } from './computed/columns.ts';
import { deletedRowNotes } from './cells/deleted-rows.ts';
import { fitValues, type FittedValues } from './findings.ts';
import { assertNoSharedIdentifier, digestReaders, type IdentifierInput } from './identifiers.ts';
import { countLocal, type LocalCount } from './local-counts.ts';
import { assertNoLongTexts } from './rows/long-texts.ts';
import type { OutsideRules } from './rows/listed-values.ts';
import { missingCodesIn, withoutFirstDayCounts } from './rows/missing-codes.ts';
import { partialKeyNotes } from './rows/merged-people.ts';
import { withFormatErrors, type FileTable, type TableColumn } from './table.ts';

export interface StagingRules extends Computing, OutsideRules, Pick<Mapping, 'accept'> {
  readonly expected: readonly ExpectedField[];
  /** The producer of all rows, if no column names one. */
  readonly producer?: string | undefined;
  /** Whether unread columns are ignored, counted (S3) or named in a note. */
  readonly others: 'ignore' | 'report' | 'note';
  readonly unmatched: 'refuse' | 'skip';
  readonly attributes?: Mapping['attributes'];
  /** Set if the table's lists and ranges were inferred from this very file, so that its values fit them. */
  readonly skipsFindings?: boolean | undefined;
  readonly csv?: Mapping['csv'];
  readonly sheet?: Mapping['sheet'];
}
export type UnmatchedCount = Omit<RejectedRows, 'expected'>;
export interface StagedFile {
  /** For consents: selects (number, usage) of the decisions that only their file or folder dates. */
  readonly datedByFile?: string | undefined;
  /** For consents: the mapping declares that any other time is that of the person's own act. */
  readonly hasTimesOfActs?: boolean;
  /**
   * For consents with a column of ends: selects (number, usage, ends, is_only_end, ended_since). `ends` is a time to
   * come in milliseconds, or NULL. A row that states nothing but its end is staged as a revocation, and has
   * `is_only_end`. So is a grant whose end has passed, and it has the grant's time in `ended_since`.
   */
  readonly ends?: string | undefined;
  readonly rows: bigint;
  /** The approximate number of subjects. */
  readonly subjects: number;
  /**
   * The fields that the file has. They are the columns of `staged`, along with `number` (from 1).
   */
  readonly fields: readonly ExpectedField[];
  /**
   * Whether a subject or key was normalized. If so, `staged` also has the cells as written, in the
   * columns that `originalColumn` names.
   */
  readonly tidied: boolean;
  /** The fields whose columns are computed, each with the mapping's expression. */
  readonly computed: readonly { readonly field: string; readonly sql: string }[];
  readonly losses: readonly RejectedRows[];
  /** The rows that are left out, because their subject is a phone number that can't exist. */
  readonly impossible?: UnmatchedCount;
  /** The identifiers for which some cell has another digest in older stored records. See `formerColumn`. */
  readonly reread: readonly string[];
  readonly unread: readonly string[];
  /** The fields of the table's columns that the file lacks. */
  readonly absent: readonly ExpectedField[];
  readonly notes: readonly ImportNote[];
  readonly findings: readonly Finding[];
  /** By attribute: the SQL by which its values were fitted to a list or a range. */
  readonly fitted: FittedValues['fitted'];
  /** The producer of all rows, if no column names one. */
  readonly producer: string | undefined;
  readonly local: readonly LocalCount[];
}

const ATTRIBUTE_NAME = /^[a-z_]+\.[a-z_]+$/;

/**
 * Notes the columns that are not read. One that is named like an attribute, such as `purchase.day`,
 * is refused if any field is optional. It may be a typo or belong to a later catalogue, and its
 * values would be lost because a file is imported only once.
 */
const unreadNotes = (columns: readonly TableColumn[], { expected }: StagingRules): readonly ImportNote[] => {
  const unread = columns.map(({ name }) => name);
  const unknown = columns.find(({ name, isInner }) => !isInner && ATTRIBUTE_NAME.test(name))?.name;
  if (unknown !== undefined && expected.some(({ optional }) => optional))
    throw new ImportError(
      'ColumnUnknown',
      `column ${unknown} is not known; expected ${formatColumnNames(expected.map(({ from }) => from))}`,
    );
  return unread.length === 0
    ? []
    : [importNote('columns-unread')`columns that are not read: ${formatColumnNames(unread)}`];
};

const FILLS_NOTHING = "is not read; give it the name of one of the table's columns";

const changeRulesOf = (expected: readonly ExpectedField[]): ChangeRules => ({
  hasKey: expected.some(({ name }) => name === 'key'),
  handled: expected.filter(({ deleted, filter }) => deleted ?? filter).map(({ from }) => from),
});

interface ColumnUse {
  /** The file's column for each expected field, in the order of those fields. */
  readonly matched: readonly (TableColumn | undefined)[];
  /** The fields that the file has. */
  readonly present: readonly { readonly field: ExpectedField; readonly column: TableColumn }[];
  readonly unread: readonly TableColumn[];
  /** Whether any field fills an attribute (`field.of`). False for a file of consents. */
  readonly hasAttributes: boolean;
}

const columnUseOf = (table: FileTable, expected: readonly ExpectedField[]): ColumnUse => {
  const matched = matchColumns(expected, table.columns, table.shape);
  const present = expected.flatMap((field, i) => {
    const column = matched[i];
    return column ? [{ field, column }] : [];
  });
  const unread = unreadColumns(table.columns, matched).filter(({ isInput }) => !isInput);
  return { matched, present, unread, hasAttributes: present.some(({ field }) => field.of) };
};

/** Returns the notes on how the file's columns fit the expected fields. Throws ImportError. */
const mappingNotes = async (
  sql: Sql,
  table: FileTable,
  rules: StagingRules,
  { matched, unread, hasAttributes }: ColumnUse,
): Promise<ImportNote[]> => {
  const { expected, others } = rules;
  const isOfUnreadIds = ({ code, about }: ImportNote): boolean =>
    code === 'ids-cut' && unread.some(({ name }) => about.columns?.includes(name));
  const ofFile = table.notes.filter((note) => !isOfUnreadIds(note));
  const notes = [...ofFile, ...absentNotes(expected, matched), ...columnNotes(expected, matched)];
  for (const { name, expression } of unread)
    if (expression && hasAttributes)
      notes.push(importNote('computed-unread', { column: name })`computed column ${name} ${FILLS_NOTHING}`);
  if (hasAttributes) notes.push(...(await changeLogNotes(sql, table, changeRulesOf(expected))));
  if (others === 'note') notes.push(...unreadNotes(unread, rules));
  return notes;
};

/** Warns if one name in `staged` seems to stand for several people. */
const mergedPeopleNotes = async (
  sql: Sql,
  table: FileTable,
  { present, hasAttributes }: ColumnUse,
): Promise<ImportNote[]> => {
  const column = present.find(({ field }) => field.name === 'subject')?.column;
  if (!column || !hasAttributes) return [];
  return partialKeyNotes(sql, table, column);
};

/** Returns the columns to report (S3). They include the local attributes that this Vault keeps. */
const nonCanonicalColumns = (table: FileTable, { present }: ColumnUse): TableColumn[] => {
  const canonical = present.filter(({ field }) => field.optional !== 'local').map(({ column }) => column);
  return table.columns.filter((column) => !column.isInner && !column.problem && !canonical.includes(column));
};

/** Separates the fields that are staged from those that only filter rows. */
const inputsOf = async (
  sql: Sql,
  table: FileTable,
  { present }: ColumnUse,
): Promise<Record<'inputs' | 'filters', FieldInput[]>> => {
  const asMapped = present.map(({ field, column }) => inputOf(field, column));
  const withDecimalMarks = await withMarksOfFile(sql, table, asMapped);
  return {
    inputs: withDecimalMarks.filter(({ field }) => !field.filter),
    filters: withDecimalMarks.filter(({ field }) => field.filter),
  };
};

const identifiersAmong = (inputs: readonly FieldInput[]): IdentifierInput[] =>
  inputs.filter(({ field }) => field.identifier).map((input) => ({ ...input, cell: tidyCell(input) }));

const computedFields = ({ present }: ColumnUse): StagedFile['computed'] =>
  present.flatMap(({ field, column }) => (column.expression ? { field: field.name, sql: column.expression } : []));

const stagedViewSql = (
  { hidden, isWhole }: CheckedRows,
  producer: string | undefined,
  fitted: FittedValues['fitted'] = new Map(),
): string => {
  const replaced = Array.from(fitted, ([name, value]) => `${value} AS ${quoteIdentifier(name)}`).join(', ');
  const producerColumn = producer === undefined ? '' : `, ${quoteLiteral(producer)} AS producer`;
  return `CREATE OR REPLACE TEMP VIEW staged AS SELECT * EXCLUDE (${hidden.join(', ')}) ${replaced && `REPLACE (${replaced})`} ${producerColumn}
    FROM checked ${isWhole ? '' : 'WHERE wrong IS NULL'}`;
};

/** Describes each group of rejected rows. Its column `wrong` is an index into `faults`. */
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

/** Finds the codes for a missing value, and the values that don't fit their column. */
const judgeValues = async (
  sql: Sql,
  { source }: FileTable,
  rules: StagingRules,
  inputs: readonly FieldInput[],
  checked: CheckedRows,
): Promise<FittedValues> => {
  const hasSubjects = inputs.some(({ field }) => field.name === 'subject');
  const search = { sql, source, entries: rules.attributes ?? [], hasSubjects };
  const found = await missingCodesIn(search, inputs, checked.extents, checked.notes);
  const codes = new Map(found.map(({ field, stored }) => [field, stored]));
  const attributes = rules.skipsFindings ? [] : inputs.flatMap(({ field }) => field.of ?? []);
  const values = await fitValues(sql, attributes, { ...checked, rules, codes });
  return { ...values, notes: [...found.map(({ note }) => note), ...values.notes] };
};

/**
 * Creates the temporary view `staged` of the rows that map, and counts the others. Throws
 * ImportError if the columns do not match.
 */
export const stage = (sql: Sql, table: FileTable, rules: StagingRules): Promise<StagedFile> =>
  withFormatErrors(table, async () => {
    const use = columnUseOf(table, rules.expected);
    const { inputs, filters } = await inputsOf(sql, table, use);
    const fields = inputs.map(({ field }) => field);
    const digests = await digestReaders(sql, table.source, identifiersAmong(inputs));
    const notes = await mappingNotes(sql, table, rules, use);
    const isKept = isKeptSql(filters);
    if (use.hasAttributes && !fields.some(({ deleted }) => deleted)) {
      const unfiltered = table.columns.filter(
        (one) => !use.present.some(({ field, column }) => field.filter && column === one),
      );
      notes.push(...(await deletedRowNotes(sql, { ...table, columns: unfiltered }, isKept)));
    }

    const checked = await check(sql, table, {
      expected: rules.expected,
      inputs,
      isKept,
      currencies: currencyColumns(fields, use.unread),
      digests,
      failures: use.present.flatMap(({ field, column }) => (column.failed ? { field, failed: column.failed } : [])),
    });
    const producer = fields.some(({ name }) => name === 'producer') ? undefined : rules.producer;
    await sql.run(stagedViewSql(checked, producer));
    await assertNoSharedIdentifier(sql, fields);
    await assertNoLongTexts(sql, fields);

    notes.push(...(await mergedPeopleNotes(sql, { ...table, source: `(FROM ${table.source} WHERE ${isKept})` }, use)));
    const { findings, fitted, notes: valueNotes } = await judgeValues(sql, table, rules, inputs, checked);
    if (fitted.size > 0) await sql.run(stagedViewSql(checked, producer, fitted));
    return {
      rows: (checked.valid?.['rows'] as bigint | undefined) ?? 0n,
      subjects: Math.max(1, Number(checked.valid?.['subjects'] ?? 1)),
      fields,
      tidied: checked.tidied,
      computed: computedFields(use),
      losses: lossesOf(checked),
      reread: [...digests].flatMap(([name, { former }]) => (former ? [name] : [])),
      unread: use.unread.map(({ name }) => name),
      absent: absentFields(rules.expected, use.matched),
      notes: [...notes, ...withoutFirstDayCounts(checked.notes, inputs), ...valueNotes],
      findings,
      fitted,
      producer,
      local: rules.others === 'report' ? await countLocal(sql, table.source, nonCanonicalColumns(table, use)) : [],
    };
  });
