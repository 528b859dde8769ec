/**
 * Implements `import --check` for the Vault and the plugin. It takes or proposes a mapping, tries
 * it on the whole file, and stores nothing. A mapping says which of the file's columns fill which
 * attributes of the table. A row "maps" if its cells pass all checks.
 */
import { noteOf, textsOf, type Note } from '@scs/protocol/core';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
import { alignColumns } from '@scs/runtime';
import type { ImportAttribute } from './attributes.ts';
import { findingLine, printable, shownValue, type Finding } from './findings.ts';
import { formatColumnNames, partitionsOf, unreadColumns, type UnmatchedReason } from './fields.ts';
import type { FilePlace } from './formats/bytes.ts';
import { inspectParquet } from './formats/parquet.ts';
import { textRows } from './formats/text-rows.ts';
import { lastRowFault } from './corrections.ts';
import { describeRowFault, RowError, type ImportError, type RowFault } from './import-error.ts';
import { isCause } from './gate/fates.ts';
import { passGate, withFurtherCauses } from './gate/gate.ts';
import { lacksHeader } from './guess/header.ts';
import type { FirstRows } from './guess/profile.ts';
import { toYamlFlow, type MappingPreset } from './guess/settings.ts';
import type { MappingProposal } from './propose.ts';
import { secondRowFault, sharedKeyFault } from './notes.ts';
import type { FileFormat } from './formats/text.ts';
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
  /** The number of those rows that an import would drop, because the file repeats their key. */
  readonly duplicates: number;
  /** The column of the key, which the mapping or the table names. */
  readonly key: string;
  /** The number of the first such row whose values differ from those of the row that stays. */
  readonly shared: number | undefined;
  /** The number of the first row that repeats a person, if the table allows one row per person. */
  readonly secondRow: number | undefined;
  readonly findings: readonly Finding[];
  /** The first records as they are stored, by field name. */
  readonly records: readonly Readonly<Record<string, string | null>>[];
  /** The rows that do not map, in groups that are sorted by their first row. */
  readonly losses: readonly RejectedRows[];
  readonly unread: readonly string[];
  readonly notes: readonly ImportNote[];
}
export interface FileCheck {
  readonly path: FilePlace;
  /** The file's display name. */
  readonly name: string;
  readonly format: FileFormat;
  readonly encoding?: string | undefined;
  /** Set if the file is a copy of this source's rows. */
  readonly postgres?: PostgresSource | undefined;
  readonly domain: string;
  readonly attributes: readonly ImportAttribute[];
  readonly mapping: Mapping | undefined;
  /** The settings that the user gave. They override those of the mapping or the proposal. */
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
  [first, ...others]: readonly RejectedRows[],
  rows: number,
  unmatched: Mapping['unmatched'],
): ImportError | undefined => {
  if (!first) return undefined;
  const fault = { column: first.column, row: Number(first.firstRow), problem: `expected ${first.expected}` };
  const further = others.map((loss) => noteOf('cells-invalid', describeLoss(loss), { columns: [loss.column] }));
  if (unmatched === 'refuse') return new RowError('ValueInvalid', fault).withCauses(further);
  return rows === 0 ? new RowError('NothingMapped', fault) : undefined;
};
export const assertLossesAllowed = (
  losses: readonly RejectedRows[],
  rows: number,
  unmatched: Mapping['unmatched'],
): void => {
  const refusal = refusalForLosses(losses, rows, unmatched);
  if (refusal) throw refusal;
};

/** The file to check. The caller supplies `sampleParquet`, because that needs a database. */
export type SampledFile = Pick<
  FileCheck,
  'path' | 'name' | 'format' | 'encoding' | 'preset' | 'sampleParquet' | 'postgres'
>;
type TextFormat = Exclude<FileFormat, 'parquet'>;
type CsvOptions = NonNullable<Mapping['csv']>;
/** `csv` includes what had to be guessed, and `questions` ask the user to confirm it. */
interface FileSample extends FirstRows {
  readonly csv: CsvOptions;
  readonly questions: readonly string[];
}

const firstTextRows = async (
  { path, preset }: SampledFile,
  format: TextFormat,
  csv: CsvOptions,
): Promise<FirstRows & { readonly description: string }> => {
  const { columns, description, batches } = await textRows({ path, format }, [], { csv, sheet: preset?.sheet });
  const rows: (readonly string[])[] = [];
  for await (const batch of batches()) {
    rows.push(...batch.slice(0, SAMPLE_ROWS).map(({ cells }) => cells));
    if (rows.length >= SAMPLE_ROWS) break;
  }
  return { columns, description, rows };
};

/** Reads the first rows, and guesses whether the header is missing. */
const sampleText = async (file: SampledFile, format: TextFormat, say: Say): Promise<FileSample> => {
  const csv: CsvOptions = { ...file.preset?.csv };
  if (file.encoding !== undefined) csv.encoding = file.encoding;
  const questions: string[] = [];
  let sample = await firstTextRows(file, format, csv);
  say(printable(sample.description));
  if (format === 'csv' && !csv.columns && lacksHeader(sample)) {
    csv.columns = sample.columns.map((_, i) => `column${i + 1}`);
    questions.push('The first line looks like a record. What are the columns called? Write it in csv.columns.');
    sample = await firstTextRows(file, format, csv);
  }
  return { ...sample, csv, questions };
};

const sampleParquetFile = async (file: SampledFile, say: Say): Promise<FileSample> => {
  if (!file.postgres) say((await inspectParquet(file.path)).description);
  return { ...(await file.sampleParquet()), csv: {}, questions: [] };
};

/** Reads the first rows of a file of any format, and says what it is. */
export const sampleFile = async (file: SampledFile, say: Say): Promise<FileSample> => {
  const { csv, questions, columns, rows } =
    file.format === 'parquet' ? await sampleParquetFile(file, say) : await sampleText(file, file.format, say);
  const partitions = partitionsOf(file.name).filter(([name]) => !columns.some((column) => column.name === name));
  const sample: FirstRows = {
    columns: [...columns, ...partitions.map(([name]) => ({ name, type: 'VARCHAR' }))],
    rows: rows.map((row) => [...row, ...partitions.map(([, value]) => value)]),
  };
  say(printable(`Columns: ${formatColumnNames(unreadColumns(sample.columns, []).map(({ name }) => name))}`));
  return { ...sample, csv, questions };
};

/** Prints indented lines under a title, or nothing if there are no lines. */
export const section = (say: Say, title: string, lines: readonly string[]): void => {
  if (lines.length === 0) return;
  say('');
  say(printable(title));
  for (const line of lines) say(printable(`  ${line}`));
};

/** Writes a mapping in YAML, without the default columns of the subject and the producer. */
const mappingLines = ({ subject, attributes, producerColumn, ...rest }: Mapping): string[] => {
  const settings = {
    ...(subject !== 'subject' && { subject }),
    ...rest,
    ...(producerColumn !== 'producer' && { producerColumn }),
  };
  const entries = attributes.map(({ values, ...entry }) => (values.length > 0 ? { ...entry, values } : entry));
  return [
    ...Object.entries(settings).map(([key, value]) => `${key}: ${toYamlFlow(value)}`),
    entries.length === 0 ? 'attributes: []' : 'attributes:',
    ...entries.map((entry) => `  - ${toYamlFlow(entry)}`),
  ];
};

/** Writes an entry of a Vault's `spec.sources`. */
export const sourceLines = (
  { domain, format, name, postgres }: Pick<FileCheck, 'domain' | 'format' | 'name' | 'postgres'>,
  mapping: Mapping,
): readonly string[] => {
  const origin = postgres
    ? [`  name: ${toYamlFlow(domain.slice(-MAX_SOURCE_NAME))}`, `  postgres: ${toYamlFlow(postgres)}`]
    : [`  format: ${format}`, `  path: ${toYamlFlow(name || 'FILE')}`];
  return [`- domain: ${domain}`, ...origin, '  mapping:', ...mappingLines(mapping).map((line) => `    ${line}`)];
};

/** `causes` are the guesses that must not be made. */
interface ChosenMapping {
  readonly mapping: Mapping;
  readonly causes: readonly Note[];
}

/** Leaves out the guessed format of each column whose order of day and month is open, so that nobody pastes it. */
export const withoutGuessedOrder = (mapping: Mapping, notes: readonly Note[]): Mapping => {
  const open = notes.flatMap(({ code, about }) => (code === 'date-order' ? (about.columns ?? []) : []));
  const attributes = mapping.attributes.map((entry) => {
    const { dateFormat: _, ...rest } = entry;
    return open.includes(entry.column) ? rest : entry;
  });
  return { ...mapping, attributes };
};

const proposeAndPrint = async (checking: FileCheck, say: Say): Promise<ChosenMapping> => {
  const { csv, questions } = await sampleFile(checking, say);
  const proposal = await checking.propose({ ...checking.preset, ...(Object.keys(csv).length > 0 && { csv }) });
  const { mapping, subjectQuestion } = proposal;
  const causes = proposal.questions.filter(isCause);
  const lines = sourceLines(checking, withoutGuessedOrder(mapping, causes));
  section(say, 'Proposed for vault import --mapping FILE, or for spec.sources:', lines);
  section(say, 'For you to decide:', [
    ...questions,
    ...textsOf(proposal.questions.filter((question) => !isCause(question))),
    ...(subjectQuestion ? [subjectQuestion] : []),
  ]);
  return { mapping, causes };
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
 * Describes the first row that repeats a key with other values. With `changed: add`, such a row is
 * simply another record.
 */
const keyClashOf = ({ key, shared }: DryRunResult, { changed }: Mapping): RowFault | undefined => {
  if (shared === undefined || changed === 'add') return undefined;
  return changed === 'replace' ? lastRowFault(key, shared) : sharedKeyFault(key, shared);
};
const refusesKeyClash = ({ changed = 'refuse', unmatched }: Mapping): boolean =>
  changed === 'refuse' && unmatched === 'refuse';

const lossLines = (result: DryRunResult, mapping: Mapping): string[] => {
  const { unread, losses, duplicates } = result;
  const lines: string[] = [];
  if (unread.length > 0) lines.push(`columns that are not read: ${formatColumnNames(unread)}`);
  lines.push(...losses.map(describeLoss));
  if (duplicates > 0) lines.push(`${duplicates} rows whose key came before in the file`);
  const clash = keyClashOf(result, mapping);
  if (clash && !refusesKeyClash(mapping)) lines.push(describeRowFault(clash));
  return lines;
};

const printResult = (
  result: DryRunResult,
  mapping: Mapping,
  attributes: readonly ImportAttribute[],
  say: Say,
): void => {
  const { rows, duplicates, findings, records, losses, notes } = result;
  section(say, 'The first records, as they would be stored:', recordTableLines(records, attributes));
  section(say, 'Notes:', textsOf(notes.filter((note) => !isCause(note))));
  section(say, 'Values that questions would not see as written:', findings.map(findingLine));
  section(say, 'What would be lost:', lossLines(result, mapping));
  const rejectedRows = losses.reduce((sum, loss) => sum + Number(loss.rows), 0);
  say('');
  say(`${rows - duplicates} of ${rows + rejectedRows} rows map. Nothing was stored.`);
  if (losses.length > 0 && mapping.unmatched === 'refuse')
    say('An import would refuse the file. With unmatched: skip it would leave those rows out.');
};

const assertImportable = (result: DryRunResult, mapping: Mapping): void => {
  const { losses, rows, secondRow } = result;
  assertLossesAllowed(losses, rows, mapping.unmatched);
  const clash = keyClashOf(result, mapping);
  if (clash && refusesKeyClash(mapping)) throw new RowError('KeyNotUnique', clash);
  if (secondRow !== undefined) throw new RowError('KeyNotUnique', secondRowFault(mapping.subject, secondRow));
};

/**
 * Reports its findings to `say`. Throws the ImportError with which an import would reject the file.
 */
export const checkFile = async (checking: FileCheck, say: Say): Promise<void> => {
  const { mapping, causes } = checking.mapping
    ? { mapping: { ...checking.mapping, ...checking.preset }, causes: [] }
    : await proposeAndPrint(checking, say);
  const result = await checking.attempt(mapping);
  checking.onResult?.({ mapping: withoutGuessedOrder(mapping, causes), ...result });
  printResult(result, mapping, checking.attributes, say);
  const notes = [...causes, ...result.notes];
  try {
    assertImportable(result, mapping);
  } catch (error) {
    throw withFurtherCauses(error, notes, mapping);
  }
  passGate(notes, mapping);
};
