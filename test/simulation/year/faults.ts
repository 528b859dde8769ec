/** The faults of a simulated year. Each ends with no step but those that the product prints. */
import { cp, rm } from 'node:fs/promises';
import { expect } from 'vitest';
import type { PlainFit } from '@scs/client';
import type { VaultPart } from '@scs/protocol/task';
import { SMOKING_EFFECT, TABLE } from './patients.ts';
import { DAY_MS, MINUTE_MS, type Pilot } from './pilot.ts';
import { QUESTION } from './promises.ts';
import { peopleWithdraw, type YearEvent } from './changes.ts';
import type { Site } from './site.ts';

/** Checks whether a running task has so many parts in that state. */
const hasParts =
  ({ masters }: Pilot, count: number, wanted: VaultPart['state']) =>
  (): boolean =>
    masters.running.some(
      ({ parts, sealedResult }) =>
        parts.length > 0 && !sealedResult && parts.filter(({ state }) => state === wanted).length === count,
    );

const missQuestion = async (pilot: Pilot, down: readonly Site[]): Promise<void> => {
  for (const site of down) await site.stop();
  const asking = pilot.run(...QUESTION);
  await pilot.until(asking, hasParts(pilot, pilot.sites.length - down.length, 'reserved'));
  pilot.advance(3 * MINUTE_MS);
  expect((await asking).err).toContain(`${down[0]!.vault} has not answered`);
  for (const site of down) await site.start();
};

export const oneSiteIsDown: YearEvent = (pilot, site) => missQuestion(pilot, [site]);
export const allSitesAreDown: YearEvent = (pilot) => missQuestion(pilot, pilot.sites);
export const vaultRestarts: YearEvent = (_, site) => site.start();

export const oldVolumeIsPutBack: YearEvent = async (pilot, site) => {
  await site.stop();
  await cp(site.at('data'), site.at('snapshot'), { recursive: true });
  await site.start();
  await peopleWithdraw(pilot, site);
  await pilot.must(...QUESTION);
  await site.stop();
  await rm(site.at('data'), { recursive: true });
  await cp(site.at('snapshot'), site.at('data'), { recursive: true });
  await rm(site.at('snapshot'), { recursive: true });
  await site.start();
};

const loseAndRestore = async (pilot: Pilot, site: Site): Promise<void> => {
  const printed = await pilot.loseAndRestore(site);
  expect(printed).toMatch(site.backups ? /no missing import/ : /lacks \d+ imports?: patients-\d+.csv/);
  for (const { file } of await site.missingImports()) await site.importFile(file);
};

export const volumeIsLost: YearEvent = async (pilot, site) => {
  if (site.backups) await site.must('backup');
  await peopleWithdraw(pilot, site);
  await loseAndRestore(pilot, site);
};

/** Lets round 2 begin, and returns once so many of its parts are in that state. */
type RunRound = (count: number, state: VaultPart['state']) => Promise<void>;

/** Runs a fit whose second round meets a fault. It costs `lost` more rounds. */
const fitThrough =
  (lost: number, fault: (pilot: Pilot, site: Site, runRound: RunRound) => Promise<void>): YearEvent =>
  async (pilot, site) => {
    const { masters, sites } = pilot;
    const runs = () => sites.map(({ computed }) => [...computed.values()].flat().length);
    const before = runs();
    const name = `fit-${masters.tasks.length}`;
    const training = () => masters.tasks.find((task) => task.name === name)?.training;
    masters.heldRound = 2;
    const statement = `SELECT subject, died, smoker, age FROM ${TABLE}`;
    const fitting = pilot.run(
      'fit',
      'logistic',
      '--label',
      'died',
      statement,
      '--budget',
      '10%',
      '--fresh',
      '--name',
      name,
      '-o',
      'json',
    );
    await pilot.until(fitting, () => training()?.from !== undefined);
    await fault(pilot, site, (count, state) => {
      masters.heldRound = undefined;
      masters.changed();
      return pilot.until(fitting, hasParts(pilot, count, state));
    });
    const { code, out, err } = await fitting;
    expect(code, err).toBe(0);
    const { coefficients, warnings } = JSON.parse(out) as PlainFit;
    const { value, standardError } = coefficients[1]!;
    expect(Math.abs(value - SMOKING_EFFECT)).toBeLessThan(Math.min(1, 6 * standardError));
    const { rounds, stoppedBy } = training()!;
    expect(stoppedBy).toBe('Rounds');
    expect(Math.max(...runs().map((count, i) => count - before[i]!))).toBe(rounds.length + lost);
    expect(warnings.join().includes('budget of round 2 once more')).toBe(lost > 0);
    for (const { uid } of rounds)
      expect(
        site.computed
          .get(uid)
          ?.flat()
          .some((sum) => sum !== '0'),
      ).toBe(true);
    await pilot.must('verify', name);
  };

export const siteIsDownBetweenRounds = fitThrough(0, async (pilot, site, runRound) => {
  await site.stop();
  await runRound(pilot.sites.length - 1, 'reserved');
  pilot.advance(2 * DAY_MS);
  await site.start();
});

export const volumeIsLostInRound = fitThrough(1, async (pilot, site, runRound) => {
  if (site.backups) await site.must('backup');
  site.startsSlices = false;
  await runRound(pilot.sites.length - 1, 'released');
  await site.stop();
  pilot.advance(DAY_MS);
  site.startsSlices = true;
  await loseAndRestore(pilot, site);
});

/** The slice of the old reservation waits for the records, and the round goes on. */
export const volumeIsRestoredInRound = fitThrough(0, async (pilot, site, runRound) => {
  if (site.backups) await site.must('backup');
  site.startsSlices = false;
  await runRound(pilot.sites.length - 1, 'released');
  await site.stop();
  site.startsSlices = true;
  await loseAndRestore(pilot, site);
});

/** The Vault sends its stored output again. */
export const siteRestartsAfterItsOutput = fitThrough(0, async (pilot, site, runRound) => {
  const other = pilot.sites.find((one) => one !== site)!;
  other.startsSlices = false;
  await runRound(pilot.sites.length - 1, 'released');
  await site.stop();
  pilot.advance(2 * MINUTE_MS);
  other.startsSlices = true;
  await site.start();
});

export const mastersHaltBetweenRounds = fitThrough(0, async (pilot, _, runRound) => {
  pilot.advance(DAY_MS, { areMastersHalted: true });
  await runRound(pilot.sites.length, 'released');
});
