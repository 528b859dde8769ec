/**
 * Implements `import --check` for the Vault and the plugin. It takes or proposes a mapping, tries
 * it on the whole file, and stores nothing.
 */
import { textsOf } from '@scs/protocol/core';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
import { alignColumns } from '@scs/runtime';
import type { ImportAttribute } from './attributes.ts';
import { findingLine, printable, shownValue, type Finding } from './findings.ts';
import { formatColumnNames, partitionsOf, unreadColumns, type UnmatchedReason } from './fields.ts';
import { inspectParquet } from './formats/parquet.ts';
import { textRows } from './formats/text-rows.ts';
import { lastRowFault } from './corrections.ts';
import { describeRowFault, RowError, type ImportError } from './import-error.ts';
import { lacksHeader } from './guess/header.ts';
import type { FirstRows } from './guess/profile.ts';
import { toYamlFlow, type MappingPreset } from './guess/settings.ts';
import type { MappingProposal } from './propose.ts';
import { secondRowFault, sharedKeyFault } from './notes.ts';
import { readFileHead, readTextChunks, type FileFormat } from './formats/text.ts';
import type { ImportNote } from './import-note.ts';

export const SAMPLE_ROWS = 1000;
export const SHOWN_RECORDS = 5;
const MAX_SOURCE_NAME = 63;
/** The rows that do not map for one reason in one column. */
export interface RejectedRows {
  readonly column: string;
  readonly reason: UnmatchedReason;
  readonly rows: string;
  /** Rows are numbered from 1. */
  readonly firstRow: string;
  readonly expected: string;
}
export interface DryRunResult {
  /** The number of rows that map. */
  readonly rows: number;
  /**
   * The number of those rows that repeat a key in the file. `shared` is the first that also has
   * different values.
   */
  readonly duplicates: number;
  /** The column of the key, which the mapping or the table names. */
  readonly key: string;
  readonly shared: number | undefined;
  /** The first row whose subject has an earlier one, in a table with one row for each. */
  readonly secondRow: number | undefined;
  readonly findings: readonly Finding[];
  /** The first records as they are stored, by field name. */
  readonly records: readonly Readonly<Record<string, string | null>>[];
  /** Sorted by their first row. */
  readonly losses: readonly RejectedRows[];
  readonly unread: readonly string[];
  readonly notes: readonly ImportNote[];
}
export interface FileCheck {
  readonly path: string;
  /** The file's display name. */
  readonly name: string;
  readonly format: FileFormat;
  readonly encoding?: string | undefined;
  /** Set if the file is a copy of this source's rows. */
  readonly postgres?: PostgresSource | undefined;
  readonly domain: string;
  readonly attributes: readonly ImportAttribute[];
  readonly mapping: Mapping | undefined;
  readonly preset?: MappingPreset | undefined;
  /** Receives the outcome as data, before a refusal is thrown. */
  readonly onResult?: (result: DryRunResult & { readonly mapping: Mapping }) => void;
  readonly sampleParquet: () => Promise<FirstRows>;
  readonly propose: (preset: MappingPreset) => Promise<MappingProposal>;
  readonly attempt: (mapping: Mapping) => Promise<DryRunResult>;
}
export type Say = (line: string) => void;

/** Returns the error with which an import refuses these losses, given that `rows` rows map. */
export const refusalForLosses = (
  [first]: readonly RejectedRows[],
  rows: number,
  unmatched: Mapping['unmatched'],
): ImportError | undefined => {
  if (!first) return undefined;
  const fault = { column: first.column, row: Number(first.firstRow), problem: `expected ${first.expected}` };
  if (unmatched === 'refuse') return new RowError('ValueInvalid', fault);
  return rows === 0 ? new RowError('NothingMapped', fault) : undefined;
};
export const assertLossesAllowed = (...file: Parameters<typeof refusalForLosses>): void => {
  const refusal = refusalForLosses(...file);
  if (refusal) throw refusal;
};

/** The file of a check, and how to read the first rows of Parquet, which takes a database. */
export type SampledFile = Pick<
  FileCheck,
  'path' | 'name' | 'format' | 'encoding' | 'preset' | 'sampleParquet' | 'postgres'
>;
/** Reads the first rows, and guesses the encoding and whether the header is missing. */
const sampleText = async (
  { path, preset, encoding = preset?.csv?.encoding }: SampledFile,
  format: Exclude<FileFormat, 'parquet'>,
  say: Say,
) => {
  const csv: NonNullable<Mapping['csv']> = { ...preset?.csv, ...(encoding !== undefined && { encoding }) };
  const questions: string[] = [];
  // An undefined piece marks a byte that is invalid in the encoding.
  if (format !== 'xlsx')
    for await (const piece of readTextChunks(path, (await readFileHead(path, encoding, format)).encoding))
      if (piece === undefined) csv.encoding ??= 'windows-1252';
  if (csv.encoding !== encoding) questions.push('The file is not in UTF-8. Is windows-1252 (Latin-1) its encoding?');
  const read = async () => {
    const { columns, description, batches } = await textRows({ path, format }, [], { csv, sheet: preset?.sheet });
    const rows: (readonly string[])[] = [];
    for await (const batch of batches())
      if (rows.push(...batch.slice(0, SAMPLE_ROWS).map(({ cells }) => cells)) >= SAMPLE_ROWS) break;
    return { columns, description, rows, csv, questions };
  };
  const first = await read();
  say(printable(first.description));
  if (format !== 'csv' || csv.columns || !lacksHeader(first)) return first;
  csv.columns = first.columns.map((_, i) => `column${i + 1}`);
  questions.push('The first line looks like a record. What are the columns called? Write it in csv.columns.');
  return read();
};
/**
 * Reads the first rows of a file of any format, and says what it is. `csv` and `questions` have
 * what had to be guessed.
 */
export const sampleFile = async (file: SampledFile, say: Say) => {
  const { format, path } = file;
  if (format === 'parquet' && !file.postgres) say((await inspectParquet(path)).description);
  const { csv, questions, columns, rows } =
    format === 'parquet'
      ? { ...(await file.sampleParquet()), csv: {}, questions: [] }
      : await sampleText(file, format, say);
  const partitions = partitionsOf(file.name).filter(([name]) => !columns.some((column) => column.name === name));
  const sample: FirstRows = {
    columns: [...columns, ...partitions.map(([name]) => ({ name, type: 'VARCHAR' }))],
    rows: rows.map((row) => [...row, ...partitions.map(([, value]) => value)]),
  };
  say(printable(`Columns: ${formatColumnNames(unreadColumns(sample.columns, []).map(({ name }) => name))}`));
  return { ...sample, csv: csv as NonNullable<Mapping['csv']>, questions: questions as readonly string[] };
};

/** Prints indented lines under a title, or nothing if there are no lines. */
export const section = (say: Say, title: string, lines: readonly string[]): void => {
  if (lines.length > 0) for (const line of ['', title, ...lines.map((text) => `  ${text}`)]) say(printable(line));
};
/** Writes an entry of a Vault's `spec.sources`. */
export const sourceLines = (
  { domain, format, name, postgres }: Pick<FileCheck, 'domain' | 'format' | 'name' | 'postgres'>,
  { subject, attributes, producerColumn, ...rest }: Mapping,
): readonly string[] => [
  `- domain: ${domain}`,
  ...(postgres
    ? [`  name: ${toYamlFlow(domain.slice(-MAX_SOURCE_NAME))}`, `  postgres: ${toYamlFlow(postgres)}`]
    : [`  format: ${format}`, `  path: ${toYamlFlow(name || 'FILE')}`]),
  '  mapping:',
  ...Object.entries({
    ...(subject !== 'subject' && { subject }),
    ...rest,
    ...(producerColumn !== 'producer' && { producerColumn }),
  }).map(([key, value]) => `    ${key}: ${toYamlFlow(value)}`),
  `    attributes:${attributes.length === 0 ? ' []' : ''}`,
  ...attributes.map(
    ({ values, ...mapped }) => `      - ${toYamlFlow({ ...mapped, ...(values.length > 0 && { values }) })}`,
  ),
];
const proposeAndPrint = async (checking: FileCheck, say: Say): Promise<Mapping> => {
  const { csv, questions } = await sampleFile(checking, say);
  const proposal = await checking.propose({ ...checking.preset, ...(Object.keys(csv).length > 0 && { csv }) });
  const { mapping, subjectQuestion } = proposal;
  section(say, 'Proposed for vault import --mapping FILE, or for spec.sources:', sourceLines(checking, mapping));
  section(say, 'For you to decide:', [
    ...questions,
    ...textsOf(proposal.questions),
    ...(subjectQuestion ? [subjectQuestion] : []),
  ]);
  return mapping;
};
const recordTableLines = (
  records: DryRunResult['records'],
  attributes: readonly ImportAttribute[],
): readonly string[] => {
  const [first] = records;
  if (!first) return [];
  const columns: readonly ImportAttribute[] = [{ name: 'subject', type: 'string' } as const, ...attributes].filter(
    ({ name }) => name in first,
  );
  const cellsOf = (record: typeof first): readonly string[] =>
    columns.map((attribute) => {
      const stored = record[attribute.name];
      return typeof stored === 'string' ? shownValue(attribute, stored) : '(missing)';
    });
  return aligned([columns.map(({ name, field }) => field ?? name), ...records.map(cellsOf)]);
};
/** Lays out rows of equal length as a table, with long cells cut to 40 characters. */
export const aligned = (table: readonly (readonly string[])[]): readonly string[] => {
  const rows = table.map((row) => row.map((cell) => cell.replace(/^(.{39}).{2,}$/su, '$1…')));
  return alignColumns(rows);
};
export const describeLoss = ({ rows, firstRow, column, expected }: RejectedRows): string =>
  `${rows} rows, first row ${firstRow}: column ${column}: expected ${expected}`;

/**
 * Reports its findings to `say`. Throws the ImportError with which an import would reject the file.
 */
export const checkFile = async (checking: FileCheck, say: Say): Promise<void> => {
  const mapping = checking.mapping ? { ...checking.mapping, ...checking.preset } : await proposeAndPrint(checking, say);
  const result = await checking.attempt(mapping);
  checking.onResult?.({ mapping, ...result });
  const { rows, key, duplicates, shared, secondRow, findings, records, losses, unread, notes } = result;
  const { changed = 'refuse', unmatched } = mapping;
  const describeClash = changed === 'replace' ? lastRowFault : sharedKeyFault;
  const clash = shared === undefined || changed === 'add' ? undefined : describeClash(key, shared);
  const refusesClash = changed === 'refuse' && unmatched === 'refuse';
  section(say, 'The first records, as they would be stored:', recordTableLines(records, checking.attributes));
  section(say, 'Notes:', textsOf(notes));
  section(say, 'Values that questions would not see as written:', findings.map(findingLine));
  section(say, 'What would be lost:', [
    ...(unread.length > 0 ? [`columns that are not read: ${formatColumnNames(unread)}`] : []),
    ...losses.map(describeLoss),
    ...(duplicates > 0 ? [`${duplicates} rows whose key came before in the file`] : []),
    ...(clash !== undefined && !refusesClash ? [describeRowFault(clash)] : []),
  ]);
  say('');
  say(
    `${rows - duplicates} of ${losses.reduce((sum, loss) => sum + Number(loss.rows), rows)} rows map. Nothing was stored.`,
  );
  if (losses.length > 0 && mapping.unmatched === 'refuse')
    say('An import would refuse the file. With unmatched: skip it would leave those rows out.');
  assertLossesAllowed(losses, rows, mapping.unmatched);
  if (clash !== undefined && refusesClash) throw new RowError('KeyNotUnique', clash);
  if (secondRow !== undefined) throw new RowError('KeyNotUnique', secondRowFault(mapping.subject, secondRow));
};
