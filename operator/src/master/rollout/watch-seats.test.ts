/** N1: the pod of scs-rollout holds up drains and Helm's --wait only with a cause, and logs that. */
import { expect, test } from 'vitest';
import type { KubeObject } from '../../kube/objects.ts';
import { rollOut, watchSeats, type RolloutContext } from './rollout.ts';
import { SeatReports } from './seat-reports.ts';

const SEATS = [0, 1, 2];
const MINUTE_MS = 60_000;

interface Moment {
  readonly pod?: 'unready' | 'leaving' | 'missing';
  /** The state of the link from master 1 to master 2, or that no master's metrics can be read. */
  readonly link?: 'timeout' | 'unreadable';
  readonly mark?: string;
}

/** One object serves as both a master's StatefulSet and its pod. Only master 0 has trouble. */
const objectOf = (name: string, { pod, mark = 'mark' }: Moment): object | undefined => {
  const trouble = name === 'scs-master-0-0' ? pod : undefined;
  if (trouble === 'missing') return undefined;
  return {
    metadata: {
      name,
      annotations: { 'scp.symphony.foundation/rollout': mark },
      ...(trouble === 'leaving' && { deletionTimestamp: new Date(0).toISOString() }),
    },
    status: { updateRevision: 'new', conditions: trouble === 'unready' ? [] : [{ type: 'Ready', status: 'True' }] },
  };
};

const metricsOf = ({ link }: Moment): string | undefined =>
  link === 'unreadable' ? undefined : `scs_master_link{from="1",to="2",state="${link ?? 'heard'}"} 1`;

/** Runs a group in one cluster through these moments, which are a minute apart. */
const observe = async (program: (context: RolloutContext) => Promise<void>, ...moments: Moment[]) => {
  let minute = 0;
  const over = new Error('over');
  const clock = { now: () => minute * MINUTE_MS };
  const reports = new SeatReports(SEATS, async () => metricsOf(moments[minute]!), clock);
  const readiness: boolean[] = [];
  const logged: string[] = [];
  const write = (fields: object, message: string): void => void logged.push(`${message} ${JSON.stringify(fields)}`);
  const sleep = async (): Promise<void> => {
    readiness.push(reports.allowEviction());
    if (++minute === moments.length) throw over;
  };
  const cluster: RolloutContext['cluster'] = {
    get: async <T extends KubeObject>({ name }: { name: string }) => objectOf(name, moments[minute]!) as T | undefined,
    delete: async () => 'deleted',
  };
  const log = { info: write, warn: write };
  const context = { cluster, namespace: 'scs', mark: 'mark', reports, clock: { ...clock, sleep }, log };
  await expect(program(context)).rejects.toBe(over);
  return { readiness, logged };
};

// While this pod is ready and a master is not, the budget refuses this pod's eviction too.
test.each<Moment>([{ pod: 'unready' }, { pod: 'leaving' }, { pod: 'missing' }, { pod: 'unready', link: 'unreadable' }])(
  'a master that is down leaves the pod unready, so that its node can be drained: %o',
  async (down) => {
    const { readiness, logged } = await observe(watchSeats, down, {});
    expect(readiness).toEqual([false, true]);
    expect(logged[0]).toMatch(/^not ready, so drains .* wait.*"masters":\[0\]/);
  },
);

test('a link that holds up --wait after the last restart is logged once, and so is its return', async () => {
  const { readiness, logged } = await observe(watchSeats, { link: 'timeout' }, { link: 'timeout' }, {}, {});
  expect(readiness).toEqual([false, false, true, true]);
  expect(logged).toEqual([
    expect.stringMatching(/^a link is down, so drains .* wait.*Master 1 does not hear master 2: no answer comes/),
    expect.stringMatching(/^one master may be evicted/),
  ]);
});

test('without metrics, drains go by readiness, and the log says so', async () => {
  const { readiness, logged } = await observe(watchSeats, { link: 'unreadable' }, { link: 'unreadable' });
  expect(readiness).toEqual([true, true]);
  expect(logged).toEqual([expect.stringContaining('port 8080 is blocked')]);
});

test('a wait for StatefulSets of another upgrade is logged', async () => {
  const { logged } = await observe(rollOut, { mark: 'earlier' }, { mark: 'earlier' });
  expect(logged).toEqual([expect.stringContaining('StatefulSet is missing, or lacks')]);
});
