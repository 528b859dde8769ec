/**
 * One pass over a file, which parses and checks every cell. It creates `checked`, with a row for
 * each of the file's rows. The column `wrong` is NULL in a valid row. In a rejected row, it is an
 * index into the list of all possible faults. `batch-sql.ts` writes the SQL of each field.
 */
import { distinctNotes, quoteIdentifier } from '@scs/protocol/core';
import { filteredNote } from '../../notes.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import type { Row, Sql } from '../database/sql.ts';
import { asText, type ExpectedField } from '../columns.ts';
import { NOT_COMPUTED } from '../computed/columns.ts';
import type { DigestReader } from '../identifiers.ts';
import { damaged, type FileTable, type TableColumn } from '../table.ts';
import { batchSql, type BatchSql, type Fault, type FieldSql, type Layers } from './batch-sql.ts';
import { batchesOf } from './batches.ts';
import { cellNotes, type FlagCounts } from './cell-notes.ts';
import type { FieldInput } from './inputs.ts';
import { notNullChecks } from './not-null.ts';
import { currencyRemark, type Remark } from './remarks.ts';

// Besides its value, a field may have these columns: the cell as written, the cell where storing it loses precision,
// and an identifier's digests as older stored records have them.
export const originalColumn = (field: string): string => quoteIdentifier(`written/${field}`);
export const preciseColumn = (field: string): string => quoteIdentifier(`precise/${field}`);
export const formerColumn = (field: string): string => quoteIdentifier(`former/${field}`);
const remarkColumn = (index: number): string => `"remark/${index}"`;
const currencyColumn = (index: number): string => `"currency/${index}"`;
const flagsColumn = (field: string): string => quoteIdentifier(`flags/${field}`);

/** The value of `wrong` in the rows that `mapping.where` leaves out. */
const FILTERED = -1;
/** The rows that `mapping.where` leaves out, with the columns of `staged`. They are not checked. */
export const FILTERED_ROWS = `(SELECT * FROM checked WHERE wrong = ${FILTERED})`;
interface Pass {
  readonly expected: readonly ExpectedField[];
  readonly inputs: readonly FieldInput[];
  /** The condition under which `mapping.where` keeps a row. */
  readonly isKept: string;
  /** The columns that name a currency. */
  readonly currencies: readonly TableColumn[];
  readonly digests: ReadonlyMap<string, DigestReader>;
  /** The computed fields, each with the condition under which its expression fails. */
  readonly failures: readonly { readonly field: ExpectedField; readonly failed: string }[];
}

/** The parts from which the columns of `checked` are built. */
interface Layout {
  readonly batches: readonly BatchSql[];
  /** In the order of the inputs. The next three lists are subsets. */
  readonly fields: readonly FieldSql[];
  readonly textFields: readonly FieldSql[];
  /** The subject and the key, which are also kept as written. */
  readonly nameFields: readonly FieldSql[];
  /** The fields whose cells may be more precise than is stored. */
  readonly preciseFields: readonly FieldSql[];
  /** Tests for values that are valid but suspicious, such as the day 1900-01-01. */
  readonly remarks: readonly Remark[];
  readonly isView: boolean;
}

/** The cells of the `clean` inputs need no tidying. */
const layoutOf = (
  table: FileTable,
  { inputs, digests, currencies }: Pass,
  clean: readonly FieldInput[] = [],
): Layout => {
  const batches = batchesOf(inputs, table.rows).map((batch) => batchSql(batch, digests, !clean.includes(batch.first)));
  const fields = batches
    .flatMap(({ members }) => members)
    .toSorted((a, b) => inputs.indexOf(a.input) - inputs.indexOf(b.input));
  return {
    batches,
    fields,
    textFields: fields.filter(({ input }) => input.type === 'VARCHAR'),
    nameFields: fields.filter(({ input }) => input.field.kind === 'name'),
    preciseFields: fields.filter(({ precise }) => precise),
    remarks: [
      ...fields.flatMap(({ remarks }) => remarks),
      ...currencies.map(({ name }, i) => currencyRemark(name, currencyColumn(i), 'names')),
    ],
    // A view of a wide file would parse a whole batch for each column that is read from it.
    isView: table.format === 'parquet' && batches.length === inputs.length,
  };
};

/** All possible faults, and the three steps of SQL that find a row's first one. */
interface FaultsSql {
  readonly faults: readonly Fault[];
  /** Step 1 finds the rows that are filtered out, or whose computed columns fail. */
  readonly unchecked: string;
  /** Step 2 adds the checks of each cell. */
  readonly withCellChecks: string;
  /** Step 3 adds the checks of the columns that must not be NULL. */
  readonly withNullChecks: string;
}

const faultsSql = ({ expected, failures, isKept }: Pass, { batches, fields }: Layout): FaultsSql => {
  const notNull = notNullChecks(expected, new Map(fields.map(({ name, value }) => [name, value])));
  const uncomputed = failures.map((failure) => ({ ...failure, reason: 'TypeInvalid' as const, says: NOT_COMPUTED }));
  const faults: Fault[] = [...fields.flatMap((field) => field.faults), ...notNull, ...uncomputed];

  const whenFailed = (fault: (typeof uncomputed)[number]): string =>
    `WHEN ${fault.failed} THEN ${faults.indexOf(fault)}`;
  const uncheckedCases = [
    ...uncomputed.filter(({ field }) => field.filter).map(whenFailed),
    `WHEN NOT (${isKept}) THEN ${FILTERED}`,
    ...uncomputed.filter(({ field }) => !field.filter).map(whenFailed),
  ];
  // A batch numbers each field's faults from 0, so it adds the field's offset in `faults`.
  const offsetOf = ({ field }: FieldInput): number => {
    const index = faults.findIndex((fault) => fault.field === field);
    return Math.max(0, index);
  };
  const cellChecks = batches.flatMap(({ batch, wrong }) =>
    wrong ? batch.least(wrong, batch.members.map(offsetOf)) : [],
  );
  const nullChecks = notNull.map((fault) => `CASE WHEN ${fault.wrong} THEN ${faults.indexOf(fault)} END`);
  return {
    faults,
    unchecked: `CASE ${uncheckedCases.join(' ')} END`,
    withCellChecks: `coalesce(unchecked, least(${['NULL::INT', ...cellChecks].join(', ')}))`,
    withNullChecks: `coalesce(${['wrong', ...nullChecks].join(', ')})`,
  };
};

const innermostColumns = ({ currencies }: Pass, { batches, nameFields }: Layout): string[] => [
  ...batches.flatMap(({ layers }) => layers.cells),
  ...nameFields.map(({ name, input }) => `${asText(input.raw, input.type)} AS ${originalColumn(name)}`),
  ...currencies.map((column, i) => `upper(trim(${column.sql})) AS ${currencyColumn(i)}`),
];

const outermostColumns = ({ digests }: Pass, layout: Layout): string[] => [
  ...layout.textFields.map(({ name, flags }) => `${flags} AS ${flagsColumn(name)}`),
  ...layout.preciseFields.map(({ name, precise }) => `${precise} AS ${preciseColumn(name)}`),
  ...layout.fields.map(({ name, value }) => `${value} AS ${quoteIdentifier(name)}`),
  ...layout.nameFields.map(({ name }) => originalColumn(name)),
  ...[...digests].flatMap(([name, { former }]) => (former ? [`${former} AS ${formerColumn(name)}`] : [])),
  ...layout.remarks.map(({ ofRow }, i) => `${ofRow} AS ${remarkColumn(i)}`),
];

/**
 * Builds the statement that creates `checked`. From the innermost outwards, its SELECTs read the
 * cells, parse the plainly spelled ones, tidy the other texts, flag what tidying found, parse and
 * check the values, add the remarks, and name the final columns. `number` is the row's number.
 */
const createSql = (table: FileTable, pass: Pass, layout: Layout, wrong: FaultsSql): string => {
  const columnsOf = (name: keyof Layers): string[] => layout.batches.flatMap(({ layers }) => layers[name]);
  const layer = (name: keyof Layers, earlier = '*'): string => [earlier, ...columnsOf(name)].join(', ');
  const tidyCells = columnsOf('tidyCells').join(', ');
  const withTidyCells = tidyCells ? `* REPLACE (${tidyCells})` : '*';
  const innermost = innermostColumns(pass, layout).join(', ');
  const outermost = outermostColumns(pass, layout).join(', ');
  const digestJoins = Array.from(pass.digests.values(), ({ join }) => join).join(' ');
  return `CREATE OR REPLACE TEMP ${layout.isView ? 'VIEW' : 'TABLE'} checked AS SELECT ${outermost}, ${wrong.withNullChecks} AS wrong, number FROM (
       SELECT ${layer('remarks')} FROM (
         SELECT ${layer('values')}, ${wrong.withCellChecks} AS wrong
         FROM (SELECT ${layer('flags', withTidyCells)}
           FROM (SELECT ${layer('tidy')}
             FROM (SELECT ${layer('plain')}
               FROM (SELECT ${innermost}, ${wrong.unchecked} AS unchecked, ${table.number} AS number FROM ${table.source}))))
         ${digestJoins}))`;
};

const isNumber = ({ input: { field } }: FieldSql): boolean => field.kind === 'integer' && field.of !== undefined;
const extentColumn = (field: string): string => `extent/${field}`;

/** Selects one row of counts for each value of `wrong`. */
const countsSql = ({ fields, textFields, preciseFields, remarks }: Layout): string => {
  const subjects = fields.some(({ name }) => name === 'subject') ? 'approx_count_distinct(subject)' : '1';
  const flagCounts = textFields.map(
    ({ name }) => `, histogram(nullif(${flagsColumn(name)}, 0)) AS ${flagsColumn(name)}`,
  );
  const preciseCounts = preciseFields.map(({ name }) => `, count(${preciseColumn(name)}) AS ${preciseColumn(name)}`);
  const remarkCounts = remarks.map(({ count }, i) => `, ${count(remarkColumn(i))} AS remark${i}`);
  const extents = fields.filter(isNumber).map(({ name }) => {
    const value = quoteIdentifier(name);
    return `, [min(${value}), max(${value}), count(${value})] AS ${quoteIdentifier(extentColumn(name))}`;
  });
  return `SELECT wrong, count(*) AS rows, min(number) AS first, ${subjects} AS subjects
       ${flagCounts.join('')}
       ${preciseCounts.join('')}
       ${extents.join('')}
       ${remarkCounts.join('')} FROM checked GROUP BY wrong ORDER BY first`;
};

const isValid = (count: Row): boolean => count['wrong'] === null;
const isFiltered = (count: Row): boolean => count['wrong'] === FILTERED;
const flagsIn = (counts: readonly Row[], { name }: FieldSql): FlagCounts =>
  counts.flatMap((count) => (count[`flags/${name}`] ?? []) as FlagCounts);

const notesOf = ({ textFields, remarks }: Layout, counts: readonly Row[]): ImportNote[] => {
  const kept = counts.filter((count) => !isFiltered(count));
  const onCells = textFields.flatMap((text) => cellNotes(text.input.field, flagsIn(kept, text)));
  const notes = distinctNotes(onCells);
  const filtered = counts.find(isFiltered);
  if (filtered) notes.push(filteredNote(filtered['rows'] as bigint));
  const valid = counts.find(isValid);
  for (const [i, { note }] of remarks.entries()) {
    const found = valid?.[`remark${i}`];
    if (found) notes.push(note(found as bigint));
  }
  if (counts.length === 0) notes.push(importNote('no-rows')`the file has no rows`);
  return notes;
};

const hiddenColumns = ({ textFields, nameFields, preciseFields, remarks }: Layout, tidied: boolean): string[] => [
  'wrong',
  ...textFields.map(({ name }) => flagsColumn(name)),
  ...(tidied ? [] : nameFields.map(({ name }) => originalColumn(name))),
  ...preciseFields.map(({ name }) => preciseColumn(name)),
  ...remarks.map((_, i) => remarkColumn(i)),
];

/** The stored ends of a column of numbers, and its number of values. */
export interface Extent {
  readonly least: bigint;
  readonly most: bigint;
  readonly values: number;
}

const extentsOf = ({ fields }: Layout, valid: Row | undefined): Map<string, Extent> => {
  const extents = new Map<string, Extent>();
  for (const { name } of fields.filter(isNumber)) {
    const [least = 0n, most = 0n, values = 0n] = (valid?.[extentColumn(name)] ?? []) as readonly bigint[];
    if (values > 0n) extents.set(name, { least, most, values: Number(values) });
  }
  return extents;
};

export interface CheckedRows {
  /** By field, for the numbers that have a value in a valid row. */
  readonly extents: ReadonlyMap<string, Extent>;
  /** Whether a subject or key was normalized. */
  readonly tidied: boolean;
  readonly faults: readonly Fault[];
  /** The counts of the rows that pass every check. */
  readonly valid: Row | undefined;
  /** The counts of the rejected rows, for each fault. */
  readonly rejected: readonly Row[];
  /** Whether no row is rejected or filtered out. */
  readonly isWhole: boolean;
  /** The fields that lose precision in a valid row. */
  readonly tooPrecise: readonly string[];
  /** The columns of `checked` that `staged` leaves out. */
  readonly hidden: readonly string[];
  readonly notes: readonly ImportNote[];
}

/** Creates `checked`, and counts its rows by their first fault. */
export const check = async (sql: Sql, table: FileTable, pass: Pass): Promise<CheckedRows> => {
  const layout = layoutOf(table, pass);
  const wrong = faultsSql(pass, layout);
  await sql.run(createSql(table, pass, layout, wrong));
  const counts = await sql.rows(countsSql(layout));
  const rowsRead = counts.reduce((sum, count) => sum + (count['rows'] as bigint), 0n);
  if (rowsRead < (table.rows ?? 0n)) throw damaged(table.format);

  const isClean = (field: FieldSql): boolean => flagsIn(counts, field).length === 0;
  const clean = layout.textFields.filter(isClean).map(({ input }) => input);
  // A view is computed again for each later step, so it stops tidying the columns that are clean.
  if (layout.isView && clean.length > 0) await sql.run(createSql(table, pass, layoutOf(table, pass, clean), wrong));

  const tidied = !layout.nameFields.every(isClean);
  const valid = counts.find(isValid);
  return {
    tidied,
    extents: extentsOf(layout, valid),
    faults: wrong.faults,
    valid,
    rejected: counts.filter((count) => !isValid(count) && !isFiltered(count)),
    isWhole: counts.every(isValid),
    tooPrecise: layout.preciseFields.map(({ name }) => name).filter((name) => valid?.[`precise/${name}`]),
    hidden: hiddenColumns(layout, tidied),
    notes: notesOf(layout, counts),
  };
};
