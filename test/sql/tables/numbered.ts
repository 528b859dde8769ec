/** Generated tables as a trial holds them: a file for each, with links as row numbers. */
import { writeParquet } from '@scs/executor/testing/parquet.ts';
import { Scratch } from '@scs/trial/internal/files/scratch.ts';
import { planSnapshots } from '@scs/trial/internal/links/snapshots.ts';
import type { TrialSnapshot } from '@scs/trial/internal/records.ts';
import { catalogueOf, stored, type GeneratedTable } from './schemas.ts';

export const numberedSnapshot = async (
  tables: readonly GeneratedTable[],
  closing: DisposableStack,
): Promise<TrialSnapshot> => {
  const catalogue = catalogueOf(tables);
  const scratch = closing.use(await Scratch.open());
  const files: Record<string, string> = {};
  for (const { name, columns, rows, subject } of tables) {
    const fields = catalogue.canonicalAttributes.filter((field) => field.name.startsWith(`${name}.`));
    const named = (...types: string[]): string[] =>
      fields.flatMap((field) => (types.includes(field.type) ? field.name : []));
    const storedRow = (row: GeneratedTable['rows'][number]) => {
      const cells = Object.entries(row).map(([column, value]) => [
        `${name}.${column}`,
        stored(value, columns.get(column))?.toString(),
      ]);
      return { ...Object.fromEntries(cells), subject: subject && row['subject'] };
    };
    files[name] = await writeParquet(scratch.newPath('parquet'), {
      columns: ['subject', ...fields.map((field) => field.name)],
      dates: named('date'),
      integers: named('integer', 'decimal', 'boolean', 'timestamp'),
      rows: rows.map(storedRow),
    });
  }
  return planSnapshots(scratch, catalogue, files, closing);
};
