/**
 * Estimates the aggregates of a statement beside those of its report. Faint cells are marked or hidden, and tables of
 * one Task that split the same total are made to add up. Such tables, as sales by brand and sales by age, form a
 * family.
 *
 * A report is the statements that were asked together. An aggregate is one GROUP BY across people,
 * and its answer is a table. A faint cell may have reached the minimum of people by noise alone.
 */
import { remembered } from '@scs/protocol/core';
import { siteOf } from '@scs/planner/formats';
import { withHiddenPeople } from '../intervals/hidden-people.ts';
import { lostToNewcomers } from '../intervals/newcomers.ts';
import type { PrintableAggregate, PrintableStatement } from '../printable.ts';
import { estimatedSums, type DerivableAnswer } from './roll-up.ts';
import type { EstimatedAggregate, EstimatedSum } from '../sums.ts';
import { trueSumsOf } from './true-sums.ts';
import {
  afterSelection,
  areMostlyReal,
  faintCells,
  hiddenPeople,
  levelsOf,
  withoutCells,
  withoutFaintCells,
  withoutLuckySums,
  type Levels,
} from './suppression.ts';
import { isAdditive } from './statistics.ts';
import { ruledOutCells } from './ruled-out.ts';
import { reconciledSums } from './reconciled-sums.ts';
import { widenedAlike, withWhole } from './parts.ts';

export interface StatementAnswers {
  readonly statement: PrintableStatement;
  /** One for each of the statement's aggregates. */
  readonly answers: readonly DerivableAnswer[];
}

interface NoisedTable {
  readonly aggregate: PrintableAggregate;
  readonly answer: DerivableAnswer;
  /** For each sum, the significance level at which it shows that a cell is not faint. */
  readonly levels?: Levels;
  readonly hasFaintCells?: boolean;
  /** Set if faint cells are shown: for each released cell, whether it is one. */
  readonly shownFaint?: readonly boolean[];
  /** Whether a cell can't exist. */
  readonly isRuledOut?: (cell: number) => boolean;
  /** Its index in its Task's plan, or -1. Tables with different places have independent noise. */
  readonly place: number;
  /** Differs between Vaults that were asked alone, whose tables have the same places. */
  readonly seed: number;
  /** For each sum whose cells add up, the name of their total. */
  readonly totals: readonly (string | undefined)[];
}

/**
 * The statistics whose sums may be reconciled. A variance or a slope needs all its sums from the
 * same scaled people, so they stay apart.
 */
const LINEAR = new Set(['count', 'sum', 'mean']);
/** These seeds lie above those of a statement's other aggregates. */
const FIRST_SEED = 100;

/** Whether the sum's cells add up to a total that other tables may split too. */
const addsUp = ({ block, sums, isJoined }: PrintableAggregate, index: number): boolean => {
  const { of, maxNorm } = sums[index]!;
  const readers = block.measures.filter((measure) => measure.sums.includes(index));
  const isSummed = of.fn === 'count' || of.fn === 'sum' || (of.fn === 'people' && maxNorm <= 1);
  // The tables of a join may leave out different events.
  return isSummed && !isJoined && readers.length > 0 && readers.every(({ statistic }) => LINEAR.has(statistic.kind));
};

/**
 * A faint cell's mean divides by noise, so its row says nothing without a count or a sum. Without
 * listed pairs, a shown cell tells a key's label, and an empty one would tell a wrong one.
 */
const suitsFaintCells = ({ block, dependencies = [] }: PrintableAggregate): boolean =>
  block.measures.some(isAdditive) && dependencies.every(({ pairs }) => pairs);

/** Marks or hides the faint cells. The clear ones may rule out others, which then set no levels. */
const refined = (
  { allowsForSelection = false, showsFaintCells, aggregates }: PrintableStatement,
  aggregate: PrintableAggregate,
  released: DerivableAnswer,
): Pick<NoisedTable, 'answer' | 'levels' | 'hasFaintCells' | 'shownFaint' | 'isRuledOut'> => {
  const mayShowFaint = showsFaintCells && suitsFaintCells(aggregate);
  const clearOrCounted = withoutLuckySums(released);
  const without = (ruledOut: readonly boolean[]) => {
    const possible = withoutCells(clearOrCounted, ruledOut);
    const impossible = ruledOut.filter(Boolean).length;
    const levels = levelsOf(possible, allowsForSelection, aggregates.length, impossible);
    const shownFaint = mayShowFaint && levels ? faintCells(possible, levels) : [];
    const faint = shownFaint.filter(Boolean).length;
    if (faint > 0 && areMostlyReal(possible, faint, impossible)) return { answer: possible, levels, shownFaint };
    const answer = withoutFaintCells(possible, levels);
    return { answer, levels, hasFaintCells: answer !== possible };
  };
  const ofAll = without([]);
  // A derived answer has the cells of its stored table.
  if (!aggregate.dependencies || released.rollUp) return ofAll;
  const clear = ofAll.answer.sums[0]!.values;
  const ofPossible = without([...clear.keys()].map(ruledOutCells(aggregate, clear).isRuledOut));
  return { ...ofPossible, isRuledOut: ruledOutCells(aggregate, ofPossible.answer.sums[0]!.values).isRuledOut };
};

const tablesOf = ({ statement, answers }: StatementAnswers): NoisedTable[] =>
  statement.aggregates.map((aggregate, i) => {
    const answer = answers[i]!;
    // Older stored results lack this flag or `allowsForSelection`, and must print unchanged.
    if (!statement.refinesCells) return { aggregate, answer, place: -1, seed: 0, totals: [] };
    const { release, planned } = answer;
    // An answer that is derived from a stored table is in no plan, and has no noise of its own.
    const place = release && planned ? release.plan.statements.indexOf(planned) : -1;
    const sites = [...new Set(statement.aggregates.flatMap((one) => siteOf(one) ?? []))];
    const seed = FIRST_SEED * (2 + sites.indexOf(siteOf(aggregate) ?? '')) + place;
    const totals = aggregate.sums.map(({ of }, index) =>
      place >= 0 && addsUp(aggregate, index) ? JSON.stringify([release?.task, planned?.input, of]) : undefined,
    );
    return { aggregate, ...refined(statement, aggregate, answer), place, seed, totals };
  });

/** For each total, the tables that split it. Two statements may show the same table. */
const familiesOf = (tables: readonly NoisedTable[]): Map<string, NoisedTable[]> => {
  const names = new Set(tables.flatMap(({ totals }) => totals.filter((name) => name !== undefined)));
  const families = [...names].map((name): [string, NoisedTable[]] => {
    const byPlace = new Map(tables.filter(({ totals }) => totals.includes(name)).map((table) => [table.place, table]));
    return [name, [...byPlace.values()].toSorted((a, b) => a.place - b.place)];
  });
  return new Map(families.filter(([, members]) => members.length > 1));
};

/**
 * Estimates one table's sums before they are reconciled. All tables of a total lose the same heavy
 * people, so they share the seed of that loss, and no table lessens the doubt about them.
 */
const sumsInFamily = (
  { aggregate, answer, seed, totals }: NoisedTable,
  familyNames: readonly string[],
): EstimatedSum[] => {
  // A family's seed is negative, and so differs from that of any sum.
  const lossSeed = (indices: readonly number[]): number | undefined => {
    const family = familyNames.findIndex((name) => indices.some((index) => totals[index] === name));
    return family >= 0 ? -1 - family : undefined;
  };
  return trueSumsOf(aggregate, answer, seed, lossSeed);
};

/** Makes the tables that split the total `name` add up. Returns each table's sum by its place. */
const reconcileFamily = (
  name: string,
  tables: readonly NoisedTable[],
  sumsOf: (table: NoisedTable) => EstimatedSum[],
): Map<number, EstimatedSum> => {
  const members = tables.map((table) => ({
    place: table.place,
    isRuledOut: table.isRuledOut,
    dimensions: table.aggregate.dimensions.map((one) => ({ name: JSON.stringify(one), size: one.cells.length })),
    sum: sumsOf(table)[table.totals.indexOf(name)]!,
    scale: table.aggregate.sums[table.totals.indexOf(name)]!.scale,
  }));
  // A sum with `noEstimate` may be biased by clipping. Such sums are reconciled apart, so that
  // their bias does not reach a table that is not marked for it.
  const alike = Map.groupBy(members, ({ sum }) => sum.noEstimate === undefined);
  const byPlace = new Map<number, EstimatedSum>();
  for (const group of alike.values()) {
    const isWhole = group.every(({ scale }) => scale === 'count' || scale === 'integer');
    for (const [i, sum] of reconciledSums(group, isWhole).entries()) byPlace.set(group[i]!.place, sum);
  }
  return byPlace;
};

/** Widens the intervals for cells that were shown by luck, and for people whom noise may hide. */
const widenedSums = (
  estimated: EstimatedAggregate,
  released: DerivableAnswer,
  { levels, shownFaint }: NoisedTable,
): EstimatedSum[] => {
  const selected = estimated.sums.map((sum, index) => afterSelection(sum, index, released, levels, shownFaint));
  const sums = widenedAlike(estimated.sums, selected);
  const widened = { ...estimated, sums };
  return sums.map((_, index) => withHiddenPeople(widened, index, lostToNewcomers(widened, index)));
};

/** Estimates the aggregates of the statement `own`. `report` holds it and those asked with it. */
export const estimateAggregates = (
  own: StatementAnswers,
  report: readonly StatementAnswers[],
): EstimatedAggregate[] => {
  const ownTables = tablesOf(own);
  // Another statement may show the same table with other cells. The last table of a place counts.
  const families = familiesOf([
    ...report.flatMap(tablesOf),
    ...(own.statement.showsFaintCells === undefined ? [] : ownTables),
  ]);
  const familyNames = [...families.keys()].toSorted();
  const sumsOf = remembered((table: NoisedTable) => sumsInFamily(table, familyNames));
  const reconciledFamily = remembered((name: string) => reconcileFamily(name, families.get(name)!, sumsOf));
  return ownTables.map((table, i) => {
    const { aggregate, answer, hasFaintCells, shownFaint, isRuledOut, place, totals } = table;
    const released = own.answers[i]!;
    const isFaint =
      shownFaint && (answer.rollUp?.members.map((cells) => cells.some((cell) => shownFaint[cell])) ?? shownFaint);
    const facts = {
      aggregate,
      answer,
      hasFaintCells,
      isFaint,
      hiddenPeople: hiddenPeople(released, answer, isRuledOut),
    };
    const widen = (sums: EstimatedSum[]): EstimatedSum[] =>
      own.statement.allowsForSelection ? widenedSums({ ...facts, sums }, released, table) : sums;
    const reconciled = totals.map((name) =>
      name && families.has(name) ? reconciledFamily(name).get(place) : undefined,
    );
    if (!reconciled.some(Boolean)) return { ...facts, sums: estimatedSums(aggregate, answer, i, widen) };
    const sums = sumsOf(table).map((sum, index) => reconciled[index] ?? sum);
    return { ...facts, sums: widen(sums.map((sum, index) => reconciled[index] ?? withWhole(sum, sums))) };
  });
};
