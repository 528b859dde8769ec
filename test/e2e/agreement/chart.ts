/** The masters' chart, as the scenarios upgrade it. */
import type { DemoGroup } from '../../../tools/demo/group.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';
import { installMasters, until } from '../../../tools/demo/system.ts';

/**
 * Also reverts changes made outside Helm. The chain's clock is adjustable, so that no test waits
 * for three times the escrow delay.
 */
export const upgradeChart = ({ kubeconfig, images }: DemoScenario, group: DemoGroup, master: string): Promise<void> =>
  installMasters(kubeconfig, group, { ...images, master }, ['--set', 'devnet.timeTravel=true', '--force-conflicts']);

/** The port-forward to the chain restarts with the chain's pod. */
export const untilChainAnswers = async ({ chainUrl }: Pick<DemoScenario, 'chainUrl'>): Promise<void> => {
  const answers = (): Promise<boolean> =>
    fetch(`${chainUrl}/v1`).then(
      (reply) => reply.ok,
      () => false,
    );
  await until('the chain to answer', 120_000, async () => (await answers()) || undefined);
};
