/** N1: three clusters upgrade one seat each, and know each other only by their masters' reports. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../kube/objects.ts';
import { SeatReports } from './seat-reports.ts';
import { rollOut, type RolloutContext } from './rollout.ts';

const SEATS = [0, 1, 2];
const STEP_MS = 1_000;
/** A master hears of a peer's change this late. */
const REPORT_DELAY_MS = 6_000;

interface Seat {
  readonly upgradeAt: number;
  readonly restartTakesMs: number;
  readonly downUntil?: number;
}

class Clusters {
  readonly restartedAt = new Map<number, number>();
  readonly #seats: readonly Seat[];
  #now = 0;
  #sleepers: { readonly until: number; readonly wake: () => void }[] = [];

  constructor(seats: readonly Seat[]) {
    this.#seats = seats;
  }

  #readyFrom(seat: number, time: number): number {
    const { downUntil = -60_000, restartTakesMs } = this.#seats[seat]!;
    const restart = this.restartedAt.get(seat) ?? Infinity;
    return time < restart ? downUntil : restart + restartTakesMs;
  }
  #isUp(seat: number, time = this.#now): boolean {
    return time >= this.#readyFrom(seat, time);
  }

  /** One object serves as both the StatefulSet and its pod. */
  #object(seat: number): KubeObject & { status: object } {
    const lastTransitionTime = new Date(this.#readyFrom(seat, this.#now)).toISOString();
    return {
      metadata: {
        name: 'master',
        annotations: { 'scp.symphony.foundation/rollout': 'mark' },
        labels: { 'controller-revision-hash': this.restartedAt.has(seat) ? 'new' : 'old' },
      },
      status: {
        updateRevision: 'new',
        conditions: this.#isUp(seat) ? [{ type: 'Ready', status: 'True', lastTransitionTime }] : [],
      },
    };
  }

  async #upgrade(seat: number): Promise<void> {
    const clock = {
      now: () => this.#now,
      sleep: (ms: number) => new Promise<void>((wake) => this.#sleepers.push({ until: this.#now + ms, wake })),
    };
    const report = (peer: number): string =>
      `scs_peer_condition{peer="${peer}",code="${this.#isUp(peer, this.#now - REPORT_DELAY_MS) ? 'fine' : 'MasterAway'}"} 1`;
    const readMetrics = async () => (this.#isUp(seat) ? SEATS.map(report).join('\n') : undefined);
    const cluster: RolloutContext['cluster'] = {
      get: async <T extends KubeObject>() => this.#object(seat) as KubeObject as T,
      delete: async () => {
        this.restartedAt.set(seat, this.#now);
        return 'deleted';
      },
    };
    await clock.sleep(this.#seats[seat]!.upgradeAt);
    const log = { info: () => {}, warn: () => {} };
    await rollOut({
      cluster,
      namespace: 'scs',
      mark: 'mark',
      reports: new SeatReports([seat], readMetrics, clock),
      clock,
      log,
    });
  }

  /** Runs all upgrades to their end, and returns the fewest masters that were up at once. */
  async run(): Promise<number> {
    const upgrades = Promise.all(SEATS.map((seat) => this.#upgrade(seat)));
    let fewest = SEATS.length;
    for (; this.#sleepers.length > 0; this.#now += STEP_MS) {
      for (const { until, wake } of this.#sleepers) if (until <= this.#now) wake();
      this.#sleepers = this.#sleepers.filter(({ until }) => until > this.#now);
      await new Promise(setImmediate);
      fewest = Math.min(fewest, SEATS.filter((seat) => this.#isUp(seat)).length);
    }
    await upgrades;
    return fewest;
  }
}

test('whenever the operators upgrade, all masters restart, and two are always up', async () => {
  const seat = fc.record({ upgradeAt: fc.nat(100_000), restartTakesMs: fc.integer({ min: 2_000, max: 120_000 }) });
  const atOnce = { upgradeAt: 0, restartTakesMs: 20_000 };
  const property = fc.property(fc.tuple(seat, seat, seat), async (seats) => {
    const clusters = new Clusters(seats);
    expect(await clusters.run()).toBe(2);
    expect(clusters.restartedAt.size).toBe(3);
  });
  await fc.assert(property, { numRuns: 30, examples: [[[atOnce, atOnce, atOnce]]] });
});

test('the others wait for a seat that is down, until its own upgrade repairs it', async () => {
  const eager = { upgradeAt: 0, restartTakesMs: 5_000 };
  const clusters = new Clusters([eager, eager, { ...eager, upgradeAt: 600_000, downUntil: 9e6 }]);
  expect(await clusters.run()).toBe(2);
  expect([...clusters.restartedAt][0]).toEqual([2, 600_000]);
});
