/** Gathers the Tasks of each question: those for keys and bounds, the answer, and any rounds. */
import type { TaskRow } from '../src/api.ts';

export interface Question {
  /** The Task that answers, or else the newest. */
  readonly lead: TaskRow;
  /** Newest first. */
  readonly tasks: readonly TaskRow[];
  readonly charged: string | undefined;
}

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
  return [...groups.values()].map((tasks) => {
    const lead = tasks.find((row) => answerOf(row) === row.name) ?? tasks[0]!;
    // A training's charge repeats those of its rounds.
    const charges = tasks.flatMap((row) => (row.parent === lead.uid ? [] : (row.charged ?? [])));
    return { lead, tasks, charged: charges.length > 0 ? sumOf(charges) : undefined };
  });
};
