/**
 * Proposes a mapping from a file's column names and first rows. This is the only code that guesses,
 * because a person reviews the proposal. Anything ambiguous becomes a question.
 */
import { identifierName } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { cellReader } from './cells.ts';
import { sqlNameOf } from './column-names.ts';
import { readingOf, foldColumnName, INSTANT_TYPE, unreadColumns, type FileColumn } from './fields.ts';
import { readIdentifier } from './identifiers.ts';
import { isNationalNumber } from './phone-numbers.ts';
import { DOUBTFUL_MARKERS, MARKERS, normalizeName, offsetPatterns, type CellFormat } from './spelling.ts';

export interface Sample {
  readonly columns: readonly FileColumn[];
  readonly rows: readonly (readonly (string | null)[])[];
}
interface SampledColumn extends FileColumn {
  readonly words: readonly string[];
  readonly cells: readonly string[];
}
/** The parts of a mapping that a command's options give. */
export type MappingPreset = Partial<Pick<Mapping, 'subject' | 'timeZone'>>;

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
const DAYS = [
  '%d.%m.%Y',
  '%m/%d/%Y',
  '%d/%m/%Y',
  '%d-%m-%Y',
  '%m-%d-%Y',
  '%Y/%m/%d',
  '%Y.%m.%d',
  '%Y-%m-%d',
  '%Y%m%d',
  '%B %d, %Y',
  '%b %d, %Y',
  '%d %B %Y',
  '%d %b %Y',
  '%d-%b-%Y',
  '%d-%b-%y',
  '%d.%m.%y',
  '%m/%d/%y',
  '%d/%m/%y',
];
const TIMES = ['', ' %H:%M', ' %H:%M:%S', ' %I:%M %p', ' %I:%M:%S %p', ' %H:%M:%S.%f', ' %H:%M:%S %z'];
/** The common ways to write a date that is not in ISO's form, most likely first. */
export const DATE_FORMATS = TIMES.flatMap((time) => DAYS.map((day) => day + time));
const COUNTS: readonly (readonly [string, RegExp])[] = [
  ['excel', /^[34]\d{4}(\.|$)/],
  ['unix-days', /^[12]\d{4}$/],
  ['unix-seconds', /^1\d{9}(\.|$)/],
  ['unix-millis', /^1\d{12}$/],
];
export const wordsOf = (name: string): readonly string[] =>
  normalizeName(name)
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .match(/[\p{L}\d]+/gu) ?? [];
const present = ({ cells }: SampledColumn): readonly string[] =>
  cells.filter((cell) => cell !== '' && !MARKERS.includes(cell) && !DOUBTFUL_MARKERS.includes(cell));

const candidateFormats = ({ name, type }: ImportAttribute, column: SampledColumn): readonly CellFormat[] => {
  if (type === 'string' || type === 'boolean') return [{}];
  if (type === 'decimal') return [{}, { decimal: 'point' }, { decimal: 'comma' }];
  if (type === 'date' || type === 'timestamp') {
    const counts = COUNTS.filter(([, shape]) => shape.test(present(column)[0] ?? '')).map(([format]) => format);
    return [{}, ...[...DATE_FORMATS, ...counts].map((dateFormat) => ({ dateFormat }))];
  }
  const inCents = column.words.some((word) => /^cents?$/.test(word));
  const scales = name.endsWith('cents') ? [0, 2] : [0];
  const ways = scales.flatMap((scale): CellFormat[] => [
    { scale, decimal: 'point' },
    { scale, decimal: 'comma' },
  ]);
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
  const cells = [...new Set(present(column))];
  const tried = candidateFormats(attribute, column)
    .map((way) => {
      const read = cellReader({ ...readingOf(attribute, way), name: '', from: '', markers: [] }, column.type);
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
/** An identifier's column has its name, and may name the subject too. */
const proposeIdentifier = (
  { name, field: attribute = name, identifier }: ImportAttribute,
  columns: readonly SampledColumn[],
): { readonly mapped: Mapping['attributes'][number]; readonly question?: string } | undefined => {
  if (!identifier) return undefined;
  const isNamed = ({ words }: SampledColumn): boolean =>
    words.join('').includes(wordsOf(identifierName(name)).join(''));
  const hashed = identifier.kind === 'code' ? 'exact' : (identifier.normalization ?? 'uid2');
  const ways = [{ hashed }, {}, ...(identifier.kind === 'phone' ? [{ countryCode: 1 }] : [])] as const;
  for (const column of columns.filter(isNamed)) {
    const cells = present(column);
    const fits = (reading: (typeof ways)[number]) => (cell: string) =>
      typeof readIdentifier(cell, { ...reading, identifier }) === 'string' ||
      ('countryCode' in reading && isNationalNumber(cell));
    const way = ways.find((reading) => 2 * cells.filter(fits(reading)).length > cells.length);
    if (!way) continue;
    const mapped = { attribute, column: column.name, ...way, values: [] };
    if ('countryCode' in way)
      return { mapped, question: `Column ${column.name} has numbers without a calling code. Is countryCode 1 theirs?` };
    return 'hashed' in way
      ? {
          mapped,
          question: `Column ${column.name} has hashes. Were they made by the rules "${hashed}", without a salt?`,
        }
      : { mapped };
  }
  return undefined;
};
export const toYamlFlow = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(toYamlFlow).join(', ')}]`;
  if (typeof value === 'object' && value !== null)
    return `{ ${Object.entries(value)
      .map(([key, of]) => `${key}: ${toYamlFlow(of)}`)
      .join(', ')} }`;
  const bare =
    typeof value === 'string' && /^[a-z][\w.-]*$/i.test(value) && !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return bare ? value : JSON.stringify(value);
};

export const propose = (
  sample: Sample,
  attributes: readonly ImportAttribute[],
  {
    preset = {},
    hasOneRow = false,
  }: { readonly preset?: MappingPreset | undefined; readonly hasOneRow?: boolean } = {},
): { readonly mapping: Mapping; readonly questions: readonly string[] } => {
  const all = sample.columns.map((column, i): SampledColumn => ({
    ...column,
    words: wordsOf(column.name),
    cells: sample.rows.map((row) => normalizeName(row[i] ?? '')),
  }));
  const free = new Set(
    unreadColumns(all, []).filter(
      ({ name, words, problem }) =>
        words.length > 0 && !problem && all.filter((other) => other.name === name).length === 1,
    ),
  );
  const questions: string[] = [];
  const take = (accepts: (column: SampledColumn) => boolean): SampledColumn | undefined => {
    const length = ({ words }: SampledColumn): number => words.length - Number(words.includes('id'));
    const [column] = [...free].filter(accepts).toSorted((a, b) => length(a) - length(b));
    if (column) free.delete(column);
    return column;
  };
  const called = (word: string, accepts: (column: SampledColumn) => boolean): SampledColumn | undefined =>
    [word, ...(SYNONYMS.get(word)?.split(' ') ?? [])].reduce<SampledColumn | undefined>(
      (found, also) => found ?? take((c) => c.words.includes(also) && accepts(c)),
      undefined,
    );
  const isId = ({ words }: SampledColumn): boolean =>
    words.length === 1 || words.some((word) => /^(id|key|no|nr|number|code|email)$/.test(word));

  const named = (wanted: string | undefined): SampledColumn | undefined =>
    wanted === undefined
      ? undefined
      : (take(({ name }) => foldColumnName(name) === foldColumnName(wanted)) ??
        take(({ name }) => sqlNameOf(name) === wanted));
  const givenSubject = named(preset.subject);
  const canonical = attributes.filter(({ local, identifier, isReplaced }) => !local && !identifier && !isReplaced);
  const chosen = new Map(canonical.map((attribute) => [attribute, named(attribute.field) ?? named(attribute.name)]));
  const choose = (
    find: (
      own: string,
      accepts: (column: SampledColumn) => boolean,
      attribute: ImportAttribute,
    ) => SampledColumn | undefined,
  ): void => {
    for (const attribute of canonical)
      chosen.set(
        attribute,
        chosen.get(attribute) ??
          find(attribute.name.split('.').at(-1)!, (c) => bestFormatOf(attribute, c) !== undefined, attribute),
      );
  };
  choose((own) => take(({ words }) => words.join('_') === own));
  const subject = preset.subject === undefined ? (called('subject', isId) ?? named('id')) : givenSubject;
  const producer = called('producer', isId);
  const [key, line] = hasOneRow ? [] : ['receipt', 'line'].map((word) => called(word, isId));
  choose((own, accepts) => called(own, accepts));
  choose((_, accepts, { type }) =>
    type === 'date' || type === 'timestamp' ? take((c) => /\D/.test(present(c)[0] ?? '') && accepts(c)) : undefined,
  );

  const mapped = [...chosen].flatMap(([attribute, column]) => {
    if (!column) return [];
    const { best, rival } = bestFormatOf(attribute, column) ?? {};
    if (rival)
      questions.push(
        `Column ${column.name} can also be read ${Object.keys(rival).length > 0 ? `with ${toYamlFlow(rival)}` : 'without a scale'}. Which is right?`,
      );
    const fitsAsItIs = foldColumnName(column.name) === attribute.field && Object.keys(best ?? {}).length === 0;
    return fitsAsItIs
      ? []
      : [{ attribute: attribute.field ?? attribute.name, column: column.name, ...best, values: [] }];
  });
  const identified = attributes.flatMap((attribute) => {
    const proposal = proposeIdentifier(attribute, [...free, ...(subject ? [subject] : [])]);
    if (proposal?.question) questions.push(proposal.question);
    return proposal?.mapped ?? [];
  });
  for (const { column } of mapped.filter(({ round }) => round))
    questions.push(`Column ${column} has amounts below a cent. May they be rounded?`);
  const inUtc = new RegExp(offsetPatterns(undefined).utc!);
  const hasInstants = ([{ type }, c]: [ImportAttribute, SampledColumn | undefined]): boolean =>
    (type === 'date' || type === 'timestamp') &&
    c !== undefined &&
    (c.type === INSTANT_TYPE ||
      c.isInt96 === true ||
      (c.type === 'VARCHAR' && c.cells.some((cell) => inUtc.test(cell))));
  const zoned = [...chosen].some(hasInstants) || mapped.some(({ dateFormat }) => /^unix-[sm]/.test(dateFormat ?? ''));
  if (zoned && preset.timeZone === undefined)
    questions.push('The file has instants. In which timeZone do their days count?');
  if (!subject && preset.subject === undefined) questions.push('Which column names the person? Write it as subject.');
  const names = sample.rows.map((_, i) => JSON.stringify([subject, key, line].map((column) => column?.cells[i])));
  const keyed = key && new Set(names).size === names.length;
  if (keyed)
    questions.push('Will later files correct these records? Then add changed: replace, or such a file is refused.');
  else if (!hasOneRow)
    questions.push(
      'No column was found that names a record. Will later files repeat these records? Then add cumulative: true.',
    );
  return {
    questions,
    mapping: {
      subject: subject?.name ?? 'subject',
      producerColumn: producer?.name ?? 'producer',
      ...(keyed && { key: key.name, ...(line && { keyWith: [line.name] }) }),
      ...(zoned && { timeZone: 'UTC' }),
      ...preset,
      unmatched: 'refuse',
      attributes: [...mapped, ...identified],
    },
  };
};
