/**
 * Runs Vitest, and removes the tests' cluster however it ends. With containers, it runs in a
 * network namespace of its own, so that a demo's cluster can run at the same time. The arguments
 * are Vitest's:
 *
 *     node test/e2e/run.ts run --project e2e [FILES]
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { nodeLayer } from '../../tools/images/oci/build-image.ts';
import { chartImageNames, imageSpec } from '../../tools/images/specs.ts';
import { checkInterrupt, interrupt, Interrupted } from '../../tools/scripts/host/interrupt.ts';
import { withLock } from '../../tools/scripts/host/lock.ts';
import { podRuntime } from '../../tools/scripts/host/needs.mjs';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { stopCommands } from '../../tools/scripts/host/run.ts';
import { stateFolder } from '../../tools/scripts/testing/cluster-folders.ts';
import { down } from '../../tools/cluster/cluster.ts';
import { currentNetwork, IN_OWN_NETWORK } from '../../tools/cluster/own-network.ts';
import { ensureRegistry } from '../../tools/cluster/registry.ts';
import { ensureSystemPrograms } from '../../tools/cluster/tools/debian.ts';
import {
  components,
  ensureComponents,
  ensureCoredns,
  ensureCrane,
  ensurePromtool,
} from '../../tools/cluster/tools/tools.ts';
import { prepareData } from '../../tools/demo/data.ts';
import { groupFolder, repository } from '../../tools/demo/folders.ts';
import { fetchBrowser } from '../integration/browser/chromium.ts';
import { CLUSTER, NETWORK_VARIABLE, SECOND_CLUSTER } from './names.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const hasContainers = podRuntime() === 'containers';

/** Nothing can be downloaded from within the namespace. */
const fetchAll = (): Promise<unknown> =>
  Promise.all([
    hasContainers && ensureSystemPrograms(),
    ensureComponents(components).then(ensureCoredns),
    LONG_RUN && Promise.all([ensurePromtool(), ensureCrane(), ensureRegistry(), fetchBrowser()]),
    prepareData(),
    hasContainers && nodeLayer(),
    ...chartImageNames.map((name) => imageSpec(name)),
  ]);

const signalGroup = (leader: number, signal: NodeJS.Signals): void => {
  try {
    process.kill(-leader, signal);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ESRCH')) throw error;
  }
};

/** Vitest leads a process group, so that its workers and their port-forwards end with it. */
const runVitest = async (args: readonly string[]): Promise<number> => {
  const withoutProxy = Object.entries(process.env).filter(([name]) => !/^(https?|all)_proxy$/i.test(name));
  const vitest = [process.execPath, join(repository, 'node_modules/vitest/vitest.mjs'), ...args];
  const child = spawn('setpriv', ['--pdeathsig=KILL', ...(hasContainers ? IN_OWN_NETWORK : []), ...vitest], {
    cwd: repository,
    env: { ...Object.fromEntries(withoutProxy), [NETWORK_VARIABLE]: currentNetwork() },
    stdio: 'inherit',
    detached: true,
  });
  for (const signal of SIGNALS) process.on(signal, () => child.kill('SIGINT'));
  const [code]: unknown[] = await once(child, 'exit');
  signalGroup(child.pid!, 'SIGKILL');
  return typeof code === 'number' ? code : 1;
};

const removeAll = async (): Promise<void> => {
  for (const name of [SECOND_CLUSTER, CLUSTER]) await down({ name, purge: true });
  rmSync(groupFolder(CLUSTER), { recursive: true, force: true });
};

const main = async (): Promise<number> => {
  for (const signal of SIGNALS) process.on(signal, interrupt);
  for (const signal of SIGNALS) process.on(signal, stopCommands);
  await step("the cluster's programs, the images' parts and the records", fetchAll);
  for (const signal of SIGNALS) process.off(signal, stopCommands);
  // All checkouts of a user share the cluster's folder, so a second run waits.
  return withLock(`${stateFolder(CLUSTER)}.run.lock`, async () => {
    checkInterrupt();
    try {
      // A run that was killed may have left its cluster, in a namespace that nobody can enter.
      await removeAll();
      checkInterrupt();
      return await runVitest(process.argv.slice(2));
    } finally {
      await step("removing the tests' cluster and keys", removeAll);
    }
  });
};

try {
  process.exitCode = await main();
  checkInterrupt();
} catch (error) {
  say(error instanceof Error ? error.message : String(error));
  process.exitCode = error instanceof Interrupted ? 130 : 1;
}
