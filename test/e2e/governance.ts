/** Makes decisions of two masters through the plugin, as their operators would (rule G5). */
import { writeFile } from 'node:fs/promises';
import type { DemoScenario } from '../../tools/demo/scenario.ts';
import { forward } from '../../tools/demo/port-forward.ts';
import { SYSTEM } from '../../tools/demo/system.ts';

/**
 * Returns the value for --masters. The three ports stay reachable until `signal`, even while a
 * master is not ready.
 */
export const publicPorts = async (
  { kubeconfig }: Pick<DemoScenario, 'kubeconfig'>,
  signal: AbortSignal,
): Promise<string> =>
  (await Promise.all([0, 1, 2].map((i) => forward(kubeconfig, SYSTEM, `pod/scs-master-${i}-0`, 7444, signal)))).join(
    ',',
  );

/** Adds the approvals of two masters to the statement in `file`. */
export const approve = async (
  { group }: Pick<DemoScenario, 'group'>,
  file: string,
  masters: readonly [number, number],
): Promise<void> => {
  for (const master of masters)
    await writeFile(
      file,
      await group.symphony('masters', 'approve', '-f', file, '--keys', group.keys(`master-${master}`)),
    );
};
