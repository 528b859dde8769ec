/** Writes down what printing needs of planned statements, as the presentation of their Task. */
import { textsOf } from '@scs/protocol/core';
import { searchesKeys, type ReportPlan } from '@scs/protocol/sql';
import type { Presentation, PresentedStatement } from '@scs/planner/formats';
import type { PlannedStatement } from '@scs/planner';
import { aggregateKeys, histogramKeys } from './stored/reuse.ts';

export const presentedStatement = (statement: PlannedStatement): PresentedStatement => {
  const { text, title, blocks, postProcessing, unlimitedPostProcessing, aggregatesChosenRows } = statement;
  return {
    text,
    title,
    blocks: blocks.map(({ keyCount, measures }) => ({ keyCount, measures })),
    aggregates: statement.aggregates.map(({ block, keys, sums, isTopList, clipped }) => ({
      block: blocks.indexOf(block),
      keys,
      sums: sums.map(({ label, unit, scale, maxNorm, rowLimit, declared, sensitivity, squaresOf, perRow }) => ({
        label,
        unit,
        scale,
        maxNorm,
        rowLimit,
        declared,
        sensitivity,
        squaresOf,
        perRow,
        isGuessed: false,
      })),
      allowsForSpread: true,
      ...(isTopList && { isTopList }),
      clipped: clipped && {
        partials: clipped.partials.map(({ domain, limit }) => ({ domain, limit })),
        effect: clipped.effect,
      },
    })),
    columns: statement.columns.map(({ name, measures, direct, unit, key }) => ({
      name,
      measures: measures.map(({ block, measure }) => ({
        block: blocks.indexOf(block),
        measure: block.measures.indexOf(measure),
      })),
      direct,
      unit,
      key: key && { block: blocks.indexOf(key.block), index: key.index },
    })),
    postProcessing,
    unlimitedPostProcessing,
    aggregatesChosenRows,
    refinesCells: true,
    allowsForSelection: true,
    statesBounds: true,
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
  const answered = keys.some((key) => key !== undefined) && !plan.statements.some(searchesKeys) ? statements : [];
  return {
    statements: answered.map((statement) => ({
      ...presentedStatement(statement),
      answeredBy: statement.aggregates.map(({ key }) => keys.lastIndexOf(key)),
    })),
    histogramLabels: histogramKeys(plan).map((key) => labels.get(key) ?? ''),
  };
};
