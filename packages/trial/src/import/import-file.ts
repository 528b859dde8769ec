/** Imports one file with a Vault's own staging, and writes its records as a Vault stores them. */
import { noteOf, quoteIdentifier, quoteLiteral, type Note } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import { formatNumber } from '@scs/client/sql';
import {
  assertLossesAllowed,
  describeLoss,
  findingLine,
  importAttributesOf,
  ImportError,
  RowError,
  secondRowFault,
  sharedKeyFault,
  tableFieldsOf,
} from '@scs/ingest';
import {
  recordsSql,
  repeatedKeys,
  rowLimitNotes,
  secondRowIn,
  sqlType,
  stage,
  stagedRowsSql,
  unstage,
  withFormatErrors,
  type FileTable,
  type StagedFile,
  type StagingRules,
} from '@scs/ingest/staging';
import type { DataFile } from './layout.ts';
import { inFile, type Scratch } from '../files/scratch.ts';
import type { WrittenRecords } from '../files/snapshot.ts';

export interface MappedFile {
  readonly file: DataFile;
  /** The full name of its table. */
  readonly domain: string;
  readonly mapping: Mapping;
  /** Set if inference has already said which columns have unlisted or rounded values. */
  readonly isNoted?: boolean;
}

export interface ImportedFile extends WrittenRecords {
  readonly rows: number;
  readonly notes: readonly Note[];
}

interface Importing {
  readonly catalogue: Catalogue;
  /** Whether a second row of a person refuses the file, as a Vault's table of one row does. */
  readonly needsOneRow: boolean;
  readonly write: (scratch: Scratch, select: string) => Promise<WrittenRecords>;
}

/** Nobody is rewarded for the records of a trial. */
const NO_PRODUCER = `0x${'0'.repeat(64)}`;

const unnamedRowsNote = (column: string, rows: number): Note =>
  noteOf(
    'rows-left-out',
    `left out ${formatNumber(rows)} ${rows === 1 ? 'row' : 'rows'} without a person in column ${column}, also from the truth; a Vault does so with the mapping unmatched: skip`,
    { columns: [column] },
  );

/** Throws ImportError MappingInvalid. */
export const stagingRules = (catalogue: Catalogue, domain: string, mapping: Mapping): StagingRules => ({
  ...mapping,
  expected: tableFieldsOf(catalogue, domain, importAttributesOf(catalogue, domain), mapping),
  others: 'ignore',
});

/** Returns the SQL of the staged rows that a Vault would keep under the mapping's key. */
const keptRecords = async ({ sql }: Scratch, staged: StagedFile, mapping: Mapping): Promise<string> => {
  const { key, changed = 'refuse', unmatched } = mapping;
  const rows = stagedRowsSql(staged);
  if (key === undefined) return rows;
  const { shared } = await repeatedKeys(sql, staged, rows, mapping);
  if (shared !== undefined && changed === 'refuse' && unmatched === 'refuse')
    throw new RowError('KeyNotUnique', sharedKeyFault(key, shared));
  return recordsSql(rows, mapping);
};

const stageAndWrite = async (
  scratch: Scratch,
  table: FileTable,
  { domain, mapping, isNoted }: MappedFile,
  { catalogue, needsOneRow, write }: Importing,
): Promise<ImportedFile> => {
  const { sql } = scratch;
  const { subject, unmatched } = mapping;
  const columns = importAttributesOf(catalogue, domain);
  const rules = stagingRules(catalogue, domain, { ...mapping, producer: NO_PRODUCER });
  // Inference has not seen the rows without a person, so their other cells must not be judged.
  const person = rules.expected.find(({ name }) => name === 'subject');
  const expected = person ? [person, ...rules.expected.filter((field) => field !== person)] : rules.expected;
  const staged = await stage(sql, table, { ...rules, expected, skipsFindings: isNoted });
  const { fields, notes, findings } = staged;
  const { unnamed = [], losses = [] } = Object.groupBy(staged.losses, ({ column, reason }) =>
    column === person?.from && reason === 'Missing' && staged.rows > 0n ? 'unnamed' : 'losses',
  );
  assertLossesAllowed(losses, Number(staged.rows), unmatched);
  const records = await keptRecords(scratch, staged, mapping);
  const rows = Number(mapping.key === undefined ? staged.rows : await sql.countRows(records));
  if (rows === 0)
    throw new ImportError('NothingMapped', 'it has headings and no rows; export it again, or leave it out');
  const values = columns.map((column) => {
    const name = quoteIdentifier(column.name);
    return `${fields.some((field) => field.name === column.name) ? name : 'NULL'}::${sqlType(column)} AS ${name}`;
  });
  const written = await withFormatErrors(table, () =>
    write(scratch, `SELECT subject, ${values.join(', ')} FROM ${records}`),
  );
  const secondRow = needsOneRow && written.people < rows ? await secondRowIn(sql, records) : undefined;
  if (secondRow !== undefined) throw new RowError('KeyNotUnique', secondRowFault(subject, secondRow));
  const limitNotes = await rowLimitNotes(sql, catalogue, domain, `read_parquet(${quoteLiteral(written.path)})`);
  await unstage(sql);
  return {
    ...written,
    rows,
    notes: [
      ...notes,
      ...unnamed.map((loss) => unnamedRowsNote(loss.column, Number(loss.rows))),
      ...losses.map((loss) => noteOf('rows-left-out', `left out ${describeLoss(loss)}`, { columns: [loss.column] })),
      ...findings.map((finding) => noteOf('values-changed', findingLine(finding), { columns: [finding.column] })),
      ...limitNotes,
    ],
  };
};

/** Throws ScsError with the code and the message with which a Vault would refuse the file. */
export const importFile = async (scratch: Scratch, mapped: MappedFile, importing: Importing): Promise<ImportedFile> => {
  const { table, path, located, close } = mapped.file;
  try {
    const { key, unmatched } = mapped.mapping;
    if (key !== undefined || unmatched === 'skip') return await stageAndWrite(scratch, table, mapped, importing);
    // Numbering the rows takes one thread, so here it is done only to say where a fault lies.
    return await stageAndWrite(scratch, { ...table, number: '0::BIGINT' }, mapped, importing).catch(
      (cause: unknown) => {
        if (!(cause instanceof ImportError)) throw cause;
        return stageAndWrite(scratch, table, mapped, importing);
      },
    );
  } catch (cause) {
    return inFile(path)(await located(cause));
  } finally {
    await close();
  }
};
