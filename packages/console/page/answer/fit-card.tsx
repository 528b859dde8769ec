/** A fitted model with its files, and the forecast of its intervals. */
import type { FitForecastView, FitView, TextTable } from '../../src/api-fit.ts';
import { Chart, Notes, savePng } from './table-card.tsx';
import { downloadModel, MODEL_FILES } from '../download.ts';
import { Card, Grid, Paragraphs } from '../parts.tsx';

const WideGrid = ({ title, rows }: { readonly title: string; readonly rows: TextTable }) => (
  <div class="rows" role="group" aria-label={`Table: ${title}`} tabIndex={0}>
    <Grid table={rows.map((row, i) => (i === 0 ? row.map((heading) => heading || 'term') : row))} />
  </div>
);

export const FitForecast = ({ peopleNeeded, intervals, assumes }: FitForecastView) => (
  <details open>
    <summary>What to expect of the fit</summary>
    <div class="stack close">
      <p>People needed: {peopleNeeded}.</p>
      {intervals.length > 0 && <WideGrid title="Expected intervals" rows={intervals} />}
      <p class="quiet">This assumes that {assumes}.</p>
    </div>
  </details>
);

interface FitCardProps {
  readonly fit: FitView;
  /** The name of downloaded files, without its ending. */
  readonly file: string;
  readonly warnings: readonly string[];
}
export const FitCard = ({ fit, file, warnings }: FitCardProps) => {
  const { title, summary, figure, tables, notes, files } = fit;
  const actions = (
    <div class="row tools screen-only" role="group" aria-label="Download the fit">
      {files.map(({ format, content }) => (
        <button onClick={() => downloadModel(file, format, content)}>{MODEL_FILES[format].label}</button>
      ))}
      {figure && <button onClick={() => void savePng(file, figure, title, [...warnings, ...notes])}>PNG</button>}
    </div>
  );
  return (
    <Card title={title} beside={actions}>
      <p>{summary.join(' ')}</p>
      {figure && (
        <Chart figure={figure} label={`Estimates with 95 % intervals: ${title}. The CSV has their numbers.`} />
      )}
      {tables.map((table) => (
        <div class="stack close">
          <h3>{table.title}</h3>
          <WideGrid {...table} />
          <Paragraphs of={table.below} />
        </div>
      ))}
      <Notes {...fit} />
    </Card>
  );
};
