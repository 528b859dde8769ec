/** An answer: its warnings, a card for each table, and where the numbers come from. */
import type { AnswerTable, AnswerView } from '../../src/console/api-sql.ts';
import { download } from '../download.ts';
import { capitalizeFirst, humanize } from '../format.ts';
import { TableCard } from './table-card.tsx';

/** A statement without a comment above it is named after its columns. */
const titleOf = ({ title, columns }: AnswerTable): string => {
  const names = (noised: boolean): string =>
    columns.flatMap((column) => (column.noised === noised ? [humanize(column.name)] : [])).join(', ');
  return title ?? capitalizeFirst([names(true), names(false)].filter(Boolean).join(' by '));
};

/** `said` is a warning that the page shows already. */
export const Warnings = ({
  warnings,
  said,
}: {
  readonly warnings: readonly string[];
  readonly said?: string | undefined;
}) => <>{warnings.map((warning) => warning !== said && <p class="verdict waiting">{warning}</p>)}</>;

export const Report = ({ answer: { warnings, tables, origin, tasks } }: { readonly answer: AnswerView }) => {
  const titles = tables.map(titleOf);
  return (
    <>
      {tables.map((table, i) => {
        const file = `${tasks[0] ?? 'answer'}${tables.length > 1 ? `-${i + 1}` : ''}`;
        const title = titles.indexOf(titles[i]!) < i ? `${titles[i]} (${i + 1})` : titles[i]!;
        const saveCsv = () => download(`${file}.csv`, `${table.csv}\n`);
        return <TableCard table={table} title={title} file={file} warnings={warnings} saveCsv={saveCsv} />;
      })}
      <div>
        {origin.map((line) => (
          <p class="quiet">{line}</p>
        ))}
      </div>
    </>
  );
};
