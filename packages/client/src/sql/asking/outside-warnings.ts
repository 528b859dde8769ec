/**
 * Warns of a statement that reads a column whose values a Vault says it clamps or drops. The Vaults publish that with
 * their offers, so the warning costs no budget and tells nothing of any person.
 */
import { noteOf, someOf, type Note } from '@scs/protocol/core';
import { EVERY_COLUMN, type OutsideColumns } from '@scs/protocol/resources';
import { MIRRORED, type Expression, type Table, type TableColumn } from '@scs/protocol/sql';
import type { RelationTree } from '@scs/planner';

/** One asked Vault's statement about one table. */
export interface StatedOutside extends OutsideColumns {
  readonly vault: string;
  readonly table: string;
}
/** A relation, with the expressions that are computed from it. */
export interface Reading {
  readonly relation: RelationTree;
  readonly uses: readonly unknown[];
}

const MAX_NAMED = 3;

/** Whether a comparison of the column with a constant gives the same with and without clamping. */
const ignoresClamping = (expression: Expression, { name, range }: TableColumn): boolean => {
  if (!range || !('args' in expression)) return false;
  const [left, right] = expression.args;
  const [value, limit] = left?.op === 'constant' ? [right, left] : [left, right];
  if (value?.op !== 'column' || value.name !== name) return false;
  if (expression.op === 'isNull') return true;
  if (limit?.op !== 'constant') return false;
  const op = (value === left ? undefined : MIRRORED[expression.op]) ?? expression.op;
  const [number, low, high] = [limit.value, range.low, range.high].map(Number) as [number, number, number];
  if (op === 'ge' || op === 'lt') return low < number && number <= high;
  if (op === 'gt' || op === 'le') return low <= number && number < high;
  return (op === 'eq' || op === 'ne') && low < number && number < high;
};

type IsIgnored = (expression: Expression) => boolean;

/** The columns that a part of a plan reads: in expressions, as keys of groups, and as the ends of joins. */
const namesIn = (part: unknown, isIgnored: IsIgnored): string[] => {
  if (typeof part !== 'object' || part === null) return [];
  if ('op' in part && part.op === 'column') return 'name' in part ? [String(part.name)] : [];
  if ('op' in part && isIgnored(part as Expression)) return [];
  return Object.entries(part).flatMap(([field, value]: [string, unknown]) => {
    const isName = field === 'left' || field === 'right' || (field === 'keys' && Array.isArray(value));
    return isName ? [value].flat().map(String) : namesIn(value, isIgnored);
  });
};

/** Whether a scan's `column` reaches the `needed` columns of a relation, or decides its rows. */
const reaches = (
  { operator, inputs, partial }: RelationTree,
  needed: readonly string[],
  scanned: { readonly table: Table; readonly column: TableColumn; readonly isIgnored: IsIgnored },
): boolean => {
  const { table, column, isIgnored } = scanned;
  if (operator.op === 'scan') return (operator.table ?? table.name) === table.name && needed.includes(column.name);
  if (partial) return partial.domain === table.name && reaches(partial.relation, partial.relation.columns, scanned);
  const read =
    operator.op === 'project'
      ? namesIn(
          operator.columns.filter(({ name }) => needed.includes(name)),
          isIgnored,
        )
      : [...needed, ...namesIn(operator, isIgnored)];
  return inputs.some((input) => reaches(input, read, scanned));
};

const isRead = (readings: readonly Reading[], table: Table, column: TableColumn, isIgnored: IsIgnored): boolean =>
  readings.some(({ relation, uses }) => reaches(relation, namesIn(uses, isIgnored), { table, column, isIgnored }));

/** The Vaults that name the column, or the one in another table that a link leads to. */
const vaultsNaming = (
  stated: readonly StatedOutside[],
  list: keyof OutsideColumns,
  table: Table,
  { name, reads = [{ table: table.name, column: name }] }: TableColumn,
): string[] => {
  const names = (one: StatedOutside): boolean =>
    reads.some(
      ({ table: home, column }) => home === one.table && [column, EVERY_COLUMN].some((it) => one[list].includes(it)),
    );
  return [...new Set(stated.filter(names).map(({ vault }) => vault))];
};

const columnWarnings = (
  readings: readonly Reading[],
  table: Table,
  column: TableColumn,
  stated: readonly StatedOutside[],
): Note[] => {
  const { name, range, values } = column;
  const notes: Note[] = [];
  const about = (sites: readonly string[]) => ({ table: table.name, columns: [name], sites });
  const clamping = vaultsNaming(stated, 'clamped', table, column);
  if (range && clamping.length > 0 && isRead(readings, table, column, (one) => ignoresClamping(one, column))) {
    const text = `May be biased: in ${someOf(clamping, MAX_NAMED)}, values of ${name} outside ${range.low} to ${range.high} count as the nearer end. No interval allows for that. Ask for a wider range, which also restores the stored values.`;
    notes.push(noteOf('values-clamped', text, about(clamping)));
  }
  const dropping = vaultsNaming(stated, 'dropped', table, column);
  if (dropping.length > 0 && isRead(readings, table, column, () => false)) {
    const text = `May be biased: in ${someOf(dropping, MAX_NAMED)}, values of ${name} outside the table's ${values && !range ? 'list' : 'range'} count as missing. No interval allows for that. Ask the owners what they are.`;
    notes.push(noteOf('values-dropped', text, about(dropping)));
  }
  return notes;
};

export const outsideWarnings = (
  readings: readonly Reading[],
  tables: readonly Table[],
  stated: readonly StatedOutside[],
): Note[] =>
  stated.length === 0
    ? []
    : tables.flatMap((table) => table.columns.flatMap((column) => columnWarnings(readings, table, column, stated)));
