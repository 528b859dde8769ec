/**
 * Proposes a mapping from a sample of a file, for a table that exists. It reads the evidence as the
 * inference of a new table does, by the code in `guess/`. Anything ambiguous becomes a question.
 */
import { domainNamed, identifierName, namesItsPerson, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { cellReader } from './cells.ts';
import { columnFinder, foldColumnName, wordsOf } from './column-names.ts';
import { hasFractions, readingOf, INSTANT_TYPE, type FileColumn } from './fields.ts';
import { missingCodeNotes } from './guess/missing-codes.ts';
import { guessSubject } from './guess/person-column.ts';
import { examplesOf, isPresent, type Profile } from './guess/profile.ts';
import {
  DATE_FORMATS,
  dateReading,
  markedReading,
  numberReading,
  serialReading,
  type Habits,
  type Reading,
  type WrittenColumn,
} from './guess/readings.ts';
import { toYamlFlow, type MappingPreset } from './guess/settings.ts';
import { readIdentifier } from './identifiers.ts';
import { isNationalNumber } from './phone-numbers.ts';
import { isAmount, isFlag, offsetPatterns, type CellFormat } from './spelling.ts';

/** The columns of a file that can be read. `cells` are those of the first rows. */
export interface FileEvidence {
  readonly path: string;
  readonly habits: Habits;
  readonly columns: readonly (FileColumn & {
    readonly heading: string;
    readonly profile: Profile;
    readonly cells: readonly string[];
  })[];
}
type SampledColumn = FileEvidence['columns'][number] & { readonly words: readonly string[] };
export interface ProposalTarget {
  readonly attributes: readonly ImportAttribute[];
  readonly catalogue: Catalogue;
  readonly domain: string;
  /** Each read of such a source replaces all its records, so they need no key. */
  readonly postgres?: PostgresSource | undefined;
}
export interface MappingProposal {
  readonly mapping: Mapping;
  readonly questions: readonly Note[];
  /** Set if the mapping lacks its subject. */
  readonly subjectQuestion?: string | undefined;
}

/** The words that exports use for the terms of mappings and catalogues, most likely first. */
const SYNONYMS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    subject:
      'household customer member loyalty client user shopper patient person kunde kundennummer cliente email card',
    receipt: 'basket transaction order invoice ticket beleg bon',
    line: 'position pos',
    day: 'date when datum fecha timestamp created time',
    cents: 'cent price amount sales total value preis betrag prix',
    commodity: 'category product item article ware artikel produit',
    quantity: 'qty units menge',
    store: 'shop branch location filiale',
    age: 'alter',
  }),
);
/** The shape of a recent date in each numeric format. */
const NUMERIC_DATE_SHAPES: readonly (readonly [string, RegExp])[] = [
  ['excel', /^[34]\d{4}(\.|$)/],
  ['unix-days', /^[12]\d{4}$/],
  ['unix-seconds', /^1\d{9}(\.|$)/],
  ['unix-millis', /^1\d{12}$/],
];
const presentCells = ({ cells }: SampledColumn): readonly string[] => cells.filter(isPresent);

const shortName = ({ name }: ImportAttribute): string => name.split('.').at(-1)!;
const hasDays = ({ type }: ImportAttribute): boolean => type === 'date' || type === 'timestamp';

/** Lists the formats in which the column may spell the attribute, the likeliest first. */
const candidateFormats = ({ name, type }: ImportAttribute, column: SampledColumn): readonly CellFormat[] => {
  if (type === 'decimal') return [{}, { decimal: 'point' }, { decimal: 'comma' }];
  if (type === 'date' || type === 'timestamp') {
    const counts = NUMERIC_DATE_SHAPES.filter(([, shape]) => shape.test(presentCells(column)[0] ?? '')).map(
      ([format]) => format,
    );
    return [{}, ...[...DATE_FORMATS, ...counts].map((dateFormat) => ({ dateFormat }))];
  }
  const inCents = column.words.some((word) => /^cents?$/.test(word));
  const scales = name.endsWith('cents') ? [0, 2] : [0];
  const ways = scales.flatMap((scale): CellFormat[] => [
    { scale, decimal: 'point' },
    { scale, decimal: 'comma' },
  ]);
  // From index 2 on, the ways have scale 2, and so turn 4.99 into cents.
  const rounded = ways.slice(2).map((way) => ({ ...way, round: true }));
  return name.endsWith('cents') && !inCents ? [...ways.slice(2), {}, ...rounded] : [{}, ...ways];
};
/**
 * Returns the format that parses the most cells, and any rival that parses as many to different
 * values.
 */
const bestFormatOf = (
  attribute: ImportAttribute,
  column: SampledColumn,
): { readonly best: CellFormat; readonly rival: CellFormat | undefined } | undefined => {
  const cells = [...new Set(presentCells(column))];
  const tried = candidateFormats(attribute, column)
    .map((way) => {
      const read = cellReader(readingOf(attribute, way), column.type);
      return { way, values: cells.map(read).filter((value) => typeof value === 'string') };
    })
    .toSorted((a, b) => b.values.length - a.values.length);
  const { way: best, values } = tried[0]!;
  if (values.length * 2 < cells.length) return undefined;
  const rival = tried.find(
    (other) => other.values.length === values.length && other.values.join() !== values.join(),
  )?.way;
  return { best, rival: Object.keys(best).length > 0 ? rival : undefined };
};
const mayHold = (attribute: ImportAttribute, column: SampledColumn): boolean => {
  if (attribute.type === 'boolean') return presentCells(column).every(isFlag);
  return attribute.type === 'string'
    ? !hasFractions(column.type) || !/\.0*[1-9]/.test(column.cells.join())
    : bestFormatOf(attribute, column) !== undefined;
};
/** Returns the reading that inference gives the column, if that suits the attribute. */
const inferredReading = (
  { name, type }: ImportAttribute,
  { profile }: SampledColumn,
  written: WrittenColumn,
): Reading | undefined => {
  if (type === 'string') return { spelling: {}, doubts: [] };
  if (type === 'boolean') return markedReading(written);
  if (type === 'date' || type === 'timestamp') return dateReading(written) ?? serialReading(written);
  const reading = name.endsWith('cents') && !isAmount(written.given) ? undefined : numberReading(written);
  if (!reading || (type === 'integer' && reading.places > 0)) return undefined;
  const numbers = profile.values.flatMap((one) => {
    const number = reading.read(one.value);
    return number === undefined ? [] : { ...one, number };
  });
  return { ...reading, doubts: [...reading.doubts, ...missingCodeNotes(written, numbers)] };
};
/** Some cells may be wrong, so the format that reads most of them is proposed. */
const likeliestReading = (attribute: ImportAttribute, column: SampledColumn, written: WrittenColumn): Reading => {
  const { best, rival } = bestFormatOf(attribute, column) ?? {};
  const otherWay = rival && (Object.keys(rival).length > 0 ? `with ${toYamlFlow(rival)}` : 'without a scale');
  return {
    spelling: { ...best, ...markedReading(written).spelling },
    doubts: otherWay ? [noteOf('reading-unsure', `can also be read ${otherWay}; check which is right`)] : [],
  };
};

/** Maps an identifier to a column that has its name. That column may name the subject too. */
const proposeIdentifier = (
  { name, field: attribute = name, identifier }: ImportAttribute,
  columns: readonly SampledColumn[],
): { readonly mapped: Mapping['attributes'][number]; readonly question?: Note } | undefined => {
  if (!identifier) return undefined;
  const isNamed = ({ words }: SampledColumn): boolean =>
    words.join('').includes(wordsOf(identifierName(name)).join(''));
  const hashed = identifier.kind === 'code' ? 'exact' : (identifier.normalization ?? 'uid2');
  const ways = [{ hashed }, {}, ...(identifier.kind === 'phone' ? [{ countryCode: 1 }] : [])] as const;
  for (const column of columns.filter(isNamed)) {
    const cells = presentCells(column);
    const fits = (reading: (typeof ways)[number]) => (cell: string) =>
      typeof readIdentifier(cell, { ...reading, identifier }) === 'string' ||
      ('countryCode' in reading && isNationalNumber(cell));
    const way = ways.find((reading) => 2 * cells.filter(fits(reading)).length > cells.length);
    if (!way) continue;
    const mapped = { attribute, column: column.name, ...way, values: [] };
    if ('countryCode' in way)
      return {
        mapped,
        question: noteOf(
          'calling-code-guessed',
          `Column ${column.name} has numbers without a calling code. Is countryCode 1 theirs?`,
          { columns: [column.name] },
        ),
      };
    return 'hashed' in way
      ? {
          mapped,
          question: noteOf(
            'hash-rules-guessed',
            `Column ${column.name} has hashes. Were they made by the rules "${hashed}", without a salt?`,
            { columns: [column.name] },
          ),
        }
      : { mapped };
  }
  return undefined;
};

export const propose = (
  { path, habits, columns }: FileEvidence,
  { attributes, catalogue, domain, postgres }: ProposalTarget,
  preset: MappingPreset,
): MappingProposal => {
  const sampled = columns.map((column): SampledColumn => ({ ...column, words: wordsOf(column.name) }));
  const unused = new Set(sampled);
  const table = domainNamed(catalogue, domain);
  const hasSubject = !table || namesItsPerson(table);
  const needsKey = !postgres && table?.rows === undefined && !table?.key && preset.key === undefined;
  const questions: Note[] = [];
  /** Takes the accepted column with the fewest words, not counting "id", out of `unused`. */
  const take = (accepts: (column: SampledColumn) => boolean): SampledColumn | undefined => {
    const length = ({ words }: SampledColumn): number => words.length - Number(words.includes('id'));
    const [column] = [...unused].filter(accepts).toSorted((a, b) => length(a) - length(b));
    if (column) unused.delete(column);
    return column;
  };
  const takeByWord = (word: string, accepts: (column: SampledColumn) => boolean): SampledColumn | undefined =>
    [word, ...(SYNONYMS.get(word)?.split(' ') ?? [])].reduce<SampledColumn | undefined>(
      (found, synonym) => found ?? take((c) => c.words.includes(synonym) && accepts(c)),
      undefined,
    );
  const isId = ({ words }: SampledColumn): boolean =>
    words.length === 1 || words.some((word) => /^(id|key|no|nr|number|code|email)$/.test(word));

  const find = columnFinder(sampled);
  const takeByHeading = (wanted: string | undefined): SampledColumn | undefined => {
    const [column, second] = (wanted === undefined ? undefined : find(wanted))?.columns ?? [];
    return column && !second && unused.delete(column) ? column : undefined;
  };
  const givenFor = ({ name, field }: ImportAttribute) =>
    preset.attributes?.find(({ attribute }) => attribute === name || attribute === field);
  const headingOf = (attribute: ImportAttribute): string =>
    givenFor(attribute)?.column ?? attribute.field ?? attribute.name;
  const distanceOf = (attribute: ImportAttribute): number => find(headingOf(attribute))?.distance ?? 0;
  // 1. Match attributes to columns by their headings, the closest matches first.
  const givenSubject = takeByHeading(preset.subject ?? table?.subject);
  const canonical = attributes.filter(({ local, identifier, isReplaced }) => !local && !identifier && !isReplaced);
  const chosen = new Map<ImportAttribute, SampledColumn | undefined>(canonical.map((one) => [one, undefined]));
  for (const attribute of canonical.toSorted((a, b) => distanceOf(a) - distanceOf(b)))
    chosen.set(attribute, takeByHeading(headingOf(attribute)) ?? takeByHeading(attribute.name));
  const fillUnmatched = (search: (attribute: ImportAttribute) => SampledColumn | undefined): void => {
    for (const attribute of canonical) chosen.set(attribute, chosen.get(attribute) ?? search(attribute));
  };
  fillUnmatched((attribute) => take(({ words }) => words.join('_') === shortName(attribute)));
  // 2. Choose the columns of the person, the producer and the key.
  const guess =
    hasSubject && !givenSubject && preset.subject === undefined
      ? guessSubject([...unused], path)
      : { column: givenSubject };
  const hinted =
    'question' in guess && !guess.isDoubt ? (takeByWord('subject', isId) ?? takeByHeading('id')) : undefined;
  const subject = 'column' in guess ? guess.column : hinted;
  if (subject && (hinted ?? (table?.subject && !givenSubject)))
    questions.push(
      noteOf('person-proposed', `Column ${subject.name} is taken to name the person. Is that right?`, {
        columns: [subject.name],
      }),
    );
  if (subject) unused.delete(subject);
  const producer = takeByWord('producer', isId);
  const [key, line] = needsKey ? ['receipt', 'line'].map((word) => takeByWord(word, isId)) : [];
  // 3. Match the other attributes by synonyms, and dates by their cells.
  const byHeading = new Set(chosen.values());
  fillUnmatched((attribute) => takeByWord(shortName(attribute), (column) => mayHold(attribute, column)));
  fillUnmatched((attribute) =>
    take((c) => hasDays(attribute) && /\D/.test(presentCells(c)[0] ?? '') && mayHold(attribute, c)),
  );

  // 4. Find how each matched column spells its values.
  const mapped = [...chosen].flatMap(([attribute, column]) => {
    if (!column) return [];
    const { name: heading, type, profile } = column;
    const name = attribute.field ?? attribute.name;
    const given = givenFor(attribute);
    const written = { name, heading, type, cells: examplesOf(profile), habits, given: given ?? {} };
    const { spelling, doubts } =
      inferredReading(attribute, column, written) ?? likeliestReading(attribute, column, written);
    if (!byHeading.has(column))
      questions.push(
        noteOf('column-proposed', `Column ${heading} is taken for ${name}. Is that right?`, { columns: [heading] }),
      );
    questions.push(
      ...doubts.map((doubt) => noteOf(doubt.code, `Column ${heading} ${doubt.text}.`, { columns: [heading] })),
    );
    const fitsAsItIs = foldColumnName(heading) === attribute.field?.toLowerCase() && Object.keys(spelling).length === 0;
    return fitsAsItIs && !given ? [] : [{ attribute: name, column: heading, values: [], ...given, ...spelling }];
  });
  const unplaced =
    preset.attributes?.filter((one) => !mapped.some(({ attribute }) => attribute === one.attribute)) ?? [];
  const identified = attributes
    .filter((attribute) => !givenFor(attribute))
    .flatMap((attribute) => {
      const proposal = proposeIdentifier(attribute, [...unused, ...(subject ? [subject] : [])]);
      if (proposal?.question) questions.push(proposal.question);
      return proposal?.mapped ?? [];
    });
  for (const { column } of mapped.filter(({ round }) => round))
    questions.push(
      noteOf('rounding-proposed', `Column ${column} has amounts below a cent. May they be rounded?`, {
        columns: [column],
      }),
    );
  // 5. Ask about the time zone and about later files.
  const inUtc = new RegExp(offsetPatterns(undefined).utc!);
  const hasInstants = ({ type, isInt96 = false, cells }: SampledColumn): boolean =>
    type === INSTANT_TYPE || isInt96 || (type === 'VARCHAR' && cells.some((cell) => inUtc.test(cell)));
  const needsTimeZone =
    [...chosen].some(([attribute, column]) => hasDays(attribute) && column && hasInstants(column)) ||
    mapped.some(({ dateFormat }) => /^unix-[sm]/.test(dateFormat ?? ''));
  if (needsTimeZone && preset.timeZone === undefined)
    questions.push(noteOf('time-zone-undecided', 'The file has instants. In which timeZone do their days count?'));
  const rowKeys = (key?.cells ?? []).map((_, i) =>
    JSON.stringify([subject, key, line].map((column) => column?.cells[i])),
  );
  const keyed = key && new Set(rowKeys).size === rowKeys.length;
  if (keyed)
    questions.push(
      noteOf(
        'later-files-undecided',
        'Will later files correct these records? Then add changed: replace, or such a file is refused.',
      ),
    );
  else if (needsKey)
    questions.push(
      noteOf(
        'later-files-undecided',
        'No column was found that names a record. Will later files repeat these records? Then add cumulative: true.',
      ),
    );
  return {
    questions,
    subjectQuestion: !subject && 'question' in guess ? guess.question : undefined,
    mapping: {
      subject: subject?.name ?? 'subject',
      producerColumn: producer?.name ?? 'producer',
      ...(keyed && { key: key.name, ...(line && { keyWith: [line.name] }) }),
      ...(needsTimeZone && { timeZone: 'UTC' }),
      unmatched: 'refuse',
      ...preset,
      attributes: [...mapped, ...identified, ...unplaced],
    },
  };
};
