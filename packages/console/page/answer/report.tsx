/** An answer: its warnings, a card for each table, and where the numbers come from. */
import type { AnswerTable, AnswerView } from '../../src/api-sql.ts';
import type { TaskRow } from '../../src/api.ts';
import { titleOfColumns } from '../../src/titles.ts';
import { download } from '../download.ts';
import { FitCard } from './fit-card.tsx';
import { Paragraphs } from '../parts.tsx';
import { TableCard, tileClassOf } from './table-card.tsx';
import { IfMoney } from '../has-money.ts';

/** Returns each table's title. A repeated title gets the table's number. */
export const titlesOf = (tables: readonly AnswerTable[]): string[] =>
  tables
    .map(({ title, columns }) => title ?? titleOfColumns(columns))
    .map((title, i, all) => (all.indexOf(title) < i ? `${title} (${i + 1})` : title));

/** An answer stops being provisional while it is on the screen. `rows` are its namespace's Tasks as they are now. */
export const asOfNow = (answer: AnswerView, rows: readonly TaskRow[]): AnswerView => {
  const isFinal = (task: string): boolean => rows.some((row) => row.name === task && row.provisional === false);
  return answer.tasks.every(isFinal) ? { ...answer, provisional: undefined } : answer;
};

/** Says where the numbers come from, and whether they are final. */
export const originLines = ({ origin, provisional }: AnswerView): readonly string[] =>
  provisional ? [...origin, provisional] : origin;

interface WarningsProps {
  readonly warnings: readonly string[];
  readonly verdict: AnswerView['verdict'];
  readonly said?: string | undefined;
}
/**
 * Lists the warnings except `said`, which the page shows already. `verdict` is the index of the
 * warning that says not to trust a fitted model.
 */
export const Warnings = ({ warnings, verdict, said }: WarningsProps) => (
  <>
    {warnings.map(
      (warning, i) => warning !== said && <p class={`verdict ${i === verdict ? 'bad' : 'waiting'}`}>{warning}</p>,
    )}
  </>
);

interface ReportProps {
  readonly answer: AnswerView;
  /** Sets the cards side by side. */
  readonly tiled?: boolean;
}
export const Report = ({ answer, tiled = answer.tables.length > 1 }: ReportProps) => {
  const { warnings, tables, fit, costs, tasks } = answer;
  const titles = titlesOf(tables);
  return (
    <>
      <div class={tiled ? 'report-tiles' : 'stack'}>
        {fit && <FitCard fit={fit} file={tasks[0] ?? 'fit'} warnings={warnings} />}
        {tables.map((table, i) => {
          const file = `${tasks[0] ?? 'answer'}${tables.length > 1 ? `-${i + 1}` : ''}`;
          const saveCsv = () => download(`${file}.csv`, `${table.csv}\n`);
          return (
            <div class={tileClassOf(table)}>
              <TableCard table={table} title={titles[i]!} file={file} warnings={warnings} saveCsv={saveCsv} />
            </div>
          );
        })}
      </div>
      <div>
        <Paragraphs class="quiet" of={originLines(answer)} />
        {costs.length > 0 && (
          <details class="quiet">
            <summary>
              Tasks<IfMoney> and fees</IfMoney>
            </summary>
            <Paragraphs of={costs} />
          </details>
        )}
      </div>
    </>
  );
};
