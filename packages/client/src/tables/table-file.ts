/** Reads a file that describes tables, one in each YAML document (docs/design/governance.md, "Table definitions"). */
import type { ErrorCode } from '@scs/protocol/core';
import {
  MAX_TABLE_COLUMNS,
  MAX_TABLE_FIELDS,
  MAX_TABLE_IDENTIFIERS,
  SUBJECT,
  TableDefinition,
  tryChanges,
  type Catalogue,
  type CatalogueChange,
  type CatalogueFault,
} from '@scs/protocol/catalogue';
import { ScsError } from '../errors.ts';
import { descriptionOf, readColumn, readField } from './columns.ts';
import {
  entriesOf,
  heaviestOf,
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
  'heaviest',
  'subject',
  'unshared',
  'key',
  'links',
  'joins',
  'overlapBound',
  'parent',
  'columns',
  'fields',
];
const ROWS = ['one-per-subject', 'many', 'without-people'] as const;
const SECTION_LIMITS = {
  columns: {
    most: MAX_TABLE_COLUMNS + MAX_TABLE_IDENTIFIERS,
    words: `${MAX_TABLE_COLUMNS} columns and ${MAX_TABLE_IDENTIFIERS} identifiers`,
  },
  fields: { most: MAX_TABLE_FIELDS, words: `${MAX_TABLE_FIELDS} fields` },
};
type Section = keyof typeof SECTION_LIMITS;

export interface TableFile {
  /**
   * One change for each table, with a family such as `study` before its table `study.patient`. The
   * list is incomplete unless `isWellFormed`.
   */
  readonly changes: readonly Extract<CatalogueChange, { kind: 'setTable' }>[];
  readonly isWellFormed: boolean;
  /** Lists the file's own faults. Given a base, it adds those of the resulting catalogue. */
  readonly faultsOn: (base: Catalogue | undefined) => readonly string[];
}

interface Fault {
  readonly message: string;
  /** A table or a part of it, such as `study.patient.age`. */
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

  /** Gives a fault of the resulting catalogue the line of its part, or else that of its table. */
  locate({ message, place }: CatalogueFault): Fault {
    if (!place) return { message };
    const found = [place.join('.'), place[0]].find((name) => this.lines.has(name));
    return { message, place: found ?? place.join('.'), line: this.lines.get(found ?? '') };
  }
}

/** Throws LineFault. The count comes first, so that a huge table gets one fault, and gets it soon. */
const entriesOfSection = (section: Section, item: Item): ReadonlyMap<string, Item> => {
  const entries = entriesOf(item, `${section}: { age: integer }`);
  const { most, words } = SECTION_LIMITS[section];
  if (entries.size <= most) return entries;
  throw new LineFault(item, `a table has at most ${words}, and this one has ${entries.size}; keep those that you need`);
};

/** Reads the parts of one table. A faulty part is added to the findings, and is left out. */
class PartReader {
  readonly document: Extract<Item, { kind: 'map' }>;
  readonly #tableName: string;
  readonly #findings: Findings;

  constructor(document: Extract<Item, { kind: 'map' }>, tableName: string, findings: Findings) {
    this.document = document;
    this.#tableName = tableName;
    this.#findings = findings;
  }

  part<Value>(name: string, item: Item, read: () => Value): Value | undefined {
    return this.#findings.read(`${this.#tableName}.${name}`, item, read);
  }

  ifPresent<Value>(key: string, read: (item: Item) => Value): Value | undefined {
    const item = this.document.entries.get(key);
    return item && this.part(key, item, () => read(item));
  }

  /** Checks a setting against its schema, and returns it as an object to spread. */
  setting<
    Key extends 'description' | 'maxRows' | 'heaviest' | 'unshared' | 'key' | 'joins' | 'overlapBound' | 'parent',
  >(key: Key, read: (item: Item) => unknown): Partial<Record<Key, unknown>> | undefined {
    const { entries } = this.document;
    const readChecked = (item: Item): unknown => within(TableDefinition.shape[key], read(item), item);
    return this.part(key, entries.get(key) ?? this.document, () => optional(entries, key, readChecked));
  }

  section<Value>(key: Section, read: (name: string, item: Item) => Value): Value[] {
    const entries = this.ifPresent(key, (item) => entriesOfSection(key, item));
    if (!entries) return [];
    return [...entries].flatMap(([name, item]) => this.part(name, item, () => read(name, item)) ?? []);
  }
}

/** Reads `rows`, `subject`, `links` and `key`, which depend on each other. Omits defaults. */
const readRowIdentity = (reader: PartReader): object => {
  const { document } = reader;
  const rows = reader.ifPresent('rows', (item) => wordOf(item, 'rows', ROWS));
  const person = reader.ifPresent('subject', readPerson) ?? {};
  const linksItem = document.entries.get('links');
  const subjectItem = document.entries.get('subject');
  const links = reader.part('links', linksItem ?? document, () =>
    readLinks(linksItem, person, subjectItem ?? document),
  );
  const key = reader.setting('key', (item) => readKey(item, person))?.key;

  const identity: Partial<Record<'rows' | 'key' | 'subject' | 'links', unknown>> = {};
  if (rows && rows !== 'many') identity.rows = rows;
  // A table whose key is the person has one row for each.
  if (String(key) === SUBJECT && rows !== 'without-people') identity.rows = 'one-per-subject';
  else if (key !== undefined) identity.key = key;
  if (person.subject) identity.subject = person.subject;
  if (links?.length) identity.links = links;
  return identity;
};

const readSettings = (reader: PartReader): object => ({
  ...readRowIdentity(reader),
  ...reader.setting('maxRows', (item) => integerOf(item, 'maxRows: 20')),
  ...reader.setting('heaviest', heaviestOf),
  ...reader.setting('unshared', (item) => namesOf(item, 'unshared: [email]')),
  ...reader.setting('description', descriptionOf),
  ...reader.setting('joins', (item) => namesOf(item, 'joins: [study.patient]')),
  ...reader.setting('overlapBound', (item) => integerOf(item, 'overlapBound: 3')),
  ...reader.setting('parent', (item) => nameOf(textOf(item, 'parent: study'), item)),
});

/** The file lists identifiers among the columns, and a definition keeps them apart. */
const readColumnsAndFields = (reader: PartReader): object => {
  const fields = reader.section('fields', readField);
  const columns = reader.section('columns', readColumn);
  const identifiers = columns.filter((column) => 'form' in column);
  return {
    columns: columns.filter((column) => 'derivation' in column),
    ...(identifiers.length > 0 && { identifiers }),
    ...(fields.length > 0 && { fields }),
  };
};

const readTableName = (document: Item): string => {
  const nameItem = document.kind === 'map' ? document.entries.get('table') : undefined;
  if (!nameItem) throw new LineFault(document, 'begin each document with its name, as in table: study.patient');
  return within(TableDefinition.shape.name, nameOf(textOf(nameItem, 'table: study.patient'), nameItem), nameItem);
};

/** Reads one document, and adds its faults to `findings`. */
const readTable = (document: Item, findings: Findings): TableDefinition | undefined => {
  const name = findings.read('table', document, () => readTableName(document));
  if (document.kind !== 'map') return undefined;
  const label = name ?? 'table';
  const earlierLine = name && findings.lines.get(name);
  if (earlierLine)
    findings.add(label, new LineFault(document, `line ${earlierLine} describes this table already; keep one`));
  findings.lines.set(label, document.line);
  for (const fault of unknownKeys(document.entries, KEYS)) findings.add(label, fault);

  // A table without a valid name is read too, so that the user sees all faults at once.
  const reader = new PartReader(document, label, findings);
  const table = { name, ...readSettings(reader), ...readColumnsAndFields(reader) };
  return name === undefined ? undefined : findings.read(name, document, () => within(TableDefinition, table, document));
};

const faultText = ({ message, place, line }: Fault): string => {
  const where: string[] = [];
  if (place !== undefined) where.push(`at ${place}`);
  if (line !== undefined) where.push(`line ${line}`);
  return where.length > 0 ? `✖ ${message}\n  → ${where.join(', ')}` : `✖ ${message}`;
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
  if (documents.length + notYaml.length === 0) findings.faults.push({ message: 'it is empty; begin with table: NAME' });
  const tables = notYaml.length > 0 ? [] : documents.flatMap((document) => readTable(document, findings) ?? []);
  const changes = tables
    .toSorted((a, b) => depthOf(a) - depthOf(b))
    .map((table) => ({ kind: 'setTable', table: adapt(table) }) as const);
  const faultsOn = (base: Catalogue | undefined): string[] => {
    const catalogueFaults = base ? tryChanges(base, changes).faults : [];
    const faults = [...findings.faults, ...catalogueFaults.map((fault) => findings.locate(fault))];
    return faults.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0)).map(faultText);
  };
  return { changes, isWellFormed: findings.faults.length === 0, faultsOn };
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
