/** An answer as plain objects. In JSON, the open end of an interval is null. */
import { formatEpsilon } from '@scs/protocol/core';
import type { AnsweringTask, PlainAnswer, Row, Statement } from '../../api.ts';
import type { ResultColumn, ResultValue } from '../answer/result.ts';
import type { AnsweredStatement, ReportAnswer } from '../asking/ask.ts';
import { ageSeconds, isStored, matchedBy, releasesOf, statementNotes, warningsOf } from './notes.ts';
import { distinctNames, figuresOf, isMostlyNoise, plainText, typeName } from './values.ts';

const valueJson = (column: ResultColumn, { text, interval }: ResultValue): Row[string] => {
  if (text === null) return null;
  if (interval) {
    const { value, low, high } = figuresOf(text, interval);
    return { value, low, high, ...(isMostlyNoise(interval) && { mostlyNoise: true }) };
  }
  const type = typeName(column);
  return type === 'number' ? Number(text) : type === 'boolean' ? text === 't' : plainText(column, text);
};

const statementJson = (answered: AnsweredStatement): Statement => {
  const { statement, answers, result } = answered;
  const { columns, rows, cells, suppressed, scaledDown, clipped } = result;
  const names = distinctNames(columns);
  return {
    title: statement.title,
    sql: statement.text,
    columns: columns.map((column, i) => ({
      name: names[i]!,
      type: typeName(column),
      unit: column.unit,
      noised: column.noised,
    })),
    rows: rows.map((row) => Object.fromEntries(row.map((value, i) => [names[i]!, valueJson(columns[i]!, value)]))),
    cells,
    suppressed,
    scaledDown: scaledDown ? { value: scaledDown.value, ...scaledDown.interval } : null,
    ...(clipped && { clipped: { value: clipped.value, ...clipped.interval } }),
    bounds: statement.aggregates.flatMap(({ sums }, i) =>
      sums.map(({ label }, j) => ({ sum: label, bound: answers[i]!.bounds[j]! })),
    ),
    tasks: releasesOf([answered]).map(({ task }) => task),
    notes: statementNotes(answered),
  };
};

export const answerOf = (answer: ReportAnswer, now: Date): PlainAnswer => {
  const releases = [...answer.paid, ...releasesOf(answer.statements).filter((release) => isStored(answer, release))];
  const tasks = releases.map((release): AnsweringTask => {
    const { task, plan, epsilon, vaults, chosen, coverage, privacyLoss, price, provisional = false } = release;
    return {
      name: task,
      purpose: plan.statements[0]!.kind === 'lengths' ? 'bounds' : 'answer',
      stored: isStored(answer, release),
      ageSeconds: ageSeconds(release, now),
      epsilon: formatEpsilon(epsilon),
      vaults,
      chosen,
      ...(release.joined && { join: { identifier: matchedBy(release)!, vaults: release.joined } }),
      coverage,
      privacyLoss,
      price,
      provisional,
    };
  });
  return { warnings: warningsOf(answer), statements: answer.statements.map(statementJson), tasks };
};

export const answerJson = (answer: ReportAnswer, now: Date): string => JSON.stringify(answerOf(answer, now), null, 2);
