/**
 * DuckDB takes tens of milliseconds to plan the checks of one column, and more among many.
 * In a wide file, the columns that are read alike therefore form a list, and share their SQL:
 *
 *   parse(c1), parse(c2), ...   becomes   list_transform([c1, c2, ...], lambda cell: parse(cell))
 *
 * Within the lambda of `map`, `member_place` is the index in the list. A batch of one has no list.
 */
import { cellOf } from '../columns.ts';
import type { FieldInput } from './inputs.ts';

/** A file with more fields than this counts as wide. */
export const MAX_NARROW_FIELDS = 32;
/** Lists cost time for each row, so a file that is known to be longer is better off without. */
const MAX_ROWS = 250_000n;

/** Fields that are read alike. Their SQL is written for the cell of the first member. */
export class Batch {
  readonly members: readonly FieldInput[];
  readonly first: FieldInput;
  readonly #isList: boolean;

  constructor(members: readonly FieldInput[]) {
    this.members = members;
    this.first = members[0]!;
    this.#isList = members.length > 1;
  }

  /** Builds the column of the cells. `prepare` builds one from its raw text. */
  cells(prepare: (input: FieldInput) => string): string {
    if (!this.#isList) return prepare(this.first);
    const raws = this.members.map(({ raw }) => raw);
    return `list_transform([${raws.join(', ')}], lambda raw_cell: ${prepare({ ...this.first, raw: 'raw_cell' })})`;
  }

  /** Builds the column that has `expression` for each member. */
  map(expression: string): string {
    const cell = cellOf(this.first.field.name);
    return this.#isList ? `list_transform(${cell}, lambda ${cell}, member_place: ${expression})` : expression;
  }

  /**
   * Builds the minimum, over all members, of `expression` plus that member's offset. `checked.ts`
   * uses it to find the index of a row's first fault.
   */
  least(expression: string, offsets: readonly number[]): string {
    if (!this.#isList) return `${expression} + ${offsets[0]}`;
    const withOffset = `${expression} + [${offsets.join(', ')}][member_place]`;
    return `list_min(${this.map(withOffset)})`;
  }

  /** Within `map` or `least`, it reads the same member's part of an earlier column. */
  own(column: string): string {
    return this.#isList ? `${column}[member_place]` : column;
  }

  /** Builds the SQL of one member's value in a column of the batch. */
  partOf(column: string, member: FieldInput): string {
    return this.#isList ? `${column}[${this.members.indexOf(member) + 1}]` : column;
  }
}

/** Returns a text that is equal for the attributes whose SQL differs in their names alone. */
const batchKeyOf = ({ field, type }: FieldInput): string => {
  // Only attributes (`of`) share a batch, and not those that need a reader of their own.
  const isAlone = !field.of || field.identifier !== undefined || field.read !== undefined;
  if (isAlone) return field.name;
  // These properties don't affect the shared SQL, so the comparison overwrites them.
  const ignored = { name: 0, from: 0, attribute: 0, column: 0, optional: 0, replacements: 0 };
  const hasShortName = field.of?.field !== undefined;
  return JSON.stringify({ ...field, ...ignored, type, of: hasShortName });
};

const isBatched = (inputs: readonly FieldInput[], rows = 0n): boolean =>
  inputs.length > MAX_NARROW_FIELDS && rows <= MAX_ROWS;

export const batchesOf = (inputs: readonly FieldInput[], rows?: bigint): readonly Batch[] =>
  isBatched(inputs, rows)
    ? Array.from(Map.groupBy(inputs, batchKeyOf).values(), (members) => new Batch(members))
    : inputs.map((input) => new Batch([input]));
