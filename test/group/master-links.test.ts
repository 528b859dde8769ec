/**
 * N1, N7: in each of the 64 states of the six links, nothing promises that a master may go unless
 * the other two would go on. Real masters poll each other, and the plugin and the rollout read their
 * real metrics. The truth comes from an experiment: stop that master, and watch the other two.
 */
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { groupStanding } from '@scs/cli/internal/doctor/standing.ts';
import { parseMetrics } from '@scs/cli/internal/masters/metrics.ts';
import { summarizeGroup } from '@scs/cli/internal/masters/status-table.ts';
import type { KubeObject, Pod } from '@scs/operator/internal/kube/objects.ts';
import { SimulatedMasters } from '@scs/operator/internal/master/log/testing/simulated-masters.ts';
import { toyCommand } from '@scs/operator/internal/master/log/testing/toy-rules.ts';
import { masterMetrics, seatMetrics } from '@scs/operator/internal/master/metrics.ts';
import { rollOut } from '@scs/operator/internal/master/rollout/rollout.ts';
import { SeatReports } from '@scs/operator/internal/master/rollout/seat-reports.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';

type Link = readonly [from: number, to: number];

const SEATS = [0, 1, 2];
const othersOf = (master: number): number[] => SEATS.filter((other) => other !== master);
const subsetsOf = <T>(items: readonly T[]): T[][] =>
  Array.from({ length: 2 ** items.length }, (_, bits) => items.filter((_item, i) => (bits >> i) & 1));
const LINKS = SEATS.flatMap((from) => othersOf(from).map((to): Link => [from, to]));
/** Each list has the seats of one cluster. */
const CLUSTERS = subsetsOf(SEATS).slice(1);
/** A master needs this long to find that it is alone, or that the group is read-only. */
const NOTICE_MS = 14_000;
/** Two rounds of polls carry a report to every master. */
const REPORT_MS = 5_000;

const pass = async (group: SimulatedMasters, ms: number): Promise<void> => {
  const end = group.clock.monotonic() + ms;
  while (group.clock.monotonic() < end) {
    while (group.network.step(0)) await Promise.resolve();
    await new Promise(setImmediate);
    group.clock.advance(250);
  }
};

const aGroup = async (): Promise<SimulatedMasters> => {
  const group = new SimulatedMasters(1);
  for (const master of SEATS) group.start(master);
  await pass(group, REPORT_MS);
  return group;
};

const between = (broken: readonly Link[], masters: readonly number[]): Link[] =>
  broken.filter((link) => link.every((master) => masters.includes(master)));

/** Stops the master. The others go on if both stay ready, and each gets a command decided. */
const tryWithout = async (master: number, broken: readonly Link[]): Promise<boolean> => {
  const group = await aGroup();
  for (const link of broken) group.network.block(...link);
  group.crash(master);
  await pass(group, NOTICE_MS);
  const logs = othersOf(master).map((other) => group.log(other)!);
  let doGoOn = logs.every((log) => log.isReady() && !log.isReadOnly());
  for (const [i, log] of logs.entries()) {
    const before = log.height();
    void log.propose(toyCommand(`from ${i}`));
    await pass(group, NOTICE_MS);
    doGoOn &&= log.height() > before;
  }
  group.close();
  return doGoOn;
};

const experiments = new Map<string, boolean>();
/** A stopped master's own links carry nothing, so twelve experiments cover all states. */
const othersGoOn = (master: number, broken: readonly Link[]): boolean =>
  experiments.get(JSON.stringify([master, between(broken, othersOf(master))]))!;

let group: SimulatedMasters;
let registries: Registry[];
beforeAll(async () => {
  for (const master of SEATS)
    for (const broken of subsetsOf(between(LINKS, othersOf(master))))
      experiments.set(JSON.stringify([master, broken]), await tryWithout(master, broken));
  group = await aGroup();
  registries = SEATS.map((master) => {
    const registry = new Registry();
    const peers = othersOf(master).map((index) => ({ index }));
    const { genesis, clock } = group;
    masterMetrics(registry, {
      genesis,
      clock,
      peers,
      log: group.log(master)!,
      streams: () => 0,
      offences: () => 0,
      gas: () => 1n,
    });
    return registry;
  });
});
afterAll(() => group.close());

/** Returns the series of each master. Those of release 9 neither send nor export links. */
const scrape = async (release9: readonly number[]): Promise<string[]> => {
  group.tipOf = (master, tip) => (release9.includes(master) ? { ...tip, links: [] } : tip);
  await pass(group, REPORT_MS);
  const texts = await Promise.all(registries.map((registry) => registry.metrics()));
  return texts.map((text, master) =>
    text
      .split('\n')
      .filter((line) => line.startsWith('scs_'))
      .filter((line) => !release9.includes(master) || !line.startsWith('scs_master_link'))
      .join('\n'),
  );
};

/** One object serves as both a master's StatefulSet and its pod. */
const podOf = (master: number, revision = 'new'): Pod =>
  ({
    metadata: {
      name: String(master),
      annotations: { 'scp.symphony.foundation/rollout': 'mark' },
      labels: { 'controller-revision-hash': revision },
    },
    status: {
      updateRevision: 'new',
      conditions: group.log(master)!.isReady()
        ? [{ type: 'Ready', status: 'True', lastTransitionTime: new Date(-60_000).toISOString() }]
        : [],
    },
  }) as Pod;

const reportsOf = (seats: readonly number[], series: readonly string[], now: () => number): SeatReports =>
  new SeatReports(seats, async ({ metadata }) => series[Number(metadata.name)], { now });

/** Whether the rollout deletes this master's outdated pod, within one round of the seats' turns. */
const restarts = async (master: number, seats: readonly number[], series: readonly string[]): Promise<boolean> => {
  let now = 0;
  const restarted = new Error('restarted');
  const gaveUp = new Error('gave up');
  const get = async <T extends KubeObject>({ name }: { name: string }): Promise<T> => {
    const seat = Number(/\d/.exec(name)![0]);
    return podOf(seat, seat === master ? 'old' : 'new') as KubeObject as T;
  };
  const sleep = async (): Promise<void> => {
    now += 30_000;
    if (now > 90_000) throw gaveUp;
  };
  const cluster = { get, delete: () => Promise.reject(restarted) };
  const reports = reportsOf(seats, series, () => now);
  const context = { cluster, namespace: 'scs', mark: 'mark', reports, clock: { now: () => now, sleep }, log: silent };
  const outcome = await rollOut(context).catch((error: unknown) => error);
  expect([restarted, gaveUp]).toContain(outcome);
  return outcome === restarted;
};

/** The budget allows an eviction while the local masters and the rollout's pod are all ready. */
const evicts = async (seats: readonly number[], series: readonly string[]): Promise<boolean> => {
  const reports = reportsOf(seats, series, () => 0);
  await reports.observe(SEATS.map((seat) => (seats.includes(seat) ? podOf(seat) : undefined)));
  return reports.allowEviction() && seats.every((seat) => group.log(seat)!.isReady());
};

const pluginsView = async (seats: readonly number[], series: readonly string[]) => {
  const registry = new Registry();
  seatMetrics(registry, seats);
  const remoteSeats = await registry.metrics();
  const metrics = SEATS.map((seat) =>
    seats.includes(seat) ? parseMetrics(`${series[seat]}\n${remoteSeats}`) : undefined,
  );
  return {
    verdict: summarizeGroup(metrics).notes[0]!,
    isDoctorContent: groupStanding(metrics).every(({ mood }) => mood === 'good'),
  };
};

const expectTruthIn = async (
  seats: readonly number[],
  broken: readonly Link[],
  release9: readonly number[],
  series: readonly string[],
): Promise<void> => {
  const where = `in the cluster of ${seats.join()}, with release 9 on [${release9.join()}]`;
  // Release 9's rule: each master is ready, and each local one hears each remote one.
  const isUnheard = ([from, to]: Link): boolean => seats.includes(from) && !seats.includes(to);
  const looksWell = SEATS.every((master) => group.log(master)!.isReady()) && !broken.some(isUnheard);
  // A fault can hide only in a link of release 9, or in one that only such masters could relay.
  const hasReader = seats.some((seat) => !release9.includes(seat));
  const reported = broken.filter(([from]) => hasReader && !release9.includes(from));

  const { verdict, isDoctorContent } = await pluginsView(seats, series);
  const mayFail = verdict.includes('may fail');
  if (mayFail) {
    expect(
      SEATS.filter((master) => !othersGoOn(master, reported)),
      where,
    ).toEqual([]);
    expect(release9, where).toEqual([]);
  }
  if (looksWell && reported.length === 0)
    expect(verdict, where).toContain(release9.length === 0 ? 'One of three may fail.' : 'not all links');
  expect(isDoctorContent, where).toBe(mayFail);

  const readySeats = seats.filter((seat) => group.log(seat)!.isReady());
  const isEvictable = await evicts(seats, series);
  for (const master of readySeats) {
    const isRestarted = await restarts(master, seats, series);
    if (isRestarted || isEvictable) expect(othersGoOn(master, reported), `${master} ${where}`).toBe(true);
    if (looksWell) expect(isRestarted, `${master} ${where}`).toBe(othersGoOn(master, reported));
  }
  if (looksWell) expect(isEvictable, where).toBe(seats.every((master) => othersGoOn(master, reported)));
};

test('two masters go on alone only while each hears the other', () =>
  expect([...experiments].filter(([, doGoOn]) => doGoOn).map(([state]) => state)).toEqual([
    '[0,[]]',
    '[1,[]]',
    '[2,[]]',
  ]));

test.each(
  subsetsOf(LINKS).map((broken) => [broken.map((link) => link.join('>')).join(' ') || 'none', broken] as const),
)('broken links: %s', async (_, broken) => {
  group.network.heal();
  for (const link of broken) group.network.block(...link);
  await pass(group, NOTICE_MS);
  for (const release9 of subsetsOf(SEATS)) {
    const series = await scrape(release9);
    for (const seats of CLUSTERS) await expectTruthIn(seats, broken, release9, series);
  }
});
