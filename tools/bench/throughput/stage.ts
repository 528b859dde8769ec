/** The demo's system on the embedded cluster, as the benchmarks on pods need it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeGenesis } from '@scs/protocol/governance';
import { kubeconfigPath, userKubeconfig } from '../../cluster/cluster.ts';
import { runtimeOf } from '../../cluster/full-cluster.ts';
import { groupFolder } from '../../demo/folders.ts';
import { makeGroup, type DemoGroup } from '../../demo/group.ts';
import { assertNoDemo } from '../../demo/resume.ts';
import { demoScript, setUp } from '../../demo/scenario.ts';
import { openSystem } from '../../demo/system.ts';
import { podRuntime } from '../../scripts/host/needs.mjs';
import { defaultName } from '../../scripts/testing/cluster-folders.ts';

const SYM_PER_TASK = 10;
/** The demo's refusals use up the budget of the campaign's own usage, so this takes another. */
export const USAGE = 'analytics';

/** `submitter` is the kubeconfig of the user who asks. */
export interface Stage {
  readonly kubeconfig: string;
  readonly submitter: string;
  readonly group: DemoGroup;
  readonly stop: () => void;
}

/** Uses the running demo with `attach`, and otherwise sets up a new one. */
export const stageOf = async (attach: boolean, { withSigner = false } = {}): Promise<Stage> => {
  if ((attach ? runtimeOf(defaultName) : podRuntime()) !== 'containers')
    throw new Error('This benchmark measures pods in containers. Run it as root, and without SCS_PODS=processes.');
  if (!attach) {
    await assertNoDemo();
    const scenario = await setUp('bench', undefined, { ...demoScript, withSigner });
    return {
      kubeconfig: scenario.kubeconfig,
      submitter: scenario.as.roastery,
      group: scenario.group,
      stop: scenario.stop,
    };
  }
  const measurement =
    decodeGenesis(readFileSync(join(groupFolder('demo'), 'genesis.bin'))).policy.enclave.measurements[0] ?? '';
  const group = await makeGroup('demo', measurement, false);
  return { kubeconfig: kubeconfigPath(), submitter: userKubeconfig('roastery'), group, stop: () => undefined };
};

/**
 * Adds to the escrow. Each running task locks its `maxFee`, so the demo's escrow is too small for
 * many.
 */
export const fund = async ({ kubeconfig, group }: Stage, tasks: number): Promise<void> => {
  const { chainUrl, stop } = await openSystem(kubeconfig, group);
  const where = ['--keys', group.keys('submitter-roastery'), '--chain-url', `${chainUrl}/v1`];
  await group.symphony('account', 'deposit', String(SYM_PER_TASK * tasks), ...where).finally(stop);
};
