/** Decides whether a column of texts gets a public list of its values. */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import {
  dateReading,
  isKeyHeading,
  isPresent,
  MAX_TEXT_LENGTH,
  numberReading,
  rowsOf,
  settingText,
  toYamlFlow,
} from '@scs/ingest';
import { MAX_COMMON_VALUES, MAX_LISTED_VALUES } from '@scs/protocol/catalogue';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { mayBeListed, NAMES, personalByContent, type Personal } from './personal.ts';
import { categoryNotes } from './sites.ts';

/** A few codes, such as those of shops, are categories. Many only tell things apart. */
export const MAX_LISTED_CODES = 500;
/** A longer list is no set of categories, and a catalogue has room for 32 KiB a column. */
const MAX_LIST_BYTES = 24_000;
/** Categories may have a few rare values, such as typing errors. More are a long tail. */
const MAX_RARE_VALUES = 3;
const MIN_COMMON_SHARE = 0.8;
/** If the common values have fewer of the rows, the column is more like names than categories. */
const MIN_HINTED_SHARE = 0.2;
/** A plan spells each common value three times. */
const MAX_COMMON_BYTES = MAX_LIST_BYTES / 3;
/** A laboratory writes so what lies beyond its instrument's limit, and a survey its top bracket. */
const CENSORED = /^(?:[<>]=?|[≤≥]) ?(-?[\d.,]+)$|^(\d+)\+$/;

/** Stray cells make a column of numbers or dates text, which its user won't expect. */
const strayNote = ({ name, heading, shapes, written, inFiles }: Evidence): Note | undefined => {
  if (inFiles.some((column) => column?.isText)) return undefined;
  const present = shapes.filter(({ examples }) => examples.some(isPresent));
  for (const [type, reading] of Object.entries({ number: numberReading, date: dateReading })) {
    const strays = present.filter(({ file, examples }) => !reading({ ...written[file]!, cells: examples }));
    const cells = [...new Set(strays.flatMap(({ examples }) => examples))].filter(isPresent);
    const [first] = cells;
    const limits = cells.map((from) => ({ from, to: from.replace(CENSORED, '$1$2') }));
    const areLimits = cells.every((cell) => CENSORED.test(cell)) && strays.length < present.length;
    if (first === undefined)
      return noteOf('read-as-text', `is text, because its ${type}s are too long, or written in several ways`);
    if (cells.every((cell) => !/\p{L}/u.test(cell) && /(?!\d)\p{Nd}/u.test(cell)))
      return noteOf('read-as-text', 'is text, because it has digits other than 0 to 9; export it with those');
    if (/^0\d/.test(first) || (!areLimits && 2 * rowsOf(strays) > rowsOf(present))) continue;
    const advice = areLimits
      ? `to read such cells as their limit, give the mapping ${settingText(name, heading, { values: limits.slice(0, 5), keepOthers: true })}`
      : `correct such cells, or give the mapping ${settingText(name, heading, { missing: cells.slice(0, 3).map((cell) => cell.slice(0, 40)) })}`;
    return noteOf('stray-cells', `is text, because ${JSON.stringify(first.slice(0, 40))} is no ${type}; ${advice}`);
  }
  return undefined;
};

const fitsList = (texts: readonly string[], most: number): boolean =>
  texts.length <= most && Buffer.byteLength(JSON.stringify(texts)) <= MAX_LIST_BYTES;

export const asPersonal = (column: Evidence, { holds, isLeftOut }: Personal): InferredColumn => {
  const { name: from, longest, isWanted, isDisclosed, isProposal, minimumPeople } = column;
  if ((isLeftOut && !isWanted) || longest > MAX_TEXT_LENGTH)
    return { notes: [noteOf('column-left-out', `is left out: it seems to hold ${holds}`)] };
  const values = column.values.map(({ value }) => value).toSorted();
  // A search would miss the names of doctors or artists, and nothing of a trial becomes public.
  const mayList = holds === NAMES && isDisclosed && !isProposal && minimumPeople === 1;
  const isComplete = rowsOf(column.values) === column.rows;
  if (mayList && isComplete && fitsList(values, MAX_LISTED_VALUES) && values.every(mayBeListed))
    return {
      rule: { kind: 'values', from, values },
      notes: [
        noteOf(
          'listed-in-trial',
          'seems to hold names; this trial lists them, but for a group you must write that list yourself',
        ),
      ],
    };
  return {
    rule: { kind: 'text', from },
    notes: [noteOf('free-text', `is free text, without a list: it seems to hold ${holds}`)],
  };
};

/** The listable values that enough people have, the commonest first. */
const commonValuesOf = ({ values, rows, minimumPeople, isDisclosed }: Evidence): string[] => {
  const common = values.filter(({ value, people }) => people >= minimumPeople && value !== '' && mayBeListed(value));
  if (isDisclosed || rowsOf(common) < MIN_HINTED_SHARE * rows) return [];
  const texts = common
    .toSorted((a, b) => b.people - a.people || b.rows - a.rows || (a.value < b.value ? -1 : 1))
    .slice(0, MAX_COMMON_VALUES)
    .map(({ value }) => value);
  while (Buffer.byteLength(texts.join()) > MAX_COMMON_BYTES) texts.pop();
  return texts;
};

/** `cause` says why the column has no complete list. */
export const asFreeText = (column: Evidence, cause: string): InferredColumn => {
  const rule = { kind: 'text', from: column.name } as const;
  const common = commonValuesOf(column);
  if (common.length === 0) return { rule, notes: [noteOf('free-text', `is free text, without a list: ${cause}`)] };
  const note = noteOf(
    'rare-values-unlisted',
    `lists ${common.length} of its values as common, and keeps the others as text`,
  );
  // A trial's answer says so where it matters.
  return { rule, hints: { common }, notes: column.isProposal ? [note] : [] };
};

export const withCutNote = ({ name, heading, longest }: Evidence, inferred: InferredColumn): InferredColumn => {
  if (inferred.rule?.kind !== 'text' || longest <= MAX_TEXT_CHARACTERS) return inferred;
  const computed = toYamlFlow([{ column: `${name}_matches`, sql: `contains(${quoteIdentifier(heading)}, $$TEXT$$)` }]);
  const note = noteOf(
    'text-cut',
    `has up to ${longest} characters, and a pattern or comparison sees only the first ${MAX_TEXT_CHARACTERS}; to search all of it, give the mapping computed: ${computed}`,
  );
  return { ...inferred, hints: { ...inferred.hints, long: true }, notes: [...inferred.notes, note] };
};

/** `reason` says why the column has no other type. */
export const asText = (column: Evidence, reason?: Note): InferredColumn => {
  const { name: from, heading, values, rows, minimumPeople } = column;
  if (column.longest > MAX_TEXT_LENGTH)
    return { notes: [noteOf('column-left-out', `is left out: it has texts of over ${MAX_TEXT_LENGTH} characters`)] };
  const personal = personalByContent(values);
  if (personal) return asPersonal(column, personal);
  const why = reason ?? strayNote(column);
  const ofSites = categoryNotes(column, values);
  const asFree = (cause: string): InferredColumn => {
    const free = asFreeText(column, cause);
    return { ...free, notes: [...(why ? [why] : free.notes), ...ofSites] };
  };
  const common = values.filter(({ people }) => people >= minimumPeople);
  const isCode = isKeyHeading(heading);
  if (values.length - common.length > (isCode ? 0 : MAX_RARE_VALUES) || rowsOf(common) < MIN_COMMON_SHARE * rows)
    return asFree(`too many of its values have fewer than ${minimumPeople} people`);
  // A list makes every other value NULL, so it must be complete.
  const listed = values.map(({ value }) => value).toSorted();
  const most = isCode ? MAX_LISTED_CODES : MAX_LISTED_VALUES;
  if (!fitsList(listed, most)) return asFree('it has too many values');
  if (!listed.every(mayBeListed)) return asFree('some of its values are too long or too personal for one');
  const rule = { kind: 'values' as const, from, values: listed };
  const notes = [...(why ? [why] : []), ...ofSites];
  if (common.length === values.length) return { rule, notes };
  const rare = `has values of fewer than ${minimumPeople} people in ${rows - rowsOf(common)} of ${rows} rows`;
  if (column.isProposal) return asFree(`it ${rare}`);
  // Nothing of a trial becomes public, and a complete list allows more functions than free text.
  const note = noteOf('listed-in-trial', `${rare}; this trial lists them, but table new lists only the common ones`);
  return { rule, notes: [...notes, note] };
};
