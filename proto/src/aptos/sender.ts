/**
 * Prices, simulates, signs and sends the transactions of every program (rule P4). Prices are in
 * octas for a gas unit, and an octa is 10^-8 APT.
 */
import { randomInt } from 'node:crypto';
import {
  AccountAddress,
  APTOS_COIN,
  ChainId,
  generateTransactionPayload,
  RawTransaction,
  SimpleTransaction,
  type Account,
  type Aptos,
  type InputEntryFunctionData,
  type PublicKey,
  type TransactionPayload,
  type UserTransactionResponse,
} from '@aptos-labs/ts-sdk';
import * as z from 'zod';
import { monotonic, realClock, type Clock } from '@scs/runtime';
import { get, requiredInteger } from './answers.ts';
import { deliver, fateOf, sequenceNumberOf, ticketOf } from './delivery.ts';
import type { DeliveryOptions, Fate, Signed, Ticket } from './delivery.ts';
import { SendError } from './send-error.ts';

/** Ten times Aptos' minimum, which is also its usual price. */
const DEFAULT_MAX_GAS_PRICE = 1_000n;
/** The value of `SCS_MAX_GAS_PRICE`. */
export const MaxGasPrice = z
  .string()
  .trim()
  .regex(/^[1-9]\d{2,10}$/, 'SCS_MAX_GAS_PRICE takes a whole number of octas from 100 on, such as 2000.')
  .transform(BigInt)
  .optional();

export interface SenderOptions extends DeliveryOptions {
  /** Nothing is signed for another chain. */
  readonly chainId?: number | undefined;
  readonly maxGasPrice?: bigint | undefined;
}

const LIFETIME_SECONDS = 30;
/** A sponsored transaction travels to a phone for its signature, and back. */
const SPONSORED_LIFETIME_SECONDS = 120;
/** A lagging node shows an expiry late, so the wait is half as long again as the lifetime. */
const WAIT_MS_PER_SECOND = 1_500;
/** In gas units. A claim has at most 64 leaves, of about 7,000 units each on the devnet. */
const MAX_SPONSORED_GAS = 1_000_000n;
/** The gas limit is 150 % of the simulated use, and grows while transactions run out of gas. */
const MARGIN = { percent: 150n, most: 1_200n };
/**
 * Up to this many gas units are added to the limit at random. Two commands that deposit the same
 * amount in the same second would else sign the same bytes, and both report the one deposit.
 */
const SALT_UNITS = 1_000;
/**
 * Storage is priced in coins and charged in gas units, so a transaction over the unit limit can fit
 * at a higher price. One doubling is enough for the largest batch.
 */
const MAX_DOUBLINGS = 3;
/** A lagging node shows an account's latest transactions one by one, and each costs a simulation. */
const MAX_ATTEMPTS = 10;
const TERMS_MAX_AGE_MS = 30_000;

/** The facts of the chain that every transaction needs. */
interface Terms {
  readonly chainId: number;
  readonly version: bigint;
  readonly chainTimeMs: number;
  /** The node's estimate of the price. */
  readonly estimate: bigint;
  /** By the monotonic clock. */
  readonly readAt: number;
}
interface Party {
  readonly sender: string;
  readonly publicKey?: PublicKey;
  readonly feePayer?: string;
  readonly lifetimeSeconds: number;
}
interface Draft extends Party {
  readonly payload: TransactionPayload;
  readonly sequenceNumber: bigint;
}
interface Prepared {
  readonly transaction: SimpleTransaction;
  readonly simulated: UserTransactionResponse;
  readonly terms: Terms;
}

export interface SendOptions {
  readonly lifetimeSeconds?: number | undefined;
  /**
   * The ledger version of the reading from which the call was decided. The call is `overtaken` if
   * any other transaction of the account runs after that version and before it.
   */
  readonly asOf?: bigint | undefined;
  /** Gets the hash, before any node sees the transaction. */
  readonly onSigned?: (hash: string) => void;
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b);
export const isOutOfGas = (vmStatus: string): boolean => /OUT[_ ]OF[_ ]GAS/i.test(vmStatus);
const partyOf = ({ accountAddress, publicKey }: Account, lifetimeSeconds: number): Party => ({
  sender: accountAddress.toStringLong(),
  publicKey,
  lifetimeSeconds,
});
/** Whether a simulation failed only because it was built on old facts. */
const wasOutdated = (thrown: unknown): boolean =>
  thrown instanceof SendError &&
  thrown.fault.kind === 'simulation' &&
  /SEQUENCE_NUMBER_TOO_(OLD|NEW)|TRANSACTION_EXPIRED/.test(thrown.fault.vmStatus);

export class Sender {
  readonly #aptos: Aptos;
  readonly #options: SenderOptions;
  readonly #clock: Clock;
  readonly #ceiling: bigint;
  #terms: Terms | undefined;
  /** The next sequence number of each account whose last transaction was committed. */
  readonly #sequenceNumbers = new Map<string, bigint>();
  #marginPercent = MARGIN.percent;

  constructor(aptos: Aptos, options: SenderOptions) {
    this.#aptos = aptos;
    this.#options = options;
    this.#clock = options.clock ?? realClock;
    this.#ceiling = options.maxGasPrice ?? DEFAULT_MAX_GAS_PRICE;
  }

  /**
   * Returns the committed transaction, which may have failed. Send one at a time for each account.
   * After a SendError of the kind `unknown` it may still run. After any other error it can't,
   * unless the node lies.
   *
   * A call is signed once. The node that reports a failure may have passed the transaction on, and
   * a second signature with another sequence number would then run beside it.
   */
  async send(
    account: Account,
    call: InputEntryFunctionData,
    options: SendOptions = {},
  ): Promise<UserTransactionResponse> {
    const { lifetimeSeconds = LIFETIME_SECONDS, asOf, onSigned } = options;
    const party = partyOf(account, lifetimeSeconds);
    const expected = asOf === undefined ? undefined : await sequenceNumberOf(this.#aptos, party.sender, asOf);
    const { transaction, terms } = await this.#prepareAfresh(party, call);
    if (expected !== undefined && transaction.rawTransaction.sequence_number > expected)
      throw new SendError({ kind: 'overtaken' });

    const signed = { transaction, senderAuthenticator: account.signTransactionWithAuthenticator(transaction) };
    const ticket = ticketOf(signed, terms.version);
    onSigned?.(ticket.hash);
    const fate = await this.deliver(signed, ticket, lifetimeSeconds);
    if (fate.kind !== 'committed') {
      this.#forget();
      throw this.#errorOf(fate, ticket, terms);
    }
    this.#sequenceNumbers.set(ticket.sender, ticket.sequenceNumber + 1n);
    const ranOut = isOutOfGas(fate.transaction.vm_status);
    this.#marginPercent = ranOut ? least(2n * this.#marginPercent, MARGIN.most) : MARGIN.percent;
    return fate.transaction;
  }

  /** Signs nothing. Throws SendError if the call would fail. */
  async simulate(account: Account, call: InputEntryFunctionData): Promise<UserTransactionResponse> {
    return (await this.#prepareAfresh(partyOf(account, LIFETIME_SECONDS), call)).simulated;
  }

  /** Builds a transaction whose gas `feePayer` pays (AIP-39). Throws like `simulate`. */
  async prepareSponsored(sender: string, feePayer: string, call: InputEntryFunctionData): Promise<SimpleTransaction> {
    const party = { sender, feePayer, lifetimeSeconds: SPONSORED_LIFETIME_SECONDS };
    return (await this.#prepareAfresh(party, call)).transaction;
  }

  /** Sends a signed transaction, and follows it until it has committed or can no longer run. */
  deliver(signed: Signed, ticket: Ticket, lifetimeSeconds = SPONSORED_LIFETIME_SECONDS): Promise<Fate> {
    return deliver(this.#aptos, { signed, ticket, waitMs: lifetimeSeconds * WAIT_MS_PER_SECOND }, this.#options);
  }

  /** Looks once for a transaction that was sent earlier. Throws if the node does not answer. */
  fateOf(ticket: Ticket): Promise<Fate> {
    return fateOf(this.#aptos, ticket);
  }

  #errorOf(fate: Exclude<Fate, { kind: 'committed' }>, { hash, expiresAt }: Ticket, { estimate }: Terms): unknown {
    if (fate.kind === 'refused') return fate.cause;
    if (fate.kind === 'unknown')
      return new SendError({ kind: 'unknown', hash, expiresAt, url: this.#aptos.config.fullnode ?? '' });
    const wasOutbid = fate.kind === 'expired' && estimate > this.#ceiling;
    return wasOutbid ? this.#aboveCeiling(estimate) : new SendError(fate);
  }

  #aboveCeiling(wanted: bigint): SendError {
    return new SendError({ kind: 'ceiling', wanted, ceiling: this.#ceiling });
  }

  #forget(): void {
    this.#terms = undefined;
    this.#sequenceNumbers.clear();
  }

  /** Forgets the remembered facts after a failure, and simulates again if they caused it. */
  async #prepareAfresh(party: Party, call: InputEntryFunctionData): Promise<Prepared> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#prepare(party, call);
      } catch (thrown) {
        const fault = thrown instanceof SendError ? thrown.fault : undefined;
        // A call that reached its contract had the right facts.
        if (fault?.kind === 'simulation' && fault.vmStatus.startsWith('Move abort')) throw thrown;
        this.#forget();
        if (attempt === MAX_ATTEMPTS || !wasOutdated(thrown)) throw thrown;
      }
    }
  }

  async #readTerms(): Promise<Terms> {
    const [ledger, prices] = await Promise.all([get(this.#aptos, ''), get(this.#aptos, 'estimate_gas_price')]);
    const chainId = Number(requiredInteger(ledger, 'chain_id'));
    const { chainId: expected = chainId, say } = this.#options;
    if (chainId !== expected) throw new SendError({ kind: 'chain', expected, got: chainId });
    const estimate = requiredInteger(prices, 'gas_estimate');
    if (estimate === 0n) throw new SendError({ kind: 'malformed', missing: 'gas_estimate' });
    if (estimate > this.#ceiling)
      say?.(`The node estimates a gas price of ${estimate} octas. Offering the ceiling of ${this.#ceiling}.`);
    this.#terms = {
      chainId,
      estimate,
      version: requiredInteger(ledger, 'ledger_version'),
      chainTimeMs: Number(requiredInteger(ledger, 'ledger_timestamp') / 1_000n),
      readAt: monotonic(this.#clock),
    };
    return this.#terms;
  }

  async #prepare(party: Party, call: InputEntryFunctionData): Promise<Prepared> {
    const [payload, terms, sequenceNumber] = await Promise.all([
      generateTransactionPayload({ ...call, aptosConfig: this.#aptos.config }),
      this.#terms ?? this.#readTerms(),
      this.#sequenceNumbers.get(party.sender) ?? sequenceNumberOf(this.#aptos, party.sender),
    ]);
    const draft = { ...party, payload, sequenceNumber };
    const prepared = this.#price(draft, terms);
    if (monotonic(this.#clock) - terms.readAt < TERMS_MAX_AGE_MS) return prepared;
    // The price rarely changes, so the simulation does not wait for it.
    const [fresh] = await Promise.all([this.#readTerms(), prepared.catch(() => undefined)]);
    return fresh.estimate === terms.estimate ? { ...(await prepared), terms: fresh } : this.#price(draft, fresh);
  }

  /** Simulates the call to find a sufficient price and gas limit. */
  async #price(draft: Draft, terms: Terms): Promise<Prepared> {
    const payer = draft.feePayer ?? draft.sender;
    let price = least(terms.estimate, this.#ceiling);
    for (let doublings = 0; ; doublings += 1) {
      const simulated = await this.#simulate(draft, terms, price);
      // This is the most that the payer can afford and the chain allows.
      const units = requiredInteger(simulated, 'max_gas_amount');
      if (simulated.success) {
        const withMargin = (requiredInteger(simulated, 'gas_used') * this.#marginPercent) / 100n;
        const limit = least(withMargin + BigInt(randomInt(1, SALT_UNITS)), units);
        return { transaction: this.#build(draft, terms, price, limit), simulated, terms };
      }
      const vmStatus = simulated.vm_status;
      if (vmStatus.includes('GAS_UNIT_PRICE_BELOW_MIN_BOUND') && terms.estimate > price)
        throw this.#aboveCeiling(terms.estimate);
      if (!isOutOfGas(vmStatus)) throw new SendError({ kind: 'simulation', vmStatus });
      if ((await this.#balance(payer)) / price <= units)
        throw new SendError({ kind: 'unaffordable', payer, needed: (units + 1n) * price });
      if (doublings === MAX_DOUBLINGS) throw new SendError({ kind: 'oversized', units, price });
      if (price === this.#ceiling) throw this.#aboveCeiling(2n * price);
      price = least(2n * price, this.#ceiling);
    }
  }

  async #simulate(draft: Draft, terms: Terms, price: bigint): Promise<UserTransactionResponse> {
    const { feePayer, publicKey } = draft;
    let limit = MAX_SPONSORED_GAS;
    // A node estimates the limit from the sender's balance, and a sponsored sender has none.
    if (feePayer !== undefined) {
      limit = least(limit, (await this.#balance(feePayer)) / price);
      if (limit === 0n) throw new SendError({ kind: 'unaffordable', payer: feePayer, needed: price });
    }
    const [simulated] = await this.#aptos.transaction.simulate.simple({
      transaction: this.#build(draft, terms, price, limit),
      ...(publicKey && { signerPublicKey: publicKey }),
      options: { estimateMaxGasAmount: feePayer === undefined },
    });
    if (typeof simulated?.vm_status !== 'string') throw new SendError({ kind: 'malformed', missing: 'simulation' });
    return simulated;
  }

  async #balance(address: string): Promise<bigint> {
    const balance = await get(this.#aptos, `accounts/${address}/balance/${APTOS_COIN}`);
    return requiredInteger({ balance }, 'balance');
  }

  /** The SDK's builder would ask the node for the chain's id each time. */
  #build(draft: Draft, terms: Terms, price: bigint, limit: bigint): SimpleTransaction {
    const { sender, feePayer, sequenceNumber, payload, lifetimeSeconds } = draft;
    // The node or the local clock may lag, so the later one counts.
    const nowMs = Math.max(this.#clock.now(), terms.chainTimeMs + monotonic(this.#clock) - terms.readAt);
    const expiresAt = BigInt(Math.ceil(nowMs / 1_000 + lifetimeSeconds));
    const chainId = new ChainId(terms.chainId);
    return new SimpleTransaction(
      new RawTransaction(AccountAddress.from(sender), sequenceNumber, payload, limit, price, expiresAt, chainId),
      feePayer === undefined ? undefined : AccountAddress.from(feePayer),
    );
  }
}
