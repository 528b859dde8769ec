/**
 * Decides whether a column of texts gets a public list of its values, or stays free text. A listed
 * value must be common, which means that at least `minimumPeople` people have it. Each note
 * continues the sentence "column x ...".
 */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import { isKeyHeading, MAX_TEXT_LENGTH, rowsOf, toYamlFlow, type CountedValue } from '@scs/ingest';
import { MAX_COMMON_VALUES, MAX_LISTED_VALUES } from '@scs/protocol/catalogue';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { mayBeListed, NAMES, personalByContent, type Personal } from './personal.ts';
import { categoryNotes, inOneCase } from './sites.ts';
import { strayNote } from './stray-cells.ts';

/** Up to this many codes, such as those of shops, count as categories and may be listed. */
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

const sortedTexts = ({ values }: Evidence): string[] => values.map(({ value }) => value).toSorted();
const commonValues = ({ values, minimumPeople }: Evidence): CountedValue[] =>
  values.filter(({ people }) => people >= minimumPeople);

const fitsList = (texts: readonly string[], most: number): boolean =>
  texts.length <= most && Buffer.byteLength(JSON.stringify(texts)) <= MAX_LIST_BYTES;

/** Infers a column that seems to hold names, addresses or the like. */
export const asPersonal = (column: Evidence, { holds, isLeftOut }: Personal): InferredColumn => {
  const { name: from, longest, isWanted, isDisclosed, isProposal, minimumPeople } = column;
  if ((isLeftOut && !isWanted) || longest > MAX_TEXT_LENGTH)
    return { notes: [noteOf('column-left-out', `is left out: it seems to hold ${holds}`)] };
  const values = sortedTexts(column);
  // A trial lists the names in a table without people, such as doctors or artists. Private
  // partition selection would miss them as free text, and nothing of a trial becomes public.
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

/** The common values that a column of free text makes public as a hint, the commonest first. */
const hintedValues = (column: Evidence): string[] => {
  const common = commonValues(column).filter(({ value }) => value !== '' && mayBeListed(value));
  if (column.isDisclosed || rowsOf(common) < MIN_HINTED_SHARE * column.rows) return [];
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
  const common = hintedValues(column);
  if (common.length === 0) return { rule, notes: [noteOf('free-text', `is free text, without a list: ${cause}`)] };
  const note = noteOf(
    'rare-values-unlisted',
    `lists ${common.length} of its values as common, and keeps the others as text`,
  );
  // Only a proposal gets the note. A trial mentions rare values beside the answers they affect.
  return { rule, hints: { common }, notes: column.isProposal ? [note] : [] };
};

/** Marks a free text that is longer than a plan reads, and says what follows. */
export const withCutNote = ({ name, heading, longest }: Evidence, inferred: InferredColumn): InferredColumn => {
  if (inferred.rule?.kind !== 'text' || longest <= MAX_TEXT_CHARACTERS) return inferred;
  const computed = toYamlFlow([{ column: `${name}_matches`, sql: `contains(${quoteIdentifier(heading)}, $$TEXT$$)` }]);
  const note = noteOf(
    'text-cut',
    `has up to ${longest} characters, so it is declared long, and a statement may read only the first ${MAX_TEXT_CHARACTERS}; to search all of it, give the mapping computed: ${computed}`,
  );
  return { ...inferred, hints: { ...inferred.hints, long: true }, notes: [...inferred.notes, note] };
};

/** Undefined if all values are common. */
const rareValuesText = (column: Evidence): string | undefined => {
  const { values, rows, minimumPeople } = column;
  const common = commonValues(column);
  if (common.length === values.length) return undefined;
  return `has values of fewer than ${minimumPeople} people in ${rows - rowsOf(common)} of ${rows} rows`;
};

/** Says why there is no list. A list makes every other value NULL, so it must be complete. */
const listProblem = (column: Evidence): string | undefined => {
  const { heading, values, rows, minimumPeople, isProposal } = column;
  const isCode = isKeyHeading(heading);
  const common = commonValues(column);
  const maxRare = isCode ? 0 : MAX_RARE_VALUES;
  if (values.length - common.length > maxRare || rowsOf(common) < MIN_COMMON_SHARE * rows)
    return `too many of its values have fewer than ${minimumPeople} people`;
  const texts = sortedTexts(column);
  if (!fitsList(texts, isCode ? MAX_LISTED_CODES : MAX_LISTED_VALUES)) return 'it has too many values';
  if (!texts.every(mayBeListed)) return 'some of its values are too long or too personal for one';
  // Nothing of a trial becomes public, and a complete list allows more functions than free text.
  const rare = rareValuesText(column);
  return rare && isProposal ? `it ${rare}` : undefined;
};

/** `reason` says why the column has no other type. */
export const asText = (written: Evidence, reason?: Note): InferredColumn => {
  const united = { ...written, values: inOneCase(written.values) };
  // Only a list changes the case of a value, and the case of a code counts.
  const column = listProblem(united) || isKeyHeading(written.heading) ? written : united;
  if (column.longest > MAX_TEXT_LENGTH)
    return { notes: [noteOf('column-left-out', `is left out: it has texts of over ${MAX_TEXT_LENGTH} characters`)] };
  const personal = personalByContent(column.values);
  if (personal) return asPersonal(column, personal);

  const whyText = reason ?? strayNote(column);
  const siteNotes = categoryNotes(column, column.values);
  const problem = listProblem(column);
  if (problem) {
    const freeText = asFreeText(column, problem);
    const explanation = whyText ? [whyText] : freeText.notes;
    return { ...freeText, notes: [...explanation, ...siteNotes] };
  }

  const notes = whyText ? [whyText, ...siteNotes] : [...siteNotes];
  const rare = rareValuesText(column);
  const rule = { kind: 'values', from: column.name, values: sortedTexts(column) } as const;
  if (!rare) return { rule, notes };
  notes.push(noteOf('listed-in-trial', `${rare}; this trial lists them, but table new lists only the common ones`));
  const common = new Set(commonValues(column).map(({ value }) => value));
  return { rule, notes, rare: rule.values.filter((value) => !common.has(value)) };
};
