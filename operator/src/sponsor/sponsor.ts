/** Reads a person's money on the chain, and pays the gas of her transactions as their fee payer. */
import {
  AccountAuthenticatorEd25519,
  Ed25519PublicKey,
  Ed25519Signature,
  generateSigningMessageForTransaction,
  type Account,
  type SimpleTransaction,
} from '@aptos-labs/ts-sdk';
import {
  accountOf,
  assessClaims,
  parseChainInteger,
  readBond,
  toChainError,
  type ClaimState,
  type Ledger,
} from '@scs/client/cluster';
import { ticketOf, type Fate, type Signed, type Ticket } from '@scs/proto/aptos';
import { addressOf, hex, verifySignature } from '@scs/protocol/core';
import { parseDividendProofs, stakeRoles, type SponsorReply, type SponsorRequest } from '@scs/protocol/economy';
import { BoundedMap, errorCode, realClock, type Clock } from '@scs/runtime';
import { callFor, payoutOf } from './calls.ts';
import type { Quotas } from './quotas.ts';
import { FailedAfterSigning, SponsorError, unconfirmed } from './refusal.ts';

export interface SponsorOptions {
  /** Runs before a stake is prepared. It rejects if the contracts are not safe to pay into. */
  readonly checkContracts?: () => Promise<void>;
  readonly ledger: Ledger;
  /** The secret key of the account that pays. */
  readonly seed: string;
  readonly quotas: Quotas;
  /** In base units of SYM. */
  readonly minimum: bigint;
  readonly clock?: Clock;
}
/** In octas. `spent` and `limit` are for 24 hours. */
export interface Funds {
  readonly balance: bigint | undefined;
  readonly spent: bigint;
  readonly limit: bigint;
}

/**
 * Limits the transactions that await a signature. A person's web page signs within a second, so
 * only abandoned transactions are evicted.
 */
const MAX_PREPARED = 256;
/** A Vault waits 25 s for the reply. */
const REPLY_WITHIN_MS = 20_000;
const OUTAGES = new Set(['ChainUnreachable', 'ChainBusy', 'ChainMalformed', 'GasPriceAboveCeiling']);

export class Sponsor {
  readonly address: string;
  readonly #options: SponsorOptions;
  readonly #payer: Account;
  /** The transaction that each person was last asked to sign, and the ledger version before. */
  readonly #prepared = new BoundedMap<string, { transaction: SimpleTransaction; version: bigint }>(MAX_PREPARED);
  #balance: bigint | undefined;

  constructor(options: SponsorOptions) {
    this.#options = options;
    this.#payer = accountOf(options.seed);
    this.address = this.#payer.accountAddress.toStringLong();
  }

  async #read({ proofs }: SponsorRequest<'wallet'>) {
    const { ledger } = this.#options;
    const dividends = await assessClaims(ledger, parseDividendProofs(proofs));
    const point = await ledger.check();
    return { dividends, point, bond: await readBond(ledger, stakeRoles.producer, proofs.account, point) };
  }

  async wallet(request: SponsorRequest<'wallet'>): Promise<SponsorReply<'wallet'>> {
    const { ledger, quotas, minimum } = this.#options;
    const { account } = request.proofs;
    const { dividends, point, bond } = await this.#read(request);
    const [balance] = await ledger.view('sym::balance', [account], point);
    const sumOf = (...states: ClaimState[]): bigint =>
      dividends.filter(({ state }) => states.includes(state)).reduce((sum, { claim }) => sum + claim.amount, 0n);
    return {
      balance: String(parseChainInteger(balance)),
      collectable: String(payoutOf(dividends)),
      withheld: String(sumOf('claimable') - payoutOf(dividends)),
      unpublished: String(sumOf('not published', 'not funded')),
      lost: String(sumOf('expired', 'proof does not fit', 'above the total')),
      minimum: String(minimum),
      transactionsLeft: quotas.transactionsLeft({ person: request.person, account }),
      requiredStake: request.requiredStake,
      staked: String(bond.bonded),
      ...(bond.unbonding > 0n && {
        unstaking: {
          amount: String(bond.unbonding),
          readyAt: new Date(Number(bond.ripensAt) * 1000).toISOString(),
          isReady: point.seconds >= bond.ripensAt,
        },
      }),
    };
  }

  /** Signs nothing and costs nothing. Throws SponsorError and ScsError. */
  async prepare(request: SponsorRequest<'prepare'>): Promise<SponsorReply<'prepare'>> {
    const { ledger, minimum } = this.#options;
    const [held, [asset]] = await Promise.all([this.#read(request), ledger.view('sym::metadata_address', [])]);
    if (request.asked.action === 'stake')
      await this.#options.checkContracts?.().catch((cause: unknown) => {
        throw ['ContractsUnsafe', 'RecoveryOpen'].includes(errorCode(cause))
          ? new SponsorError('TransactionRefused', 'the contracts are not safe', cause)
          : cause;
      });
    const requiredStake = BigInt(request.requiredStake);
    const call = callFor(request.asked, { ...held, requiredStake, minimum, asset: String(asset) });
    const transaction = await ledger
      .prepareSponsored(request.proofs.account, this.address, call)
      .catch((cause: unknown) => {
        const code = errorCode(cause);
        if (OUTAGES.has(code)) throw cause;
        if (code === 'GasInsufficient') throw new SponsorError('SponsorExhausted', `send APT to ${this.address}`);
        throw new SponsorError('TransactionRefused', `the simulation failed: ${code}`, cause);
      });
    if (request.asked.action === 'stake') {
      // An earlier stake may have landed before the sequence number was read. Both would then run.
      const { bonded } = await readBond(ledger, stakeRoles.producer, request.proofs.account, await ledger.check());
      if (bonded !== held.bond.bonded) throw new SponsorError('TransactionRefused', 'the stake has changed');
    }
    this.#prepared.set(request.person, { transaction, version: held.point.version });
    return { message: hex(generateSigningMessageForTransaction(transaction)) };
  }

  /** Resolves once the chain has executed the transaction. Throws SponsorError. */
  async submit({ person, publicKey, signature }: SponsorRequest<'submit'>): Promise<SponsorReply<'submit'>> {
    const account = addressOf(publicKey);
    const prepared = this.#prepared.get(person);
    if (
      prepared?.transaction.rawTransaction.sender.toStringLong() !== account ||
      !verifySignature(publicKey, generateSigningMessageForTransaction(prepared.transaction), signature)
    )
      throw new SponsorError('TransactionRefused', 'the signature fits no prepared transaction');
    this.#prepared.delete(person);
    const { transaction, version } = prepared;
    const signed: Signed = {
      transaction,
      senderAuthenticator: new AccountAuthenticatorEd25519(
        new Ed25519PublicKey(publicKey),
        new Ed25519Signature(signature),
      ),
      feePayerAuthenticator: this.#payer.signTransactionWithAuthenticator(transaction),
    };
    const ticket = ticketOf(signed, version);
    const { max_gas_amount: gasLimit, gas_unit_price: price } = transaction.rawTransaction;
    this.#options.quotas.reserve({ person, account }, gasLimit * price, ticket);
    const fate = await this.#deliver(signed, ticket);
    const { hash } = ticket;
    if (fate.kind === 'unknown') throw unconfirmed(hash);
    if (fate.kind === 'refused') {
      const { code } = toChainError('a transaction', fate.cause);
      throw new FailedAfterSigning(
        hash,
        OUTAGES.has(code) ? 'SponsorAway' : 'TransactionRefused',
        `the node said ${code}`,
      );
    }
    if (fate.kind !== 'committed')
      throw new FailedAfterSigning(hash, 'TransactionRefused', `a transaction never ran: ${fate.kind}`);
    if (!fate.transaction.success)
      throw new FailedAfterSigning(hash, 'TransactionRefused', 'a transaction failed on the chain');
    return { hash };
  }

  /** Returns in time for the reply. A slower delivery goes on, and is booked when it ends. */
  async #deliver(signed: Signed, ticket: Ticket): Promise<Fate> {
    const { ledger, clock = realClock } = this.#options;
    const replied = new AbortController();
    try {
      return await Promise.race([
        ledger.sender.deliver(signed, ticket).then((fate) => this.#book(ticket, fate)),
        clock.sleep(REPLY_WITHIN_MS, replied.signal).then((): Fate => ({ kind: 'unknown' })),
      ]);
    } catch (cause) {
      throw unconfirmed(ticket.hash, cause);
    } finally {
      replied.abort();
    }
  }

  #book({ hash }: Ticket, fate: Fate): Fate {
    const { quotas } = this.#options;
    if (fate.kind === 'committed') {
      const { gas_used, gas_unit_price } = fate.transaction;
      quotas.settle(hash, parseChainInteger(gas_used) * parseChainInteger(gas_unit_price));
    } else if (fate.kind !== 'unknown') quotas.release(hash);
    return fate;
  }

  /**
   * Reads the balance, and books the transactions that a restart or an outage has left open.
   * Throws if the node does not answer.
   */
  async reconcile(): Promise<void> {
    const { ledger, quotas } = this.#options;
    this.#balance = await ledger.gasBalance(this.address).catch((cause: unknown) => {
      this.#balance = undefined;
      throw cause;
    });
    for (const ticket of quotas.unconfirmed()) this.#book(ticket, await ledger.sender.fateOf(ticket));
  }

  funds(): Funds {
    const { quotas } = this.#options;
    return { balance: this.#balance, spent: quotas.spent(), limit: quotas.limits.octasPerDay };
  }
}
