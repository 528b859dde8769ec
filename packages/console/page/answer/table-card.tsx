/** One table of an answer: its chart, its rows and its notes. A printout has all three. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { AnswerTable } from '../../src/api-sql.ts';
import { download } from '../download.ts';
import { number } from '../format.ts';
import { NOT_LOADED } from '../trouble.tsx';
import { Card, Figure as BigNumber, Switch, usePagedItems } from '../parts.tsx';
import type { Drawing } from './drawing.ts';
import { figureOf, kindsOf, NOISE_NOTE, type ChartKind } from './figure.ts';
import { headingOf, isMeasure, isNoised, keyWriter, numberWriter } from './values.ts';

const MAX_LISTED_SUPPRESSED = 12;
const charts = import('./chart.ts').catch(() => undefined);

export const savePng = async (
  file: string,
  figure: Drawing,
  title: string,
  notes: readonly string[],
): Promise<void> => {
  const png = await (await charts)?.pngOf(figure, title, notes);
  if (png) download(`${file}.png`, png);
};

export const Chart = ({ figure, label }: { readonly figure: Drawing; readonly label: string }) => {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = frame.current!;
    let width = 0;
    let isMounted = true;
    const redraw = async () => {
      const loaded = await charts;
      if (!isMounted || element.clientWidth === width || element.clientWidth === 0) return;
      width = element.clientWidth;
      element.replaceChildren(loaded?.draw(figure, width) ?? NOT_LOADED);
    };
    // Drawing within the observer's call would change the size that it reports.
    const observer = new ResizeObserver(() => setTimeout(redraw));
    observer.observe(element);
    void redraw();
    return () => {
      isMounted = false;
      observer.disconnect();
    };
  }, [figure]);
  return <div ref={frame} class="chart" role="img" aria-label={label} />;
};

/** Each column's writers, made once. */
const useWriters = (table: AnswerTable) =>
  useMemo(() => table.columns.map((_, i) => ({ key: keyWriter(table, i), ...numberWriter(table, i) })), [table]);

const hasTruth = ({ rows }: AnswerTable): boolean =>
  rows.some(({ values }) => values.some((one) => isNoised(one) && one.truth !== undefined));

interface NumbersProps {
  readonly table: AnswerTable;
  readonly title: string;
  /** Lists all rows at once. */
  readonly isWhole?: boolean;
}
const Rows = ({ table, title, isWhole }: NumbersProps) => {
  const { columns } = table;
  const unsuppressed = table.rows.filter(({ suppressed }) => !suppressed);
  const suppressedCount = table.rows.length - unsuppressed.length;
  // Many suppressed rows would bury the numbers.
  const hidesSuppressed = suppressedCount > Math.max(MAX_LISTED_SUPPRESSED, unsuppressed.length);
  const [rows, moreButton] = usePagedItems(hidesSuppressed ? unsuppressed : table.rows, isWhole ? Infinity : undefined);
  const writers = useWriters(table);
  const hasInterval = useMemo(
    () => columns.map((_, i) => table.rows.some(({ values: { [i]: one } }) => isNoised(one) && one.low !== undefined)),
    [table],
  );
  const isTrial = useMemo(() => hasTruth(table), [table]);
  const align = (i: number) => (columns[i]!.type === 'number' ? 'number' : 'text');
  return (
    <>
      <div class="rows" role="group" aria-label={`Table: ${title}`} tabIndex={0}>
        <table>
          <thead>
            <tr>
              {columns.map((column, i) => (
                <>
                  <th class={align(i)}>{headingOf(column)}</th>
                  {hasInterval[i] && <th>95 % interval</th>}
                  {hasInterval[i] && isTrial && <th class="number">Truth</th>}
                </>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ values, suppressed }) => (
              <tr>
                {values.map((value, i) => {
                  const write = writers[i]!;
                  const isHidden = suppressed && value === null && columns[i]!.noised;
                  const text = isNoised(value) ? write.value(value) : isHidden ? 'too few to show' : write.key(value);
                  const isNoise = isNoised(value) && value.mostlyNoise;
                  return (
                    <>
                      <td class={`${align(i)} ${isHidden || isNoise ? 'faint' : ''}`}>
                        {text}
                        {isNoise && ' *'}
                      </td>
                      {hasInterval[i] && <td class="faint">{isNoised(value) && write.interval(value)}</td>}
                      {hasInterval[i] && isTrial && <td class="number">{isNoised(value) && write.truth(value)}</td>}
                    </>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {moreButton}
      {hidesSuppressed && <p class="quiet">The {number(suppressedCount)} suppressed rows are not listed.</p>}
    </>
  );
};

const SingleRow = ({ table }: { readonly table: AnswerTable }) => {
  const writers = useWriters(table);
  const { values, suppressed } = table.rows[0]!;
  return (
    <div class="numbers">
      {table.columns.map((column, i) => {
        const value = values[i] ?? null;
        const write = writers[i]!;
        if (!isNoised(value))
          return (
            <BigNumber
              name={headingOf(column)}
              value={suppressed && column.noised ? 'Too few to show' : write.key(value)}
            />
          );
        const interval = write.interval(value);
        return (
          <BigNumber name={headingOf(column)} value={`${write.value(value)}${value.mostlyNoise ? ' *' : ''}`}>
            {interval && `95 %: ${interval}`}
            {value.truth !== undefined && `; truth: ${write.truth(value)}`}
          </BigNumber>
        );
      })}
    </div>
  );
};

export const Numbers = (props: NumbersProps) => {
  const { table } = props;
  const hasNoise = table.rows.some(({ values }) => values.some((value) => isNoised(value) && value.mostlyNoise));
  return (
    <>
      {table.rows.length === 0 && <p>No row is left to show.</p>}
      {table.rows.length === 1 && <SingleRow table={table} />}
      {table.rows.length > 1 && <Rows {...props} />}
      {hasNoise && <p class="quiet">{NOISE_NOTE}</p>}
    </>
  );
};

type NotesProps = Pick<AnswerTable, 'notes' | 'criticalNotes' | 'allNotes'>;
export const Notes = ({ notes, criticalNotes = [], allNotes = [] }: NotesProps) => (
  <>
    {notes.length > 0 && (
      <ul class="notes quiet" aria-label="Notes">
        {notes.map((note, i) => (
          <li class={criticalNotes.includes(i) ? 'grave' : ''}>{note}</li>
        ))}
      </ul>
    )}
    {allNotes.some((note) => !notes.includes(note)) && (
      <details class="quiet">
        <summary>All notes</summary>
        <ul class="notes">
          {allNotes.map((note) => (
            <li>{note}</li>
          ))}
        </ul>
      </details>
    )}
  </>
);

/** Among tiles, single numbers take a row of their own. */
export const tileClassOf = ({ rows }: AnswerTable): string => (rows.length === 1 ? 'tile across' : 'tile');

interface TableCardProps {
  readonly table: AnswerTable;
  readonly title: string;
  /** The name of downloaded files, without its ending. */
  readonly file: string;
  readonly warnings: readonly string[];
  readonly saveCsv?: (() => void) | undefined;
}
export const TableCard = ({ table, title, file, warnings, saveCsv }: TableCardProps) => {
  const measures = table.columns.flatMap((column, i) => (isMeasure(column) ? [i] : []));
  const [measure, setMeasure] = useState(measures[0] ?? 0);
  const [chosen, setChosen] = useState<ChartKind | 'Table' | undefined>(() => (hasTruth(table) ? 'Table' : undefined));
  const kinds = useMemo(() => kindsOf(table, measure), [table, measure]);
  const kind = chosen === 'Table' ? undefined : (kinds.find((one) => one === chosen) ?? kinds[0]);
  const figure = useMemo(() => kind && figureOf(table, measure, kind), [table, measure, kind]);
  const actions = (
    <div class="row tools screen-only">
      {kinds.length > 0 && (
        <Switch label="Form" options={[...kinds, 'Table']} chosen={kind ?? 'Table'} choose={setChosen} />
      )}
      {saveCsv && <button onClick={saveCsv}>CSV</button>}
      {figure && (
        <button onClick={() => void savePng(file, figure, title, [...warnings, ...figure.notes, ...table.notes])}>
          PNG
        </button>
      )}
    </div>
  );
  return (
    <Card title={title} beside={actions}>
      {figure && measures.length > 1 && (
        <div class="row screen-only" role="group" aria-label="Column to draw">
          {measures.map((i) => (
            <button class="chip adds" aria-pressed={i === measure} onClick={() => setMeasure(i)}>
              {headingOf(table.columns[i]!)}
            </button>
          ))}
        </div>
      )}
      {figure && (
        <div class="stack close whole">
          <Chart figure={figure} label={`${figure.kind}: ${title}. The table has the same numbers.`} />
          {figure.notes.length > 0 && <p class="quiet">{figure.notes.join(' ')}</p>}
        </div>
      )}
      <div class={`stack close ${figure ? 'print-only' : ''}`}>
        <Numbers table={table} title={title} />
      </div>
      <Notes {...table} />
      {table.sql && <pre class="print-only">{table.sql}</pre>}
    </Card>
  );
};
