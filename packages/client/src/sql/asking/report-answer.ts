/**
 * Gathers a report's answered statements and their Tasks into the form that is printed.
 *
 * - A `release` is the opened result of one Task. Its field `task` is that Task's name.
 * - A `ReleasedAnswer` is the part of a release that has the noised sums of one aggregate.
 * - An `AnsweredStatement` has one such answer for each aggregate, and the rows computed from them.
 * - The `ReportAnswer` has all statements.
 */
import { isJoin, searchesKeys, tablesIn } from '@scs/protocol/sql';
import { isBySite } from '@scs/planner/formats';
import { hasOneGrouping, plainSum, type PrintableAggregate } from '@scs/statistics/answer';
import { withoutFindings } from '@scs/planner';
import { distinctNotes, isStatementNote, prefixedNote, type Note } from '@scs/protocol/core';
import { cappedPeople } from '../output/capped.ts';
import { matchedBy, releasesOf, statementNotes, warningsOf } from '../output/notes.ts';
import type { GroupKey, PrintableAnswer, PrintableTable, PrintableTask } from '../output/printable-answer.ts';
import { intervalsCover } from '../output/sampling.ts';
import type { ReleasedTask } from './runner.ts';
import type { AnsweredStatement, ReleasedAnswer } from './stored/reuse.ts';

export interface ReportAnswer extends PrintableAnswer {
  readonly statements: readonly AnsweredStatement[];
  /** The Tasks that were run for this answer. All others that it names are stored ones. */
  readonly paid: readonly ReleasedTask[];
}

const isAmong = ({ task }: ReleasedTask, releases: readonly ReleasedTask[]): boolean =>
  releases.some((release) => release.task === task);

/** Infers the purpose from the plan. A `lengths` statement asks for histograms to choose bounds. */
const purposeOf = ({ statements }: ReleasedTask['plan']): PrintableTask['purpose'] => {
  if (statements.some(searchesKeys)) return 'keys';
  return statements[0]?.kind === 'lengths' ? 'bounds' : 'answer';
};

const printableTask = (release: ReleasedTask, paid: readonly ReleasedTask[]): PrintableTask => {
  const { plan, joined } = release;
  const identifier = matchedBy(release);
  return {
    ...release,
    purpose: release.purpose ?? purposeOf(plan),
    stored: !isAmong(release, paid),
    domains: (isJoin(plan) ? plan.sides : [plan]).flatMap(tablesIn),
    ...(plan.statements.some(isBySite) && purposeOf(plan) !== 'keys' && { site: release.chosen }),
    capped: cappedPeople(release),
    join: identifier === undefined ? undefined : { identifier, vaults: joined },
  };
};

/** Returns the keys of GROUP BY with their values, if the statement has exactly one grouping. */
const groupByOf = ({ statement }: AnsweredStatement): GroupKey[] | undefined => {
  if (!hasOneGrouping(statement)) return undefined;
  const { aggregates } = statement;
  const valuesAt = (i: number) => [...new Set(aggregates.flatMap(({ dimensions }) => dimensions[i]!.cells))];
  return aggregates[0]!.keys.map((key, i) => ({ key, values: valuesAt(i) }));
};

/**
 * Returns the label and the contribution bound of each sum.
 *
 * A Task may add up values around the middle of their range: values clipped to 0..80 become
 * -40..40, under the bound 40. `plainSum` undoes this, and gives the label and the bound (80) as
 * `--bound` takes them. The bound of a sum of squares follows from that of its values, so such a
 * sum keeps the Task's own label and bound.
 */
const boundsOf = (aggregate: PrintableAggregate, answer: ReleasedAnswer): PrintableTable['bounds'] =>
  aggregate.sums.map(({ label }, index) => {
    const { sum: uncentred, bound } = plainSum(aggregate, answer, index);
    return uncentred.squaresOf === undefined
      ? { sum: uncentred.label, bound }
      : { sum: label, bound: answer.bounds[index]! };
  });

const printableTable = (answeredStatement: AnsweredStatement, paid: readonly ReleasedTask[]): PrintableTable => {
  const { statement, answers, result, missedTarget = [], smallCells = [] } = answeredStatement;
  return {
    title: statement.title,
    sql: withoutFindings(statement.text),
    lookalike: statement.lookalike,
    result,
    groupBy: groupByOf(answeredStatement),
    bounds: statement.aggregates.flatMap((aggregate, i) => boundsOf(aggregate, answers[i]!)),
    intervalsCover: intervalsCover(statement),
    notes: statementNotes(answeredStatement).concat(missedTarget, smallCells),
    tasks: releasesOf([answeredStatement]).map((release) => printableTask(release, paid)),
  };
};

export const reportAnswer = (statements: readonly AnsweredStatement[], paid: readonly ReleasedTask[]): ReportAnswer => {
  const stored = releasesOf(statements).filter((release) => !isAmong(release, paid));
  return {
    statements,
    paid,
    warnings: warningsOf({ statements }),
    tables: statements.map((answered) => printableTable(answered, paid)),
    tasks: [...paid, ...stored].map((release) => printableTask(release, paid)),
  };
};

/**
 * Puts lasting notes in front, unless a table has them already. A Task behind the answer adds what
 * it was told of the Vaults, which may have changed since.
 */
export const withLasting = (answer: ReportAnswer, notes: readonly Note[] = []): ReportAnswer => {
  const earlier = releasesOf(answer.statements).flatMap(({ task, notes: carried = [] }) =>
    distinctNotes(carried, notes)
      .filter(({ code }) => !isStatementNote(code))
      .map((note) => prefixedNote(`When task/${task} was asked: `, note)),
  );
  const said = answer.tables.flatMap((table) => table.notes);
  return { ...answer, warnings: [...distinctNotes(notes, said), ...earlier, ...answer.warnings] };
};
