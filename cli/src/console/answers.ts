/**
 * Builds views of results and proofs. They come from the client library or from the JSON of
 * `result`, so the page always agrees with the terminal.
 */
import { coverageWarning } from '@scs/protocol/task';
import { personLossText } from '@scs/protocol/privacy';
import { ScsError, withTexts } from '@scs/client/core';
import type { ResultFacts } from '@scs/client/tasks';
import { foundBoundsOnly, Session } from '@scs/client/sql';
import type { TaskSpec } from '@scs/protocol/resources';
import { decodeReportPlan } from '@scs/protocol/sql';
import { result } from '../commands/tasks/result.ts';
import { factRows, modelRows, reachRows } from '../model/card-lines.ts';
import type { ModelCard } from '../model/card.ts';
import type { MeasureDisplay } from '../result/measures.ts';
import type { TaskName, ChartPoint, ModelFormat, ProofView, ResultView, ChartSeries } from './api.ts';
import { problemOf, valueOf, type ConsoleSources } from './sources.ts';
import { answerView, unitsIn, type UnitReader } from './sql-view.ts';

interface Printed extends Pick<ResultFacts, 'privacyLoss'> {
  readonly warnings?: readonly string[];
  readonly halfWidth95: number;
  readonly cells: readonly {
    label: string;
    count?: number;
    measures?: readonly (MeasureDisplay & { measure: string; label?: string; unit?: string })[];
  }[];
  readonly vector?: {
    readonly names?: readonly string[];
    readonly values?: readonly (number | null)[];
    readonly intervals?: readonly ({ readonly from: number; readonly to: number } | null)[];
    readonly halfWidth95: number;
    readonly note?: string;
  };
}
const INTERVAL = '95 % interval';
const noiseNote = (width: number): string =>
  `Noise moves each number by ±${width.toLocaleString('en-US')} at most, in 95 of 100 cases.`;
const numberOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

const counts = ({ cells, halfWidth95: width }: Printed): ChartSeries => ({
  title: 'Subjects',
  unit: 'people',
  note: noiseNote(width),
  range: INTERVAL,
  points: cells.map(({ label, count }) => ({
    label,
    ...(count !== undefined && { value: count, from: Math.max(0, count - width), to: count + width }),
  })),
});
const quantileSeries = (hasInterval: boolean): Pick<ChartSeries, 'range' | 'note'> =>
  hasInterval
    ? {
        range: INTERVAL,
        note: "The interval is in steps of the attribute's grid.",
      }
    : { note: 'This result holds no interval: noise may have chosen any step of the grid with a rank nearby.' };
const measures = ({ cells }: Printed, unitOf: UnitReader): ChartSeries[] =>
  (cells.find((cell) => cell.measures)?.measures ?? []).map(({ measure, label: meaning, unit, note }, place) => ({
    title: meaning ? `${meaning}: ${measure.split(' of ')[0]}` : measure,
    ...unitOf(unit),
    ...(measure.startsWith('quantile')
      ? quantileSeries(note === undefined)
      : { range: INTERVAL, note: `Computed with ${note}${unit ? `, in ${unit}` : ''}.` }),
    points: cells.map(({ label, measures: shown }): ChartPoint => {
      const { value, from, to, below } = shown?.[place] ?? {};
      return { label, value: numberOf(value), from: numberOf(from), to: numberOf(to ?? below) };
    }),
  }));
const sums = ({ vector }: Printed): ChartSeries[] => {
  if (!vector?.values) return [];
  const { values, names, intervals, note, halfWidth95: width } = vector;
  const points = values.map((value, i) => ({
    label: names?.[i] ?? String(i),
    value: value ?? undefined,
    ...intervals?.[i],
  }));
  return [{ title: 'Sums', note: `${noiseNote(width)}${note ? ` Note that ${note}.` : ''}`, range: INTERVAL, points }];
};

const cardView = (card: ModelCard): Omit<ResultView, 'warnings'> => {
  const { model, features } = card;
  const facts = factRows({ ...card, warnings: [] });
  const warnings = card.warnings.map(({ message }) => message);
  // A file for scoring is for one item, which only the command can name.
  const formats: ModelFormat[] = model.kind === 'items' ? ['onnx', 'json'] : ['onnx', 'json', 'model'];
  const reach = card.quality?.reach ? [{ title: 'Whom it would reach', table: reachRows(card) }] : [];
  if (model.kind !== 'logistic')
    return {
      series: [],
      card: { formats, facts, warnings, tables: [{ title: 'What it learned', table: modelRows(card) }, ...reach] },
    };
  const points = features.map(({ name }, i) => ({ label: name, value: model.weights[i] }));
  const note = 'How much the log-odds change as a feature goes from 0 to its bound.';
  return {
    series: [{ title: 'What speaks for a yes', note, points }],
    card: { formats, facts, warnings, tables: reach },
  };
};

/** `json` is what `result -o json` prints for a task that is not of SQL. */
export const resultView = (json: string, unitOf: UnitReader = (unit) => ({ unit })): ResultView => {
  const printed = JSON.parse(json) as Printed | ModelCard;
  if ('model' in printed) return { warnings: [coverageWarning(printed.coverage) ?? []].flat(), ...cardView(printed) };
  const { warnings = [], privacyLoss: loss } = printed;
  const series = [...sums(printed), ...measures(printed, unitOf), counts(printed)];
  return { warnings, privacyLoss: loss && personLossText(loss, loss.vaults), series };
};

/** Throws ScsError if this console lacks the key to the task's result. */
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
  output: ModelFormat | 'csv',
): Promise<Buffer> => {
  await ownSpec(sources, named);
  return sources.commandOutput(result, named, { output });
};

const FOUND_BOUNDS = 'This task only found the bounds for a question in SQL. Another task has the answer.';
export const openResultView = async (sources: ConsoleSources, named: TaskName): Promise<ResultView> => {
  const { session, invocation } = sources;
  const [{ sql, sqlPlan = '', query }, { catalogue }] = await Promise.all([ownSpec(sources, named), session.rules()]);
  if (sql === undefined) {
    const json = await sources.commandOutput(result, named, { output: 'json' });
    return resultView(json.toString(), unitsIn(catalogue, query?.domain ?? ''));
  }
  if (foundBoundsOnly({ plan: decodeReportPlan(sqlPlan) })) return { warnings: [FOUND_BOUNDS], series: [] };
  const answer = answerView(await session.open(named.name, named), catalogue, invocation.now());
  return { warnings: answer.warnings, series: [], answer };
};

/** If the chain is unreachable, all other checks still run. */
export const proofView = async (sources: ConsoleSources, named: TaskName): Promise<ProofView> => {
  const whole = await sources.toReply(() => sources.session.verify(named.name, named));
  const withoutChain = () => new Session(withTexts(sources.invocation, { 'chain-url': '' })).verify(named.name, named);
  const { found, genesis, checks } = valueOf(whole) ?? (await withoutChain());
  const away = problemOf(whole);
  return {
    pinned: found.pinned,
    simulated: genesis.enclave.kind === 'simulated',
    problem: away,
    checks: checks.map(({ name, basis, round, proves, problem, skipped }) => ({
      name,
      basis,
      round,
      mood: problem !== undefined ? 'bad' : skipped !== undefined ? 'idle' : 'good',
      message: problem ?? (away && skipped && basis === 'chain' ? 'the chain could not be asked' : (skipped ?? proves)),
    })),
  };
};
