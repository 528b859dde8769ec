/**
 * A scenario is a few tests that run in their order on their file's installation. It brings about
 * what it needs and fixes what it breaks. So it also runs alone (`-t`), or after another failed.
 */
import { beforeEach, describe } from 'vitest';
import { diagnose } from '../../../tools/demo/system.ts';
import { system } from './system.ts';

export type Scenario = () => void;

/** A failed test prints the cluster's pods, resources, events and logs. */
export const scenario =
  (title: string, tests: () => void): Scenario =>
  () =>
    void describe(title, { concurrent: false }, () => {
      beforeEach(({ onTestFailed }) => {
        onTestFailed(async () => void process.stderr.write(await diagnose(system.kubeconfig)));
      });
      tests();
    });

/**
 * Runs scenarios at the same time, so that they share their waits. They can't use `expect.poll` or
 * `expect.soft`, which take it that one test runs at a time.
 */
export const together = (title: string, ...scenarios: readonly Scenario[]): void =>
  void describe(title, { concurrent: false }, () => {
    for (const one of scenarios)
      describe('at once', { concurrent: true }, () => {
        one();
      });
  });

export const inTurn = (title: string, ...scenarios: readonly Scenario[]): void =>
  void describe(title, () => {
    for (const one of scenarios) one();
  });
