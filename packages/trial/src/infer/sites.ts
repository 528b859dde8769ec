/** Finds where the files of a table disagree. Each note continues the sentence "column x ...". */
import { noteOf, type Note } from '@scs/protocol/core';
import { foldValue, rowsOf, settingText, type CountedValue } from '@scs/ingest';
import { haveOtherScales, pairsOf } from '../units/scales.ts';
import type { Evidence } from './inferred-column.ts';

/** A site that lacks a value with such a share of another site's rows has another word for it. */
const TELLING_SHARE = 0.2;

/** Splits the values' counts by file. Leaves out files with too few rows to compare. */
const sitesOf = <V extends CountedValue>({ written, minimumPeople }: Evidence, values: readonly V[]) =>
  written
    .map((column, file) => {
      const own = values.map((one) => ({ ...one, rows: one.rowsByFile[file] ?? 0 })).filter(({ rows }) => rows > 0);
      return { ...column, values: own, rows: rowsOf(own) };
    })
    .filter(({ rows }) => rows >= minimumPeople);
const examplesText = (values: readonly CountedValue[]): string =>
  values
    .slice(0, 3)
    .map(({ value }) => JSON.stringify(value))
    .toSorted()
    .join(', ');

/** Notes the categories that one site has and another lacks, and those with two spellings. */
export const categoryNotes = (column: Evidence, values: readonly CountedValue[]): readonly Note[] => {
  const common = values.filter(({ people }) => people >= column.minimumPeople);
  const advice = (heading: string, from: string, to: string): string =>
    `to unite such values, give the mapping ${settingText(column.name, heading, { values: [{ from, to }], keepOthers: true })}`;
  const sites = sitesOf(column, values);
  const onlyIn = (site: (typeof sites)[number], other: typeof site): readonly CountedValue[] => {
    const known = new Set(other.values.map(({ value }) => value));
    const only = site.values.filter(({ value, people }) => people >= column.minimumPeople && !known.has(value));
    return rowsOf(only) >= TELLING_SHARE * site.rows ? only : [];
  };
  for (const [a, b] of pairsOf(sites)) {
    const ofA = onlyIn(a, b);
    const ofB = onlyIn(b, a);
    if (ofA[0] && ofB[0])
      return [
        noteOf(
          'values-differ',
          `differs between the files: only ${a.path} has ${examplesText(ofA)}, and only ${b.path} has ${examplesText(ofB)}; ${advice(b.heading, ofB[0].value, 'OTHER VALUE')}`,
        ),
      ];
  }
  const words = common.filter(({ value }) => /\p{L}/u.test(value));
  const [usual, other] =
    [...Map.groupBy(words, ({ value }) => foldValue(value)).values()].find(({ length }) => length > 1) ?? [];
  return usual && other
    ? [
        noteOf(
          'values-differ',
          `has ${examplesText([usual, other])} as two values; ${advice(column.heading, other.value, usual.value)}`,
        ),
      ]
    : [];
};

/** Notes the sites whose numbers seem to have different units. `numbers` are in rising order. */
export const scaleNotes = (
  column: Evidence,
  numbers: readonly (CountedValue & { readonly number: number })[],
): readonly Note[] => {
  const sites = sitesOf(column, numbers).map(({ path, values, rows }) => {
    const quantile = (share: number): number => {
      let below = 0;
      return values.find((one) => (below += one.rows) >= share * rows)?.number ?? 0;
    };
    return { path, rows, low: quantile(0.25), median: quantile(0.5), high: quantile(0.75) };
  });
  const [small, large] =
    pairsOf(sites.toSorted((a, b) => a.median - b.median)).find(([a, b]) => haveOtherScales(a, b)) ?? [];
  const typical = ({ path, median }: (typeof sites)[number]): string => `${Number(median.toPrecision(2))} in ${path}`;
  return small && large
    ? [
        noteOf(
          'scales-differ',
          `differs between the files: its median is about ${typical(small)}, and ${typical(large)}; check the units and the decimal marks`,
        ),
      ]
    : [];
};
