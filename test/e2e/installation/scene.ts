/** A scene is a few tests that run in their order on the shared installation. */
import { beforeEach, describe } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { diagnose } from '../../demo/system.ts';
import { system } from './system.ts';

export type Scene = () => void;

/** A failed test prints the cluster's pods, resources, events and logs. */
export const scene =
  (title: string, tests: () => void): Scene =>
  () =>
    void describe(title, { concurrent: false }, () => {
      beforeEach(({ onTestFailed }) => {
        onTestFailed(async () => void process.stderr.write(await diagnose(system.kubeconfig)));
      });
      tests();
    });

/** The scene runs only in `make test-long`, because other tests find its faults more cheaply. */
export const long = (one: Scene): Scene[] => (LONG_RUN ? [one] : []);

/**
 * Runs scenes at the same time, so that they share their waits. They can't use `expect.poll` or
 * `expect.soft`, which take it that one test runs at a time.
 */
export const together = (title: string, ...scenes: readonly Scene[]): void =>
  void describe(title, { concurrent: false }, () => {
    for (const one of scenes)
      describe('at once', { concurrent: true }, () => {
        one();
      });
  });

export const inTurn = (title: string, ...scenes: readonly Scene[]): void =>
  void describe(title, () => {
    for (const one of scenes) one();
  });
