/**
 * A Task carries a presentation: all that is needed to print its result later, without the planner.
 * This file copies that from the planned statements, and turns their references into indices.
 */
import { textsOf } from '@scs/protocol/core';
import { searchesKeys, type ReportPlan } from '@scs/protocol/sql';
import type { Presentation, PresentedStatement } from '@scs/planner/formats';
import type { OutputColumn, PlannedStatement, PrivateAggregate, PrivateSum } from '@scs/planner';
import { aggregateKeys, histogramKeys } from './stored/reuse.ts';

type Blocks = PlannedStatement['blocks'];
type PresentedAggregate = PresentedStatement['aggregates'][number];
type PresentedColumn = PresentedStatement['columns'][number];

const presentedSum = (sum: PrivateSum): PresentedAggregate['sums'][number] => {
  const { label, unit, scale, maxNorm, rowLimit, declared, heaviest, sensitivity, squaresOf, perRow } = sum;
  return {
    label,
    unit,
    scale,
    maxNorm,
    rowLimit,
    declared,
    heaviest,
    sensitivity,
    squaresOf,
    perRow,
    isGuessed: false,
  };
};

const presentedAggregate = (
  { block, keys, dependencies, pooled, sums, isTopList, clipped }: PrivateAggregate,
  blocks: Blocks,
): PresentedAggregate => ({
  block: blocks.indexOf(block),
  keys,
  ...(dependencies && { dependencies }),
  ...(pooled && { pooled }),
  sums: sums.map(presentedSum),
  allowsForSpread: true,
  ...(isTopList && { isTopList }),
  clipped: clipped && {
    partials: [...clipped.partials],
    effect: clipped.effect,
  },
});

const presentedColumn = ({ name, measures, direct, unit, key }: OutputColumn, blocks: Blocks): PresentedColumn => ({
  name,
  measures: measures.map(({ block, measure }) => ({
    block: blocks.indexOf(block),
    measure: block.measures.indexOf(measure),
  })),
  direct,
  unit,
  key: key && { block: blocks.indexOf(key.block), index: key.index },
});

export const presentedStatement = (statement: PlannedStatement): PresentedStatement => {
  const { text, title, blocks, postProcessing, unlimitedPostProcessing, aggregatesChosenRows } = statement;
  return {
    text,
    title,
    blocks: blocks.map(({ keyCount, measures }) => ({ keyCount, measures })),
    aggregates: statement.aggregates.map((aggregate) => presentedAggregate(aggregate, blocks)),
    columns: statement.columns.map((column) => presentedColumn(column, blocks)),
    postProcessing,
    unlimitedPostProcessing,
    aggregatesChosenRows,
    // Older presentations lack these flags, so their results are printed as their release did.
    refinesCells: true,
    allowsForSelection: true,
    statesBounds: true,
    ...(!statement.lookalike && { showsFaintCells: true }),
    ...(statement.notes.length > 0 && { notes: textsOf(statement.notes), mayBeBiased: statement.mayBeBiased }),
    ...(statement.lookalike && { lookalike: statement.lookalike }),
  };
};

/** The plan must follow from the statements. */
export const presentationOf = (statements: readonly PlannedStatement[], plan: ReportPlan): Presentation => {
  const keys = aggregateKeys(plan);
  const labels = new Map(
    statements
      .flatMap(({ aggregates }) => aggregates)
      .flatMap(({ sums, sumKeys }) => sums.map(({ label }, i) => [sumKeys[i], label])),
  );
  // A Task that only searches for bounds or keys answers no statement.
  const holdsAnswers = keys.some((key) => key !== undefined) && !plan.statements.some(searchesKeys);
  const answered = holdsAnswers ? statements : [];
  return {
    statements: answered.map((statement) => ({
      ...presentedStatement(statement),
      answeredBy: statement.aggregates.map(({ key }) => keys.lastIndexOf(key)),
    })),
    histogramLabels: histogramKeys(plan).map((key) => labels.get(key) ?? ''),
  };
};
