/** Gathers answered statements and their Tasks into the form that is printed. */
import { isJoin, searchesKeys, tablesIn } from '@scs/protocol/sql';
import { plainSum, type PrintableAggregate } from '@scs/statistics/answer';
import { withoutFindings } from '@scs/planner';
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
    capped: cappedPeople(release),
    join: identifier === undefined ? undefined : { identifier, vaults: joined },
  };
};

const groupByOf = ({ statement: { aggregates } }: AnsweredStatement): GroupKey[] | undefined => {
  const [only, ...others] = aggregates;
  if (!only || others.length > 0) return undefined;
  return only.keys.map((key, i) => ({ key, values: only.dimensions[i]!.cells }));
};

/** Clipped values are named as `--bound` takes them, and their squares follow from that. */
const boundsOf = (aggregate: PrintableAggregate, answer: ReleasedAnswer): PrintableTable['bounds'] =>
  aggregate.sums.map(({ label }, index) => {
    const { sum, bound } = plainSum(aggregate, answer, index);
    return sum.squaresOf === undefined ? { sum: sum.label, bound } : { sum: label, bound: answer.bounds[index]! };
  });

const printableTable = (answered: AnsweredStatement, paid: readonly ReleasedTask[]): PrintableTable => {
  const { statement, answers, result } = answered;
  return {
    title: statement.title,
    sql: withoutFindings(statement.text),
    lookalike: statement.lookalike,
    result,
    groupBy: groupByOf(answered),
    bounds: statement.aggregates.flatMap((aggregate, i) => boundsOf(aggregate, answers[i]!)),
    intervalsCover: intervalsCover(statement),
    notes: statementNotes(answered).concat(answered.missedTarget ?? []),
    tasks: releasesOf([answered]).map((release) => printableTask(release, paid)),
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
