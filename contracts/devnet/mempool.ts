import type { Signers } from './authenticate.ts';
import { keyOf } from './bytes.ts';
import * as limits from './limits.ts';
import { DevnetApiError } from './api-error.ts';
import type { SignedTransaction } from './transaction.ts';

/** A verified transaction that waits for a block. */
export type PendingTransaction = { readonly tx: SignedTransaction; readonly signers: Signers };

/** Pending transactions by sender and sequence number, limited in total and per sender. */
export type Mempool = {
  /** Ignores a duplicate. Throws `DevnetApiError` for a conflicting sequence number. */
  readonly add: (pending: PendingTransaction) => void;
  readonly find: (hash: Uint8Array) => PendingTransaction | undefined;
  readonly remove: (tx: SignedTransaction) => void;
  /** Returns up to `limit` transactions that are next for their senders. Those after a gap wait. */
  readonly ready: (nextSequence: (sender: Uint8Array) => bigint, limit: number) => readonly PendingTransaction[];
  /** Returns the expired transactions. */
  readonly expired: (nowSecs: bigint) => readonly PendingTransaction[];
  /** Returns the first sequence number from `next` that has no pending transaction. */
  readonly following: (sender: Uint8Array, next: bigint) => bigint;
  readonly size: () => number;
};

const mempoolFullError = (): DevnetApiError =>
  new DevnetApiError(503, 'mempool_is_full', 'The mempool is full: try again later');

export const openMempool = (): Mempool => {
  const bySender = new Map<string, Map<bigint, PendingTransaction>>();
  const byHash = new Map<string, PendingTransaction>();
  const remove = (tx: SignedTransaction): void => {
    const key = keyOf(tx.sender);
    const queue = bySender.get(key);
    byHash.delete(keyOf(tx.hash));
    if (queue?.delete(tx.sequenceNumber) !== true) return;
    // Move the sender to the back, so that a busy one cannot starve the others.
    bySender.delete(key);
    if (queue.size > 0) bySender.set(key, queue);
  };
  const add = (pending: PendingTransaction): void => {
    const { tx } = pending;
    if (byHash.has(keyOf(tx.hash))) return;
    const queue = bySender.get(keyOf(tx.sender)) ?? new Map<bigint, PendingTransaction>();
    if (queue.has(tx.sequenceNumber))
      throw new DevnetApiError(
        400,
        'invalid_transaction_update',
        `Another transaction of this account waits with sequence number ${tx.sequenceNumber}`,
      );
    if (byHash.size >= limits.mempoolTransactions || queue.size >= limits.mempoolTransactionsPerSender)
      throw mempoolFullError();
    queue.set(tx.sequenceNumber, pending);
    bySender.set(keyOf(tx.sender), queue);
    byHash.set(keyOf(tx.hash), pending);
  };
  return {
    add,
    remove,
    find: (hash) => byHash.get(keyOf(hash)),
    ready: (nextSequence, limit) => {
      const selected: PendingTransaction[] = [];
      for (const queue of bySender.values()) {
        const first = queue.values().next().value;
        if (first === undefined) continue;
        for (let next = nextSequence(first.tx.sender); selected.length < limit; next += 1n) {
          const pending = queue.get(next);
          if (pending === undefined) break;
          selected.push(pending);
        }
        if (selected.length >= limit) break;
      }
      return selected;
    },
    expired: (nowSecs) => [...byHash.values()].filter((p) => p.tx.expirationSecs <= nowSecs),
    following: (sender, next) => {
      const queue = bySender.get(keyOf(sender));
      let following = next;
      while (queue?.has(following) === true) following += 1n;
      return following;
    },
    size: () => byHash.size,
  };
};
