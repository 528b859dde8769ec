/** The resources of contracts that were published honestly, for `genesis`. */
import { hash } from 'node:crypto';
import { allocationsOf, chainOf, genesisDigest } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';

export const genesis = aGenesis();
const { escrowDelaySeconds: delay, escrowWindowSeconds, treasuryReserve } = chainOf(genesis);
export const prefixed = (keys: readonly string[]): string[] => keys.map((key) => `0x${key}`);
export const MASTERS = prefixed(genesis.masters.map(({ publicKey }) => publicKey));
export const MODULES =
  'treasury sym staking settlement rewards recovery reader purse merkle inflation governance genesis escrow dividends committee accountability';

export const aPackage = (modules: string, policy = 2, upgrade_number = '0') => ({
  upgrade_policy: { policy },
  upgrade_number,
  modules: modules.split(' ').map((name) => ({ name })),
});
export const registry = (...packages: object[]) => ({ 'code::PackageRegistry': { packages } });

/** BCS has a list's length in front, and integers in little-endian order. */
const holdersDigest = (): string => {
  const holders = allocationsOf(genesis);
  const parts = [
    Buffer.of(holders.length),
    ...holders.map(({ address }) => Buffer.from(address.slice(2), 'hex')),
    Buffer.of(holders.length),
    Buffer.from(BigUint64Array.of(...holders.map(({ amount }) => amount), treasuryReserve).buffer),
  ];
  return `0x${hash('sha3-256', Buffer.concat(parts))}`;
};

export type Resources = Readonly<Record<string, object>>;
export const HONEST: Resources = {
  ...registry(aPackage('order'), aPackage(`${MODULES} backing`)),
  'committee::Committee': {
    genesis: `0x${genesisDigest(genesis)}`,
    simulated: true,
    generation: '0',
    keys: MASTERS,
    history: { handle: '0x7' },
  },
  'committee::Progress': { height: '50' },
  'recovery::Recovery': {
    keys: prefixed(genesis.recoveryKeys),
    delay_seconds: `${3n * delay}`,
    pending: [],
    rotations: [],
  },
  'escrow::Escrows': { delay_seconds: `${delay}`, window_seconds: `${escrowWindowSeconds}` },
  'staking::Stakes': { unbond_seconds: `${2n * delay}` },
  'inflation::Schedule': {
    genesis_supply: `${allocationsOf(genesis).reduce((sum, { amount }) => sum + amount, treasuryReserve)}`,
  },
  'genesis::Allocations': { digest: holdersDigest() },
};
