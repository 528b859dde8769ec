/**
 * Imports one file with a Vault's own staging, and writes its records as a Vault stores them.
 *
 * Staging checks and converts each cell by the file's mapping, which says how to read its columns.
 * The mapping's `key` identifies a record, and `unmatched` says whether a faulty row is skipped or
 * refuses the whole file.
 */
import { noteOf, quoteIdentifier, quoteLiteral, type Note } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import { formatNumber } from '@scs/client/sql';
import {
  refusalForLosses,
  describeLoss,
  findingLine,
  importAttributesOf,
  ImportError,
  hasOneRowPerSubject,
  passGate,
  RowError,
  secondRowFault,
  sharedKeyFault,
  tableFieldsOf,
  withFurtherCauses,
} from '@scs/ingest';
import {
  heaviestNotes,
  nameFormNotes,
  recordsSql,
  repeatedKeys,
  rowLimitNotes,
  secondRowIn,
  sqlType,
  stage,
  stagedCrowdNotes,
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
  /** The guesses that its mapping must not rest on. They refuse the file. */
  readonly causes: readonly Note[];
}

export interface ImportedFile extends WrittenRecords {
  readonly rows: number;
  readonly notes: readonly Note[];
}

interface Importing {
  readonly catalogue: Catalogue;
  /** Whether a second row of a person refuses the file, as a Vault's table of one row does. */
  readonly needsOneRow: boolean;
  /** Whether it is its Vault's only table. The names of several tables are compared later. */
  readonly isStandalone: boolean;
  /** Whether the statement deals with a doubt itself, as `WHERE NOT is_deleted` does. */
  readonly isHeeded: (note: Note) => boolean;
  readonly write: (scratch: Scratch, select: string) => Promise<WrittenRecords>;
}

/** The rows that staging has left out. */
interface Losses {
  /** These rows name no person. They never refuse the file. */
  readonly unnamed: StagedFile['losses'];
  readonly faulty: StagedFile['losses'];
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

/** Checks every cell. */
const stageRows = async (
  { sql }: Scratch,
  table: FileTable,
  { domain, mapping, isNoted }: Pick<MappedFile, 'domain' | 'mapping' | 'isNoted'>,
  catalogue: Catalogue,
): Promise<{ staged: StagedFile; losses: Losses }> => {
  const rules = stagingRules(catalogue, domain, { ...mapping, producer: NO_PRODUCER });
  // Inference has not seen the rows without a person, so their other cells must not be judged.
  const person = rules.expected.find(({ name }) => name === 'subject');
  const personFirst = person ? [person, ...rules.expected.filter((field) => field !== person)] : rules.expected;
  const staged = await stage(sql, table, { ...rules, expected: personFirst, skipsFindings: isNoted });
  const unnamed = staged.losses.filter(
    ({ column, reason }) => column === person?.from && reason === 'Missing' && staged.rows > 0n,
  );
  const faulty = staged.losses.filter((loss) => !unnamed.includes(loss));
  return { staged, losses: { unnamed, faulty } };
};

/** The select list of all the table's attributes. Those that the file lacks are NULL. */
const attributesSql = (catalogue: Catalogue, domain: string, { fields }: StagedFile): string => {
  const values = importAttributesOf(catalogue, domain).map((attribute) => {
    const name = quoteIdentifier(attribute.name);
    const isStaged = fields.some((field) => field.name === attribute.name);
    return `${isStaged ? name : 'NULL'}::${sqlType(attribute)} AS ${name}`;
  });
  return values.join(', ');
};

const stagingNotes = ({ notes, findings }: StagedFile, { unnamed, faulty }: Losses): Note[] => [
  ...notes,
  ...unnamed.map((loss) => unnamedRowsNote(loss.column, Number(loss.rows))),
  ...faulty.map((loss) => noteOf('rows-left-out', `left out ${describeLoss(loss)}`, { columns: [loss.column] })),
  ...findings.map((finding) => noteOf('values-changed', findingLine(finding), { columns: [finding.column] })),
];

/** Throws ImportError. */
const writeRecords = async (
  scratch: Scratch,
  staged: StagedFile,
  { file: { table }, domain, mapping }: MappedFile,
  { catalogue, needsOneRow, write }: Importing,
): Promise<Omit<ImportedFile, 'notes'>> => {
  const { sql } = scratch;
  const records = await keptRecords(scratch, staged, mapping);
  const rows = Number(mapping.key === undefined ? staged.rows : await sql.countRows(records));
  if (rows === 0)
    throw new ImportError('NothingMapped', 'it has headings and no rows; export it again, or leave it out');

  const select = `SELECT subject, ${attributesSql(catalogue, domain, staged)} FROM ${records}`;
  const written = await withFormatErrors(table, () => write(scratch, select));
  if (needsOneRow && written.people < rows) {
    const secondRow = await secondRowIn(sql, records);
    if (secondRow !== undefined) throw new RowError('KeyNotUnique', secondRowFault(mapping.subject, secondRow));
  }
  return { ...written, rows };
};

/** Writes the rows that can be read, without the checks that would refuse the file. Throws ImportError. */
export const uncheckedRecords = async (
  scratch: Scratch,
  table: FileTable,
  { domain, mapping }: Pick<MappedFile, 'domain' | 'mapping'>,
  catalogue: Catalogue,
  write: Importing['write'],
): Promise<WrittenRecords> => {
  const lenient = { ...mapping, unmatched: 'skip' } as const;
  const { staged } = await stageRows(scratch, table, { domain, mapping: lenient, isNoted: true }, catalogue);
  try {
    const records = await keptRecords(scratch, staged, lenient);
    const select = `SELECT subject, ${attributesSql(catalogue, domain, staged)} FROM ${records}`;
    return await withFormatErrors(table, () => write(scratch, select));
  } finally {
    await unstage(scratch.sql);
  }
};

const stageAndWrite = async (
  scratch: Scratch,
  table: FileTable,
  mapped: MappedFile,
  importing: Importing,
): Promise<ImportedFile> => {
  const { sql } = scratch;
  const { domain, mapping, causes } = mapped;
  const { catalogue, isStandalone, isHeeded } = importing;
  const { staged, losses } = await stageRows(scratch, table, mapped, catalogue);
  const notes = [
    ...causes,
    ...stagingNotes(staged, losses),
    ...(hasOneRowPerSubject(catalogue, domain) ? [] : await stagedCrowdNotes(sql, staged)),
    ...(isStandalone ? await nameFormNotes(sql, '(SELECT DISTINCT subject AS name FROM staged)') : []),
  ].filter((note) => !isHeeded(note));
  try {
    const refusal = refusalForLosses(losses.faulty, Number(staged.rows), mapping.unmatched);
    if (refusal) throw refusal;
    const written = await writeRecords(scratch, staged, mapped, importing);
    const passed = passGate(notes, mapping);
    const stored = `read_parquet(${quoteLiteral(written.path)})`;
    const limitNotes = await rowLimitNotes(sql, catalogue, domain, stored);
    const heavyNotes = await heaviestNotes(sql, catalogue, domain, `(FROM ${stored} WHERE subject IS NOT NULL)`);
    await unstage(sql);
    return { ...written, notes: [...passed, ...limitNotes, ...heavyNotes] };
  } catch (cause) {
    throw withFurtherCauses(cause, notes, mapping);
  }
};

/**
 * Numbering the rows limits DuckDB to one thread. So the first attempt goes without numbers, and
 * only a faulty file is staged again, to say in which row the fault lies.
 */
const importUnnumberedFirst = async (
  scratch: Scratch,
  mapped: MappedFile,
  importing: Importing,
): Promise<ImportedFile> => {
  const { table } = mapped.file;
  try {
    return await stageAndWrite(scratch, { ...table, number: '0::BIGINT' }, mapped, importing);
  } catch (cause) {
    if (!(cause instanceof ImportError) || cause.code === 'FileInDoubt') throw cause;
    return stageAndWrite(scratch, table, mapped, importing);
  }
};

/** Throws ScsError with the code and the message with which a Vault would refuse the file. */
export const importFile = async (scratch: Scratch, mapped: MappedFile, importing: Importing): Promise<ImportedFile> => {
  const { table, path, located, close } = mapped.file;
  try {
    const { key, unmatched } = mapped.mapping;
    const needsRowNumbers = key !== undefined || unmatched === 'skip';
    if (needsRowNumbers) return await stageAndWrite(scratch, table, mapped, importing);
    return await importUnnumberedFirst(scratch, mapped, importing);
  } catch (cause) {
    return inFile(path)(await located(cause));
  } finally {
    await close();
  }
};
