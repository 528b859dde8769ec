/** Saves an answer as one HTML file. It has no script, and loads nothing. */
import { render } from 'preact';
import { useState } from 'preact/hooks';
import type { AnswerTable, AnswerView } from '../../src/api-sql.ts';
import type { ApiProblem, ApiReply, ProofView, TaskRow } from '../../src/api.ts';
import { download } from '../download.ts';
import { formatMoment } from '../format.ts';
import { Card, Folded, Paragraphs } from '../parts.tsx';
import { CheckList, verdictOf } from '../proof.tsx';
import { callApi } from '../server.ts';
import { NOT_LOADED, ProblemNotice } from '../trouble.tsx';
import { figureOf, kindsOf, type Figure } from './figure.ts';
import { Numbers } from './numbers.tsx';
import { asOfNow, originLines, titlesOf, Warnings } from './report.tsx';
import { Notes, tileClassOf } from './table-card.tsx';
import { isMeasure } from './values.ts';

const CHART_WIDTH = 520;
const POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:";

type Draw = (figure: Figure, width: number) => Element;
interface TaskProof {
  readonly task: string;
  readonly proof: ProofView;
  readonly sealed: string;
}

/** One table of the saved file. It has no switch between columns, so each measure gets a chart. */
const Tile = ({ table, title, draw }: { readonly table: AnswerTable; readonly title: string; readonly draw: Draw }) => {
  const figures = table.columns.flatMap((column, i) => {
    const [kind] = isMeasure(column) ? kindsOf(table, i) : [];
    return kind ? [figureOf(table, i, kind)] : [];
  });
  return (
    <div class={tileClassOf(table)}>
      <Card title={title}>
        {figures.map((figure) => (
          <div class="stack close whole">
            <div class="chart" ref={(frame) => frame?.replaceChildren(draw(figure, CHART_WIDTH))} />
            <p class="quiet">{figure.notes.join(' ')}</p>
          </div>
        ))}
        {figures.length === 0 && <Numbers table={table} title={title} isWhole />}
        <Notes {...table} />
        <details>
          <summary>{figures.length > 0 ? 'Numbers and SQL' : 'SQL'}</summary>
          {figures.length > 0 && <Numbers table={table} title={title} isWhole />}
          <pre>{table.sql}</pre>
        </details>
      </Card>
    </div>
  );
};

const Proof = ({ task, proof, sealed }: TaskProof) => (
  <Folded title={`Proof of ${task}`} hint={verdictOf(proof)}>
    <CheckList {...proof} />
    <p>
      The console made these checks when it saved this file, and anybody can edit a file. To check for yourself,{' '}
      <a download={`${task}.json`} href={`data:application/json,${encodeURIComponent(sealed)}`}>
        download the sealed result
      </a>{' '}
      and run <code>kubectl symphony verify -f {task}.json</code>. With the submitter's keys, <code>result -f</code>{' '}
      opens its numbers.
    </p>
  </Folded>
);

interface FileProps {
  readonly answer: AnswerView;
  readonly title: string;
  readonly proofs: readonly TaskProof[];
  readonly draw: Draw;
}
const SavedAnswer = ({ answer, title, proofs, draw }: FileProps) => (
  <>
    <div>
      <h1>{title}</h1>
      <p class="quiet">Saved on {formatMoment(new Date().toISOString())}.</p>
    </div>
    <Warnings warnings={answer.warnings} verdict={answer.verdict} />
    <div class="report-tiles">
      {titlesOf(answer.tables).map((tableTitle, i) => (
        <Tile table={answer.tables[i]!} title={tableTitle} draw={draw} />
      ))}
    </div>
    <div>
      <Paragraphs class="quiet" of={[...originLines(answer), ...answer.costs]} />
    </div>
    {proofs.map((proof) => (
      <Proof {...proof} />
    ))}
  </>
);

const htmlOf = (props: FileProps, css: string): string => {
  const main = document.createElement('main');
  render(<SavedAnswer {...props} />, main);
  const title = Object.assign(document.createElement('title'), { textContent: props.title });
  const html = `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="content-security-policy" content="${POLICY}">${title.outerHTML}<style>${css}</style></head>
<body>${main.outerHTML}</body></html>\n`;
  render(null, main);
  return html;
};

const fileOf = async (answer: AnswerView, title: string, namespace: string): Promise<ApiReply<string>> => {
  const proofs: TaskProof[] = [];
  const rows: TaskRow[] = [];
  for (const task of answer.tasks) {
    const named = { namespace, name: task };
    const [proof, sealed] = await Promise.all([callApi('proof', named), callApi('sealed', named)]);
    if ('problem' in proof) return proof;
    if ('problem' in sealed) return sealed;
    proofs.push({ task, proof: proof.value, sealed: sealed.value });
    // The Task is read after its proof, so that the file calls no settled result provisional.
    const view = await callApi('task', named);
    if ('problem' in view) return view;
    rows.push(view.value.row);
  }
  const loaded = await Promise.all([import('./chart.ts'), fetch('/style.css').then((file) => file.text())]).catch(
    () => undefined,
  );
  if (!loaded) return { problem: { code: 'ConsoleAway', message: NOT_LOADED } };
  const [{ draw }, css] = loaded;
  return { value: htmlOf({ answer: asOfNow(answer, rows), title, proofs, draw }, css) };
};

interface SaveProps {
  readonly answer: AnswerView;
  readonly namespace: string;
  readonly title: string | undefined;
}
export const SaveAsHtml = ({ answer, namespace, title = titlesOf(answer.tables).join(' · ') }: SaveProps) => {
  const [isSaving, setSaving] = useState(false);
  const [problem, setProblem] = useState<ApiProblem>();
  const save = async () => {
    if (isSaving) return;
    setSaving(true);
    const reply = await fileOf(answer, title, namespace);
    if ('value' in reply) download(`${title.slice(0, 80)}.html`, reply.value);
    setProblem('problem' in reply ? reply.problem : undefined);
    setSaving(false);
  };
  return (
    <>
      <ProblemNotice problem={problem} />
      <button aria-disabled={isSaving} onClick={() => void save()}>
        {isSaving ? 'Checking the proof…' : 'Save as HTML'}
      </button>
    </>
  );
};
