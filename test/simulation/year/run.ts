/** Leads a pilot through a list of events, and checks its promises after each. */
import * as fc from 'fast-check';
import * as changes from './changes.ts';
import * as declarations from './declarations.ts';
import * as faults from './faults.ts';
import { DAY_MS, Pilot } from './pilot.ts';
import { expectAnswer, expectBudgetKept, expectErasuresKept } from './promises.ts';

const events = { ...changes, ...declarations, ...faults };
type EventName = keyof typeof events;

export interface Step {
  /** The event happens on this day of the pilot, or as soon as the one before has ended. */
  readonly day: number;
  readonly event: EventName;
  /** Chooses among the hospitals that are in the study then. */
  readonly site: number;
}

export const FIRST_DAY = '2026-07-01';

/** These have their season. Day 183 is 31 December. */
const MILESTONES: readonly (readonly [event: EventName, firstDay: number, lastDay: number])[] = [
  ['hospitalJoins', 10, 90],
  ['hospitalLeaves', 300, 365],
  ['budgetEndsBeforeNewYear', 183, 183],
];
/** A fault lasts up to two days, so none begins in the last weeks of December. */
const anyDay = fc.oneof(fc.integer({ min: 0, max: 165 }), fc.integer({ min: 185, max: 365 }));

/** Returns a year from `FIRST_DAY` in which every event happens. */
export const stepsOfYear = async (seed: number): Promise<Step[]> => {
  const step = (event: EventName, day: fc.Arbitrary<number>) =>
    fc.record({ event: fc.constant(event), day, site: fc.nat(5) });
  const milestones = MILESTONES.map(([event, min, max]) => step(event, fc.integer({ min, max })));
  const others = (Object.keys(events) as EventName[])
    .filter((event) => !MILESTONES.some(([milestone]) => milestone === event))
    .map((event) => step(event, anyDay));
  const [steps] = await fc.sample(fc.noBias(fc.tuple(...milestones, ...others)), { seed, numRuns: 1 });
  return [...steps!.toSorted((a, b) => a.day - b.day), { day: 365, event: 'vaultRestarts', site: 0 }];
};

/** Alder and birch begin the study. Birch has turned its backups off. */
export const runPilot = async (firstDay: string, steps: readonly Step[]): Promise<void> => {
  const start = Date.parse(firstDay);
  await using pilot = await Pilot.found(start);
  Object.assign(pilot.hospital('birch').spec, { backup: { enabled: false } });
  for (const name of ['alder', 'birch']) await pilot.open(pilot.hospital(name));
  for (const { day, event, site: choice } of steps) {
    pilot.advance(Math.max(0, start + day * DAY_MS - Date.now()));
    const site = pilot.sites[choice % pilot.sites.length]!;
    const title = `${new Date().toISOString().slice(0, 10)}: ${event}, ${site.name}`;
    if (process.env['SCS_TEST_LOG']) console.log(title);
    try {
      await events[event](pilot, site);
      await expectAnswer(pilot);
      for (const one of pilot.sites) await Promise.all([expectBudgetKept(pilot, one), expectErasuresKept(one)]);
    } catch (cause) {
      throw new Error(title, { cause });
    }
  }
};
