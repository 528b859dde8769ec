/** Predicts how a Vault would import a file's rows, without needing a Vault. */
import {
  absentNotes,
  cellNote,
  cellReader,
  columnNotes,
  currenciesNote,
  currencyColumns,
  currencyIn,
  describeExpected,
  exceeds,
  filteredNote,
  foldColumnName,
  fullMatchRegex,
  hasFractions,
  ImportError,
  INTEGER_AS_FLOAT,
  isAmount,
  isAttribute,
  lacksDecimalMark,
  limitFinding,
  matchColumns,
  MAX_SHARING_SUBJECTS,
  normalizeName,
  partitionsOf,
  precisionFinding,
  precisionTest,
  remarksOn,
  SAMPLE_ROWS,
  sharedIdentifierMessage,
  SHOWN_RECORDS,
  typeFor,
  unreadColumns,
  valueCounter,
  withDecimalMark,
  type CellNote,
  type DryRunResult,
  type FileColumn,
  type FileRows,
  type Finding,
  type ImportField,
  type RejectedRows,
} from '@scs/ingest';

/** Keys are compared in memory, so their number is limited. */
const MAX_KEYS = 2_000_000;
const ROWS_A_LINE = 500_000;
const floated = fullMatchRegex(INTEGER_AS_FLOAT);

type Cells = readonly string[];
type CheckedRecord = DryRunResult['records'][number];
interface Column extends FileColumn {
  readonly of: (row: Cells) => string;
}

/** Parses a field's cells, and counts the findings to report. */
const countingCellReader = (field: ImportField, column: Column) => {
  const type = typeFor(field, column);
  const [readTidy, remarks] = [cellReader(field, type), remarksOn(field, type)];
  const [counts, currencies] = [new Map<CellNote, number>(), new Set<string>()];
  const note = (which: CellNote) => counts.set(which, (counts.get(which) ?? 0) + 1);
  const { of: attribute } = field;
  const limits = (attribute?.limits ?? []).map((limit) => ({
    limit,
    isExceeded: exceeds(limit, attribute!),
    counter: valueCounter(),
  }));
  const isTooPrecise = precisionTest(field, type);
  const tooPrecise = valueCounter();
  let cell = '';
  const read = (row: Cells) => {
    const raw = column.of(row);
    cell = type === 'VARCHAR' ? normalizeName(raw) : raw;
    if (type !== 'VARCHAR') return readTidy(raw === '' ? null : raw);
    if (cell !== raw) note('respelled');
    if (cell !== '' && field.markers.includes(cell)) note('marked');
    if (field.doubtful?.includes(cell)) note('doubtful');
    if (field.kind === 'name' && floated.test(raw)) note('floated');
    return readTidy(cell);
  };
  /** Takes the value that was read last, once its whole row has mapped. */
  const keep = (value: string | null): void => {
    if (value === null) return void (field.identifier && !field.markers.includes(cell) && note('unidentified'));
    for (const remark of remarks(cell, value)) note(remark);
    for (const { isExceeded, counter } of limits) if (isExceeded(value)) counter.add(value);
    if (isTooPrecise(cell)) tooPrecise.add(cell);
    const currency = isAmount(field) && !field.values?.length ? currencyIn(cell) : undefined;
    if (currency !== undefined) currencies.add(currency);
  };
  const notes = () => [
    ...[...counts].map(([which, rows]) => cellNote(field, which, rows)),
    ...(currencies.size > 1 ? [currenciesNote(field.from, 'signs')] : []),
  ];
  const findings = (): readonly Finding[] =>
    attribute
      ? [
          ...limits.map(({ limit, counter }) => limitFinding(limit, attribute, counter.tally())),
          precisionFinding(attribute, tooPrecise.tally()),
        ].filter(({ rows }) => rows > 0)
      : [];
  return { field, read, keep, notes, findings };
};
const rowFilter = ({ filter, markers }: ImportField, { of, type }: Column): ((row: Cells) => boolean) => {
  const { values, keeps } = filter!;
  return (row) => {
    const text = hasFractions(type) ? of(row).replace(/\.0+$/, '') : normalizeName(of(row));
    return values.includes(markers.includes(text) ? '' : text.toLowerCase()) === keeps;
  };
};

/** Returns what throws ImportError once an identifier stands for a crowd of subjects. */
const crowdCheck = ({ name, from }: ImportField): ((record: CheckedRecord, row: number) => void) => {
  const seen = new Map<string, { readonly row: number; readonly subjects: string[] }>();
  return ({ [name]: digest, subject }, row) => {
    if (!digest) return;
    const known = seen.get(digest);
    if (!known) return void (seen.size < MAX_KEYS && seen.set(digest, { row, subjects: [subject!] }));
    if (!known.subjects.includes(subject!) && known.subjects.push(subject!) > MAX_SHARING_SUBJECTS)
      throw new ImportError('IdentifierShared', sharedIdentifierMessage(from, known.row));
  };
};

const firstRows = async (file: FileRows): Promise<readonly Cells[]> => {
  const rows: Cells[] = [];
  for await (const batch of file.batches())
    if (rows.push(...batch.slice(0, SAMPLE_ROWS - rows.length).map(({ cells }) => cells)) === SAMPLE_ROWS) break;
  return rows;
};

/** With `hasOneRow` it looks for a subject's second row. Throws ImportError. */
export const dryRunImport = async (
  file: FileRows,
  path: string,
  { fields, hasOneRow }: { readonly fields: readonly ImportField[]; readonly hasOneRow: boolean },
  progress: (line: string) => void,
): Promise<DryRunResult> => {
  const partitions = partitionsOf(path).filter(
    ([name]) => !file.columns.some((own) => foldColumnName(own.name) === foldColumnName(name)),
  );
  const columns: readonly Column[] = [
    ...file.columns.map((column, i) => ({ ...column, of: (row: Cells) => row[i] ?? '' })),
    ...partitions.map(([name, value]) => ({ name, type: 'VARCHAR', of: () => value })),
  ];
  const found = matchColumns(fields, columns, file.shape);
  const sample = fields.some(({ places }) => places) ? await firstRows(file) : [];
  const readers = fields.flatMap((field, i) => {
    const column = found[i];
    if (!column || field.filter) return [];
    const marked = lacksDecimalMark(field, column.type) ? withDecimalMark(field, sample.map(column.of)) : field;
    return [countingCellReader(marked, column)];
  });
  const filters = fields.flatMap((field, i) => (found[i] && field.filter ? [rowFilter(field, found[i])] : []));
  const unread = unreadColumns(columns, found);
  const read = readers.map(({ field }) => field);
  const currencies = currencyColumns(read, unread).map((column) => ({ ...column, seen: new Set<string>() }));
  const crowdChecks = read.filter(({ identifier }) => identifier).map(crowdCheck);
  const keyed = fields.some(({ name }) => name === 'key');
  const [losses, keys, records] = [new Map<string, RejectedRows>(), new Map<string, string>(), [] as CheckedRecord[]];
  let [number, rows, duplicates, filtered] = [0, 0, 0, 0];
  let shared: number | undefined;
  let secondRow: number | undefined;
  const subjects = new Set<unknown>();

  const recordOf = (row: Cells): CheckedRecord | undefined => {
    const record: Record<string, string | null> = {};
    for (const [field, value] of readers.map((reader) => [reader.field, reader.read(row)] as const)) {
      if (value === null || typeof value === 'string') {
        record[field.name] = value;
        continue;
      }
      const { reason, says: expected = describeExpected(field) } = value;
      const loss = losses.get(field.name + reason + expected) ?? {
        column: field.from,
        reason,
        expected,
        rows: '0',
        firstRow: String(number),
      };
      losses.set(field.name + reason + expected, { ...loss, rows: String(Number(loss.rows) + 1) });
      return undefined;
    }
    for (const { field, keep } of readers) keep(record[field.name]!);
    for (const { seen, of } of currencies) if (seen.size < 2 && of(row).trim()) seen.add(of(row).trim().toUpperCase());
    return record;
  };
  const compare = (record: CheckedRecord): void => {
    const of = (which: (field: ImportField) => boolean): string =>
      JSON.stringify(fields.filter(which).map(({ name }) => record[name]));
    const [key, values] = [of(({ kind }) => kind === 'name' || kind === 'part'), of(isAttribute)];
    const before = keys.get(key);
    if (before === undefined) return void (keys.size < MAX_KEYS && keys.set(key, values));
    duplicates++;
    if (before !== values) shared ??= number;
  };
  for await (const batch of file.batches())
    for (const { cells: row } of batch) {
      if (++number % ROWS_A_LINE === 0) progress(`${number} rows are checked`);
      const isKept = filters.every((keeps) => keeps(row));
      if (!isKept) filtered++;
      const record = isKept ? recordOf(row) : undefined;
      if (record && ++rows <= SHOWN_RECORDS) records.push(record);
      const repeats = duplicates;
      if (record && keyed) compare(record);
      if (record && hasOneRow && duplicates === repeats) {
        if (subjects.has(record['subject'])) secondRow ??= number;
        else if (subjects.size < MAX_KEYS) subjects.add(record['subject']);
      }
      if (record) for (const check of crowdChecks) check(record, number);
    }
  const notes = [
    ...file.notes,
    ...absentNotes(fields, found),
    ...columnNotes(fields, found),
    ...(filtered > 0 ? [filteredNote(filtered)] : []),
    ...new Set(readers.flatMap((reader) => reader.notes())),
    ...currencies.flatMap(({ name, seen }) => (seen.size > 1 ? [currenciesNote(name, 'names')] : [])),
    ...(number === 0 ? ['the file has no rows'] : []),
  ];
  if (keys.size === MAX_KEYS || subjects.size === MAX_KEYS)
    notes.push(`this check looks for repeats of the first ${MAX_KEYS} keys, and a Vault for those of all`);
  return {
    rows,
    duplicates,
    shared,
    secondRow,
    findings: readers.flatMap((reader) => reader.findings()),
    records,
    losses: [...losses.values()],
    unread: unread.map(({ name }) => name),
    notes,
  };
};
