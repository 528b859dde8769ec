/** One table of an answer: its chart, its rows and its notes. A printout has all three. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { AnswerTable } from '../../src/api-sql.ts';
import { download } from '../download.ts';
import { NOT_LOADED } from '../trouble.tsx';
import { Card, Switch } from '../parts.tsx';
import type { Drawing } from './drawing.ts';
import { figureOf, kindsOf, type ChartKind } from './figure.ts';
import { hasTruth, Numbers } from './numbers.tsx';
import { headingOf, isMeasure } from './values.ts';

/** The chart library is loaded separately. This gives undefined if it does not arrive. */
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

/** Draws the figure, and draws it again whenever the width of its frame changes. */
export const Chart = ({ figure, label }: { readonly figure: Drawing; readonly label: string }): ComponentChildren => {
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

type NotesProps = Pick<AnswerTable, 'notes' | 'criticalNotes' | 'allNotes'>;
export const Notes = ({ notes, criticalNotes = [], allNotes = [] }: NotesProps): ComponentChildren => (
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
export const TableCard = ({ table, title, file, warnings, saveCsv }: TableCardProps): ComponentChildren => {
  // A measure is a column that can be drawn. It is named by its index.
  const measures = table.columns.flatMap((column, i) => (isMeasure(column) ? [i] : []));
  const [measure, setMeasure] = useState(measures[0] ?? 0);
  // A trial begins with the table, because no chart shows the true values.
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
