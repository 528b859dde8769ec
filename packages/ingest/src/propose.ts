/**
 * Proposes a mapping from a sample of a file to a table that exists. It first finds the columns of
 * the subject (the person), the key and each attribute, and then the format of their cells. The
 * code in `guess/` is shared with the inference of new tables. The user's own settings, the
 * `preset`, override guesses, and anything ambiguous becomes a question.
 */
import { domainNamed, namesItsPerson, type Catalogue } from '@scs/protocol/catalogue';
import { noteOf, spellOut, type Note, type NoteCode } from '@scs/protocol/core';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { columnFinder, foldColumnName, wordsOf, type ColumnMatch } from './column-names.ts';
import { INSTANT_TYPE } from './fields.ts';
import { guessSubject } from './guess/person-column.ts';
import { examplesOf } from './guess/profile.ts';
import type { Habits } from './guess/readings.ts';
import type { MappedAttribute, MappingPreset } from './guess/settings.ts';
import {
  hasDays,
  mayHold,
  presentCells,
  proposeIdentifier,
  proposeReading,
  type SampledColumn,
} from './proposed-formats.ts';
import { offsetPatterns } from './spelling.ts';

/** The columns of a file that can be read. */
export interface FileEvidence {
  readonly path: string;
  /** The conventions of the whole file, such as its decimal mark and its order of day and month. */
  readonly habits: Habits;
  readonly columns: readonly Omit<SampledColumn, 'words'>[];
}
export interface ProposalTarget {
  readonly attributes: readonly ImportAttribute[];
  readonly catalogue: Catalogue;
  readonly domain: string;
  /** Set for a PostgreSQL source. Each read replaces all its records, so they need no key. */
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

type ColumnTest = (column: SampledColumn) => boolean;

const isId: ColumnTest = ({ words }) =>
  words.length === 1 || words.some((word) => /^(id|key|no|nr|number|code|email)$/.test(word));
const wordCount = ({ words }: SampledColumn): number => (words.includes('id') ? words.length - 1 : words.length);

/** Hands out each column of a file at most once. */
class ColumnPool {
  readonly unused: Set<SampledColumn>;
  /** Searches all headings, also those of the columns that are taken. */
  readonly find: (heading: string) => ColumnMatch<SampledColumn> | undefined;

  constructor(columns: readonly SampledColumn[]) {
    this.unused = new Set(columns);
    this.find = columnFinder(columns);
  }

  /** Takes the accepted column with the fewest words, not counting "id". */
  take(accepts: ColumnTest): SampledColumn | undefined {
    const [column] = [...this.unused].filter(accepts).toSorted((a, b) => wordCount(a) - wordCount(b));
    if (column) this.unused.delete(column);
    return column;
  }

  takeByWord(word: string, accepts: ColumnTest): SampledColumn | undefined {
    const synonyms = SYNONYMS.get(word)?.split(' ') ?? [];
    for (const candidate of [word, ...synonyms]) {
      const taken = this.take((column) => column.words.includes(candidate) && accepts(column));
      if (taken) return taken;
    }
    return undefined;
  }

  takeByHeading(heading: string | undefined): SampledColumn | undefined {
    if (heading === undefined) return undefined;
    const [column, second] = this.find(heading)?.columns ?? [];
    if (!column || second || !this.unused.has(column)) return undefined;
    this.unused.delete(column);
    return column;
  }
}

/** An attribute of the table, and its column once one is found. */
interface Match {
  readonly attribute: ImportAttribute;
  column?: SampledColumn | undefined;
  /** No heading has the attribute's name, so the user should confirm the column. */
  isGuess?: boolean;
}

const shortName = ({ name }: ImportAttribute): string => name.split('.').at(-1)!;
const presetEntry = (preset: MappingPreset, { name, field }: ImportAttribute): MappedAttribute | undefined =>
  preset.attributes?.find(({ attribute }) => attribute === name || attribute === field);
const columnQuestion = (code: NoteCode, column: string, text: string): Note =>
  noteOf(code, `Column ${column} ${text}`, { columns: [column] });

/** Matches attributes to columns by their headings, the closest matches first. */
const matchByHeadings = (pool: ColumnPool, attributes: readonly ImportAttribute[], preset: MappingPreset): Match[] => {
  const headingOf = ({ attribute }: Match): string =>
    presetEntry(preset, attribute)?.column ?? attribute.field ?? attribute.name;
  const distanceOf = (match: Match): number => pool.find(headingOf(match))?.distance ?? 0;
  const matches = attributes
    .filter(({ local, identifier, isReplaced }) => !local && !identifier && !isReplaced)
    .map((attribute): Match => ({ attribute }));
  for (const match of matches.toSorted((a, b) => distanceOf(a) - distanceOf(b)))
    match.column = pool.takeByHeading(headingOf(match)) ?? pool.takeByHeading(match.attribute.name);
  for (const match of matches)
    match.column ??= pool.take(({ words }) => words.join('_') === shortName(match.attribute));
  return matches;
};

/** Fills the open matches by synonyms, and then those of dates by the cells alone. */
const guessOpenMatches = (pool: ColumnPool, matches: readonly Match[]): void => {
  const open = matches.filter(({ column }) => !column);
  for (const match of open) {
    match.isGuess = true;
    match.column = pool.takeByWord(shortName(match.attribute), (column) => mayHold(match.attribute, column));
  }
  const hasNonDigits: ColumnTest = (column) => /\D/.test(presentCells(column)[0] ?? '');
  for (const match of open.filter(({ attribute }) => hasDays(attribute)))
    match.column ??= pool.take((column) => hasNonDigits(column) && mayHold(match.attribute, column));
};

interface SubjectChoice {
  readonly column?: SampledColumn | undefined;
  readonly needsConfirming?: boolean;
  /** Asks for the column, if none was found. */
  readonly question?: string;
}

/** `missingHeading` is the one that the table expects for its subject, if it names one. */
const takeGuessedSubject = (pool: ColumnPool, path: string, missingHeading: string | undefined): SubjectChoice => {
  const guess = guessSubject([...pool.unused], path);
  if ('column' in guess) {
    pool.unused.delete(guess.column);
    return { column: guess.column, needsConfirming: Boolean(missingHeading) };
  }
  if (guess.isDoubt) return { question: spellOut(guess.question) };
  const column = pool.takeByWord('subject', isId) ?? pool.takeByHeading('id');
  return column ? { column, needsConfirming: true } : { question: spellOut(guess.question) };
};

type KeySettings = Pick<Mapping, 'key' | 'keyWith'>;

/** Takes the columns of a receipt and its line. They are a key if no subject repeats them. */
const takeKey = (pool: ColumnPool, subject: SampledColumn | undefined): KeySettings | undefined => {
  const receipt = pool.takeByWord('receipt', isId);
  const line = pool.takeByWord('line', isId);
  if (!receipt) return undefined;
  const rowKeys = receipt.cells.map((cell, i) => JSON.stringify([subject?.cells[i], cell, line?.cells[i]]));
  if (new Set(rowKeys).size < rowKeys.length) return undefined;
  return line ? { key: receipt.name, keyWith: [line.name] } : { key: receipt.name };
};

/** The role of each column of a file. */
interface ColumnRoles {
  readonly matches: readonly Match[];
  readonly subject: SubjectChoice;
  readonly producer: SampledColumn | undefined;
  readonly needsKey: boolean;
  readonly key: KeySettings | undefined;
  readonly unused: readonly SampledColumn[];
}

/** A column gets one role only, so the surest matches come first. */
const assignRoles = ({ path, columns }: FileEvidence, target: ProposalTarget, preset: MappingPreset): ColumnRoles => {
  const table = domainNamed(target.catalogue, target.domain);
  const hasSubject = !table || namesItsPerson(table);
  // `rows` is set if the table has one row per person, or is not about people.
  const needsKey = !target.postgres && table?.rows === undefined && !table?.key && preset.key === undefined;
  const pool = new ColumnPool(columns.map((column) => ({ ...column, words: wordsOf(column.name) })));

  let subject: SubjectChoice = { column: pool.takeByHeading(preset.subject ?? table?.subject) };
  const matches = matchByHeadings(pool, target.attributes, preset);
  if (hasSubject && !subject.column && preset.subject === undefined)
    subject = takeGuessedSubject(pool, path, table?.subject);
  const producer = pool.takeByWord('producer', isId);
  const key = needsKey ? takeKey(pool, subject.column) : undefined;
  guessOpenMatches(pool, matches);
  return { matches, subject, producer, needsKey, key, unused: [...pool.unused] };
};

/** Entries for `mapping.attributes`, with the questions on them. */
interface ProposedEntries {
  readonly entries: readonly MappedAttribute[];
  readonly questions: readonly Note[];
}

/** Finds how each matched column spells its values. A column that fits as it is needs no entry. */
const proposeValues = (matches: readonly Match[], habits: Habits, preset: MappingPreset): ProposedEntries => {
  const entries: MappedAttribute[] = [];
  const questions: Note[] = [];
  for (const { attribute, column, isGuess } of matches) {
    if (!column) continue;
    const { name: heading, type, profile } = column;
    const name = attribute.field ?? attribute.name;
    const given = presetEntry(preset, attribute);
    const written = { name, heading, type, cells: examplesOf(profile), habits, given: given ?? {} };
    const { spelling, doubts } = proposeReading(attribute, column, written);
    if (isGuess) questions.push(columnQuestion('column-proposed', heading, `is taken for ${name}. Is that right?`));
    for (const { code, text } of doubts) questions.push(columnQuestion(code, heading, `${text}.`));
    const fitsAsItIs = foldColumnName(heading) === attribute.field?.toLowerCase() && Object.keys(spelling).length === 0;
    if (given || !fitsAsItIs) entries.push({ attribute: name, column: heading, values: [], ...given, ...spelling });
  }
  return { entries, questions };
};

/** The note lists no columns, so that a trial, which keeps nothing, does not show it. */
const storingQuestion = ({ attribute, column }: MappedAttribute): Note =>
  noteOf(
    'column-proposed',
    `This mapping stores column ${column} as the identifier ${attribute}, for joins across Vaults. An import without a mapping does not. If you want no such joins, remove that entry.`,
  );

const proposeIdentifiers = (
  { unused, subject }: ColumnRoles,
  attributes: readonly ImportAttribute[],
  preset: MappingPreset,
): ProposedEntries => {
  const candidates = subject.column ? [...unused, subject.column] : unused;
  const proposals = attributes
    .filter((attribute) => !presetEntry(preset, attribute))
    .flatMap((attribute) => proposeIdentifier(attribute, candidates) ?? []);
  const entries = proposals.map(({ entry }) => entry);
  const guesses = proposals.flatMap(({ entry, doubts }) =>
    doubts.map(({ code, text }) => columnQuestion(code, entry.column, `${text}.`)),
  );
  const onlyByMapping = entries.filter(({ attribute, column }) => {
    const fullName = attributes.find(({ field }) => field === attribute)?.name ?? attribute;
    return ![attribute, fullName].some(columnFinder([{ name: column }]));
  });
  return { entries, questions: [...onlyByMapping.map(storingQuestion), ...guesses] };
};

const ENDS_IN_UTC = new RegExp(offsetPatterns(undefined).utc!);
const readsInstants = ({ attribute, column }: Match): boolean => {
  if (!column || !hasDays(attribute)) return false;
  if (column.type === INSTANT_TYPE || column.isInt96) return true;
  return column.type === 'VARCHAR' && column.cells.some((cell) => ENDS_IN_UTC.test(cell));
};
const readsUnixTimes = ({ dateFormat = '' }: MappedAttribute): boolean => /^unix-[sm]/.test(dateFormat);

const subjectQuestions = ({ column, needsConfirming }: SubjectChoice): Note[] => {
  if (!column || !needsConfirming) return [];
  return [columnQuestion('person-proposed', column.name, 'is taken to name the person. Is that right?')];
};
const roundingQuestions = ({ column, round }: MappedAttribute): Note[] =>
  round ? [columnQuestion('rounding-proposed', column, 'has amounts below a cent. May they be rounded?')] : [];
const laterFilesQuestion = (key: KeySettings | undefined): Note =>
  noteOf(
    'later-files-undecided',
    key
      ? 'Will later files correct these records? Then add changed: replace, or such a file is refused.'
      : 'No column was found that names a record. Will later files repeat these records? Then add cumulative: true.',
  );

export const propose = (evidence: FileEvidence, target: ProposalTarget, preset: MappingPreset): MappingProposal => {
  const roles = assignRoles(evidence, target, preset);
  const values = proposeValues(roles.matches, evidence.habits, preset);
  const identifiers = proposeIdentifiers(roles, target.attributes, preset);
  const proposedNames = new Set(values.entries.map(({ attribute }) => attribute));
  const otherPresetEntries = preset.attributes?.filter(({ attribute }) => !proposedNames.has(attribute)) ?? [];
  const needsTimeZone = roles.matches.some(readsInstants) || values.entries.some(readsUnixTimes);

  const questions = [
    ...subjectQuestions(roles.subject),
    ...values.questions,
    ...identifiers.questions,
    ...values.entries.flatMap(roundingQuestions),
  ];
  if (needsTimeZone && preset.timeZone === undefined)
    questions.push(noteOf('time-zone-undecided', 'The file has instants. In which timeZone do their days count?'));
  if (roles.needsKey) questions.push(laterFilesQuestion(roles.key));
  return {
    questions,
    subjectQuestion: roles.subject.question,
    mapping: {
      subject: roles.subject.column?.name ?? 'subject',
      producerColumn: roles.producer?.name ?? 'producer',
      ...roles.key,
      ...(needsTimeZone && { timeZone: 'UTC' }),
      unmatched: 'refuse',
      ...preset,
      attributes: [...values.entries, ...identifiers.entries, ...otherPresetEntries],
    },
  };
};
