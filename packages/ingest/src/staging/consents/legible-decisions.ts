/**
 * Makes out what a file of consents says, even if it is refused. No consent is stored from this. It
 * only lets a Vault tell a corrected file from the next night's (rule C4).
 */
import { setImmediate } from 'node:timers/promises';
import { consentKinds, ConsentMapping } from '@scs/protocol/resources';
import { foldColumnName } from '../../column-names.ts';
import {
  consentFieldsOf,
  EARLIEST_TIME,
  EMPTY_CELLS,
  foldCell,
  statesOf,
  usageReadings,
} from '../../consent-mapping.ts';
import { readFileChunks, readFileHead } from '../../formats/text.ts';
import { ImportError } from '../../import-error.ts';
import { normalizeName } from '../../spelling.ts';
import { firstRows, withTable, type ImportFile, type TableHost } from '../table.ts';

export interface LegibleDecision {
  readonly subject: string;
  readonly usage: string;
  /** `ends` stands for a filled cell of `revokedAt`. */
  readonly state: 'granted' | 'revoked' | 'ends' | 'unknown';
  /** The time without its zone. It is empty unless it is a past time in ISO 8601. */
  readonly time: string;
}
interface LooseRow {
  /** By folded column name. */
  readonly cells: ReadonlyMap<string, string>;
  /** Its cells may have slipped into other columns. */
  readonly isDamaged: boolean;
  /** It has enough cells for two rows, whose line break may be lost. */
  readonly isDouble?: boolean;
}

const MAX_ROWS = 100_000;
/** Other requests get their turn after this many rows. */
export const ROWS_PER_TURN = 1000;
const MAX_TEXT_BYTES = 32 * 1024 ** 2;
const DELIMITERS = [',', ';', '\t', '|'];

const plainMapping = (): ConsentMapping =>
  ConsentMapping.parse({
    subject: 'subject',
    purpose: 'usage',
    state: 'state',
    time: ['time'],
    usages: consentKinds.map((usage) => ({ usage, purposes: [usage] })),
  });

/** Quotes protect a delimiter only in a line where each has its partner. */
const splitLine = (line: string, delimiter: string): string[] => {
  const parts = line.split('"');
  if (parts.length % 2 === 0) return parts.join('').split(delimiter);
  return parts
    .map((part, i) => (i % 2 === 0 ? part.replaceAll(delimiter, '\n') : part))
    .join('')
    .split('\n');
};

const looseCsv = ([header = '', ...lines]: readonly string[], wanted: readonly string[]): LooseRow[] => {
  const [delimiter = ','] = DELIMITERS.toSorted((a, b) => header.split(b).length - header.split(a).length);
  const names = splitLine(header, delimiter).map(foldColumnName);
  const places = [...names.entries()].filter(([, name]) => wanted.includes(name));
  return lines.map((line) => {
    const cells = splitLine(line, delimiter);
    return {
      cells: new Map(places.map(([i, name]) => [name, cells[i] ?? ''])),
      isDamaged: cells.length !== names.length,
      isDouble: cells.length > names.length && cells.length >= 2 * names.length - 1,
    };
  });
};

const JSON_MEMBER = /"([^"]*)"\s*:\s*(?:"([^"]*)"|null|([\w.-]+))/g;
const looseJson = (line: string): LooseRow => ({
  cells: new Map(line.matchAll(JSON_MEMBER).map(([, name, text, bare]) => [foldColumnName(name!), text ?? bare ?? ''])),
  isDamaged: !line.trimEnd().endsWith('}'),
  isDouble: line.split('{').length > 2,
});

/** Reads each line by itself, so that a fault spoils no other line. */
const looseRows = async (
  file: ImportFile,
  mapping: ConsentMapping,
  wanted: readonly string[],
): Promise<LooseRow[] | undefined> => {
  const { path, format } = file;
  if (format !== 'csv' && format !== 'jsonl') return undefined;
  const { encoding } = await readFileHead(path, file.encoding ?? mapping.csv?.encoding, format);
  // A strict decoder would let one invalid byte hide the decisions of all other lines.
  const decoder = new TextDecoder(encoding);
  let text = '';
  for await (const chunk of readFileChunks(path)) {
    text += decoder.decode(chunk, { stream: true });
    if (text.length > MAX_TEXT_BYTES) return undefined;
  }
  const lines = text.split(/[\r\n]+/, MAX_ROWS + 2);
  if (lines.length > MAX_ROWS + 1) return undefined;
  const filled = lines.filter((line) => line.trim() !== '');
  return format === 'csv' ? looseCsv(filled, wanted) : filled.map(looseJson);
};

const parsedRows = (
  host: TableHost,
  file: ImportFile,
  mapping: ConsentMapping,
  wanted: readonly string[],
): Promise<LooseRow[]> => {
  const request = { file, name: '', rules: { expected: consentFieldsOf(mapping), csv: mapping.csv } };
  return withTable(
    host,
    request,
    () => undefined,
    async (table) => {
      const columns = table.columns.filter(({ name }) => wanted.includes(foldColumnName(name)));
      const names = columns.map(({ name }) => foldColumnName(name));
      const { rows } = await host.database.read((sql) => firstRows(sql, { ...table, columns }, MAX_ROWS + 1));
      return rows.map((row) => ({ cells: new Map(names.map((name, i) => [name, row[i] ?? ''])), isDamaged: false }));
    },
  );
};

const legibleTime = (text = ''): string => {
  const time = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d/.exec(text)?.[0].replace(' ', 'T') ?? '';
  const instant = Date.parse(`${time}Z`);
  return instant >= EARLIEST_TIME && instant <= Date.now() ? time : '';
};

/** Returns a function that gives a row's decisions, or undefined if the row is illegible. */
const rowReader = (mapping: ConsentMapping): ((row: LooseRow) => LegibleDecision[] | undefined) => {
  const { granted, revoked, ignored } = statesOf(mapping);
  const readings = usageReadings(mapping);
  const { objections = [] } = mapping;
  const columns = [...readings.map(({ state }) => state), ...objections.map(({ column }) => column)];
  const required = [mapping.subject, mapping.purpose, ...columns].flatMap((column) =>
    column === undefined ? [] : foldColumnName(column),
  );
  const stateOf = (word: string): LegibleDecision['state'] | undefined => {
    if (granted.includes(word)) return 'granted';
    if (revoked.includes(word)) return 'revoked';
    return word === '' || ignored.includes(word) ? undefined : 'unknown';
  };
  return ({ cells, isDamaged, isDouble }) => {
    if (isDouble || !required.every((column) => cells.has(column))) return undefined;
    const cell = (column = ''): string => normalizeName(cells.get(foldColumnName(column)) ?? '');
    const firstFilled = (names: readonly string[] = []): string | undefined =>
      names.map(cell).find((text) => !EMPTY_CELLS.includes(text));
    const subject = cell(mapping.subject);
    const end = firstFilled(mapping.revokedAt);
    const objects = objections.some(({ column, is, isNot = [] }) => {
      const word = foldCell(firstFilled([column]) ?? '');
      return word !== '' && (is?.map(foldCell).includes(word) ?? true) && !isNot.map(foldCell).includes(word);
    });
    const defaultState = firstFilled(mapping.grantedAt) === undefined ? mapping.defaultState : 'granted';
    const decisions: LegibleDecision[] = [];
    for (const { usage, purposes, state: column, time } of readings) {
      if (purposes && !purposes.includes(foldCell(cell(mapping.purpose)))) continue;
      const ownState = column === undefined ? defaultState : stateOf(foldCell(firstFilled([column]) ?? ''));
      const state = objects ? 'revoked' : ownState;
      if (isDamaged && (ownState ?? 'unknown') === 'unknown') return undefined;
      if (state) decisions.push({ subject, usage, state, time: legibleTime(firstFilled(time)) });
      if (end !== undefined) decisions.push({ subject, usage, state: 'ends', time: legibleTime(end) });
    }
    return isDamaged && decisions.length === 0 ? undefined : decisions;
  };
};

export const unlessRefused = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (error instanceof ImportError) return undefined;
    throw error;
  });

/** Returns undefined if any row is illegible, or the file is too large. Throws StoreError. */
export const legibleDecisions = async (
  host: TableHost,
  file: ImportFile,
  mapping = plainMapping(),
): Promise<LegibleDecision[] | undefined> => {
  const wanted = consentFieldsOf(mapping).map(({ from }) => foldColumnName(from));
  const rows =
    (await unlessRefused(parsedRows(host, file, mapping, wanted))) ??
    (await unlessRefused(looseRows(file, mapping, wanted)));
  if (!rows || rows.length > MAX_ROWS) return undefined;
  const read = rowReader(mapping);
  const decisions: LegibleDecision[] = [];
  for (const [i, row] of rows.entries()) {
    if (i % ROWS_PER_TURN === 0) await setImmediate();
    const ofRow = read(row);
    if (!ofRow) return undefined;
    decisions.push(...ofRow);
  }
  return decisions;
};
