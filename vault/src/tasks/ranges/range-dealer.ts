/**
 * Deals the ranges of a snapshot out among the pods of a slice, and passes the helpers' sealed sums on to the enclave
 * that leads (rule M1; docs/design/storage.md, "Helper pods"). That enclave checks every sum, and counts by itself what
 * nobody hands in. So the dealer is trusted with nothing, and may forget everything.
 */
import { sleep } from '@scs/runtime';
import type { SnapshotOfTask } from './read-range.ts';

interface DealRequest extends SnapshotOfTask {
  /** The seal key of the certified enclave. */
  readonly lead: string;
}
export interface RangeClaim extends DealRequest {
  readonly sealKey: string;
  /** The ranges whose sums the caller has, if the Vault may have forgotten them. */
  readonly counted: readonly number[];
  readonly waitMs: number;
}
export interface DealtRange {
  readonly range?: number;
  readonly sums: Uint8Array[];
}

interface Deal {
  lead: string;
  readonly formerLeads: Set<string>;
  /** The ranges whose sums a pod has reported. */
  readonly counted: Set<number>;
  /** All ranges below this one have been dealt or counted. */
  next: number;
  sums: Uint8Array[];
  /** Aborts when a sum arrives. */
  arrival: AbortController;
}

const MAX_DEALS = 64;
/** Sums that no enclave has fetched may take this much memory, over all tasks. */
const MAX_WAITING_BYTES = 64 * 1024 * 1024;
/** One reply takes sums up to this size, or a single larger one. */
const REPLY_BYTES = 4 * 1024 * 1024;
const MAX_WAIT_MS = 15_000;

const bytesOf = (sums: readonly Uint8Array[]): number => sums.reduce((bytes, sum) => bytes + sum.length, 0);

const takeFreeRange = (deal: Deal, rangeCount: number): number | undefined => {
  while (deal.counted.has(deal.next)) deal.next++;
  return deal.next < rangeCount ? deal.next++ : undefined;
};

/** Removes the oldest sums from a deal, as many as one reply takes. */
const takeSums = (deal: Deal): Uint8Array[] => {
  const sums = deal.sums.splice(0, 1);
  while (deal.sums[0] && bytesOf([...sums, deal.sums[0]]) <= REPLY_BYTES) sums.push(deal.sums.shift()!);
  return sums;
};

export class RangeDealer {
  /** The deal that was used last comes last. */
  readonly #deals = new Map<string, Deal>();

  /** Returns undefined if the caller names an enclave that has been replaced. */
  #dealOf({ task, snapshot, lead }: DealRequest): Deal | undefined {
    const key = `${task} ${snapshot}`;
    const deal: Deal = this.#deals.get(key) ?? {
      lead,
      formerLeads: new Set(),
      counted: new Set(),
      next: 0,
      sums: [],
      arrival: new AbortController(),
    };
    this.#deals.delete(key);
    this.#deals.set(key, deal);
    if (this.#deals.size > MAX_DEALS) {
      const [leastRecent] = this.#deals.keys();
      this.#deals.delete(leastRecent!);
    }
    if (deal.formerLeads.has(lead)) return undefined;
    if (deal.lead === lead) return deal;
    // The sums of a replaced enclave are lost with it. Helpers that live on claim theirs again.
    deal.counted.clear();
    deal.next = 0;
    deal.formerLeads.add(deal.lead);
    deal.lead = lead;
    deal.sums = [];
    return deal;
  }

  /**
   * Gives the caller the first range that nobody has. The lead also gets the sums that were handed
   * in, and may wait for one if no range is left.
   */
  async claim(request: RangeClaim, rangeCount: number): Promise<DealtRange> {
    const deal = this.#dealOf(request);
    if (!deal) return { sums: [] };
    for (const counted of request.counted) if (counted < rangeCount) deal.counted.add(counted);
    const range = takeFreeRange(deal, rangeCount);
    const isLead = request.sealKey === deal.lead;
    if (range !== undefined) return { range, sums: isLead ? takeSums(deal) : [] };
    if (!isLead) return { sums: [] };

    if (deal.sums.length === 0 && request.waitMs > 0)
      await sleep(Math.min(request.waitMs, MAX_WAIT_MS), deal.arrival.signal);
    const isStillLead = request.sealKey === deal.lead;
    return { sums: isStillLead ? takeSums(deal) : [] };
  }

  /** Forgets a task's deals, so that a review of the task deals all ranges again. */
  forget(task: string): void {
    for (const key of this.#deals.keys()) if (key.startsWith(`${task} `)) this.#deals.delete(key);
  }

  handIn(request: DealRequest & { readonly sum: Uint8Array }): void {
    const deal = this.#dealOf(request);
    if (!deal) return;
    deal.sums.push(request.sum);
    deal.arrival.abort();
    deal.arrival = new AbortController();
    this.#dropExcessSums();
  }

  /** Drops the sums of the least recently used deals until the rest fit `MAX_WAITING_BYTES`. */
  #dropExcessSums(): void {
    let bytes = bytesOf([...this.#deals.values()].flatMap(({ sums }) => sums));
    for (const oldest of this.#deals.values()) {
      if (bytes <= MAX_WAITING_BYTES) return;
      bytes -= bytesOf(oldest.sums.splice(0));
    }
  }
}
