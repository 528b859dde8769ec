/** Reads a file that describes tables, one in each YAML document (ADR 0109). */
import type { ErrorCode } from '@scs/protocol/core';
import { SUBJECT, TableDefinition, tryChanges, type Catalogue, type CatalogueChange } from '@scs/protocol/catalogue';
import { ScsError } from '../errors.ts';
import { descriptionOf, readColumn, readField } from './columns.ts';
import {
  entriesOf,
  integerOf,
  LineFault,
  nameOf,
  namesOf,
  optional,
  readDocuments,
  textOf,
  unknownKeys,
  within,
  wordOf,
  type Item,
} from './items.ts';
import { readKey, readLinks, readPerson } from './links.ts';

const KEYS = [
  'table',
  'description',
  'rows',
  'maxRows',
  'subject',
  'key',
  'links',
  'joins',
  'overlapBound',
  'parent',
  'columns',
  'fields',
];
const ROWS = ['one-per-subject', 'many', 'without-people'] as const;

export interface TableFile {
  /** One change for each table, families first. They are incomplete unless `isWellFormed`. */
  readonly changes: readonly Extract<CatalogueChange, { kind: 'setTable' }>[];
  readonly isWellFormed: boolean;
  /** Lists the file's own faults and, given the base catalogue, those of the outcome. */
  readonly faultsOn: (base: Catalogue | undefined) => readonly string[];
}

interface Fault {
  readonly message: string;
  readonly place?: string;
  readonly line?: number | undefined;
}

/** Collects a file's faults, and the line of each table, setting, column and field. */
class Findings {
  readonly faults: Fault[] = [];
  readonly lines = new Map<string, number>();

  /** Returns undefined after a fault, so that reading goes on with the next part. */
  read<Value>(place: string, { line }: Item, read: () => Value): Value | undefined {
    this.lines.set(place, line);
    try {
      return read();
    } catch (cause) {
      if (!(cause instanceof LineFault)) throw cause;
      this.add(place, cause);
      return undefined;
    }
  }

  add(place: string, { message, line }: LineFault): void {
    this.faults.push({ message, place, line });
  }
}

/** Reads one document, and adds its faults to `findings`. */
const readTable = (document: Item, findings: Findings): TableDefinition | undefined => {
  const nameItem = document.kind === 'map' ? document.entries.get('table') : undefined;
  const name = findings.read('table', document, () => {
    if (!nameItem) throw new LineFault(document, 'begin each document with its name, as in table: study.patient');
    return within(TableDefinition.shape.name, nameOf(textOf(nameItem, 'table: study.patient'), nameItem), nameItem);
  });
  if (document.kind !== 'map') return undefined;
  const { entries } = document;
  const label = name ?? 'table';
  const earlierLine = name && findings.lines.get(name);
  if (earlierLine)
    findings.add(label, new LineFault(document, `line ${earlierLine} describes this table already; keep one`));
  findings.lines.set(label, document.line);
  for (const fault of unknownKeys(entries, KEYS)) findings.add(label, fault);
  const readSetting = <Key extends 'description' | 'maxRows' | 'key' | 'joins' | 'overlapBound' | 'parent'>(
    key: Key,
    read: (item: Item) => unknown,
  ) =>
    findings.read(`${label}.${key}`, entries.get(key) ?? document, () =>
      optional(entries, key, (item) => within(TableDefinition.shape[key], read(item), item)),
    );
  const readSection = <Value>(key: string, read: (name: string, item: Item) => Value): Value[] => {
    const item = entries.get(key);
    const parts = item && findings.read(`${label}.${key}`, item, () => entriesOf(item, `${key}: { age: integer }`));
    return [...(parts ?? [])].flatMap(
      ([part, one]) => findings.read(`${label}.${part}`, one, () => read(part, one)) ?? [],
    );
  };
  const rows = entries.get('rows');
  const kind = rows && findings.read(`${label}.rows`, rows, () => wordOf(rows, 'rows', ROWS));
  const subject = entries.get('subject');
  const person = (subject && findings.read(`${label}.subject`, subject, () => readPerson(subject))) ?? {};
  const links = findings.read(`${label}.links`, entries.get('links') ?? document, () =>
    readLinks(entries.get('links'), person, subject ?? document),
  );
  const { key } = readSetting('key', (item) => readKey(item, person)) ?? {};
  // A table whose key is the person has one row for each.
  const isKeyedByPerson = String(key) === SUBJECT && kind !== 'without-people';
  const settings = {
    ...(kind && kind !== 'many' && { rows: kind }),
    ...(isKeyedByPerson ? { rows: 'one-per-subject' } : key !== undefined && { key }),
    ...(person.subject && { subject: person.subject }),
    ...(links?.length && { links }),
    ...readSetting('maxRows', (item) => integerOf(item, 'maxRows: 20')),
    ...readSetting('description', descriptionOf),
    ...readSetting('joins', (item) => namesOf(item, 'joins: [study.patient]')),
    ...readSetting('overlapBound', (item) => integerOf(item, 'overlapBound: 3')),
    ...readSetting('parent', (item) => nameOf(textOf(item, 'parent: study'), item)),
  };
  const fields = readSection('fields', readField);
  const columns = readSection('columns', readColumn);
  const identifiers = columns.filter((column) => 'form' in column);
  const table = {
    name,
    ...settings,
    columns: columns.filter((column) => 'derivation' in column),
    ...(identifiers.length > 0 && { identifiers }),
    ...(fields.length > 0 && { fields }),
  };
  return name === undefined ? undefined : findings.read(name, document, () => within(TableDefinition, table, document));
};

const faultText = ({ message, place, line }: Fault): string => {
  const where = [...(place === undefined ? [] : [`at ${place}`]), ...(line === undefined ? [] : [`line ${line}`])];
  return `✖ ${message}${where.length > 0 ? `\n  → ${where.join(', ')}` : ''}`;
};

/** The root comes first, and each family before its tables. */
const depthOf = ({ name }: TableDefinition): number => (name === 'global' ? 0 : name.split('.').length);

/** Tells a table file from a whole catalogue and from a change, even if it has faults. */
export const isTableFile = (text: string): boolean =>
  readDocuments(text).documents.some(
    (item) => item.kind === 'map' && (item.entries.has('table') || item.entries.has('columns')),
  );

/** Changes a table before its outcome is checked. */
export type TableAdapter = (table: TableDefinition) => TableDefinition;

export const parseTableFile = (text: string, adapt: TableAdapter = (table) => table): TableFile => {
  const { documents, faults: notYaml } = readDocuments(text);
  const findings = new Findings();
  findings.faults.push(...notYaml.map(({ message, line }) => ({ message, line })));
  if (documents.length === 0) findings.faults.push({ message: 'it is empty; begin with table: NAME' });
  const tables = notYaml.length > 0 ? [] : documents.flatMap((document) => readTable(document, findings) ?? []);
  const changes = tables
    .toSorted((a, b) => depthOf(a) - depthOf(b))
    .map((table) => ({ kind: 'setTable', table: adapt(table) }) as const);
  const outcomeFaults = (base: Catalogue): Fault[] =>
    tryChanges(base, changes).faults.map(({ message, place }) => {
      if (!place) return { message };
      const found = [place.join('.'), place[0]].find((name) => findings.lines.has(name));
      return { message, place: found ?? place.join('.'), line: findings.lines.get(found ?? '') };
    });
  return {
    changes,
    isWellFormed: findings.faults.length === 0,
    faultsOn: (base) =>
      [...findings.faults, ...(base ? outcomeFaults(base) : [])]
        .toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))
        .map(faultText),
  };
};

const EMPTY: Catalogue = { domains: [], canonicalAttributes: [], queryAttributes: [] };

/** Returns the catalogue with the file's tables. Throws a ScsError that lists all faults. */
export const withTableFile = (
  text: string,
  file: string,
  code: ErrorCode,
  base = EMPTY,
  adapt?: TableAdapter,
): Catalogue => {
  const { changes, faultsOn } = parseTableFile(text, adapt);
  const faults = faultsOn(base);
  if (faults.length > 0) throw new ScsError(code, `${file} is not valid:\n${faults.join('\n')}`);
  return tryChanges(base, changes).catalogue;
};
