/** Writes down what printing needs of planned statements, as the presentation of their Task. */
import { searchesKeys, type ReportPlan } from '@scs/protocol/sql';
import type { Presentation, PresentedStatement } from '../answer/presentation.ts';
import { printableStatement, type PrintableStatement } from '../answer/printable.ts';
import { statementKey } from '../planner/assemble/assemble.ts';
import type { PlannedStatement } from '../planner/model.ts';
import { guessedAmong } from './budget.ts';
import { histogramKeys, type ReleasedAnswer } from './reuse.ts';

/** `bounds` has the bounds of the sums of each aggregate. */
export const presentedStatement = (
  statement: PlannedStatement,
  bounds: readonly (readonly number[])[],
): PresentedStatement => {
  const { text, title, blocks, postProcessing, unlimitedPostProcessing, aggregatesChosenRows } = statement;
  return {
    text,
    title,
    blocks: blocks.map(({ keyCount, measures }) => ({
      keyCount,
      measures: measures.map(({ statistic, sums, type, unit, whole, ranges, divisor }) => ({
        statistic,
        sums,
        type,
        unit,
        whole,
        ...(ranges && { ranges }),
        ...(divisor && { divisor }),
      })),
    })),
    aggregates: statement.aggregates.map((aggregate, i) => {
      const guessed = guessedAmong(aggregate, bounds[i] ?? []);
      return {
        block: blocks.indexOf(aggregate.block),
        keys: aggregate.keys,
        sums: aggregate.sums.map(({ label, unit, scale, maxNorm, sensitivity, squaresOf, perRow }, index) => ({
          label,
          unit,
          scale,
          maxNorm,
          sensitivity,
          squaresOf,
          ...(perRow && { perRow }),
          isGuessed: guessed.includes(index),
        })),
        ...(aggregate.isTopList && { isTopList: true }),
        clipped: aggregate.clipped && {
          partials: aggregate.clipped.partials.map(({ domain, limit }) => ({ domain, limit })),
        },
      };
    }),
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
    ...(statement.notes?.length && { notes: statement.notes, mayBeBiased: statement.mayBeBiased }),
    ...(statement.lookalike && { lookalike: statement.lookalike }),
  };
};

/** A fresh answer is printed from the same form as one that is opened later. */
export const printableWith = (statement: PlannedStatement, answers: readonly ReleasedAnswer[]): PrintableStatement => {
  const bounds = answers.map((answer) => answer.bounds);
  return printableStatement(presentedStatement(statement, bounds), answers);
};

/** The plan must follow from the statements. */
export const presentationOf = (statements: readonly PlannedStatement[], plan: ReportPlan): Presentation => {
  const keys = plan.statements.map((planned) => (planned.kind === 'sums' ? statementKey(plan, planned) : undefined));
  const bounds = plan.statements.map((planned) =>
    planned.kind === 'sums' ? planned.sums.map(({ length }) => Number(length)) : [],
  );
  const labels = new Map(
    statements
      .flatMap(({ aggregates }) => aggregates)
      .flatMap(({ sums, sumKeys }) => sums.map(({ label }, i) => [sumKeys[i], label])),
  );
  const answered = keys.some((key) => key !== undefined) && !plan.statements.some(searchesKeys) ? statements : [];
  return {
    statements: answered.map((statement) => {
      const answeredBy = statement.aggregates.map(({ key }) => keys.lastIndexOf(key));
      const ownBounds = answeredBy.map((index) => bounds[index] ?? []);
      return { ...presentedStatement(statement, ownBounds), answeredBy };
    }),
    histogramLabels: histogramKeys(plan)
      .flat()
      .map((key) => labels.get(key) ?? ''),
  };
};
