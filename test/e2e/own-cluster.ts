/** The tests' cluster. It shares no name, folder, control group or network with the demo's. */
import { afterAll, beforeAll } from 'vitest';
import { down } from '../../tools/cluster/cluster.ts';
import { currentNetwork } from '../../tools/cluster/own-network.ts';
import { podRuntime } from '../../tools/scripts/host/needs.mjs';
import { CLUSTER, NETWORK_VARIABLE } from './names.ts';

const MINUTES = 60_000;

/** Pods that are processes use no address of the machine's network. */
const isApart = (): boolean =>
  podRuntime() === 'processes' || ![undefined, currentNetwork()].includes(process.env[NETWORK_VARIABLE]);

/**
 * Gives a test file the cluster, which `start` brings up. `stop` runs before the cluster goes. The
 * images stay in its folder for the next file, and run.ts removes them.
 */
export const useOwnCluster = (start: () => Promise<void>, stop?: () => Promise<void> | void): void => {
  beforeAll(async () => {
    if (!isApart())
      throw new Error(
        "These tests need a network namespace of their own, which keeps them away from a demo's cluster. " +
          'Run them with: node test/e2e/run.ts run --project e2e [FILES]',
      );
    await start();
  }, 20 * MINUTES);
  afterAll(async () => {
    if (!isApart()) return;
    try {
      await stop?.();
    } finally {
      await down({ name: CLUSTER });
    }
  }, 5 * MINUTES);
};
