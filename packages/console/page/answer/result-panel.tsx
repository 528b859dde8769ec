/** Shows a task's opened result as a report, or as a model card. */
import { useState } from 'preact/hooks';
import type { ApiProblem, ModelFormat, ResultView, TaskName } from '../../src/api.ts';
import { downloadModel, MODEL_FILES } from '../download.ts';
import { Card, FactList, Grid, LoadedView, Paragraphs } from '../parts.tsx';
import { callApi, useApi } from '../server.ts';
import { ProblemNotice } from '../trouble.tsx';
import { Report, Warnings } from './report.tsx';
import { TableCard } from './table-card.tsx';

const ModelCard = ({ card, named }: { readonly card: NonNullable<ResultView['card']>; readonly named: TaskName }) => {
  const [problem, setProblem] = useState<ApiProblem>();
  const save = async (format: ModelFormat) => {
    const reply = await callApi('model', { ...named, format });
    setProblem('problem' in reply ? reply.problem : undefined);
    if ('problem' in reply) return;
    downloadModel(named.name, format, reply.value);
  };
  const files = (
    <div class="row tools screen-only" role="group" aria-label="Download the model">
      <span class="quiet">Download</span>
      {card.formats.map((format) => (
        <button onClick={() => void save(format)}>{MODEL_FILES[format].label}</button>
      ))}
    </div>
  );
  return (
    <Card title="Model card" beside={files}>
      <ProblemNotice problem={problem} />
      <FactList rows={card.facts} />
      {card.warnings.length > 0 && (
        <div class="trouble">
          <Paragraphs of={card.warnings} />
        </div>
      )}
    </Card>
  );
};

const OpenedResult = ({ result, named }: { readonly result: ResultView; readonly named: TaskName }) => {
  const { warnings, card, answer } = result;
  return (
    <>
      {answer && <Report answer={answer} />}
      {card && <ModelCard card={card} named={named} />}
      {card?.weights && (
        <TableCard table={card.weights} title="What speaks for a yes" file={named.name} warnings={warnings} />
      )}
      {card?.tables.map(({ title, table }) => (
        <Card title={title}>
          <Grid table={table} />
        </Card>
      ))}
    </>
  );
};

interface ResultPanelProps {
  readonly named: TaskName;
  /** A warning that the page shows already. */
  readonly said: string | undefined;
  /** A result is opened again when this changes, because its notes tell of challenges. */
  readonly version: unknown;
}
export const ResultPanel = ({ named, said, version }: ResultPanelProps) => (
  <LoadedView loaded={useApi('result', named, { version })} doing="Opening the result with your key">
    {(result) => (
      <>
        <Warnings warnings={result.warnings} verdict={result.answer?.verdict} said={said} />
        <OpenedResult result={result} named={named} />
      </>
    )}
  </LoadedView>
);
