/** Opens a file of any format but Parquet. The Vault and the plugin get the same rows from it. */
import type { Mapping } from '@scs/protocol/resources';
import type { FilePlace } from './bytes.ts';
import { withoutCopiedColumns } from './copied-columns.ts';
import { csvLayout, csvRows, delimitedBy } from './csv.ts';
import type { ImportError } from '../import-error.ts';
import type { FileFormat } from './text.ts';
import { jsonLines } from './json-lines.ts';
import type { FileRows } from './rows.ts';
import { workbookRows } from './workbook.ts';

/** `wanted` are the names of the columns that will be read. Throws ImportError. */
export const textRows = async (
  { path, format }: { readonly path: FilePlace; readonly format: Exclude<FileFormat, 'parquet'> },
  wanted: readonly string[],
  { csv, sheet }: Pick<Mapping, 'csv' | 'sheet'>,
  onRaggedRow?: (fault: ImportError) => void,
): Promise<FileRows> => {
  if (format === 'jsonl') return jsonLines(path, wanted, csv?.encoding);
  if (format === 'xlsx') return withoutCopiedColumns(await workbookRows(path, wanted, sheet), wanted);
  const layout = await csvLayout(path, wanted, csv);
  const rows: FileRows = {
    columns: layout.names.map((name) => ({ name, type: 'VARCHAR' })),
    description: `CSV in ${layout.encoding}, ${delimitedBy(layout.delimiter)}.`,
    shape: `, ${delimitedBy(layout.delimiter)}`,
    notes: layout.notes,
    layout,
    batches: () => csvRows(path, layout, onRaggedRow),
  };
  return withoutCopiedColumns(rows, wanted, () => csvRows(path, layout, () => undefined));
};
