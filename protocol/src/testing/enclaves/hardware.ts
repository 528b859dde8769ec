/** A group on hardware, for tests. */
import type { EnclaveIdentity } from '../../attestation/attestation.ts';
import type { Genesis } from '../../governance/genesis.ts';
import { asChip } from '../../attestation/guest.ts';
import type { Policy } from '../../governance/policy.ts';
import { aGenesis, MEASUREMENT } from '../genesis.ts';
import { digestOf } from '../keys.ts';
import { TDX_MEASUREMENT } from './tdx.ts';

export const A_SLICE: EnclaveIdentity = {
  genesis: digestOf('genesis'),
  task: '00-11',
  role: 'slice',
  subject: 'alder/shoppers',
  signKey: digestOf('sign'),
  sealKey: digestOf('seal'),
};
export const AN_HOUR = { from: Date.UTC(2026, 5, 1, 12), until: Date.UTC(2026, 5, 1, 13) };

/** Every enterprise has registered all of `chips`. */
export const onHardware = (
  roots: string[],
  chips: readonly string[],
  changes: Partial<Policy['enclave']> = {},
): Genesis => {
  const genesis = aGenesis({ enclave: { kind: 'hardware', roots } });
  const enclave = {
    measurements: [MEASUREMENT, TDX_MEASUREMENT],
    minimumTcb: 0n,
    hostData: ['aa'.repeat(32)],
    ...changes,
  };
  const actors = genesis.actors.map((actor) =>
    actor.enterprise ? { ...actor, enterprise: { ...actor.enterprise, chips: chips.map(asChip) } } : actor,
  );
  return { ...genesis, actors, policy: { ...genesis.policy, enclave } };
};
