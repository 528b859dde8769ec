/** The one API server, with both charts installed, that the parts of charts.test.ts share. */
import { afterAll, beforeAll } from 'vitest';
import type { Actor } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { type Installed, installCharts } from './installed.ts';

/** Submitters as the genesis lists them, with their Kubernetes users. */
const registered = { roastery: ['roastery', 'robot'], mill: ['mill'], bakery: ['bakery'], open: [] as string[] };
const aSubmitter = ([name, kubernetesUsers]: [string, string[]]): Actor => {
  const { address, publicKey } = actorKey(name);
  return { address, publicKey, role: 'submitter', name, state: 'active', kubernetesUsers, allocation: 0n };
};
/** So many that the policy lists them in several parts. */
const others = Array.from({ length: 45 }, (_, i): [string, string[]] => [`other-${i}`, [`user-${i}`]]);
export const genesis = aGenesis({
  // The chart takes users only from a genesis before version 6.
  protocolVersion: 5,
  actors: [
    ...aGenesis().actors.filter(({ role }) => role === 'enterprise'),
    ...[...others, ...Object.entries(registered)].map(aSubmitter),
  ],
});

export let installed: Installed;

export const useCharts = (): void => {
  beforeAll(async () => {
    installed = await installCharts('charts', genesis);
  });
  afterAll(() => installed.stop());
};
