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
  type ClaimState,
  type Ledger,
} from '@scs/client/cluster';
import { addressOf, hex, verifySignature } from '@scs/protocol/core';
import { parseDividendProofs, stakeRoles, type SponsorReply, type SponsorRequest } from '@scs/protocol/economy';
import { BoundedMap, errorCode } from '@scs/runtime';
import { callFor, payoutOf } from './calls.ts';
import type { Quotas } from './quotas.ts';
import { SponsorError } from './refusal.ts';

export interface SponsorOptions {
  readonly ledger: Ledger;
  /** The secret key of the account that pays. */
  readonly seed: string;
  readonly quotas: Quotas;
  /** In base units of SYM. */
  readonly minimum: bigint;
}

/**
 * Limits the transactions that await a signature. A person's web page signs within a second, so
 * only abandoned transactions are evicted.
 */
const MAX_PREPARED = 256;
const OUTAGES = new Set(['ChainUnreachable', 'ChainBusy', 'ChainMalformed']);

export class Sponsor {
  readonly address: string;
  readonly #options: SponsorOptions;
  readonly #payer: Account;
  /** The transaction that each person was last asked to sign. */
  readonly #prepared = new BoundedMap<string, SimpleTransaction>(MAX_PREPARED);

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
      unpublished: String(sumOf('not published')),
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
    this.#prepared.set(request.person, transaction);
    return { message: hex(generateSigningMessageForTransaction(transaction)) };
  }

  /** Resolves once the chain has executed the transaction. Throws SponsorError. */
  async submit({ person, publicKey, signature }: SponsorRequest<'submit'>): Promise<SponsorReply<'submit'>> {
    const { quotas } = this.#options;
    const account = addressOf(publicKey);
    const transaction = this.#prepared.get(person);
    if (
      transaction?.rawTransaction.sender.toStringLong() !== account ||
      !verifySignature(publicKey, generateSigningMessageForTransaction(transaction), signature)
    )
      throw new SponsorError('TransactionRefused', 'the signature fits no prepared transaction');
    this.#prepared.delete(person);
    const { max_gas_amount: gasLimit, gas_unit_price: price } = transaction.rawTransaction;
    const reservation = quotas.reserve({ person, account }, gasLimit * price);
    const sender = new AccountAuthenticatorEd25519(new Ed25519PublicKey(publicKey), new Ed25519Signature(signature));
    const done = await this.#send(transaction, sender).catch((cause: unknown) => {
      // The node may have passed the signed transaction on, so its reservation stays.
      throw new SponsorError('TransactionUnconfirmed', 'the node has not confirmed a transaction', cause);
    });
    quotas.settle(reservation, parseChainInteger(done.gas_used) * price);
    if (!done.success) throw new SponsorError('TransactionRefused', 'a transaction failed on the chain');
    return { hash: done.hash };
  }

  async #send(transaction: SimpleTransaction, senderAuthenticator: AccountAuthenticatorEd25519) {
    const { aptos } = this.#options.ledger;
    const feePayerAuthenticator = aptos.transaction.signAsFeePayer({ signer: this.#payer, transaction });
    const { hash } = await aptos.transaction.submit.simple({ transaction, senderAuthenticator, feePayerAuthenticator });
    return aptos.waitForTransaction({ transactionHash: hash, options: { checkSuccess: false } });
  }
}
