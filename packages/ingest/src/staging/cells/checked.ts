/** One pass over a file, which parses and checks every cell. */
import { distinctNotes, quoteIdentifier } from '@scs/protocol/core';
import { filteredNote } from '../../notes.ts';
import { importNote } from '../../import-note.ts';
import { NOT_MISSING, type CellProblem } from '../../fields.ts';
import type { Sql } from '../database/sql.ts';
import { normalizeNameSql } from '../name-sql.ts';
import { among, asText, cellOf, readField, type ExpectedField } from '../columns.ts';
import { NOT_COMPUTED } from '../computed/columns.ts';
import type { DigestReader } from '../identifiers.ts';
import { damaged, type FileTable, type TableColumn } from '../table.ts';
import { batchesOf, type Batch } from './batches.ts';
import { cellNotes, flagsSql, type FlagCounts } from './cell-notes.ts';
import { hasValidMarkers, tidyCell, type FieldInput } from './inputs.ts';
import { notNullChecks } from './not-null.ts';
import { plainValueSql } from './plain-cells.ts';
import { currencyRemark, remarksOn, tooPreciseSql } from './remarks.ts';

export const originalColumn = (field: string): string => quoteIdentifier(`written/${field}`);
export const preciseColumn = (field: string): string => quoteIdentifier(`precise/${field}`);
export const formerColumn = (field: string): string => quoteIdentifier(`former/${field}`);
const flagsColumn = (field: string): string => quoteIdentifier(`flags/${field}`);

/** The value of `wrong` in the rows that `mapping.where` leaves out. */
const FILTERED = -1;
/** The rows that `mapping.where` leaves out, with the columns of `staged`. They are not checked. */
export const FILTERED_ROWS = `checked WHERE wrong = ${FILTERED}`;
interface Pass {
  readonly expected: readonly ExpectedField[];
  readonly inputs: readonly FieldInput[];
  readonly isKept: string;
  /** The columns that name a currency. */
  readonly currencies: readonly TableColumn[];
  readonly digests: ReadonlyMap<string, DigestReader>;
  /** The computed fields, each with the condition under which its expression fails. */
  readonly failures: readonly { readonly field: ExpectedField; readonly failed: string }[];
}

/**
 * Builds the fast path for plainly spelled cells. It excludes markers, which may look plain: -99.
 */
const unmarkedPlainSql = (input: FieldInput): string | undefined => {
  const { field, type } = input;
  const plain = plainValueSql(field, type);
  if (!plain || !(hasValidMarkers(input) || field.kind === 'boolean')) return plain;
  return `CASE WHEN NOT ${among(cellOf(field.name), field.markers)} THEN ${plain} END`;
};

/** The columns that a batch adds to each layer of the statement, and what its members read. */
const batchSql = (batch: Batch, digests: Pass['digests'], mayBeUntidy: boolean) => {
  const { field, type } = batch.first;
  const column = (role: string): string => quoteIdentifier(`${role}/${field.name}`);
  const define = (role: string, expression: string | undefined): string[] =>
    expression === undefined ? [] : [`${batch.map(expression)} AS ${column(role)}`];
  const reader = digests.get(field.name) ?? field.read?.(type);
  const { value, checks: typeChecks } = reader ?? readField(field, type);
  const missing = { wrong: `${cellOf(field.name)} IS NULL`, reason: 'Missing', says: NOT_MISSING } as const;
  const checks: typeof typeChecks = field.isRequired ? [missing, ...typeChecks] : typeChecks;
  const plainSql = reader ? undefined : unmarkedPlainSql(batch.first);
  const plain = batch.own(column('plain'));
  const unlessPlain = (expression: string): string =>
    plainSql ? `CASE WHEN ${plain} IS NULL THEN ${expression} END` : expression;
  // Each check yields the index of its fault. A special message takes the index after it.
  const faults: CellProblem[] = [];
  const cases = checks.map(({ wrong, special, ...fault }) => {
    const index = faults.push(fault) - 1;
    if (special) faults.push({ ...fault, says: special.says });
    return `WHEN ${wrong} THEN ${special ? `CASE WHEN ${special.when} THEN ${index + 1} ELSE ${index} END` : index}`;
  });
  const cell = cellOf(field.name);
  const tidies = mayBeUntidy && type === 'VARCHAR';
  const tidy = batch.own(column('tidy'));
  const whenPlain = plainSql ? `WHEN ${plain} IS NOT NULL THEN ${cell}` : '';
  const unmarked = `CASE ${whenPlain} WHEN NOT ${among(tidy, field.markers)} THEN ${tidy} END`;
  const parsed = batch.own(column('value'));
  const precise = tooPreciseSql(field, type, parsed);
  const remarksOf = (member: FieldInput) => (field.read ? [] : remarksOn(member.field, type, parsed));
  return {
    batch,
    wrong: cases.length > 0 ? unlessPlain(`CASE ${cases.join(' ')} END`) : undefined,
    cells: `${batch.cells(type === 'VARCHAR' ? ({ raw }) => raw : tidyCell)} AS ${cell}`,
    plain: define('plain', plainSql),
    tidy: tidies ? define('tidy', field.isVerbatim ? cell : unlessPlain(normalizeNameSql(cell))) : [],
    flags: tidies ? define('flag', unlessPlain(flagsSql(field, cell, tidy))) : [],
    tidyCells: tidies ? define('cell', unmarked) : [],
    values: define('value', plainSql ? `coalesce(${plain}, ${value})` : value),
    remarks: [
      ...define('excess', precise && unlessPlain(precise)),
      ...remarksOf(batch.first).flatMap(({ ofRow }, i) => define(`remark${i}`, ofRow)),
    ],
    members: batch.members.map((input) => ({
      input,
      name: input.field.name,
      faults: faults.map((fault): CellProblem & { field: ExpectedField } => ({ ...fault, field: input.field })),
      value: batch.partOf(column('value'), input),
      flags: tidies ? batch.partOf(column('flag'), input) : 'NULL::TINYINT',
      precise: precise && batch.partOf(column('excess'), input),
      remarks: remarksOf(input).map((remark, i) => ({ ...remark, ofRow: batch.partOf(column(`remark${i}`), input) })),
    })),
  };
};

/** Builds the statement that creates `checked`. The cells of the `clean` inputs need no tidying. */
const checkedSql = (table: FileTable, pass: Pass, clean: readonly FieldInput[] = []) => {
  const { expected, inputs, isKept, currencies, digests, failures } = pass;
  const batches = batchesOf(inputs, table.rows).map((batch) => batchSql(batch, digests, !clean.includes(batch.first)));
  const reads = batches
    .flatMap(({ members }) => members)
    .toSorted((a, b) => inputs.indexOf(a.input) - inputs.indexOf(b.input));
  // List all possible faults. A row's `wrong` is an index into this list.
  const notNull = notNullChecks(expected, new Map(reads.map(({ name, value }) => [name, value])));
  const uncomputed = failures.map((one) => ({ ...one, reason: 'TypeInvalid' as const, says: NOT_COMPUTED }));
  const faults = [...reads.flatMap((read) => read.faults), ...notNull, ...uncomputed];
  const whenFailed = (one: (typeof uncomputed)[number]): string => `WHEN ${one.failed} THEN ${faults.indexOf(one)}`;
  const unchecked = [
    ...uncomputed.filter(({ field }) => field.filter).map(whenFailed),
    `WHEN NOT (${isKept}) THEN ${FILTERED}`,
    ...uncomputed.filter(({ field }) => !field.filter).map(whenFailed),
  ];
  const firstFault = ['wrong', ...notNull.map((one) => `CASE WHEN ${one.wrong} THEN ${faults.indexOf(one)} END`)];
  const firstFaultOf = ({ field }: FieldInput): number =>
    Math.max(
      0,
      faults.findIndex((fault) => fault.field === field),
    );
  const wrong = batches.flatMap(({ batch, wrong: faultSql }) =>
    faultSql ? batch.least(faultSql, batch.members.map(firstFaultOf)) : [],
  );
  // `cells` are the columns of the innermost SELECT, and `values` those of the outermost.
  const names = inputs.filter(({ field }) => field.kind === 'name');
  const cells = [
    ...batches.map((batch) => batch.cells),
    ...names.map(({ field, raw, type }) => `${asText(raw, type)} AS ${originalColumn(field.name)}`),
    ...currencies.map((column, i) => `upper(trim(${column.sql})) AS "currency/${i}"`),
  ];
  const remarks = [
    ...reads.flatMap((read) => read.remarks),
    ...currencies.map(({ name }, i) => currencyRemark(name, `"currency/${i}"`, 'names')),
  ];
  const precise = reads.filter((read) => read.precise);
  const texts = reads.filter(({ input }) => input.type === 'VARCHAR');
  const values = [
    ...texts.map(({ name, flags }) => `${flags} AS ${flagsColumn(name)}`),
    ...precise.map((read) => `${read.precise} AS ${preciseColumn(read.name)}`),
    ...reads.map(({ name, value }) => `${value} AS ${quoteIdentifier(name)}`),
    ...names.map(({ field }) => originalColumn(field.name)),
    ...[...digests].flatMap(([name, { former }]) => (former ? [`${former} AS ${formerColumn(name)}`] : [])),
    ...remarks.map(({ ofRow }, i) => `${ofRow} AS "remark/${i}"`),
  ];
  const layer = (name: 'plain' | 'tidy' | 'flags' | 'values' | 'remarks', earlier = '*'): string =>
    [earlier, ...batches.flatMap((batch) => batch[name])].join(', ');
  const tidyCells = batches.flatMap((batch) => batch.tidyCells).join(', ');
  // A view of a wide file would parse a whole batch for each column that is read from it.
  const isView = table.format === 'parquet' && batches.length === inputs.length;
  const create = `CREATE OR REPLACE TEMP ${isView ? 'VIEW' : 'TABLE'} checked AS SELECT ${values.join(', ')}, coalesce(${firstFault.join(', ')}) AS wrong, number FROM (
       SELECT ${layer('remarks')} FROM (
         SELECT ${layer('values')}, coalesce(unchecked, least(${['NULL::INT', ...wrong].join(', ')})) AS wrong
         FROM (SELECT ${layer('flags', tidyCells ? `* REPLACE (${tidyCells})` : '*')}
           FROM (SELECT ${layer('tidy')}
             FROM (SELECT ${layer('plain')}
               FROM (SELECT ${cells.join(', ')}, CASE ${unchecked.join(' ')} END AS unchecked, ${table.number} AS number FROM ${table.source}))))
         ${Array.from(digests.values(), ({ join }) => join).join(' ')}))`;
  return { create, isView, faults, precise, remarks, names, texts: texts.map(({ input }) => input) };
};

/**
 * Creates `checked`, whose column `wrong` is the index of a row's first failed check, and counts
 * the rows by it.
 */
export const check = async (sql: Sql, table: FileTable, pass: Pass) => {
  const { create, isView, faults, precise, remarks, names, texts } = checkedSql(table, pass);
  await sql.run(create);
  const subjects = pass.inputs.some(({ field }) => field.name === 'subject') ? 'approx_count_distinct(subject)' : '1';
  const flags = texts.map(({ field }) => flagsColumn(field.name));
  const counts = await sql.rows(
    `SELECT wrong, count(*) AS rows, min(number) AS first, ${subjects} AS subjects
       ${flags.map((column) => `, histogram(nullif(${column}, 0)) AS ${column}`).join('')}
       ${precise.map(({ name }) => `, count(${preciseColumn(name)}) AS ${preciseColumn(name)}`).join('')}
       ${remarks.map(({ count }, i) => `, ${count(`"remark/${i}"`)} AS remark${i}`).join('')} FROM checked GROUP BY wrong ORDER BY first`,
  );
  if (counts.reduce((sum, row) => sum + (row['rows'] as bigint), 0n) < (table.rows ?? 0n)) throw damaged(table.format);
  const valid = counts.find((row) => row['wrong'] === null);
  const filtered = counts.find((row) => row['wrong'] === FILTERED);
  const flagsIn = (rows: typeof counts, { field }: FieldInput): FlagCounts =>
    rows.flatMap((row) => (row[`flags/${field.name}`] ?? []) as FlagCounts);
  const clean = texts.filter((input) => flagsIn(counts, input).length === 0);
  // A view is computed again for each later step, which need not look for what is not there.
  if (isView && clean.length > 0) await sql.run(checkedSql(table, pass, clean).create);
  const tidied = names.some((input) => flagsIn(counts, input).length > 0);
  const kept = counts.filter((row) => row !== filtered);
  return {
    tidied,
    faults,
    /** The counts of the rows that pass every check. */
    valid,
    /** The counts of the rejected rows, for each fault. */
    rejected: counts.filter((row) => row !== valid && row !== filtered),
    isWhole: counts.every((row) => row === valid),
    tooPrecise: precise.map(({ name }) => name).filter((name) => valid?.[`precise/${name}`]),
    hidden: [
      'wrong',
      ...flags,
      ...(tidied ? [] : names.map(({ field }) => originalColumn(field.name))),
      ...precise.map(({ name }) => preciseColumn(name)),
      ...remarks.map((_, i) => `"remark/${i}"`),
    ],
    notes: [
      ...distinctNotes(texts.flatMap((input) => cellNotes(input.field, flagsIn(kept, input)))),
      ...(filtered ? [filteredNote(filtered['rows'] as bigint)] : []),
      ...remarks.flatMap(({ note }, i) => (valid?.[`remark${i}`] ? [note(valid[`remark${i}`] as bigint)] : [])),
      ...(counts.length === 0 ? [importNote('no-rows')`the file has no rows`] : []),
    ],
  };
};
