/** Three Vaults with fixed counts, and their slices. */
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { TestGroup } from './group.ts';

export const [alder, birch, cedar] = vaultNames as [string, string, string];
export const cellsOf: Readonly<Record<string, readonly bigint[]>> = {
  [alder]: [400n, 100n, 1n],
  [birch]: [200n, 30n, 0n],
  [cedar]: [300n, 20n, 2n],
};
export const startSlices = (group: TestGroup, vaults: readonly string[] = vaultNames) =>
  Promise.all(vaults.map((vault) => group.slice(vault, { cells: () => cellsOf[vault]! })));

/** Dispatches a task under version 2. `masked-sum.test.ts` covers the faults of version 3. */
export const withoutMasks = () => TestGroup.start(undefined, (genesis) => ({ ...genesis, protocolVersion: 2 }));

/** Waits until the masters have decided the slice's release. */
export const released = (group: TestGroup, vault: string) =>
  group.until(() => group.world.task(group.uid).parts.some((p) => p.vault === vault && p.state === 'released'));
