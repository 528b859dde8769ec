/**
 * Reads the chain for the log (rules K2, P2). It proposes `chain.observed` when an escrow changes,
 * a batch settles, the decided reading gets old or a fresh one is requested. Reads never overlap
 * and are at least `soonestMs` apart.
 *
 * An idle group reads rarely, and lets the decided reading grow old
 * (docs/design/settlement.md, "Requests to the node"). Its last reading is kept as a spare, which goes into the same
 * block as the next task.
 *
 * The decided reading is the latest one in the log, and the candidate is the one to propose next.
 * The economy comprises bonds, minted SYM, and which of the masters' certified decisions (leaves)
 * the contracts have carried out (landed).
 */
import type { Genesis } from '@scs/protocol/governance';
import { Command, type EconomyReading, type State } from '@scs/protocol/log';
import { payersIn } from '@scs/protocol/rules';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import { UNKNOWN_TRANSACTION } from '../witness.ts';
import { ChainError, type Chain, type ChainReading } from './chain.ts';
import { economyChanges, economyQueryOf } from './economy-reading.ts';

type Observed = Extract<Command, { type: 'chain.observed' }>;
export interface ChainReaderOptions {
  readonly chain: Pick<Chain, 'observe' | 'settledBatch' | 'economy'>;
  /** Names the actors and masters whose bonds are read. */
  readonly genesis: Pick<Genesis, 'actors' | 'masters'>;
  /** The genesis accounts with an escrow. Later ones are in the state. */
  readonly accounts: readonly string[];
  readonly state: () => State;
  /** Returns whether this master should read at present. */
  readonly active: () => boolean;
  readonly isIdle?: () => boolean;
  /** The maximum age of the decided reading. A new one is proposed at half of it. */
  readonly maxAgeMs: () => number;
  readonly everyMs?: number;
  readonly soonestMs?: number;
  /** The interval for reading bonds, minting and leaves. A request shortens it. */
  readonly economyEveryMs?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when there is a new candidate. */
  readonly onReading: () => void;
}
const MAX_BATCHES = 20;
/** Limits the escrows and the bonds in one command, which keeps it well below the size limit. */
const MAX_REPORTED = 1_000;
/** Admissions request escrows several times per second, but the economy is read less often. */
const REQUESTED_ECONOMY_MS = 2_000;
/** An idle group's intervals for escrows, the economy, and a reading without news. */
export const IDLE_MS = { escrows: 120_000, economy: 360_000, decided: 3_600_000 } as const;

/** Truncates a reading to fit one command. The next reading reports the rest. */
const truncated = (fullReading: Observed): Observed => {
  const { economy, escrows } = fullReading;
  if (escrows.length <= MAX_REPORTED && (economy?.bonds.length ?? 0) <= MAX_REPORTED) return fullReading;
  const partial: Observed = { ...fullReading, escrows: escrows.slice(0, MAX_REPORTED), settled: [], partial: true };
  if (!economy) return partial;
  return { ...partial, economy: { ...economy, bonds: economy.bonds.slice(0, MAX_REPORTED) } };
};

/** Lists the escrows that the log knows with other amounts, sorted by account. */
const changedEscrows = (state: State, reading: ChainReading): Observed['escrows'] =>
  Object.entries(reading.escrows)
    .filter(([account, { balance, withdrawing }]) => {
      const known = state.get('escrow', account);
      return known !== undefined && (known.balance !== balance || known.withdrawing !== withdrawing);
    })
    .map(([account, { balance, withdrawing }]) => ({ account, balance, withdrawing }))
    .toSorted((a, b) => (a.account < b.account ? -1 : 1));

const isNewerThanDecided = (state: State, { ledgerVersion, timestampMs }: ChainReading): boolean => {
  const decided = state.must('meta').chain;
  if (!decided) return true;
  const time = Number(timestampMs);
  if (ledgerVersion < decided.ledgerVersion || time < decided.time) return false;
  return ledgerVersion > decided.ledgerVersion || time > decided.time;
};

export class ChainReader {
  readonly #options: ChainReaderOptions;
  #candidate: Observed | undefined;
  /** The last reading, even if it has no news. */
  #spare: Observed | undefined;
  /** The last reading as the node gave it. */
  #latest: ChainReading | undefined;
  #isRequested = false;
  /** True while a follower reads in the primary's place. */
  #standsIn = false;
  /** Ends the pause between two reads early. */
  #wake = new AbortController();
  #lastReadAt = 0;
  #economyReadAt = 0;
  #lastTurnAt: number;

  constructor(options: ChainReaderOptions) {
    this.#options = options;
    this.#lastTurnAt = options.clock.now();
  }

  /** Returns the reading to propose, if there is one. */
  candidate(): Observed | undefined {
    return this.#candidate;
  }
  /** Makes the last reading the candidate although it has no news, if it is recent enough. */
  useSpare(notBeforeMs: number): void {
    if (this.#spare && this.#spare.time >= notBeforeMs) this.#candidate ??= this.#spare;
  }
  /** Discards the candidate after it was refused or decided. */
  drop(): void {
    this.#candidate = undefined;
    this.#spare = undefined;
  }
  /** Requests a fresh reading. */
  request(): void {
    this.#isRequested = true;
    this.#wake.abort();
  }
  /** Reads sooner. Unlike a requested reading, this one gets a block only if it has news. */
  hurry(): void {
    this.#wake.abort();
  }
  /** Makes a follower read too, until a reading has no news. */
  standIn(): void {
    this.#standsIn = true;
  }
  /** Whether a reading from after that chain time shows the escrow as the state has it. */
  confirms(state: State, account: string, afterMs: number): boolean {
    const reading = this.#latest;
    if (!reading || reading.timestampMs <= afterMs) return false;
    // Until the log records a settled batch, its fees count as both charged and locked.
    const { chain, nextBatch } = state.must('meta');
    const unrecorded = (chain?.settled ?? 0n) + 1n;
    if (unrecorded < reading.nextBatch && unrecorded < nextBatch) return false;
    const { balance, withdrawing } = state.must('escrow', account);
    const read = reading.escrows[account];
    return read?.balance === balance && read.withdrawing === withdrawing;
  }
  /** Reports a landed transaction. A follower that stood in keeps reading until the log has it. */
  landed(): void {
    this.#standsIn = !this.#options.active();
    this.request();
  }
  /** Returns the wall-clock time of the last successful read, or 0 before the first. */
  lastReadAt(): number {
    return this.#lastReadAt;
  }
  lastProgressAt(): number {
    return this.#lastTurnAt;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, everyMs = 1_500, soonestMs = 250 } = this.#options;
    while (!signal.aborted) {
      this.#lastTurnAt = clock.now();
      if (this.#shouldRead()) await this.#read();
      await clock.sleep(soonestMs, signal);
      if (this.#wake.signal.aborted) this.#wake = new AbortController();
      if (!this.#isRequested) await clock.sleep(everyMs - soonestMs, AbortSignal.any([signal, this.#wake.signal]));
    }
  }

  #isIdle(): boolean {
    return this.#options.isIdle?.() === true;
  }

  #shouldRead(): boolean {
    const isResponsible = this.#standsIn || this.#options.active();
    if (!isResponsible || this.#candidate) return false;
    const sinceMs = this.#options.clock.now() - this.#lastReadAt;
    const hasReadRecently = sinceMs >= 0 && sinceMs < IDLE_MS.escrows;
    return this.#isRequested || !hasReadRecently || !this.#isIdle();
  }

  async #read(): Promise<void> {
    const { chain, accounts, state, clock, logger } = this.#options;
    const wasRequested = this.#isRequested;
    this.#isRequested = false;
    try {
      const settled = await this.#readNewlySettled();
      const reading = await chain.observe([...accounts, ...payersIn(state())]);
      const economy = await this.#readEconomy(reading, wasRequested);
      this.#lastReadAt = clock.now();
      this.#latest = reading;
      this.#spare = this.#buildObservation(state(), reading, settled, economy);
      this.#candidate = this.#spare && this.#isWorthABlock(this.#spare, wasRequested) ? this.#spare : undefined;
      if (this.#candidate) this.#options.onReading();
      else if (!this.#isRequested) this.#standsIn = false;
    } catch (thrown) {
      logger.warn(errorFields(thrown), 'the chain could not be read');
    }
  }

  /** Returns the economy's changes at the same ledger version, if a read is due. */
  async #readEconomy(reading: ChainReading, wasRequested: boolean): Promise<EconomyReading | undefined> {
    const { chain, genesis, state, clock, economyEveryMs = 10_000 } = this.#options;
    const usualMs = this.#isIdle() ? IDLE_MS.economy : economyEveryMs;
    const everyMs = wasRequested ? Math.min(REQUESTED_ECONOMY_MS, economyEveryMs) : usualMs;
    const question = economyQueryOf(genesis, state());
    // A challenge is waiting for its penalty to land.
    const isPenaltyAwaited = question.open.slash.from < question.open.slash.to;
    const hasReadRecently = this.#economyReadAt > 0 && clock.now() - this.#economyReadAt < everyMs;
    if (hasReadRecently && !isPenaltyAwaited) return undefined;
    const figures = await chain.economy(question, reading);
    this.#economyReadAt = clock.now();
    return economyChanges(question, figures, state());
  }

  /** Returns, in order, the batches that the chain has settled and the log has not yet recorded. */
  async #readNewlySettled(): Promise<Observed['settled']> {
    const { chain: decided, nextBatch } = this.#options.state().must('meta');
    const landed: Observed['settled'] = [];
    const first = (decided?.settled ?? 0n) + 1n;
    for (let batch = first; batch < nextBatch && landed.length < MAX_BATCHES; batch += 1n) {
      const found = await this.#options.chain.settledBatch(batch);
      if (!found) break;
      const { tasksRoot, txHash = UNKNOWN_TRANSACTION, version = 0n } = found;
      landed.push({ batch, tasksRoot, transaction: txHash, version });
    }
    return landed;
  }

  #isWorthABlock({ ledgerVersion, escrows, settled, economy }: Observed, wasRequested: boolean): boolean {
    const { state, clock, maxAgeMs } = this.#options;
    const decided = state().must('meta').chain;
    const hasNews = escrows.length > 0 || settled.length > 0 || economy !== undefined;
    if (!decided || hasNews) return true;
    const refreshMs = Math.max(maxAgeMs() / 2, this.#isIdle() ? IDLE_MS.decided : 0);
    if (clock.now() - decided.time > refreshMs) return true;
    return wasRequested && ledgerVersion > decided.ledgerVersion;
  }

  /** Returns undefined unless the reading is newer than the decided one. */
  #buildObservation(
    state: State,
    reading: ChainReading,
    settled: Observed['settled'],
    economy: EconomyReading | undefined,
  ): Observed | undefined {
    if (!isNewerThanDecided(state, reading)) return undefined;
    const { ledgerVersion, timestampMs } = reading;
    const observed: Observed = {
      type: 'chain.observed',
      ledgerVersion,
      time: Number(timestampMs),
      escrows: changedEscrows(state, reading),
      settled: settled.filter(({ version }) => version <= ledgerVersion),
      ...(economy && { economy }),
    };
    const reported = truncated(observed);
    // A node may report numbers that no block can hold, which would also block other commands.
    if (Command.safeParse(reported).success) return reported;
    throw new ChainError({ code: 'ChainMisbehaves', detail: 'the node told figures out of all bounds' });
  }
}
