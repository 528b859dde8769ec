import { escapeControls } from './escapes.ts';

/**
 * Lays out rows as a table. A row's last cell widens no left-aligned column, so a short row can end
 * in a long remark. Each row takes one line, whatever its cells hold.
 */
export const alignColumns = (table: readonly (readonly string[])[], alignsRight: readonly boolean[] = []): string[] => {
  const rows = table.map((row) => row.map(escapeControls));
  const widths: number[] = [];
  for (const row of rows)
    for (const [i, cell] of row.entries())
      if (alignsRight[i] || i < row.length - 1) widths[i] = Math.max(widths[i] ?? 0, cell.length);
  const padded = (cell: string, i: number): string =>
    alignsRight[i] ? cell.padStart(widths[i]!) : cell.padEnd(widths[i] ?? 0);
  return rows.map((row) => row.map(padded).join('  ').trimEnd());
};
