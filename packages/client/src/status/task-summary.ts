/**
 * Summarizes a task's status for the user: state, Vaults, fee and result. Nothing here is verified.
 */
import type { Task, TaskStatus } from '@scs/protocol/resources';
import { coverageFrom, coverageWarning, unsuppliedText, type Coverage } from '@scs/protocol/task';
import { describePlan } from '@scs/planner';
import { escapeControls } from '@scs/runtime/escapes';
import type { TaskEvent } from '../kube/objects.ts';
import { suppressionOf, type Suppression } from '../sql/quote/suppression.ts';
import type { UnsignedTask } from '../kube/unsigned-task.ts';
import { derivedCoverage, derivedDeadlines, embeddedRecord } from './legacy/older-status.ts';

/**
 * The conditions in lifecycle order. The first one that is not true explains the wait or the
 * failure.
 */
export const STAGES = ['Accepted', 'Resolved', 'Dispatched', 'Verified', 'Completed'];
/** A Task's stored status may have its conditions in the order of their names, so they are sorted again here. */
const ORDER = [...STAGES.slice(0, -1), 'AwaitingSettlement', ...STAGES.slice(-1)];
const UNDECIDED = 'The masters have not decided on it yet.';
const ENDED: readonly (string | undefined)[] = ['completed', 'rejected', 'timed_out'];

type FromStatus = Pick<TaskStatus, 'reason' | 'message' | 'fee' | 'training' | 'aggregator' | 'result' | 'settlement'>;
export interface TaskSummary extends Readonly<FromStatus> {
  /** Present once there is a result. */
  readonly coverage?: Coverage;
  readonly task: string;
  readonly state: string;
  /** Absent once the task has ended. */
  readonly waitingFor?: string;
  /** The deadlines of the current state and of the whole task, in RFC 3339. */
  readonly deadline?: string;
  readonly finalDeadline?: string;
  readonly vaults: NonNullable<TaskStatus['vaults']>;
  /** The time at which the masters delete the Task and its result, in RFC 3339 (T7). */
  readonly deletedAt?: string;
  readonly suppression?: Suppression;
  /** The plan of a SQL Task. A list of tasks leaves it out. */
  readonly plan?: readonly string[];
  /** In lifecycle order. */
  readonly conditions: Conditions;
  readonly history: NonNullable<TaskStatus['history']>;
  /** Oldest first. Absent if the API server doesn't return them. */
  readonly events?: readonly TaskEvent[];
}
type Conditions = NonNullable<TaskStatus['conditions']>;

const lifecycleIndexOf = ({ type }: Conditions[number]): number =>
  ORDER.includes(type) ? ORDER.indexOf(type) : ORDER.length;
const inOrder = ({ conditions = [] }: TaskStatus): Conditions =>
  conditions.toSorted((a, b) => lifecycleIndexOf(a) - lifecycleIndexOf(b));

const stagesIn = (conditions: Conditions): Conditions =>
  STAGES.flatMap((type) => conditions.find((condition) => condition.type === type) ?? []);

const waitingFor = ({ conditions }: TaskStatus): string => {
  const pending = stagesIn(conditions ?? []).find(({ status }) => status !== 'True');
  return pending?.message ?? UNDECIDED;
};

const deletedAt = ({ spec }: Task, { state, history }: TaskStatus): string | undefined => {
  const endTime = history?.at(-1)?.time;
  const ttlSeconds = spec.ttlSecondsAfterFinished;
  if (!ENDED.includes(state) || endTime === undefined || ttlSeconds === undefined) return undefined;
  const deletionMs = Date.parse(endTime) + ttlSeconds * 1000;
  return Number.isFinite(deletionMs) ? new Date(deletionMs).toISOString() : undefined;
};

const deadlines = (task: Task, status: TaskStatus): Pick<TaskSummary, 'deadline' | 'finalDeadline'> => {
  const { deadline, finalDeadline } = status;
  return deadline && finalDeadline ? { deadline, finalDeadline } : derivedDeadlines(task, status);
};

export const coverageOfStatus = (status: TaskStatus = {}): Coverage | undefined =>
  status.coverage
    ? coverageFrom(status.coverage.answered, status.coverage.missing, status.coverage.unsupplied)
    : derivedCoverage(status);

/** Returns the short form of the coverage warning, for a row of a list. */
export const coverageNote = (coverage: Coverage | undefined): string | undefined => {
  if (!coverage || coverage.complete) return undefined;
  if (coverage.missing.length === 0) return `Incomplete: not supplied by ${unsuppliedText(coverage.unsupplied ?? [])}.`;
  const [first, ...others] = coverage.missing.map(({ vault }) => vault);
  const andMore = others.length > 0 ? ` and ${others.length} more` : '';
  return `Incomplete: ${coverage.answered} of ${coverage.total} Vaults answered, without ${first}${andMore}.`;
};

export const taskSummary = (task: Task, events?: readonly TaskEvent[]): TaskSummary => {
  const status = task.status ?? {};
  const plan = status.suppression ?? embeddedRecord(status)?.plan;
  const deletionTime = deletedAt(task, status);
  const { state, reason, message, fee, aggregator, result, settlement } = status;
  const coverage = coverageOfStatus(status);
  return {
    ...(coverage && { coverage }),
    task: `${task.metadata.namespace}/${task.metadata.name}`,
    state: state ?? 'not admitted yet',
    ...(reason && { reason }),
    ...(message && { message }),
    ...(!ENDED.includes(state) && { waitingFor: waitingFor(status), ...deadlines(task, status) }),
    ...(fee && { fee }),
    vaults: status.vaults ?? [],
    ...(status.training && { training: status.training }),
    ...(aggregator && { aggregator }),
    ...(result && { result }),
    ...(settlement && { settlement }),
    ...(deletionTime && { deletedAt: deletionTime }),
    ...(plan && { suppression: suppressionOf(task.spec, plan) }),
    conditions: inOrder(status),
    history: status.history ?? [],
    ...(events && { events }),
  };
};

/** Only the signed plan says what a SQL Task runs. Its text may say anything. */
export const planOf = ({ spec: { sqlPlan } }: Task): Pick<TaskSummary, 'plan'> => {
  if (sqlPlan === undefined) return {};
  const { summary, lines } = describePlan(sqlPlan);
  return { plan: [summary, ...lines] };
};

const FEES = ['maximum', 'locked', 'quoted', 'charged', 'freed'] as const;
const feeText = (fee: NonNullable<TaskStatus['fee']>): string =>
  FEES.flatMap((name) => (fee[name] === undefined ? [] : [`${name} ${fee[name]}`])).join(', ');
const line = (name: string, value: string): string => `${name.padEnd(12)}  ${escapeControls(value)}`;
const optional = (name: string, value: string | undefined): string[] =>
  value === undefined ? [] : [line(name, value)];
/** Formats the seconds between two times. The result is empty if a time can't be parsed. */
const elapsed = (since: string, time: string): string => {
  const seconds = (Date.parse(time) - Date.parse(since)) / 1000;
  return Number.isFinite(seconds) ? `${seconds.toFixed(1).padStart(8)} s` : '';
};

/** Puts the title beside the first line. */
const titled = (name: string, values: readonly string[]): string[] =>
  values.map((value, i) => line(i === 0 ? name : '', value));
/**
 * Returns a line for each stage. Among the pending steps, only the next one has a useful message.
 */
const stepLines = (conditions: Conditions, isRunning: boolean): string[] => {
  const steps = stagesIn(conditions);
  const next = steps.find(({ status }) => status !== 'True');
  return steps.map((step) => {
    const name = step.type.padEnd(10);
    if (step.status === 'True') return `${name}  done     ${step.message}`;
    if (step !== next) return `${name}  -`;
    return isRunning ? `${name}  waiting  ${step.message}` : `${name}  failed   ${step.message}`;
  });
};

const withReason = (text: string, reason: string | undefined): string => (reason ? `${text} (${reason})` : text);

const historyLines = (history: TaskSummary['history'], start: string): string[] =>
  history.map(({ time, state, height, reason }) =>
    withReason(`${elapsed(start, time)}  ${state}, height ${height}`, reason),
  );

const resultLines = (
  task: string,
  { configMap, provisional, invalid }: NonNullable<TaskSummary['result']>,
): string[] => {
  if (invalid) return [`ConfigMap ${configMap}, invalid: a challenge was confirmed`];
  const [namespace, name] = task.split('/');
  return [
    `ConfigMap ${configMap}${provisional ? ', provisional' : ''}`,
    `kubectl symphony result task/${name} -n ${namespace} --keys FOLDER --save FILE opens it and keeps it: it goes with the Task`,
  ];
};

const roundLines = ({ training }: TaskSummary): string[] => {
  if (!training) return [];
  const rounds = (training.rounds ?? []).map(({ task, outcome, charged }) =>
    charged ? `${task}  ${outcome}, charged ${charged} SYM` : `${task}  ${outcome}`,
  );
  const outages = (training.interrupted ?? []).map(
    ({ task, spentBudget }) => `${task}  interrupted, ${spentBudget ? 'its' : 'no'} budget is spent`,
  );
  return [
    line('round', training.round.replace('/', ' of ')),
    ...titled('rounds', rounds),
    ...titled('outages', outages),
  ];
};

const MAX_EVENTS = 10;
const eventLines = (events: readonly TaskEvent[]): string[] =>
  events
    .slice(-MAX_EVENTS)
    .map(({ time, type, reason, message }) => `${time}  ${type === 'Warning' ? 'Warning: ' : ''}${reason}: ${message}`);

const MAX_VAULT_LINES = 20;
/** A long list is cut to a count of each state, and the first Vaults with something to explain. */
const vaultLines = (vaults: TaskSummary['vaults'], start: string): string[] => {
  const isShort = vaults.length <= MAX_VAULT_LINES;
  const shown = isShort ? vaults : vaults.filter((entry) => entry.reason ?? entry.message).slice(0, MAX_VAULT_LINES);
  const width = Math.max(0, ...shown.map((entry) => entry.vault.length));
  const lines = shown.map(({ vault, state, reason, message, releasedAt }) => {
    const after = releasedAt ? ` after ${elapsed(start, releasedAt).trim()}` : '';
    const why = [reason, message].filter(Boolean).join(': ');
    return line('Vault', withReason(`${vault.padEnd(width)}  ${state}${after}`, why));
  });
  if (isShort) return lines;
  const byState = Map.groupBy(vaults, (entry) => entry.state);
  const counts = [...byState].map(([state, inState]) => `${inState.length} ${state}`);
  return [line('Vaults', `${counts.join(', ')}; -o json lists them all`), ...lines];
};

export const summaryLines = (summary: TaskSummary): string[] => {
  const { task, state, reason, message, fee, result, settlement, deletedAt: deletionTime, history } = summary;
  const transaction = settlement?.transaction ? `, transaction ${settlement.transaction}` : '';
  const start = history[0]?.time ?? '';
  const incomplete = coverageWarning(summary.coverage);
  // The warning gets the first line, so the message need not repeat it.
  const why = message?.replace(incomplete ?? '', '').trim();
  return [
    ...(incomplete ? [incomplete] : []),
    line('task', task),
    line('state', withReason(state, reason)),
    ...optional('why', why || undefined),
    ...optional('waiting for', summary.waitingFor),
    ...optional('until', summary.deadline),
    ...optional('ends by', summary.finalDeadline),
    ...optional('fee (SYM)', fee && feeText(fee)),
    ...vaultLines(summary.vaults, start),
    ...roundLines(summary),
    ...optional('aggregator', summary.aggregator),
    ...(result ? titled('result', resultLines(task, result)) : []),
    ...optional('deleted at', deletionTime && `${deletionTime}, its result too (spec.ttlSecondsAfterFinished)`),
    ...optional('minimum', summary.suppression?.why),
    ...optional('settlement', settlement && `batch ${settlement.batch}${transaction}`),
    ...titled('plan', summary.plan ?? []),
    ...titled('steps', stepLines(summary.conditions, summary.waitingFor !== undefined)),
    ...titled('history', historyLines(history, start)),
    ...titled('events', eventLines(summary.events ?? [])),
  ];
};

export const unsignedLines = ({ task, state, reason, message, fee, signer = {} }: UnsignedTask): string[] => {
  const [namespace] = task.split('/');
  return [
    line('task', `${task}, unsigned`),
    line('state', `${state} (${reason})`),
    line('why', message),
    ...optional('fee (SYM)', fee && feeText(fee)),
    ...optional('answer', signer.secret && `Secret ${signer.secret}`),
    ...optional(
      'signed task',
      signer.task && `kubectl symphony status task/${signer.task} -n ${signer.namespace ?? namespace}`,
    ),
  ];
};
