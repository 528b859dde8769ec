/** Seeded histories of users, faults and one lying master. */
import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import { soak } from '@scs/protocol/testing/long-run.ts';
import type { AppliedTask } from '../applied-task.ts';
import { generationsAt, inForceSinceMs } from '../policy.ts';
import { COMPLETED, OUTAGE, PROVISIONAL, REJECTED, RUNNING } from '../testing/fake-masters.ts';
import { History, NAMES, versionOf } from '../testing/history.ts';
import { BINDING, PROBES } from '../testing/test-signer.ts';

const intrude = async (history: History): Promise<void> => {
  const { signer } = history;
  const denial = signer.failures.get('probe')!;
  for (const probe of PROBES) signer.failures.delete(probe);
  history.write();
  await history.reconcile(history.pick(NAMES));
  for (const probe of PROBES) signer.failures.set(probe, denial);
  signer.install(BINDING);
  signer.clock.advance(6_000);
  await generationsAt(signer.context, await inForceSinceMs(signer.context));
};

const tamper = (history: History): void => {
  const secret = history.signer.secret(history.pick(NAMES));
  if (secret) history.signer.cluster.put({ ...secret, data: { ...secret.data, 'result.csv': btoa('999999') } });
};

const someSigned = (history: History): string => history.pick([...history.masters.tasks.keys()].slice(-4));

const WEIGHTED_EVENTS: [number, (history: History) => unknown][] = [
  [24, (h) => h.reconcile(h.pick(NAMES))],
  [6, (h) => h.reconcile(h.pick(NAMES), 'crash')],
  [2, (h) => h.reconcile(h.pick(NAMES), 'outage')],
  [5, (h) => h.listed.add(versionOf(h.write()))],
  [1, (h) => h.signer.deleteTask(h.pick(NAMES))],
  [1, (h) => (h.masters.cancelled = h.pick([{ isFree: true }, { isFree: false }, undefined]))],
  [1, intrude],
  [1, tamper],
  [1, (h) => h.signer.cluster.remove('Secret', `${h.pick(NAMES)}-result`)],
  [6, (h) => h.move('dispatched', PROVISIONAL)],
  [3, (h) => h.move('awaiting_settlement', COMPLETED)],
  [
    3,
    (h) =>
      h.fail('dispatched', { ...OUTAGE, isFree: h.pick([true, true, false]), isPassing: h.pick([true, true, false]) }),
  ],
  [1, (h) => h.fail('awaiting_settlement', { ...OUTAGE, reason: 'ChallengeConfirmed', isFree: false })],
  [2, (h) => h.masters.lies.set(someSigned(h), h.pick([REJECTED, COMPLETED, RUNNING]))],
  [2, (h) => h.masters.lies.clear()],
  [1, (h) => h.masters.tasks.delete(someSigned(h))],
  [5, (h) => h.signer.clock.advance(h.pick([60_000, 60_000, DAY_MS / 3, DAY_MS, 3 * DAY_MS]))],
  [2, (h) => h.setSkew(h.signer.skewMs === 0 ? h.pick([0, 0, -2 * DAY_MS, 2 * DAY_MS, 400 * DAY_MS]) : 0)],
];
const EVENTS = WEIGHTED_EVENTS.flatMap(([weight, event]) => Array.from({ length: weight }, () => event));

test.each(Array.from({ length: soak({ short: 8, long: 150 }) }, (_, seed) => seed))('history %i', async (seed) => {
  const history = new History(seed);
  const { signer, masters } = history;
  for (let event = 0; event < 300; event++) {
    signer.clock.advance(1_000);
    await history.pick(EVENTS)(history);
  }

  history.setSkew(0);
  masters.lies.clear();
  masters.firstStatus = COMPLETED;
  for (const state of ['dispatched', 'awaiting_settlement']) history.move(state, COMPLETED);
  for (let day = 0; day < 4; day++) {
    signer.clock.advance(DAY_MS);
    for (const name of NAMES) await history.reconcile(name);
  }
  history.checkPayments();
  for (const { status } of signer.cluster.all<AppliedTask>('Task'))
    expect(status?.message).toMatch(
      /^The verified answer|To (ask|try) again|asks again at|Then edit the Task|held back|It waits until .* unless you|(raise|set) limits\./,
    );
});
