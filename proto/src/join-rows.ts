/**
 * Fills the rows of a join, whose fields `rowLayout` names. The executor adds a subject's groups to
 * their row, and the sidecar adds them to the row of another subject with the same identifier.
 */
import { rowLayout, type ResolvedJoin, type RowField } from '@scs/protocol/sql';

export type CarriedColumn = Extract<RowField, { kind: 'value' }>;
export interface PartialShape {
  /** The field with the number of groups. The slots follow it. */
  readonly first: number;
  readonly limit: number;
  /** The first `keys` columns order the groups. */
  readonly keys: number;
  readonly columns: readonly CarriedColumn[];
}

export const partialShapes = (plan: ResolvedJoin, side: number): readonly PartialShape[] => {
  const fields = rowLayout(plan, side);
  return plan.sides[side]!.carries.map(({ limit }, carry) => {
    const columns = fields.flatMap((field) =>
      field.kind === 'value' && field.carry === carry && field.slot === 0 ? [field] : [],
    );
    const first = fields.findIndex((field) => field.carry === carry);
    return { first, limit, keys: columns.filter(({ fn }) => fn === 'key').length, columns };
  });
};

/**
 * Combines two values of a column by its aggregate. NULL is below every value, and yields to any.
 */
const pooled = ({ fn, low, high, ifNull }: CarriedColumn, a: number, b: number): number => {
  if (fn === 'max' || a === ifNull || b === ifNull) return Math.max(a, b);
  return fn === 'min' ? Math.min(a, b) : Math.max(low, Math.min(high, a + b));
};

/** Adds the group at `from` to the row whose first field is at `row`. The greatest groups stay. */
export const addGroup = (
  { first, limit, keys, columns }: PartialShape,
  rows: Float64Array,
  row: number,
  group: Float64Array,
  from: number,
): void => {
  const width = columns.length;
  const countAt = row + first;
  // `| 0` makes an integer. As a double, this number would make doubles of all the indices.
  const slots = Math.min(limit, rows[countAt]! | 0);
  const end = countAt + 1 + slots * width;
  // The slots descend by their keys. Pool with an equal group, or find where to insert.
  let at = countAt + 1;
  for (let slot = 0; slot < slots; slot++, at += width) {
    let key = 0;
    while (key < keys && rows[at + key] === group[from + key]) key++;
    if (key === keys) {
      for (let i = keys; i < width; i++) rows[at + i] = pooled(columns[i]!, rows[at + i]!, group[from + i]!);
      return;
    }
    if (rows[at + key]! < group[from + key]!) break;
  }
  // Insert the group, and drop the least if the row is full. A count of `limit` + 1 marks that.
  const lastSlotAt = countAt + 1 + (limit - 1) * width;
  for (let i = Math.min(end, lastSlotAt) - 1; i >= at; i--) rows[i + width] = rows[i]!;
  if (at <= lastSlotAt) for (let i = 0; i < width; i++) rows[at + i] = group[from + i]!;
  rows[countAt] = Math.min(limit + 1, rows[countAt]! + 1);
};

/** Adds all groups of one row to another. Both indices are those of a first field. */
export type PoolRows = (into: Float64Array, row: number, other: Float64Array, from: number) => void;

export const rowPooling =
  (shapes: readonly PartialShape[]): PoolRows =>
  (into, row, other, from) => {
    for (const shape of shapes) {
      const { first, limit, columns } = shape;
      const groups = other[from + first]!;
      for (let slot = 0; slot < Math.min(limit, groups); slot++)
        addGroup(shape, into, row, other, from + first + 1 + slot * columns.length);
      into[row + first] = Math.max(into[row + first]!, groups);
    }
  };
