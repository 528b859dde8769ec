/**
 * Serves /livez, /readyz and /metrics over unauthenticated HTTP. They expose only names, codes and
 * public figures, never a subject, a value or a record count.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { SourceStatus } from '@scs/protocol/resources';
import { serveHealth, type HealthOptions as ServerOptions, type HealthServer } from '@scs/runtime';
import type { VaultHealthStatus } from './grpc-server.ts';

interface EventRecorders {
  readonly countCall: (method: string, code: string) => void;
  /** Records the duration of a store step, except for steps done for subjects. */
  readonly timeStep: (step: string, ms: number) => void;
  readonly countTask: (what: string) => void;
  readonly countRightsRefusal: (code: string) => void;
}
export interface VaultProbes extends HealthServer, EventRecorders {}
export interface HealthOptions extends ServerOptions {
  readonly health: () => VaultHealthStatus;
  readonly isAlive: () => boolean;
  readonly sources?: () => readonly SourceStatus[];
  readonly waitingRequests?: () => number;
  readonly suspendedSubmitters?: () => number;
  readonly isChangeWaiting?: () => boolean;
  readonly isPolicyWaiting?: () => boolean;
  readonly isErasureWaiting?: () => boolean;
  readonly logDifferences?: () => number;
}
/** The limits of the histogram's buckets, and the duration that counts for any longer step. */
const STEP_SECONDS = [0.1, 1, 10, 60];
const LONG_STEP_SECONDS = 600;
/**
 * Metrics must not reveal how often subjects act or how many were activated (C4). These steps are
 * timed only in the log, and releases stopped by a revocation are not counted.
 */
const UNREPORTED: ReadonlySet<string> = new Set([
  'consent',
  'erase',
  'key',
  'activate',
  'orphans',
  'checkpoint',
  'ConsentChanged',
  // A slice opens again and reports the work for each revocation too.
  'ReportWork',
  'open',
]);
/**
 * Rounds up to the bucket's limit, so that the histogram's sum reveals no more than its buckets.
 */
const roundUpToBucket = (seconds: number): number =>
  STEP_SECONDS.find((limit) => seconds <= limit) ?? LONG_STEP_SECONDS;

/** Registers the metrics that count or time events as they happen. */
const registerEventMetrics = (registry: Registry): EventRecorders => {
  const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
    new Counter({ name, help, labelNames, registers: [registry] });
  const calls = counter('scs_vault_calls_total', 'Calls answered.', 'method', 'code');
  const tasks = counter('scs_vault_tasks_total', 'Answers and settled duties.', 'what');
  const refusals = counter(
    'scs_vault_rights_refusals_total',
    "Requests to the subjects' service that were refused or failed. Those that were served are not counted.",
    'code',
  );
  const steps = new Histogram({
    name: 'scs_vault_step_seconds',
    help: 'Durable steps of the store. Classes are coarse: how long one took must not tell of whom it was about.',
    labelNames: ['step'],
    buckets: STEP_SECONDS,
    registers: [registry],
  });
  return {
    countCall: (method, code) => {
      if (!UNREPORTED.has(code) && !UNREPORTED.has(method)) calls.inc({ method, code });
    },
    countTask: (what) => tasks.inc({ what }),
    timeStep: (step, ms) => {
      if (!UNREPORTED.has(step)) steps.observe({ step }, roundUpToBucket(ms / 1000));
    },
    countRightsRefusal: (code) => refusals.inc({ code }),
  };
};

/** Registers the gauges of the Vault's state, and returns the function that refreshes them. */
const registerStateGauges = (registry: Registry, options: HealthOptions): (() => void) => {
  const { health, waitingRequests, suspendedSubmitters, isChangeWaiting, isErasureWaiting, logDifferences } = options;
  const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers: [registry] });
  const ready = gauge('scs_vault_ready', '1 when the Vault serves.');
  const waiting = gauge('scs_vault_waiting_requests', 'Statements that wait for approval.');
  const suspended = gauge(
    'scs_vault_suspended_submitters',
    'Submitters whose tasks are refused until an owner resumes them.',
  );
  const differences = gauge(
    'scs_vault_log_differences',
    "Tasks whose lines in the Vault's log the masters contradicted in the last seven days.",
  );
  const change = gauge('scs_vault_table_change_waiting', '1 while a change of tables waits for the owner.');
  const policy = gauge('scs_vault_policy_change_waiting', '1 while a looser policy waits for the owner.');
  const erasure = gauge('scs_vault_erasure_waiting', '1 while records remain under a near spelling of an erased name.');
  return () => {
    ready.set(health().ready && health().reason !== 'RecordsMissing' ? 1 : 0);
    waiting.set(waitingRequests?.() ?? 0);
    suspended.set(suspendedSubmitters?.() ?? 0);
    change.set(isChangeWaiting?.() ? 1 : 0);
    policy.set(options.isPolicyWaiting?.() ? 1 : 0);
    erasure.set(isErasureWaiting?.() ? 1 : 0);
    differences.set(logDifferences?.() ?? 0);
  };
};

/** Registers the gauges with a series per source, and returns the function that refreshes them. */
const registerSourceGauges = (registry: Registry, { sources }: HealthOptions): (() => void) => {
  const gauge = (name: string, help: string): Gauge =>
    new Gauge({ name, help, labelNames: ['source'], registers: [registry] });
  const late = gauge('scs_vault_source_late', '1 when a read is overdue, or nothing new has come in time.');
  const differs = gauge('scs_vault_source_differs', '1 when a comparison found what it could not repair.');
  const lastRead = gauge('scs_vault_source_read_timestamp_seconds', 'When the last read began that succeeded.');
  const overdue = gauge(
    'scs_vault_consents_overdue_timestamp_seconds',
    'When the Vault stops taking new Tasks, unless a read of these consents succeeds.',
  );
  return () => {
    for (const metric of [late, differs, lastRead, overdue]) metric.reset();
    for (const status of sources?.() ?? []) {
      const { name: source, lastReadTime, overdueTime } = status;
      late.set({ source }, status.late === undefined ? 0 : 1);
      differs.set({ source }, status.differs === undefined ? 0 : 1);
      if (lastReadTime !== undefined) lastRead.set({ source }, Date.parse(lastReadTime) / 1000);
      if (overdueTime !== undefined) overdue.set({ source }, Date.parse(overdueTime) / 1000);
    }
  };
};

/** Rejects if the address is taken. */
export const startHealth = async (options: HealthOptions): Promise<VaultProbes> => {
  const { health, isAlive, host, port, logger } = options;
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const recorders = registerEventMetrics(registry);
  const refreshStateGauges = registerStateGauges(registry, options);
  const refreshSourceGauges = registerSourceGauges(registry, options);
  const server = await serveHealth(
    {
      stuck: () => (isAlive() ? [] : ['the loops are stuck']),
      unready: () => {
        const { ready, reason, message } = health();
        return ready ? [] : [`${reason}: ${message}`];
      },
      metrics: () => {
        refreshStateGauges();
        refreshSourceGauges();
        return registry.metrics();
      },
    },
    { port, ...(host !== undefined && { host }), ...(logger && { logger }) },
  );
  return { ...server, ...recorders };
};
