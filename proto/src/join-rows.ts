/**
 * Fills the rows of a join, whose fields `rowLayout` names. The executor adds a subject's groups to
 * their row, and the sidecar adds them to the row of another subject with the same identifier.
 *
 * A row is a stretch of a Float64Array. For each relation that its side carries into the join, it
 * has a count of groups, and then `limit` slots of one group each:
 *
 *   | count | keys, aggregates | keys, aggregates | ...
 *             slot 0             slot 1
 *
 * The slots descend by their keys. A count of `limit` + 1 means that a group has been dropped.
 */
import { rowLayout, type ResolvedJoin, type RowField } from '@scs/protocol/sql';

export type CarriedColumn = Extract<RowField, { kind: 'value' }>;
/** The place and layout of one carried relation's fields within a row. */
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
 * Combines two values of a column by its aggregate: max, min, or a sum clamped to its range. NULL
 * is stored as `ifNull`, which is below every value, so `Math.max` picks the other operand.
 */
const pooled = ({ fn, low, high, ifNull }: CarriedColumn, a: number, b: number): number => {
  if (fn === 'max' || a === ifNull || b === ifNull) return Math.max(a, b);
  return fn === 'min' ? Math.min(a, b) : Math.max(low, Math.min(high, a + b));
};

/**
 * Adds the group that begins at `source[groupAt]` to the row that begins at `rows[rowAt]`. If the
 * slots don't suffice, the groups with the greatest keys stay.
 */
export const addGroup = (
  { first, limit, keys, columns }: PartialShape,
  rows: Float64Array,
  rowAt: number,
  source: Float64Array,
  groupAt: number,
): void => {
  const width = columns.length;
  const countAt = rowAt + first;
  const firstSlotAt = countAt + 1;
  // `| 0` makes an integer. As a double, this number would make doubles of all the indices.
  const usedSlots = Math.min(limit, rows[countAt]! | 0);

  // Pool with the slot that has the same keys, or stop at the first slot with lesser keys.
  let slotAt = firstSlotAt;
  for (let slot = 0; slot < usedSlots; slot++) {
    let equalKeys = 0;
    while (equalKeys < keys && rows[slotAt + equalKeys] === source[groupAt + equalKeys]) equalKeys++;
    if (equalKeys === keys) {
      for (let i = keys; i < width; i++)
        rows[slotAt + i] = pooled(columns[i]!, rows[slotAt + i]!, source[groupAt + i]!);
      return;
    }
    if (rows[slotAt + equalKeys]! < source[groupAt + equalKeys]!) break;
    slotAt += width;
  }

  // Move the lesser groups on by one slot. In a full row, that overwrites the least.
  const lastSlotAt = firstSlotAt + (limit - 1) * width;
  const movedEnd = Math.min(firstSlotAt + usedSlots * width, lastSlotAt);
  for (let i = movedEnd - 1; i >= slotAt; i--) rows[i + width] = rows[i]!;

  // The new group has no slot if it is itself the least of a full row.
  if (slotAt <= lastSlotAt) {
    for (let i = 0; i < width; i++) rows[slotAt + i] = source[groupAt + i]!;
  }
  rows[countAt] = Math.min(limit + 1, rows[countAt]! + 1);
};

/** Adds all groups of one row to another. Both indices are those of a first field. */
export type PoolRows = (target: Float64Array, targetAt: number, source: Float64Array, sourceAt: number) => void;

export const rowPooling =
  (shapes: readonly PartialShape[]): PoolRows =>
  (target, targetAt, source, sourceAt) => {
    for (const shape of shapes) {
      const { first, limit, columns } = shape;
      const groups = source[sourceAt + first]!;
      const firstSlotAt = sourceAt + first + 1;
      for (let slot = 0; slot < Math.min(limit, groups); slot++)
        addGroup(shape, target, targetAt, source, firstSlotAt + slot * columns.length);
      // If the source had dropped a group, the target's count must show that too.
      target[targetAt + first] = Math.max(target[targetAt + first]!, groups);
    }
  };
