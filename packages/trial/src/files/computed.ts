/** Adds the computed columns of a mapping to the files of a trial, and checks them. */
import { columnFinder, ImportError, importNote, type MappingPreset } from '@scs/ingest';
import {
  inputsOfComputed,
  keptRows,
  NOT_COMPUTED,
  withComputed,
  withFormatErrors,
  type FileTable,
  type SourceFile,
  type Sql,
} from '@scs/ingest/staging';

/**
 * Adds each computed column whose inputs the file has, and skips the others. Returns the extended
 * table, and the entries of `settings.computed` that were used. Throws ImportError.
 */
export const withOwnComputed = async (sql: Sql, table: FileTable, settings: MappingPreset) => {
  const findColumn = columnFinder(table.columns);
  const computed = [];
  const notes = [...table.notes];
  for (const entry of settings.computed ?? []) {
    const missingInput = (await inputsOfComputed(sql, [entry])).find((name) => !findColumn(name));
    if (missingInput === undefined) computed.push(entry);
    else if (findColumn(entry.column))
      notes.push(
        importNote('not-computed', {
          column: entry.column,
        })`column ${entry.column} is not computed, since the file lacks ${missingInput}`,
      );
  }
  return { table: await withComputed(sql, { ...table, notes }, { ...settings, computed }), computed };
};

/**
 * Throws ImportError if a computed column fails in some row and has a value in none. Inference
 * would otherwise take it for an empty column, and leave it out.
 */
export const assertComputes = async (sql: Sql, { table, settings }: SourceFile): Promise<void> => {
  for (const { name, sql: value, failed } of table.columns.filter((column) => column.failed)) {
    const isFilter = settings.where?.some(({ column }) => columnFinder([{ name }])(column));
    // A column that decides which rows are kept is checked in all rows.
    const { source } = isFilter ? table : keptRows(table, settings);
    const hasRowWhere = (condition: string) =>
      withFormatErrors(table, () => sql.hasRows(`${source} WHERE ${condition}`));
    if (!(await hasRowWhere(`${value} IS NOT NULL`)) && (await hasRowWhere(failed!)))
      throw new ImportError('ValueInvalid', `column ${name} gets a value in no row: expected ${NOT_COMPUTED}`);
  }
};
