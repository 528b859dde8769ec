/**
 * Monitors this master's gas balance, because settlement stops silently without gas (rules P2, P4).
 * A low balance is reported as a metric and as an event on the master's StatefulSet.
 */
import { errorFields, monotonic, type Clock, type Logger } from '@scs/runtime';
import type { ConditionReason } from '../projection/conditions.ts';
import type { Chain } from './chain.ts';

export interface GasWatchOptions {
  readonly chain: Pick<Chain, 'gas'>;
  readonly isIdle?: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called on each check that finds a low balance. */
  readonly onLow: (why: ConditionReason) => void;
}
/** In base units (10^-8 APT). 1 APT covers a few hundred batches without first-time payees. */
const LOW_BALANCE = 100_000_000n;
/** The balance must cover this many of the most expensive transaction so far. */
const TRANSACTIONS_LEFT = 20n;

const EVERY_MS = 60_000;
/**
 * An empty account is read more often, so that the master's condition clears soon after it is
 * funded.
 */
const EMPTY_EVERY_MS = 5_000;
/** An idle group spends next to nothing. */
const IDLE_EVERY_MS = 1_800_000;

export class GasWatch {
  readonly #options: GasWatchOptions;
  #balance: bigint | undefined;
  #highestCost = 0n;
  constructor(options: GasWatchOptions) {
    this.#options = options;
  }
  /** Returns the last balance read, or undefined before the first. */
  balance(): bigint | undefined {
    return this.#balance;
  }
  /** The balance below which the account counts as nearly empty. */
  lowBelow(): bigint {
    const needed = this.#highestCost * TRANSACTIONS_LEFT;
    return needed > LOW_BALANCE ? needed : LOW_BALANCE;
  }
  /** Returns a warning if the balance is low. */
  low(): ConditionReason | undefined {
    const lowBelow = this.lowBelow();
    if (this.#balance === undefined || this.#balance >= lowBelow) return undefined;
    return {
      reason: 'GasLow',
      message: `The gas account holds ${this.#balance} base units of gas coin, below ${lowBelow}: fund it, or batches stop landing.`,
    };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, isIdle } = this.#options;
    let polledAt = -Infinity;
    while (!signal.aborted) {
      const isKnownToSuffice = this.#balance !== undefined && !this.low();
      if (!isKnownToSuffice || !isIdle?.() || monotonic(clock) - polledAt >= IDLE_EVERY_MS) {
        polledAt = monotonic(clock);
        await this.#poll();
      }
      await clock.sleep(this.#balance === 0n ? EMPTY_EVERY_MS : EVERY_MS, signal);
    }
  }

  async #poll(): Promise<void> {
    const { chain, logger, onLow } = this.#options;
    try {
      const { balance, highestCost } = await chain.gas();
      this.#balance = balance;
      this.#highestCost = highestCost;
    } catch (thrown) {
      return logger.warn(errorFields(thrown), 'the gas balance could not be read');
    }
    const why = this.low();
    if (why) {
      logger.warn({ balance: String(this.#balance) }, why.message);
      onLow(why);
    }
  }
}
