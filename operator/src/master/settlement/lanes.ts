/**
 * Splits the work for the chain into independent lanes (rules P2, P4, K6, K7, G4). Each lane finds
 * its next item in the decided state and remembers what it has landed. A stuck lane blocks no
 * other, except that a recovered group's dividends wait for its batches.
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
  /** Whether recovery keys have ever appointed this group's masters. */
  readonly isRecovered: boolean;
  /** Returns a few proofs that a master signed twice. */
  readonly offences: () => readonly Equivocation[];
  readonly onLanded: (what: string) => void;
}

const maxOf = (a: bigint, b: bigint): bigint => (a > b ? a : b);

/** Builds a work item that reports its landing, so that the chain is read again. */
const reportingItem = (options: LanesOptions, what: string, land: () => Promise<void>): ChainWorkItem => ({
  what,
  run: () => land().then(() => options.onLanded(what)),
});

/** Certified leaves with consecutive numbers, which a lane lands in order. */
interface LeafSeries {
  /** Returns the last number that the log knows to have landed, and the first undecided one. */
  readonly bounds: (state: State) => { readonly landed: bigint; readonly next: bigint };
  readonly keyOf: (number: bigint) => string;
  readonly land: (number: bigint, leaf: CertifiedLeaf) => Promise<unknown>;
}

const numberedLane = (options: LanesOptions, { bounds, keyOf, land }: LeafSeries): SettlementLane => {
  // The log may not know yet what this master has landed.
  let lastLandedHere = 0n;
  return {
    next: (state) => {
      const { landed, next } = bounds(state);
      const number = maxOf(landed, lastLandedHere) + 1n;
      const leaf = number < next ? options.log.leaf(keyOf(number)) : undefined;
      if (!leaf) return undefined;
      return reportingItem(options, keyOf(number), async () => {
        await land(number, leaf);
        lastLandedHere = number;
      });
    },
  };
};

const batches = (options: LanesOptions): SettlementLane =>
  numberedLane(options, {
    bounds: (state) => {
      const { chain, nextBatch } = state.must('meta');
      return { landed: chain?.settled ?? 0n, next: nextBatch };
    },
    keyOf: batchKey,
    land: (_, leaf) => options.chain.settle({ leaf }),
  });

const leaves = (kind: LeafKind, options: LanesOptions): SettlementLane =>
  numberedLane(options, {
    bounds: (state) => {
      const { landed, next } = economyIn(state);
      return { landed: landed[kind], next: next[kind] };
    },
    keyOf: (number) => `${kind}/${number}`,
    land: (number, leaf) => options.chain.land(kind, number, leaf),
  });

/**
 * After a recovery the contracts take a root that lacks coins, in place of written-off debts. So a
 * root must not overtake the batches that pay for it. Later batches don't hold it up. Only a root
 * that was decided below protocol version 9 needs this.
 */
const dividends = (options: LanesOptions): SettlementLane => {
  const lane = leaves('dividends', options);
  let waiting: { readonly what: string; readonly lastBatch: bigint } | undefined;
  return {
    next: (state) => {
      const item = lane.next(state);
      if (!item || !options.isRecovered) return item;
      const { chain, nextBatch } = state.must('meta');
      if (waiting?.what !== item.what) waiting = { what: item.what, lastBatch: nextBatch - 1n };
      return (chain?.settled ?? 0n) >= waiting.lastBatch ? item : undefined;
    },
  };
};

/** The chain accepts this generation's certificates only once it knows the committee (P5). */
const committees = (options: LanesOptions): SettlementLane => {
  const waiting = [...options.replacements];
  return {
    next: () => {
      const [link] = waiting;
      if (!link) return undefined;
      return reportingItem(options, `committee/${appointedBy(link)}`, async () => {
        await options.chain.appoint(link);
        waiting.shift();
      });
    },
  };
};

/** Mints once per epoch (K7). The amount depends on the chain's time, not on the frequency. */
const minting = (options: LanesOptions): SettlementLane => {
  let lastMintedEpoch = 0;
  return {
    next: (state) => {
      const { epoch } = state.must('meta');
      if (Math.max(economyIn(state).mintedEpoch, lastMintedEpoch) >= epoch) return undefined;
      return reportingItem(options, `mint/${epoch}`, async () => {
        await options.chain.mintDue();
        lastMintedEpoch = epoch;
      });
    },
  };
};

/**
 * Returns unclaimed dividends to the pot (K6). Dividends are published as numbered Merkle roots,
 * and this lane takes them in order. A root that has not expired is tried again in the next epoch.
 */
export const rollOvers = (chain: Pick<Chain, 'rollOver'>): SettlementLane => {
  let nextRoot = 0n;
  let notDueInEpoch: number | undefined;
  return {
    next: (state) => {
      const { epoch } = state.must('meta');
      const { rolledOver, landed } = economyIn(state);
      if (!rolledOver || notDueInEpoch === epoch) return undefined;
      const number = maxOf(nextRoot, rolledOver.to);
      if (number > landed.dividends) return undefined;
      return {
        what: `expiry-check/${number}`,
        run: async () => {
          if (await chain.rollOver(number)) nextRoot = number + 1n;
          else notDueInEpoch = epoch;
        },
      };
    },
  };
};

/**
 * Reports double votes (G4). Every master submits its own proofs, because a proof needs no
 * certificate and the other masters might not have it.
 */
const accusations = (options: LanesOptions): SettlementLane => {
  const submitted = new Set<string>();
  const nameOf = ({ master, votes }: Equivocation): string => `equivocation/${votes[0].head.generation}/${master}`;
  return {
    byAll: true,
    next: () => {
      const proof = options.offences().find((p) => !submitted.has(nameOf(p)));
      if (!proof) return undefined;
      return {
        what: nameOf(proof),
        run: async () => {
          await options.chain.report(proof);
          submitted.add(nameOf(proof));
        },
      };
    },
  };
};

export const lanesOf = (options: LanesOptions): readonly SettlementLane[] => [
  committees(options),
  batches(options),
  ...leafKinds.map((kind) => (kind === 'dividends' ? dividends(options) : leaves(kind, options))),
  minting(options),
  rollOvers(options.chain),
  accusations(options),
];
