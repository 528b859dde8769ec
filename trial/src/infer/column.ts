/** Decides a column's type from its profile, and which of its values may become public. */
import { DOUBTFUL_MARKERS, MARKERS, MAX_TEXT_LENGTH } from '@scs/ingest';
import { MAX_LISTED_VALUES, type DerivationRule } from '@scs/protocol/catalogue';
import { isKeyHeading } from './headings.ts';
import type { InferredColumn } from './inferred-column.ts';
import { mayBeListed, personalByContent, personalByHeading, type Personal } from './personal.ts';
import { numberText, roundedRange } from './range.ts';
import { dateReading, MAX_PLACES, numberReading, type NumberReading } from './readings.ts';
import type { CountedValue, Profile, Sample, TableColumn } from './sample.ts';
import { withSerialDates } from './serial-dates.ts';

interface Evidence extends TableColumn, Profile {
  readonly minimumPeople: number;
}

const MAX_LISTED_NUMBERS = 12;
/** A few codes, such as those of shops, are categories. Many only tell things apart. */
const MAX_LISTED_KEYS = 500;
/** A longer list is no set of categories, and a catalogue has room for 32 KiB a column. */
const MAX_LIST_BYTES = 24_000;
/** A list that leaves more of the rows without a value misleads more than it helps. */
const MIN_LISTED_SHARE = 0.8;
/** A number with more digits is a code, such as that of a card. */
const MAX_DIGITS = 15;
const MAX_STRETCH = 20;
const FLAG = /^(true|false|yes|no|y|n|t|f|0|1)$/i;

const isEmpty = (cell: string): boolean => cell === '' || MARKERS.includes(cell);
const isMarker = (cell: string): boolean =>
  DOUBTFUL_MARKERS.includes(cell) || /^([?.]|-+|n\.?\/?a\.?|none|null|unknown|missing)$/i.test(cell);
const isPresent = (cell: string): boolean => !isEmpty(cell) && !isMarker(cell);
const rowsOf = (counted: readonly { readonly rows: number }[]): number =>
  counted.reduce((sum, { rows }) => sum + rows, 0);

/** One person may have two spellings of a value, so their people are not added. */
const merged = (values: readonly CountedValue[]): readonly CountedValue[] => {
  const byValue = new Map<string, CountedValue>();
  for (const counted of values) {
    const { rows = 0, people = 0 } = byValue.get(counted.value) ?? {};
    byValue.set(counted.value, { ...counted, rows: rows + counted.rows, people: Math.max(people, counted.people) });
  }
  return [...byValue.values()];
};

const cellsByFile = ({ inFiles, shapes }: Evidence): readonly (readonly string[])[] =>
  inFiles.map((_, i) => shapes.flatMap(({ file, examples }) => (file === i ? examples : [])).filter(isPresent));
const markersIn = ({ shapes }: Evidence): readonly string[] =>
  shapes.flatMap(({ examples }) => examples).filter(isMarker);
const doubtsOf = (readings: readonly { readonly doubt?: string }[]): readonly string[] =>
  readings.flatMap(({ doubt }) => (doubt === undefined ? [] : `can be read in two ways: ${doubt}`)).slice(0, 1);

const asBoolean = (column: Evidence): InferredColumn | undefined =>
  column.values.every(({ value }) => !isPresent(value) || /^(true|false)$/i.test(value))
    ? { rule: { kind: 'nullableBoolean', from: column.name }, markers: markersIn(column), notes: [] }
    : undefined;

const asDate = (column: Evidence): InferredColumn | undefined => {
  const from = column.name;
  const readings = cellsByFile(column).flatMap((cells) => dateReading(cells) ?? []);
  if (readings.length < column.inFiles.length) return undefined;
  return {
    rule: readings.some(({ hasTime }) => hasTime)
      ? { kind: 'timestamp', from }
      : { kind: 'aggregate', from, unit: 'day' },
    spellings: readings.map(({ spelling }) => spelling),
    markers: markersIn(column),
    notes: doubtsOf(readings),
  };
};

const numberRule = (column: Evidence, readings: readonly NumberReading[]): DerivationRule | undefined => {
  const places = Math.max(...readings.map((reading) => reading.places));
  const typed = { from: column.name, ...(places > 0 && { places }) };
  const numbers = cellsByFile(column).flatMap((cells, file) =>
    cells.flatMap((cell) => readings[file]?.read(cell) ?? []),
  );
  const least = Math.min(...numbers);
  const most = Math.max(...numbers);
  if (Math.max(-least, most) >= 10 ** Math.min(MAX_DIGITS, 17 - places)) return undefined;
  const counted = merged(
    column.values.flatMap((one) => {
      const number = isPresent(one.value) ? readings[one.file]?.read(one.value) : undefined;
      return number === undefined ? [] : { ...one, value: numberText(number, places) };
    }),
  );
  const common = counted.filter(({ people }) => people >= column.minimumPeople).map(({ value }) => Number(value));
  const isKey = places === 0 && isKeyHeading(column.heading);
  // A list makes every other number NULL, which would bias a mean, so it must be complete.
  if (common.length === counted.length && common.length <= (isKey ? MAX_LISTED_KEYS : MAX_LISTED_NUMBERS))
    return {
      kind: 'listedNumbers',
      ...typed,
      values: common.toSorted((a, b) => a - b).map((n) => numberText(n, places)),
    };
  if (isKey) return { kind: 'key', from: column.name };
  return { kind: 'number', ...typed, range: roundedRange({ least, most, places }, (value) => common.includes(value)) };
};

/** A range that a few rows stretch tells of them, and makes for much noise. */
const outlierNotes = (
  { values, minimumPeople }: Evidence,
  readings: readonly NumberReading[],
  rule: DerivationRule,
): readonly string[] => {
  if (rule.kind !== 'number' || !rule.range) return [];
  const numbers = values
    .flatMap(({ value, file, rows }) =>
      Array<number | undefined>(Math.min(rows, minimumPeople)).fill(readings[file]?.read(value)),
    )
    .filter((number) => number !== undefined)
    .toSorted((a, b) => a - b);
  const usualSpan = (numbers.at(-minimumPeople) ?? 0) - (numbers[minimumPeople - 1] ?? 0);
  return usualSpan > 0 && Number(rule.range.high) - Number(rule.range.low) > MAX_STRETCH * usualSpan
    ? ['has a few values far from the rest, and its range shows how far; check them, or narrow the range']
    : [];
};

const asNumber = (column: Evidence): InferredColumn | undefined => {
  const readings = cellsByFile(column).flatMap((cells) => numberReading(cells) ?? []);
  const rule = readings.length === column.inFiles.length ? numberRule(column, readings) : undefined;
  if (!rule) return undefined;
  if (rule.kind === 'key') return { rule, notes: [] };
  const isRounded = readings.some((reading) => reading.isRounded);
  const inferred = {
    rule,
    spellings: readings.map(({ spelling }) => spelling),
    markers: markersIn(column),
    notes: [
      ...doubtsOf(readings),
      ...outlierNotes(column, readings, rule),
      ...(isRounded ? [`is rounded to ${MAX_PLACES} places`] : []),
    ],
  };
  return withSerialDates(inferred, column.name, cellsByFile(column));
};

/** A few stray cells make a column of numbers or dates text, which its user won't expect. */
const strayNotes = ({ shapes }: Evidence): readonly string[] => {
  const present = shapes.filter(({ examples }) => examples.some(isPresent));
  return Object.entries({ number: numberReading, date: dateReading }).flatMap(([type, reading]) => {
    const strays = present.filter(({ examples }) => !reading(examples));
    const example = strays[0]?.examples[0];
    return example !== undefined && !/^0\d+$/.test(example) && rowsOf(strays) < 0.1 * rowsOf(present)
      ? `is text, because ${JSON.stringify(example.slice(0, 40))} is no ${type}; mend or empty such cells`
      : [];
  });
};

const leftOut = ({ holds }: Personal): InferredColumn => ({ notes: [`is left out: it seems to hold ${holds}`] });
const asPersonal = ({ name, longest }: Evidence, personal: Personal): InferredColumn =>
  personal.isLeftOut || longest > MAX_TEXT_LENGTH
    ? leftOut(personal)
    : {
        rule: { kind: 'text', from: name },
        notes: [`is open text, without a list: it seems to hold ${personal.holds}`],
      };

const asText = (column: Evidence): InferredColumn => {
  const { name: from, minimumPeople } = column;
  if (column.longest > MAX_TEXT_LENGTH)
    return { notes: [`is left out: it has texts of over ${MAX_TEXT_LENGTH} characters`] };
  const values = merged(column.values.filter(({ value }) => !isEmpty(value)));
  const personal = personalByContent(values);
  if (personal) return asPersonal(column, personal);
  const listed = values.filter(({ value, people }) => people >= minimumPeople && mayBeListed(value));
  const unlisted = column.rows - rowsOf(column.values.filter(({ value }) => isEmpty(value))) - rowsOf(listed);
  const isKey = isKeyHeading(column.heading);
  if (isKey && (unlisted > 0 || listed.length > MAX_LISTED_KEYS)) return { rule: { kind: 'key', from }, notes: [] };
  const notes = strayNotes(column);
  const asOpen = (reason: string): InferredColumn => ({
    rule: { kind: 'text', from },
    notes: notes.length > 0 ? notes : [`is open text, without a list: ${reason}`],
  });
  const bytes = Buffer.byteLength(JSON.stringify(listed.map(({ value }) => value)));
  if (listed.length > MAX_LISTED_VALUES || bytes > MAX_LIST_BYTES) return asOpen('it has too many values');
  if (rowsOf(listed) < MIN_LISTED_SHARE * (rowsOf(listed) + unlisted))
    return asOpen(`too many of its values have fewer than ${minimumPeople} people`);
  const rare = `has values that are too rare or unfit to be listed, so it is NULL in ${unlisted} of ${column.rows} rows`;
  return {
    rule: { kind: 'values', from, values: listed.map(({ value }) => value).toSorted() },
    notes: unlisted > 0 ? [...notes, rare] : notes,
  };
};

/** A column `email` of yes and no says whether somebody gets mail, and holds no address. */
const isFlag = (cells: readonly string[]): boolean => cells.every((cell) => !isPresent(cell) || FLAG.test(cell));

/** `name` is the column's name in the description. */
export const inferColumn = async (
  sample: Sample,
  of: TableColumn,
  name: string,
  minimumPeople: number,
): Promise<InferredColumn> => {
  const personal = personalByHeading(of.heading);
  // Such a column has many values, which makes its profile slow.
  if (personal?.isLeftOut && !isFlag(await sample.firstCells(of))) return leftOut(personal);
  const column = { ...of, ...(await sample.profile(of)), name, minimumPeople };
  const present = column.values.map(({ value }) => value).filter(isPresent);
  if (present.length === 0) return { notes: ['is left out: it is empty'] };
  if (name === 'producer' && present.every((value) => /^0x[0-9a-f]{64}$/.test(value))) return { notes: [] };
  if (personal && !isFlag(present)) return asPersonal(column, personal);
  return asBoolean(column) ?? asNumber(column) ?? asDate(column) ?? asText(column);
};
