/** Gives each file of a trial those computed columns of its mappings that it has the cells for. */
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

/** Returns the table with them, and their entries. Throws ImportError. */
export const withOwnComputed = async (sql: Sql, table: FileTable, settings: MappingPreset) => {
  const find = columnFinder(table.columns);
  const computed = [];
  const notes = [...table.notes];
  for (const one of settings.computed ?? []) {
    const lacking = (await inputsOfComputed(sql, [one])).find((name) => !find(name));
    if (lacking === undefined) computed.push(one);
    else if (find(one.column))
      notes.push(
        importNote('not-computed', {
          column: one.column,
        })`column ${one.column} is not computed, since the file lacks ${lacking}`,
      );
  }
  return { table: await withComputed(sql, { ...table, notes }, { ...settings, computed }), computed };
};

/** Inference would leave out a column that fails in every row as empty. Throws ImportError. */
export const assertComputes = async (sql: Sql, { table, settings }: SourceFile): Promise<void> => {
  for (const { name, sql: value, failed } of table.columns.filter((column) => column.failed)) {
    const isFilter = settings.where?.some(({ column }) => columnFinder([{ name }])(column));
    const { source } = isFilter ? table : keptRows(table, settings);
    const has = (test: string) => withFormatErrors(table, () => sql.hasRows(`${source} WHERE ${test}`));
    if (!(await has(`${value} IS NOT NULL`)) && (await has(failed!)))
      throw new ImportError('ValueInvalid', `column ${name} gets a value in no row: expected ${NOT_COMPUTED}`);
  }
};
