/** Imports one file with a Vault's own staging, and writes its records as a Vault stores them. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import {
  assertLossesAllowed,
  fieldsOf,
  findingLine,
  importAttributesOf,
  ImportError,
  secondRowMessage,
} from '@scs/ingest';
import { quoteIdentifier, secondRowIn, sqlType, stage, withFormatErrors, type FileTable } from '@scs/vault/staging';
import type { DataFile } from './layout.ts';
import { fileError, type Scratch } from './scratch.ts';
import type { WrittenRecords } from './snapshot.ts';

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
  readonly notes: readonly string[];
}

interface Importing {
  readonly catalogue: Catalogue;
  /** Whether a second row of a person refuses the file, as a Vault's table of one row does. */
  readonly needsOneRow: boolean;
  readonly write: (scratch: Scratch, select: string) => Promise<WrittenRecords>;
}

/** Nobody is rewarded for the records of a trial. */
const NO_PRODUCER = `0x${'0'.repeat(64)}`;

const imported = async (
  scratch: Scratch,
  table: FileTable,
  { domain, mapping, isNoted }: MappedFile,
  { catalogue, needsOneRow, write }: Importing,
): Promise<ImportedFile> => {
  const { sql } = scratch;
  const { subject, unmatched } = mapping;
  const columns = importAttributesOf(catalogue, domain);
  const expected = fieldsOf(domain, columns, { ...mapping, producer: NO_PRODUCER });
  const { losses, fields, notes, findings, ...staged } = await stage(sql, table, {
    expected,
    others: 'ignore',
    unmatched,
  });
  const rows = Number(staged.rows);
  assertLossesAllowed(losses, rows, unmatched);
  if (rows === 0)
    throw new ImportError('NothingMapped', 'it has headings and no rows; export it again, or leave it out');
  const values = columns.map((column) => {
    const name = quoteIdentifier(column.name);
    return `${fields.some((field) => field.name === column.name) ? name : 'NULL'}::${sqlType(column)} AS ${name}`;
  });
  const written = await withFormatErrors(table, () =>
    write(scratch, `SELECT subject, ${values.join(', ')} FROM staged`),
  );
  const second = needsOneRow && written.people < rows ? await secondRowIn(sql, 'staged') : undefined;
  if (second !== undefined) throw new ImportError('KeyNotUnique', secondRowMessage(subject, second));
  await sql.run(`DROP VIEW staged; DROP ${table.format === 'parquet' ? 'VIEW' : 'TABLE'} checked`);
  return { ...written, rows, notes: isNoted ? notes : [...notes, ...findings.map(findingLine)] };
};

/** Throws ScsError with the code and the message with which a Vault would refuse the file. */
export const importFile = async (scratch: Scratch, mapped: MappedFile, importing: Importing): Promise<ImportedFile> => {
  const { table, path, located, close } = mapped.file;
  try {
    // Numbering the rows takes one thread, so it is done only to say where a fault lies.
    return await imported(scratch, { ...table, number: '0::BIGINT' }, mapped, importing).catch((cause: unknown) => {
      if (!(cause instanceof ImportError)) throw cause;
      return imported(scratch, table, mapped, importing);
    });
  } catch (cause) {
    throw fileError(await located(cause), path);
  } finally {
    await close();
  }
};
