/** Gathers the Tasks of each question: those for keys and bounds, the answer, and any rounds. */
import type { TaskRow } from '../src/api.ts';

export interface Question {
  /** The Task that answers, or else the newest. */
  readonly lead: TaskRow;
  /** The lead's title, and its name if other questions have that title too. */
  readonly title: string;
  /** Newest first. */
  readonly tasks: readonly TaskRow[];
  readonly charged: string | undefined;
}

/** A name such as `sql-1a2b3c4d` or `count-1a2b3c` tells the reader nothing. */
export const GENERATED_NAME = /^(sql|fit)-[0-9a-f]{8}\b|-[0-9a-f]{6}$/;

const DECIMALS = 8;
const sumOf = (amounts: readonly string[]): string => {
  const units = amounts.map((amount) => {
    const [whole = '', fraction = ''] = amount.split('.');
    return BigInt(whole + fraction.padEnd(DECIMALS, '0'));
  });
  const digits = String(units.reduce((a, b) => a + b, 0n)).padStart(DECIMALS + 1, '0');
  return `${digits.slice(0, -DECIMALS)}.${digits.slice(-DECIMALS)}`.replace(/\.?0*$/, '');
};

/** `rows` and the questions are newest first. */
export const questionsOf = (rows: readonly TaskRow[]): Question[] => {
  const names = new Map(rows.map(({ uid, name }) => [uid, name]));
  const answerOf = ({ name, prepares, parent = '' }: TaskRow): string => prepares ?? names.get(parent) ?? name;
  // Another submitter's Task must not hide in your question by its name.
  const groups = Map.groupBy(rows, (row) => `${row.mine} ${row.namespace}/${answerOf(row)}`);
  const questions = [...groups.values()].map((tasks) => {
    const lead = tasks.find((row) => answerOf(row) === row.name) ?? tasks[0]!;
    // A training's charge repeats those of its rounds.
    const charges = tasks.flatMap((row) => (row.parent === lead.uid ? [] : (row.charged ?? [])));
    return { lead, tasks, charged: charges.length > 0 ? sumOf(charges) : undefined };
  });
  const byTitle = Map.groupBy(questions, ({ lead }) => lead.title);
  return questions.map((question) => {
    const { title, name } = question.lead;
    const needsName = byTitle.get(title)!.length > 1 && !GENERATED_NAME.test(name);
    return { ...question, title: needsName ? `${name}: ${title}` : title };
  });
};
