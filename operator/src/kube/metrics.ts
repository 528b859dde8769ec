import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { InformerObserver } from './informer.ts';
import type { QueueObserver } from './work-queue.ts';

/** The buckets, in seconds, range from a cached read to a request timeout. */
const durationBuckets = [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10, 60];

type Collect<Label extends string> = (gauge: Gauge<Label>) => void;

/** Makes each metric of a registry once, so that all queues and informers share theirs by label. */
export const instrumentsOf = (registry: Registry) => {
  const registers = [registry];
  const known = <M>(name: string): M | undefined => registry.getSingleMetric(name) as M | undefined;
  return {
    counter: <L extends string>(name: string, help: string, labelNames: L[]): Counter<L> =>
      known(name) ?? new Counter({ name, help, labelNames, registers }),
    histogram: <L extends string>(name: string, help: string, labelNames: L[], buckets: number[]): Histogram<L> =>
      known(name) ?? new Histogram({ name, help, labelNames, buckets, registers }),
    /** `collect` sets its values before each scrape. */
    gauge: <L extends string>(name: string, help: string, labelNames: L[], collect?: Collect<L>): Gauge<L> => {
      const gauge: Gauge<L> =
        known(name) ?? new Gauge({ name, help, labelNames, registers, collect: () => collect?.(gauge) });
      return gauge;
    },
  };
};

export function queueMetrics(registry: Registry, queue: string): QueueObserver {
  const { counter, gauge, histogram } = instrumentsOf(registry);
  const depth = gauge('scs_queue_depth', 'Keys that wait for a reconcile.', ['queue']);
  const took = histogram(
    'scs_reconcile_seconds',
    'Duration of a reconcile by its outcome.',
    ['queue', 'outcome'],
    durationBuckets,
  );
  const refused = counter('scs_queue_refused_total', 'Keys refused by a full queue.', ['queue']);
  const failing = gauge('scs_reconcile_failing_seconds', 'Longest time for which a key has failed each try.', [
    'queue',
  ]);
  return {
    failingFor: (ms) => failing.set({ queue }, ms / 1000),
    depth: (keys) => depth.set({ queue }, keys),
    finished: (outcome, tookMs) => took.observe({ queue, outcome }, tookMs / 1000),
    refused: () => refused.inc({ queue }),
  };
}

export function informerMetrics(registry: Registry, kind: string): InformerObserver {
  const { counter, gauge } = instrumentsOf(registry);
  const objects = gauge('scs_informer_objects', 'Objects in the last list.', ['kind']);
  const events = counter('scs_informer_events_total', 'Watch events, bookmarks included.', ['kind']);
  const failures = counter('scs_informer_failures_total', 'Failed lists, watches and handlers by code.', [
    'kind',
    'code',
  ]);
  return {
    listed: (count) => objects.set({ kind }, count),
    event: () => events.inc({ kind }),
    failed: (code) => failures.inc({ kind, code }),
    handlerFailed: () => failures.inc({ kind, code: 'HandlerFailed' }),
  };
}
