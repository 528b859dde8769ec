/** The installation that the scenarios of one file share, and the ways in which they change it. */
import { dirname } from 'node:path';
import { expect } from 'vitest';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { enterprises, type DemoData, type Enterprise } from '../../../tools/demo/data.ts';
import { setUp, type DemoScenario, type ScenarioScript } from '../../../tools/demo/scenario.ts';
import { installEnterprise, type Images } from '../../../tools/demo/system.ts';
import { CLUSTER } from '../names.ts';
import { useOwnCluster } from '../own-cluster.ts';
import { startCoupons } from './coupons.ts';

/** How long a scenario waits for anything, on the slowest machine. */
export const PATIENCE_MS = 10 * 60_000;
/** The roastery deposits this beside the demo's escrow, because many tasks lock fees at once. */
export const MORE_ESCROW = '2000';

/** It is set before the first test of any scenario. */
export let system: DemoScenario;
let installedValues: readonly string[];

/** Installs the system before the file's first test, and removes it after the last. */
export const useSystem = (script: ScenarioScript<DemoData>): void =>
  useOwnCluster(
    async () => {
      installedValues = script.enterpriseValues;
      system = await setUp(CLUSTER, undefined, script);
      // The stranger challenges the roastery's Tasks, and tries its own key on their results.
      const role = ['--clusterrole=scs-submitter', '--user=stranger'];
      await system.kubectl('create', 'rolebinding', 'challenger', '-n', 'roastery', ...role);
      await Promise.all([startCoupons(system), onChain('submitter-roastery', 'account', 'deposit', MORE_ESCROW)]);
    },
    () => system?.stop(),
  );

/** Runs one of the plugin's commands for money, and returns what it printed. */
export const onChain = (identity: string, ...args: readonly string[]): Promise<string> =>
  system.group.symphony(...args, '--keys', system.group.keys(identity), '--chain-url', `${system.chainUrl}/v1`);

/** Runs `kubectl symphony vault` as the operator of the enterprise's Vault. It must succeed. */
export const asOperator = async (enterprise: Enterprise, verb: string, ...more: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await system.group.trySymphony(
    ['vault', verb, 'shoppers', '-n', enterprise, ...more],
    {
      KUBECONFIG: system.kubeconfig,
      PATH: `${dirname(await ensureKubectl())}:${process.env['PATH']}`,
    },
  );
  expect(code, stdout + stderr).toBe(0);
  return stdout;
};
/** Runs the Vault's own program in its pod. */
export const inVault = (enterprise: Enterprise, ...args: readonly string[]) =>
  system.kubectl.attempt(
    'exec',
    '-n',
    enterprise,
    'vault-shoppers-0',
    '-c',
    'vault',
    '--',
    '/usr/local/bin/node',
    '/app/main.mjs',
    ...args,
  );

interface Configuration {
  readonly images?: Partial<Images>;
  /** Arguments of Helm. */
  readonly values?: readonly string[];
}
const AS_INSTALLED = JSON.stringify({});
const configured = new Map<Enterprise, string>();

/**
 * Upgrades enterprises' charts, where they differ from this, and waits for their agents. A scenario
 * asks for what it needs, so it depends on no other scenario to leave it behind.
 */
export const configure = async (wanted: Configuration, which: readonly Enterprise[] = enterprises): Promise<void> => {
  const { kubeconfig, kubectl, group, images } = system;
  const upgrade = async (enterprise: Enterprise): Promise<void> => {
    if ((configured.get(enterprise) ?? AS_INSTALLED) === JSON.stringify(wanted)) return;
    configured.set(enterprise, 'unknown');
    const values = [...installedValues, ...(wanted.values ?? [])];
    await installEnterprise(kubeconfig, group, { ...images, ...wanted.images }, enterprise, values);
    await kubectl('rollout', 'status', '-n', enterprise, 'deployment/scs-agent', '--timeout=300s');
    configured.set(enterprise, JSON.stringify(wanted));
  };
  await Promise.all(which.map(upgrade));
};
