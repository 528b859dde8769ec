/** The simulated chain's bonds, minting and other leaves. It keeps totals and pays nobody. */
import {
  decodeBatch,
  decodeDividendRoot,
  decodeNodeRewards,
  decodeSlash,
  equivocationFault,
  penaltyOf,
  type Equivocation,
} from '@scs/protocol/economy';
import { fromHex, leafFault, leafKinds, type CertifiedLeaf, type Committee, type LeafKind } from '@scs/protocol/core';
import { ChainError } from '../chain.ts';
import type { EconomySnapshot, EconomyQuery } from '../chain.ts';

/** Controls for tests. */
export interface EconomyControls {
  /** Adds base units to the amount that `mintDue` mints. */
  owe(amount: bigint): void;
  /** `holder` is an address or a master's public key. */
  bond(holder: string, bonded: bigint): void;
  /** Returns the landed leaves in order, as `<kind>/<number>`. */
  landed(): readonly string[];
  reported(): readonly Equivocation[];
}

const refuse = (reason: string): ChainError =>
  new ChainError({ code: 'ContractRefused', reason, detail: 'simulated chain' });

/** `setup` says who certifies leaves. `commit` creates a new ledger version. */
export const simulatedEconomy = (setup: { genesis: string; committee: Committee }, commit: () => void) => {
  let due = 0n;
  let minted = 0n;
  let pot = 0n;
  let dividends = 0n;
  const bonded = new Map<string, bigint>();
  const landed = new Set<string>();
  const roots = new Map<bigint, { readonly total: bigint; readonly expiresAt: bigint }>();
  const rolledOver = new Set<bigint>();
  const reported: Equivocation[] = [];

  const take = (kind: LeafKind, value: Uint8Array): void => {
    if (kind === 'node-rewards') {
      const sum = decodeNodeRewards(value).transfers.reduce((a, { amount }) => a + amount, 0n);
      if (sum > pot) throw refuse('PotInsufficient');
      pot -= sum;
    }
    if (kind === 'slash') {
      const { offender, offence } = decodeSlash(value);
      const held = bonded.get(offender) ?? 0n;
      bonded.set(offender, held - penaltyOf(held, offence, 0).amount);
    }
    if (kind === 'dividends') {
      const { number, total, expiresAt } = decodeDividendRoot(value);
      if (total > dividends) throw refuse('PotInsufficient');
      dividends -= total;
      roots.set(number, { total, expiresAt });
    }
  };
  /** Captures the current state for later queries. */
  const snapshot = () => {
    const then = {
      minted,
      unpromised: dividends,
      bonded: new Map(bonded),
      landed: new Set(landed),
      rolledOver: new Set(rolledOver),
    };
    return ({ enterprises, masters, open, nextToRollOver = 0n }: EconomyQuery): EconomySnapshot => {
      let rolledOverTo = nextToRollOver;
      while (then.rolledOver.has(rolledOverTo)) rolledOverTo += 1n;
      const last = (kind: LeafKind): bigint => {
        let number = open[kind].from;
        while (number < open[kind].to && then.landed.has(`${kind}/${number}`)) number += 1n;
        return number - 1n;
      };
      return {
        minted: then.minted,
        unpromised: then.unpromised,
        bonded: Object.fromEntries(
          [...enterprises, ...masters].map((holder) => [holder, then.bonded.get(holder) ?? 0n]),
        ),
        landed: Object.fromEntries(leafKinds.map((kind) => [kind, last(kind)])) as EconomySnapshot['landed'],
        ...(rolledOverTo > nextToRollOver && { rolledOverTo }),
      };
    };
  };
  const land = (kind: LeafKind, number: bigint, leaf: CertifiedLeaf): void => {
    const key = `${kind}/${number}`;
    if (landed.has(key)) return;
    const fault = leafFault({ ...leaf, key }, setup.genesis, setup.committee);
    if (fault !== undefined) throw refuse(fault.code);
    take(kind, fromHex(leaf.value));
    landed.add(key);
    commit();
  };
  const mintDue = (): void => {
    if (due === 0n) return;
    [minted, pot, due] = [minted + due, pot + due, 0n];
    commit();
  };
  const rollOver = (number: bigint, nowMs: bigint): boolean => {
    const root = roots.get(number);
    if (!root || nowMs < root.expiresAt * 1000n) return false;
    if (!rolledOver.has(number)) dividends += root.total;
    rolledOver.add(number);
    commit();
    return true;
  };
  const outside: EconomyControls = {
    owe: (amount) => {
      due += amount;
    },
    bond: (holder, amount) => {
      bonded.set(holder, amount);
      commit();
    },
    landed: () => [...landed],
    reported: () => reported,
  };
  return {
    outside,
    snapshot,
    land,
    mintDue,
    rollOver,
    report: (proof: Equivocation): void => {
      const fault = equivocationFault(proof, setup.genesis, setup.committee);
      if (fault) throw refuse(fault.code);
      if (
        !reported.some(
          (r) => r.master === proof.master && r.votes[0].head.generation === proof.votes[0].head.generation,
        )
      )
        reported.push(proof);
    },
    /** Adds a batch's dividends to the pot. */
    settled: (value: string): void => {
      dividends += decodeBatch(fromHex(value)).dividends;
    },
  };
};
