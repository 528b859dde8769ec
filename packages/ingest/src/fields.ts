/**
 * Derives the fields that a mapping expects, and matches them to a file's columns. A field is one
 * value that an import reads from each row: an attribute, the subject, a key or a filter's operand.
 */
import type { DeclaredType } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { columnFinder, type ColumnMatch } from './column-names.ts';
import type { IdentifierReading } from './identifiers.ts';
import { ImportError } from './import-error.ts';
import { attributeCalled, mappingProblem } from './mapping-problems.ts';
import { DOUBTFUL_MARKERS, isAmount, MARKERS, normalizeName, type CellFormat } from './spelling.ts';
import type { ImportNote } from './import-note.ts';

export interface ImportField extends CellFormat, Partial<IdentifierReading> {
  readonly name: string;
  /** The column's name in the mapping. */
  readonly from: string;
  /** The attribute that the field fills, if any. */
  readonly of?: ImportAttribute;
  /** The places of a decimal, which is read as an integer with this scale. */
  readonly places?: number | undefined;
  /**
   * The attribute's type, or else the field's role. A `name` is a subject (the person) or a key. A
   * `part` is other text, such as a further key column. An `address` names the data's producer, a
   * `time` is a consent's timestamp, and a `filter` decides whether the row is read.
   */
  readonly kind: Exclude<ImportAttribute['type'], 'decimal'> | 'name' | 'part' | 'address' | 'time' | 'filter';
  /** The values of a filter in lower case, and whether they keep a row or leave it out. */
  readonly filter?: { readonly values: readonly string[]; readonly keeps: boolean };
  /** Set for the column that marks a row as a deletion. */
  readonly deleted?: Mapping['deleted'];
  /** It is part of the table's key, so no row may lack its value. */
  readonly isRequired?: boolean;
  /** The table's definition asks for the column, and the mapping does not name it. */
  readonly isUnmapped?: boolean;
  /** The column's index in the foreign key that leads from a row to its person. */
  readonly placeInLink?: number;
  /**
   * Set if a file may lack the column, to the reason: the mapping does not name the attribute
   * (`unmapped`), only this Vault keeps it (`local`), another attribute has superseded it
   * (`replaced`), or the column is the producer's default one (`default`).
   */
  readonly optional?: 'unmapped' | 'local' | 'replaced' | 'default' | undefined;
  /** The strings that mark a missing value. */
  readonly markers: readonly string[];
  /** Translates the listed cells and keeps all others. With `values`, other cells are rejected. */
  readonly replacements?: CellFormat['values'];
  /** Strings that may mean a missing value, but are stored. */
  readonly doubtful?: readonly string[];
  readonly timeZone?: string | undefined;
  /** Its texts are neither trimmed nor normalized. */
  readonly isVerbatim?: boolean;
}
export interface DatabaseType extends Omit<DeclaredType, 'timeZone'> {
  /** The digits after the point, if the type limits them. */
  readonly scale?: number | undefined;
  /** The values of an enum, in their order. */
  readonly labels?: readonly string[];
  /** Whether a row has NaN or infinity. */
  readonly hasNonFinite?: boolean;
}
export interface FileColumn {
  readonly name: string;
  /** The DuckDB type. */
  readonly type: string;
  /** Whether its writer declared it as text, so that inference looks for no other type. */
  readonly isText?: boolean | undefined;
  readonly declared?: DatabaseType | undefined;
  /** Whether it is a field of a structure, such as `customer.id`. */
  readonly isInner?: boolean | undefined;
  /**
   * Whether it has Spark's timestamps, which are instants in UTC though their type lacks a zone.
   */
  readonly isInt96?: boolean | undefined;
  /** The reason why it can't be read. It continues the sentence "column x ...". */
  readonly problem?: string | undefined;
  /** A note for imports that read it. */
  readonly note?: ImportNote | undefined;
}
/** The reason why a record does not map. */
export type UnmatchedReason =
  | 'Missing'
  | 'TypeInvalid'
  | 'OutOfRange'
  | 'TooLong'
  | 'ValueUnknown'
  | 'Erased'
  | 'RevokedBySubject';
export interface CellProblem {
  readonly reason: UnmatchedReason;
  /** Describes the expected value, if the field's usual description does not apply. */
  readonly says?: string;
}
/** No table stores infinite floats. From a database they are missing values, as NaN is. */
const FLOAT_INFINITIES = ['inf', '-inf'];
export const MAX_TEXT_LENGTH = 4096;
export const MAX_NAME_LENGTH = 256;
/** The labels of a report's totals row, which appear in place of a person. */
const SUM_ROWS = ['Total', 'TOTAL', 'Totals', 'Grand Total', 'Sum', 'Summe'];

type MappingEntry = Mapping['attributes'][number];

/** Returns how an attribute's cells are read. A decimal is rounded, unless `format` forbids it. */
export const readingOf = (
  { type, places }: ImportAttribute,
  format: CellFormat = {},
): CellFormat & Pick<ImportField, 'kind' | 'places'> =>
  type === 'decimal'
    ? { ...format, kind: 'integer', places, scale: places, round: format.round ?? true }
    : { ...format, kind: type };

/**
 * Whether a column's texts are stored as they are. A column that the mapping converts is tidied
 * first, like that of any file.
 */
export const staysVerbatim = (mapping: Partial<Mapping> | undefined, entry: MappingEntry | undefined): boolean => {
  if (mapping?.verbatim !== true) return false;
  const isConverted = entry && (entry.values.length > 0 || entry.missing || entry.dateFormat || isAmount(entry));
  return !isConverted;
};

/** Returns the texts that mark a missing value in any column. */
const commonMarkers = (mapping: Mapping | undefined): string[] =>
  mapping?.missing ? ['', ...mapping.missing.map(normalizeName)] : ['', ...MARKERS, ...DOUBTFUL_MARKERS];

/**
 * Returns the texts that mark an attribute's value as missing. In free text, a doubtful marker such
 * as NA is stored as text, unless the mapping lists it as missing.
 */
const attributeMarkers = (
  { type }: ImportAttribute,
  entry: MappingEntry | undefined,
  mapping: Mapping | undefined,
): Required<Pick<ImportField, 'markers' | 'doubtful'>> => {
  const ownMarkers = entry?.missing?.map(normalizeName) ?? [];
  const translated = (entry?.values ?? []).map(({ from }) => normalizeName(from));
  const isFreeText = type === 'string' && (translated.length === 0 || entry?.keepOthers);
  const doubtful =
    isFreeText && !mapping?.missing ? DOUBTFUL_MARKERS.filter((marker) => !ownMarkers.includes(marker)) : [];
  const candidates = [...commonMarkers(mapping), ...ownMarkers];
  if (mapping?.verbatim && (type === 'integer' || type === 'decimal')) candidates.push(...FLOAT_INFINITIES);
  const markers = candidates.filter((marker) => !doubtful.includes(marker) && !translated.includes(marker));
  return { markers, doubtful };
};

const whyOptional = ({ isReplaced, local }: ImportAttribute): ImportField['optional'] => {
  if (isReplaced) return 'replaced';
  return local === undefined ? 'unmapped' : 'local';
};

const attributeField = (
  attribute: ImportAttribute,
  entry: MappingEntry | undefined,
  mapping: Mapping | undefined,
): ImportField => {
  const { name, type, identifier, local } = attribute;
  const values = (entry?.values ?? []).map(({ from, to }) => ({ from: normalizeName(from), to }));
  const field: ImportField = {
    ...entry,
    name,
    of: attribute,
    from: entry?.column ?? local ?? attribute.field ?? name,
    ...readingOf(attribute, entry),
    ...(identifier && { identifier }),
    ...(entry?.keepOthers ? { values: [], replacements: values } : { values }),
    optional: entry ? undefined : whyOptional(attribute),
    ...attributeMarkers(attribute, entry, mapping),
    timeZone: attribute.timeZone ?? mapping?.timeZone,
  };
  if (type !== 'string' || !staysVerbatim(mapping, entry)) return field;
  return { ...field, isVerbatim: true, markers: mapping?.missing?.map(normalizeName) ?? [], doubtful: [] };
};

const subjectField = (mapping: Mapping | undefined): ImportField => {
  const markers = commonMarkers(mapping);
  const doubtful = SUM_ROWS.filter((label) => !markers.includes(label));
  return { name: 'subject', from: mapping?.subject ?? 'subject', kind: 'name', markers, doubtful };
};

const producerFields = (attributes: readonly ImportAttribute[], mapping: Mapping | undefined): ImportField[] => {
  if (mapping?.producer !== undefined) return [];
  const from = mapping?.producerColumn ?? 'producer';
  const field: ImportField = { name: 'producer', from, kind: 'address', markers: commonMarkers(mapping) };
  if (from !== 'producer') return [field];
  // A table may have a column of its own by this name.
  if (attributes.some((attribute) => attribute.field === 'producer')) return [];
  return [{ ...field, optional: 'default' }];
};

/** Returns the fields that say which record a row means, and whether it is deleted or left out. */
const controlFields = (mapping: Mapping | undefined): ImportField[] => {
  if (!mapping) return [];
  const { key, keyWith = [], deleted, where = [] } = mapping;
  const markers = commonMarkers(mapping);
  const fields: ImportField[] = [];
  if (key !== undefined) fields.push({ name: 'key', from: key, kind: 'name', markers });
  for (const [i, from] of keyWith.entries()) fields.push({ name: `key/${i}`, from, kind: 'part', markers });
  if (deleted) fields.push({ name: 'deleted', from: deleted.column, kind: 'part', markers, deleted });
  for (const [i, { column, is, isNot }] of where.entries()) {
    const values = (is ?? isNot!).map((value) => normalizeName(value).toLowerCase());
    const filter = { values, keeps: is !== undefined };
    fields.push({ name: `where/${i}`, from: column, kind: 'filter', markers, filter });
  }
  return fields;
};

/** Returns the fields in the order in which they are checked. Throws ImportError MappingInvalid. */
export const fieldsOf = (
  domain: string,
  attributes: readonly ImportAttribute[],
  mapping: Mapping | undefined,
): readonly ImportField[] => {
  const problem = mapping && mappingProblem(domain, attributes, mapping);
  if (problem !== undefined) throw new ImportError('MappingInvalid', problem);
  const entries = new Map(mapping?.attributes.map((entry) => [attributeCalled(attributes, entry.attribute), entry]));
  return [
    ...attributes.map((attribute) => attributeField(attribute, entries.get(attribute), mapping)),
    subjectField(mapping),
    ...producerFields(attributes, mapping),
    ...controlFields(mapping),
  ];
};

/**
 * Whether a date that is written with an offset such as -05:00 is converted to the field's time
 * zone, as a timestamp is. Attributes of older catalogues have no short name (`of.field`). They
 * keep such a day as written, to agree with their stored records.
 */
export const movesEveryOffset = ({ of, timeZone }: ImportField): boolean =>
  timeZone !== undefined && of?.field !== undefined;
export const isAttribute = ({ kind }: ImportField): boolean =>
  ['string', 'integer', 'boolean', 'date', 'timestamp', 'identifier'].includes(kind);
/** A column that the mapping does not name may have its attribute's short name or its full one. */
const namesOf = ({ name, from, optional, isUnmapped }: ImportField): readonly string[] =>
  (optional === 'unmapped' || isUnmapped) && from !== name ? [from, name] : [from];
/** Returns the names of all columns that the fields may read. */
export const wantedColumns = (fields: readonly ImportField[]): readonly string[] => fields.flatMap(namesOf);

/** Describes a field's valid values, for error messages. */
export const describeExpected = (field: ImportField): string => {
  if (field.values?.length) return 'a value that the mapping knows';
  const mark = field.decimal ?? 'point';
  if (field.places !== undefined)
    return `a number with a decimal ${mark}; the attribute's decimal (point or comma) says how to read 12,50 and 1,250; correct a cell that has words, or digits other than 0 to 9`;
  const amount = `an amount with at most ${field.scale ?? 0} decimal places, after a ${mark}`;
  const whole =
    field.of?.field === undefined
      ? 'a whole number; for amounts such as 12.50, give the attribute scale: 2'
      : 'a whole number; for 12.5, make the column a decimal in its table, or give the attribute round: true';
  return {
    string: `text of at most ${MAX_TEXT_LENGTH} characters`,
    part: `text of at most ${MAX_TEXT_LENGTH} characters`,
    identifier: `text of at most ${MAX_TEXT_LENGTH} characters`,
    filter: 'text, a number or a day; a timestamp can only be tested for being empty, as by is: [""]',
    name: `text of 1 to ${MAX_NAME_LENGTH} characters`,
    address: "the producer's address, 0x and 64 hex digits",
    integer: isAmount(field)
      ? `${amount}; the attribute's decimal (point or comma) says how to read 12,50 and 1.250`
      : whole,
    boolean: 'true or false, yes or no, 1 or 0; for other words, give the attribute values',
    timestamp:
      field.dateFormat === undefined
        ? 'a time, as 2024-03-01 21:30:00; for another form, give the attribute a dateFormat, such as unix-seconds for a Unix time'
        : `a time as ${field.dateFormat}`,
    date:
      field.dateFormat === undefined
        ? 'a date, YYYY-MM-DD; for another form, give the attribute a dateFormat'
        : `a date as ${field.dateFormat}`,
    time: 'a time between 1970 and now, as 2024-03-01T21:30:00-05:00',
  }[field.kind];
};
export const notRoundedMessage = ({ scale = 0 }: CellFormat): string =>
  `an amount with at most ${scale} decimal places; to round it, give the attribute round: true`;
export const shortYearMessage = (format: string): string => `a date as ${format}; a year of two digits needs %y`;
export const NOT_BOOLEAN =
  'a whole number, not a word for true or false; make the column a boolean in its table, or give the attribute values, such as { from: "True", to: "1" }';
export const NOT_MISSING = 'a value, but the cell is empty or marks a missing one';
export const NOT_ROUNDED = 'text or a whole number with all its digits; export the column as text';

export const isInteger = (type: string): boolean => /^U?(TINYINT|SMALLINT|INTEGER|BIGINT|HUGEINT)$/.test(type);
export const isFloat = (type: string): boolean => type === 'FLOAT' || type === 'DOUBLE';
export const hasFractions = (type: string): boolean => isFloat(type) || /^DECIMAL[^[]*$/.test(type);
/** From this value on, a float cannot distinguish neighbouring integers. */
export const maxExactInteger = (type: string): number => 2 ** (type === 'FLOAT' ? 24 : 53);
export const INSTANT_TYPE = 'TIMESTAMP WITH TIME ZONE';
export const isTime = (type: string): boolean => type === INSTANT_TYPE || /^(DATE|TIMESTAMP(_[A-Z]+)?)$/.test(type);

const TEXT_TYPES = ['VARCHAR', 'BLOB', 'UUID', '"NULL"'];
/** Says why a field can't read a column of this DuckDB type, or returns undefined. */
const typeProblem = (field: ImportField, type: string): string | undefined => {
  const { kind } = field;
  if (kind === 'date' && type === INSTANT_TYPE && field.timeZone === undefined)
    return 'the day of an instant depends on the place; set mapping.timeZone, such as UTC or America/New_York';
  const isText = TEXT_TYPES.includes(type);
  const isNumber = isInteger(type) || hasFractions(type) || type === 'BOOLEAN';
  // A filter can tell whether a timestamp is empty, but a day would silently match none.
  const namesDay = field.filter?.values.some((value) => /^\d{4}/.test(value));
  const isCompatible =
    isText ||
    (isNumber && kind !== 'time') ||
    (isTime(type) && ['date', 'timestamp', 'time', 'part'].includes(kind)) ||
    (kind === 'filter' && (type === 'DATE' || (isTime(type) && !namesDay)));
  if (type.startsWith('STRUCT') && !type.endsWith(']')) return `name one of its fields, as ${field.from}.FIELD`;
  return isCompatible ? undefined : `expected ${describeExpected(field)}`;
};

const MAX_SHOWN_NAMES = 30;
const MAX_SHOWN_NAME_LENGTH = 60;
export const formatColumnNames = (names: readonly string[]): string => {
  const shown = names.slice(0, MAX_SHOWN_NAMES).map((name) => name.slice(0, MAX_SHOWN_NAME_LENGTH) || '(no name)');
  if (names.length > MAX_SHOWN_NAMES) shown.push(`and ${names.length - MAX_SHOWN_NAMES} more`);
  return shown.join(', ');
};

/** Returns, for each field, the columns whose headings are closest to its name. */
const closestColumns = <C extends FileColumn>(
  fields: readonly ImportField[],
  columns: readonly C[],
): (readonly C[])[] => {
  const find = columnFinder(columns);
  const matches = fields.map((field) => namesOf(field).map(find).find(Boolean));
  const unmapped = matches.filter((_, i) => fields[i]?.optional === 'unmapped');
  // Among attributes that the mapping does not name, a column goes to the closest name. "Tax %"
  // matches `tax`, unless the table also has `tax_pct`.
  const isTaken = (match: ColumnMatch<C>): boolean =>
    unmapped.includes(match) &&
    unmapped.some((other) => other && other.distance < match.distance && other.columns[0] === match.columns[0]);
  return matches.map((match) => (match && !isTaken(match) ? match.columns : []));
};

const assertReadable = (field: ImportField, column: FileColumn): void => {
  if (column.problem) throw new ImportError('FormatInvalid', `column ${field.from} ${column.problem}`);
  const problem = typeProblem(field, column.type);
  if (problem)
    throw new ImportError('ColumnTypeInvalid', `column ${field.from} is ${column.type.slice(0, 40)}; ${problem}`);
};

const NAME_THE_SUBJECT = '; say which column names the person, by --subject or mapping.subject';
/**
 * Returns each field's column, or undefined for a missing optional one. `shape` is appended to
 * messages. Throws ImportError.
 */
export const matchColumns = <C extends FileColumn>(
  fields: readonly ImportField[],
  columns: readonly C[],
  shape = '',
): readonly (C | undefined)[] => {
  const fileHas = `the file has ${formatColumnNames(columns.map(({ name }) => name))}${shape}`;
  const candidates = closestColumns(fields, columns);
  const matched = fields.map((field, i) => {
    const { name, from } = field;
    const [column, second] = candidates[i]!;
    if (second) throw new ImportError('ColumnTwice', `column ${from} is there twice`);
    if (!column && !field.optional) {
      const isDefaultSubjectOfRecords = name === 'subject' && from === 'subject' && fields.some(({ of }) => of);
      const advice = isDefaultSubjectOfRecords ? NAME_THE_SUBJECT : '';
      throw new ImportError('ColumnMissing', `column ${from} is missing; ${fileHas}${advice}`);
    }
    if (column) assertReadable(field, column);
    return column;
  });
  if (fields.some(isAttribute) && !fields.some((field, i) => isAttribute(field) && matched[i]))
    throw new ImportError(
      'ColumnMissing',
      `no column is an attribute of the domain: name them in mapping.attributes; ${fileHas}`,
    );
  return matched;
};

/**
 * Returns the DuckDB type as which a field reads its column. Fields of dates and times read Spark's
 * INT96 timestamps as instants. Other fields don't, so that the text of a key stays the same.
 */
export const typeFor = ({ kind }: ImportField, { type, isInt96 }: FileColumn): string =>
  isInt96 && (kind === 'date' || kind === 'timestamp' || kind === 'time') ? INSTANT_TYPE : type;
/** Returns why no import can read the column. It continues the sentence "column x ...". */
export const problemOf = ({ type, problem }: FileColumn): string | undefined => {
  const isRead =
    [...TEXT_TYPES, 'BOOLEAN'].includes(type) || [isInteger, hasFractions, isTime].some((has) => has(type));
  return problem ?? (isRead ? undefined : `has the type ${type.slice(0, 40)}, which a Vault can't store`);
};
/**
 * Returns the columns that no field reads. A structure is left out in favour of its inner columns.
 */
export const unreadColumns = <C extends FileColumn>(columns: readonly C[], matched: readonly (C | undefined)[]): C[] =>
  columns.filter(
    (column) =>
      !matched.includes(column) && !columns.some(({ name, isInner }) => isInner && name.startsWith(`${column.name}.`)),
  );

const percentDecoded = (text: string): string =>
  text.replaceAll(/(%[0-9A-F]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString());

/**
 * Parses Hive partitions: a folder such as `day=2024-03-01` adds a column to the files below it.
 */
export const partitionsOf = (path: string): readonly (readonly [name: string, value: string])[] =>
  [...path.matchAll(/([^/=]+)=([^/]*)\//g)].map(([, name, value]) => [
    name!,
    value === '__HIVE_DEFAULT_PARTITION__' ? '' : percentDecoded(value!),
  ]);
