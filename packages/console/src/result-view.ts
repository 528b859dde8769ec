/** Opens a Task's result for the page: its answer, or the card of its model. */
import type { TaskSpec } from '@scs/protocol/resources';
import { decodeReportPlan } from '@scs/protocol/sql';
import { coverageWarning } from '@scs/protocol/task';
import { ScsError, keysOf } from '@scs/client/core';
import { lookalikeOf } from '@scs/client/fit';
import { foundBoundsOnly } from '@scs/client/sql';
import { tryFindGenesis } from '@scs/client/cluster';
import { openProof } from '@scs/client/tasks';
import {
  cardOfResult,
  modelImportNotes,
  readResult,
  resultFileOf,
  factRows,
  modelRows,
  reachRows,
  type ModelCard,
} from '@scs/client/results';
import { proofOf } from './proof-view.ts';
import type { AnswerTable } from './api-sql.ts';
import type { ModelFormat, ResultView, TaskName } from './api.ts';
import { fitAnswerView } from './sql/fit-view.ts';
import { modelSeries, querySeries, WEIGHTS_NOTE } from './spec-query/result-series.ts';
import { valueOf, type ConsoleSources } from './sources.ts';
import { answerView, unitsIn } from './sql/sql-view.ts';

const weightsTable = ({ features }: ModelCard, weights: readonly number[]): AnswerTable => ({
  columns: [
    { name: 'feature', type: 'text', noised: false },
    { name: 'weight', type: 'number', noised: true },
  ],
  rows: features.map(({ name }, i) => ({ values: [name, { value: weights[i]! }] })),
  notes: [WEIGHTS_NOTE],
});

const cardView = (card: ModelCard): NonNullable<ResultView['card']> => {
  const { model } = card;
  const facts = factRows({ ...card, warnings: [] });
  const warnings = card.warnings.map(({ message }) => message);
  // The format `model` is a file for scoring. For a model of items it covers a single item, which
  // only the command line can name.
  const formats: ModelFormat[] = model.kind === 'items' ? ['onnx', 'json'] : ['onnx', 'json', 'model'];
  const reach = card.quality?.reach ? [{ title: 'Whom it would reach', table: reachRows(card) }] : [];
  if (model.kind === 'logistic')
    return { formats, facts, warnings, weights: weightsTable(card, model.weights), tables: reach };
  return { formats, facts, warnings, tables: [{ title: 'What it learned', table: modelRows(card) }, ...reach] };
};

/** Returns a task's spec. Throws ScsError if this console lacks the key to its result. */
const ownSpec = async (sources: ConsoleSources, { name, namespace }: TaskName): Promise<TaskSpec> => {
  const [{ spec }, actor] = await Promise.all([
    sources.kube.task(name, namespace),
    sources.toReply(() => sources.actor()),
  ]);
  if (spec.resultKey === valueOf(actor)?.resultKey) return spec;
  throw new ScsError(
    'ResultKeyElsewhere',
    `The result is sealed to the key ${spec.resultKey.slice(0, 12)}…, which this console lacks. Start it on the machine that has the submitter's key folder, with --keys FOLDER.`,
  );
};

export const resultFile = async (
  sources: ConsoleSources,
  named: TaskName,
  format: ModelFormat | 'csv',
): Promise<Buffer> => {
  await ownSpec(sources, named);
  const { settings } = sources;
  const options = { format, keys: keysOf(settings), findGenesis: () => tryFindGenesis(settings), cluster: settings };
  return resultFileOf(await readResult(await proofOf(sources, named), options), options, settings.now()).content;
};

const openModelView = async (sources: ConsoleSources, named: TaskName): Promise<ResultView> => {
  const proof = await proofOf(sources, named);
  const { result } = await openProof(proof, keysOf(sources.settings));
  const card = cardOfResult(proof, result);
  const warning = coverageWarning(card.coverage);
  const outdated = (await modelImportNotes(proof, sources.settings)).filter(({ severity }) => severity !== 'info');
  const warnings = [warning ?? [], outdated.map(({ text }) => text)].flat();
  return { warnings, series: modelSeries(card), card: cardView(card) };
};

const FOUND_BOUNDS = 'This task only found the bounds or keys for a question in SQL. Another task has the answer.';
/**
 * Opens a result according to its Task's spec: `fit` gives a fitted model, `train` gives a model
 * card, and other Tasks give tables.
 */
export const openResultView = async (sources: ConsoleSources, named: TaskName): Promise<ResultView> => {
  const { session, settings } = sources;
  const [{ train, sqlPlan, query, audience, fit }, { catalogue }] = await Promise.all([
    ownSpec(sources, named),
    session.rules(),
  ]);
  if (fit) {
    const answer = fitAnswerView(await session.openFit(named.name, named), settings);
    return { warnings: answer.warnings, series: [], answer };
  }
  if (train) return openModelView(sources, named);
  if (sqlPlan !== undefined && !audience && foundBoundsOnly({ plan: decodeReportPlan(sqlPlan) }))
    return { warnings: [FOUND_BOUNDS], series: [] };
  const opened = await session.open(named.name, named);
  // A lookalike model is asked as an SQL statement, and is fitted here from that answer.
  const lookalike = lookalikeOf(opened);
  const answer = lookalike ? fitAnswerView(lookalike, settings) : answerView(opened, catalogue, settings.now());
  const view = { warnings: answer.warnings, series: [] };
  if (!opened.files) return { ...view, answer };
  // A result that is not of SQL also gives its numbers as series.
  const units = unitsIn(catalogue, query?.domain ?? '');
  return { ...view, ...querySeries(opened.files.json(), units), answer };
};
