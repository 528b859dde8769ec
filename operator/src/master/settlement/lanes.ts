/**
 * Splits the work for the chain into independent lanes (rules P2, P4, K6, K7, G4). Each lane finds
 * its next item in the decided state and remembers what it has landed. A stuck lane blocks no
 * other.
 */
import { leafKinds, type CertifiedLeaf, type LeafKind } from '@scs/protocol/core';
import { batchKey, type Equivocation } from '@scs/protocol/economy';
import { appointedBy, type ReplacementLink, type State } from '@scs/protocol/log';
import { economyIn } from '@scs/protocol/rules';
import type { Log } from '../log/log.ts';
import type { Chain } from './chain.ts';

export type LanesChain = Pick<Chain, 'appoint' | 'settle' | 'land' | 'mintDue' | 'rollOver' | 'report'>;
export interface ChainWorkItem {
  /** A name for logs, such as `batch/7` or `mint/3`. */
  readonly what: string;
  /** Resolves once the item has landed, or rejects with a ChainError. */
  run(): Promise<void>;
}
export interface SettlementLane {
  /** Whether every master runs the lane. Otherwise only the primary does. */
  readonly byAll?: true;
  next(state: State): ChainWorkItem | undefined;
}
export interface LanesOptions {
  readonly chain: LanesChain;
  readonly log: Pick<Log, 'leaf'>;
  /** The committees that governance has appointed since genesis, in order. */
  readonly replacements: readonly ReplacementLink[];
  /** Returns a few proofs that a master signed twice. */
  readonly offences: () => readonly Equivocation[];
  readonly onLanded: (what: string) => void;
}

const maxOf = (a: bigint, b: bigint): bigint => (a > b ? a : b);

/** Builds a work item that reports its landing, so that the chain is read again. */
const reported = (o: LanesOptions, what: string, land: () => Promise<void>): ChainWorkItem => ({
  what,
  run: () => land().then(() => o.onLanded(what)),
});

/** Lands numbered leaves in order. `done` tracks landings that the log may not know yet. */
const numberedLane = (
  o: LanesOptions,
  bounds: (state: State) => { readonly landed: bigint; readonly next: bigint },
  keyOf: (number: bigint) => string,
  land: (number: bigint, leaf: CertifiedLeaf) => Promise<unknown>,
): SettlementLane => {
  let done = 0n;
  return {
    next: (state) => {
      const { landed, next } = bounds(state);
      const number = maxOf(landed, done) + 1n;
      const leaf = number < next ? o.log.leaf(keyOf(number)) : undefined;
      if (!leaf) return undefined;
      return reported(o, keyOf(number), async () => {
        await land(number, leaf);
        done = number;
      });
    },
  };
};
const batches = (o: LanesOptions): SettlementLane =>
  numberedLane(
    o,
    (state) => {
      const { chain, nextBatch } = state.must('meta');
      return { landed: chain?.settled ?? 0n, next: nextBatch };
    },
    batchKey,
    (_, leaf) => o.chain.settle({ leaf }),
  );
const leaves = (kind: LeafKind, o: LanesOptions): SettlementLane =>
  numberedLane(
    o,
    (state) => {
      const { landed, next } = economyIn(state);
      return { landed: landed[kind], next: next[kind] };
    },
    (number) => `${kind}/${number}`,
    (number, leaf) => o.chain.land(kind, number, leaf),
  );

/** The chain accepts this generation's certificates only once it knows the committee (P5). */
const committees = (o: LanesOptions): SettlementLane => {
  const waiting = [...o.replacements];
  return {
    next: () => {
      const [link] = waiting;
      if (!link) return undefined;
      return reported(o, `committee/${appointedBy(link)}`, async () => {
        await o.chain.appoint(link);
        waiting.shift();
      });
    },
  };
};

/** Mints once per epoch (K7). The amount depends on the chain's time, not on the frequency. */
const minting = (o: LanesOptions): SettlementLane => {
  let lastMintedEpoch = 0;
  return {
    next: (state) => {
      const { epoch } = state.must('meta');
      if (Math.max(economyIn(state).mintedEpoch, lastMintedEpoch) >= epoch) return undefined;
      return reported(o, `mint/${epoch}`, async () => {
        await o.chain.mintDue();
        lastMintedEpoch = epoch;
      });
    },
  };
};

/** Rolls expired roots of dividends over in order (K6). One that is not due waits an epoch. */
export const rollOvers = (chain: Pick<Chain, 'rollOver'>): SettlementLane => {
  let next = 0n;
  let notDueIn: number | undefined;
  return {
    next: (state) => {
      const { epoch } = state.must('meta');
      const { rolledOver, landed } = economyIn(state);
      if (!rolledOver || notDueIn === epoch) return undefined;
      const number = next > rolledOver.to ? next : rolledOver.to;
      if (number > landed.dividends) return undefined;
      return {
        what: `expiry-check/${number}`,
        run: async () => {
          if (await chain.rollOver(number)) next = number + 1n;
          else notDueIn = epoch;
        },
      };
    },
  };
};

/** Every master submits its own proofs. They need no vote, and no other may have them (G4). */
const accusations = (o: LanesOptions): SettlementLane => {
  const submitted = new Set<string>();
  const nameOf = ({ master, votes }: Equivocation): string => `equivocation/${votes[0].head.generation}/${master}`;
  return {
    byAll: true,
    next: () => {
      const proof = o.offences().find((p) => !submitted.has(nameOf(p)));
      if (!proof) return undefined;
      return {
        what: nameOf(proof),
        run: async () => {
          await o.chain.report(proof);
          submitted.add(nameOf(proof));
        },
      };
    },
  };
};

export const lanesOf = (o: LanesOptions): readonly SettlementLane[] => [
  committees(o),
  batches(o),
  ...leafKinds.map((kind) => leaves(kind, o)),
  minting(o),
  rollOvers(o.chain),
  accusations(o),
];
