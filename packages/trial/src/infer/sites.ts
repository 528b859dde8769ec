/** Finds where the files of a table disagree. Each note continues the sentence "column x ...". */
import { noteOf, type Note } from '@scs/protocol/core';
import { foldValue, rowsOf, settingText, type CountedValue } from '@scs/ingest';
import { haveOtherScales, pairsOf } from '../units/scales.ts';
import type { Evidence } from './inferred-column.ts';

/**
 * If the values that one site lacks fill at least this share of another site's rows, the two sites
 * may use different words for the same things.
 */
const TELLING_SHARE = 0.2;
const MAX_EXAMPLES = 3;

type CountedNumber = CountedValue & { readonly number: number };
/** A column's values in the file of one site. Their `rows` count only that file. */
interface Site<V = CountedValue> {
  readonly path: string;
  readonly heading: string;
  readonly values: readonly V[];
  readonly rows: number;
}

/** Splits the values' counts by file. Leaves out files with too few rows to compare. */
const sitesOf = <V extends CountedValue>({ written, minimumPeople }: Evidence, values: readonly V[]): Site<V>[] =>
  written
    .map(({ path, heading }, file) => {
      const inFile = values
        .map((value) => ({ ...value, rows: value.rowsByFile[file] ?? 0 }))
        .filter(({ rows }) => rows > 0);
      return { path, heading, values: inFile, rows: rowsOf(inFile) };
    })
    .filter(({ rows }) => rows >= minimumPeople);

const examplesText = (values: readonly CountedValue[]): string =>
  values
    .slice(0, MAX_EXAMPLES)
    .map(({ value }) => JSON.stringify(value))
    .toSorted()
    .join(', ');

const unitingAdvice = (name: string, heading: string, from: string, to: string): string =>
  `to unite such values, give the mapping ${settingText(name, heading, { values: [{ from, to }], keepOthers: true })}`;

/** The common values that `site` has and `other` lacks. Empty unless they fill many rows. */
const exclusiveValues = (site: Site, other: Site, minimumPeople: number): CountedValue[] => {
  const known = new Set(other.values.map(({ value }) => value));
  const exclusive = site.values.filter(({ value, people }) => people >= minimumPeople && !known.has(value));
  return rowsOf(exclusive) >= TELLING_SHARE * site.rows ? exclusive : [];
};

/** Describes the first two sites that use different words, such as "M" and "male". */
const differentWords = (column: Evidence, values: readonly CountedValue[]): string | undefined => {
  for (const [a, b] of pairsOf(sitesOf(column, values))) {
    const onlyInA = exclusiveValues(a, b, column.minimumPeople);
    const onlyInB = exclusiveValues(b, a, column.minimumPeople);
    if (!onlyInA[0] || !onlyInB[0]) continue;
    const advice = unitingAdvice(column.name, b.heading, onlyInB[0].value, 'OTHER VALUE');
    return `differs between the files: only ${a.path} has ${examplesText(onlyInA)}, and only ${b.path} has ${examplesText(onlyInB)}; ${advice}`;
  }
  return undefined;
};

/** Describes the first common word with two spellings, such as "Male" and "male". */
const differentSpellings = (column: Evidence, values: readonly CountedValue[]): string | undefined => {
  const common = values.filter(({ people }) => people >= column.minimumPeople);
  const words = common.filter(({ value }) => /\p{L}/u.test(value));
  for (const [usual, other] of Map.groupBy(words, ({ value }) => foldValue(value)).values()) {
    if (!usual || !other) continue;
    const advice = unitingAdvice(column.name, column.heading, other.value, usual.value);
    return `has ${examplesText([usual, other])} as two values; ${advice}`;
  }
  return undefined;
};

/**
 * Unites the values that sites write in different letter cases, under the commonest spelling. An import brings the
 * others into the listed case. Spellings that one file has side by side may mean different things, and stay apart.
 */
export const inOneCase = (values: readonly CountedValue[]): CountedValue[] =>
  [...Map.groupBy(values, ({ value }) => value.toLowerCase()).values()].flatMap((spellings) => {
    const [usual] = spellings.toSorted((a, b) => b.rows - a.rows);
    const inFiles = usual!.rowsByFile.map((_, file) =>
      spellings.map(({ rowsByFile }) => rowsByFile[file]!).filter(Boolean),
    );
    if (inFiles.some((counts) => counts.length > 1)) return spellings;
    // One person may be in both files, so the people are not added up.
    const people = Math.max(...spellings.map((one) => one.people));
    return { ...usual!, rows: rowsOf(spellings), rowsByFile: inFiles.map(([rows = 0]) => rows), people };
  });

/** Notes the categories that one site has and another lacks, and those with two spellings. */
export const categoryNotes = (column: Evidence, values: readonly CountedValue[]): readonly Note[] => {
  const difference = differentWords(column, values) ?? differentSpellings(column, values);
  return difference ? [noteOf('values-differ', difference)] : [];
};

const quantileOf = (site: Site<CountedNumber>, share: number): number => {
  let rowsSoFar = 0;
  for (const { number, rows } of site.values) {
    rowsSoFar += rows;
    if (rowsSoFar >= share * site.rows) return number;
  }
  return 0;
};

/** Notes the sites whose numbers seem to have different units. `numbers` are in rising order. */
export const scaleNotes = (column: Evidence, numbers: readonly CountedNumber[]): readonly Note[] => {
  const spreads = sitesOf(column, numbers).map((site) => ({
    path: site.path,
    rows: site.rows,
    low: quantileOf(site, 0.25),
    median: quantileOf(site, 0.5),
    high: quantileOf(site, 0.75),
  }));
  const byMedian = spreads.toSorted((a, b) => a.median - b.median);
  const differing = pairsOf(byMedian).find(([a, b]) => haveOtherScales(a, b));
  if (!differing) return [];
  const medians = differing.map(({ path, median }) => `${Number(median.toPrecision(2))} in ${path}`);
  const text = `differs between the files: its median is about ${medians.join(', and ')}; check the units and the decimal marks`;
  return [noteOf('scales-differ', text)];
};
