/**
 * Sends the gas account's transactions. Each is simulated, signed, submitted and awaited (rule P4).
 * A failure is either a ChainError or a fault of the transaction itself.
 */
import {
  Account,
  Ed25519PrivateKey,
  generateUserTransactionHash,
  type CommittedTransactionResponse,
  type EntryFunctionABI,
  type EntryFunctionArgumentTypes,
  type SimpleEntryFunctionArgumentTypes,
  type SimpleTransaction,
} from '@aptos-labs/ts-sdk';
import { fromHex } from '@scs/protocol/core';
import { parseAptosInteger, invalidAnswerError } from './aptos-answers.ts';
import { contractOf, type AptosNode, type FunctionName } from './aptos-node.ts';
import { asChainError, faultOfStatus } from './chain-fault.ts';
import { ChainError, type ChainFault, type GasReading } from './chain.ts';

export interface AptosSenderConfig {
  /** The seed of the gas account's Ed25519 key: 32 bytes in hex. */
  readonly gasKey: string;
  /** The wait for a commit, and also the transaction's expiry. The default is 30 s. */
  readonly commitTimeoutSeconds?: number;
}

export type EntryArgument = EntryFunctionArgumentTypes | SimpleEntryFunctionArgumentTypes;
export interface EntryCall {
  readonly name: FunctionName;
  readonly abi: EntryFunctionABI;
  readonly arguments: readonly EntryArgument[];
}
/** A transaction's position on the chain. */
export interface CommittedTransaction {
  readonly txHash: string;
  readonly version: bigint;
}
/** The committed transaction, or the reason why it had no effect. */
export type SendResult = CommittedTransaction | { readonly fault: ChainFault };

interface Gas {
  readonly maxGasAmount: number;
  readonly gasUnitPrice: number;
}
interface TransactionTerms {
  readonly accountSequenceNumber: bigint;
  readonly expireTimestamp: number;
}

/**
 * The gas limit is 150% of the simulated use, as the state may change. It grows if gas runs out.
 */
const MARGIN = { percent: 150n, most: 1_200n };
/**
 * Storage is priced in coins and charged in gas units, so a transaction over the unit limit can fit
 * at a higher gas price. One doubling is enough for the largest batch.
 */
const MAX_DOUBLINGS = 3;
/** How long a known sequence number overrides a lower one. No usable node lags for longer. */
const CONFIRMED_MS = 120_000;

export class AptosSender {
  readonly #node: AptosNode;
  readonly #account: Account;
  readonly #address: string;
  readonly #commitTimeoutSeconds: number;
  /** Transactions are sent one at a time, or they would share a sequence number. */
  #sending: Promise<unknown> = Promise.resolve();
  #marginPercent = MARGIN.percent;
  #highestCost = 0n;
  /** The highest next sequence number that a node has shown, or that a commit has implied. */
  #sequenceNumber = 0n;
  #confirmedAt = 0;

  constructor(node: AptosNode, { gasKey, commitTimeoutSeconds = 30 }: AptosSenderConfig) {
    this.#node = node;
    this.#account = Account.fromPrivateKey({ privateKey: new Ed25519PrivateKey(fromHex(gasKey)) });
    this.#address = this.#account.accountAddress.toString();
    this.#commitTimeoutSeconds = commitTimeoutSeconds;
  }

  async gas(): Promise<GasReading> {
    return { balance: await this.#node.balance(this.#address), highestCost: this.#highestCost };
  }

  /** Runs work that sends a transaction after all earlier such work. */
  serialized<T>(work: () => Promise<T>): Promise<T> {
    const run = this.#sending.then(work);
    this.#sending = run.catch(() => undefined); // The caller gets the error.
    return run;
  }

  /**
   * Simulates, signs and submits the call, and waits for the commit. A failed simulation costs
   * nothing. Call it inside `serialized`. Throws a ChainError if the outcome is unknown, and the
   * caller then queries the chain or retries.
   */
  async transact(call: EntryCall): Promise<SendResult> {
    try {
      const { timestampMs } = await this.#node.ledger();
      // An idle chain's time may be old and a master's clock may lag, so use the later one.
      const now = Math.max(Number(timestampMs / 1000n), Math.floor(Date.now() / 1000));
      // A node that lags would accept a used number, and that transaction would never commit.
      this.#noteSequenceNumber(await this.#node.sequenceNumber(this.#address));
      const terms = {
        accountSequenceNumber: this.#sequenceNumber,
        expireTimestamp: now + Math.ceil(this.#commitTimeoutSeconds),
      };
      const gas = await this.#gasFor(call, terms);
      if ('fault' in gas) return gas;
      const done = await this.#submit(await this.#build(call, { ...terms, ...gas }));
      this.#noteSequenceNumber(terms.accountSequenceNumber + 1n);
      return this.#settled(call, done);
    } catch (error) {
      throw asChainError(error, { account: this.#address, contract: contractOf(call.name) });
    }
  }

  /**
   * Adopts `next` as the account's next sequence number. A lower number usually comes from a
   * lagging node, and is ignored. It is adopted once the higher number has gone unconfirmed for
   * `CONFIRMED_MS`, because the higher number may have come from a lying node.
   */
  #noteSequenceNumber(next: bigint): void {
    if (next < this.#sequenceNumber && Date.now() - this.#confirmedAt < CONFIRMED_MS) return;
    this.#sequenceNumber = next;
    this.#confirmedAt = Date.now();
  }

  #build(
    { name, abi, arguments: args }: EntryCall,
    options: TransactionTerms & Partial<Gas>,
  ): Promise<SimpleTransaction> {
    const data = { function: name, functionArguments: [...args], abi };
    return this.#node.sdk.transaction.build.simple({ sender: this.#account.accountAddress, data, options });
  }

  /** Simulates the call to find a sufficient gas limit and price, or the reason why it fails. */
  async #gasFor(call: EntryCall, terms: TransactionTerms): Promise<Gas | { readonly fault: ChainFault }> {
    let gasUnitPrice = Number(await this.#node.gasUnitPrice());
    for (let doublings = 0; ; doublings += 1) {
      const transaction = await this.#build(call, { ...terms, gasUnitPrice });
      const [simulated] = await this.#node.sdk.transaction.simulate.simple({
        signerPublicKey: this.#account.publicKey,
        transaction,
        options: { estimateMaxGasAmount: true },
      });
      if (!simulated) throw invalidAnswerError('simulation');
      // This is the most that the account can pay and the chain allows.
      const maxGas = parseAptosInteger(simulated.max_gas_amount);
      if (simulated.success) {
        const wanted = (parseAptosInteger(simulated.gas_used) * this.#marginPercent) / 100n + 1n;
        return { gasUnitPrice, maxGasAmount: Number(wanted < maxGas ? wanted : maxGas) };
      }
      const fault = this.#faultOf(call, simulated.vm_status);
      if (fault.code !== 'OutOfGas') return { fault };
      const price = BigInt(gasUnitPrice);
      if ((await this.#node.balance(this.#address)) / price <= maxGas)
        return { fault: { code: 'GasInsufficient', account: this.#address, needed: (maxGas + 1n) * price } };
      if (doublings === MAX_DOUBLINGS)
        return { fault: { code: 'TransactionTooLarge', detail: `more than ${maxGas} gas units at ${price}` } };
      gasUnitPrice *= 2;
    }
  }

  /** Signs, submits and waits. A lost reply is harmless, because the hash is known in advance. */
  async #submit(transaction: SimpleTransaction): Promise<CommittedTransactionResponse> {
    const senderAuthenticator = this.#node.sdk.transaction.sign({ signer: this.#account, transaction });
    const hash = generateUserTransactionHash({ transaction, senderAuthenticator });
    try {
      await this.#node.sdk.transaction.submit.simple({ transaction, senderAuthenticator });
    } catch (error) {
      const chainError = asChainError(error, { account: this.#address });
      if (chainError.fault.code !== 'ChainUnavailable') throw chainError;
      return this.#committed(hash, chainError);
    }
    return this.#committed(hash);
  }

  /** Waits for the commit. After a `submitError` it waits only briefly, and then throws that. */
  async #committed(hash: string, submitError?: ChainError): Promise<CommittedTransactionResponse> {
    const timeoutSecs =
      submitError === undefined ? this.#commitTimeoutSeconds : Math.min(2, this.#commitTimeoutSeconds);
    try {
      return await this.#node.sdk.waitForTransaction({
        transactionHash: hash,
        options: { timeoutSecs, checkSuccess: false },
      });
    } catch (error) {
      if (submitError !== undefined) throw submitError;
      const chainError = asChainError(error, { account: this.#address });
      if (chainError.fault.code === 'ChainUnavailable')
        throw new ChainError({ code: 'TransactionPending', txHash: hash }, { cause: error });
      throw chainError;
    }
  }

  /** Records a committed transaction's cost, adjusts the gas margin, and returns its result. */
  #settled(call: EntryCall, done: CommittedTransactionResponse): SendResult {
    if ('gas_unit_price' in done) {
      const cost = parseAptosInteger(done.gas_used) * parseAptosInteger(done.gas_unit_price);
      if (cost > this.#highestCost) this.#highestCost = cost;
    }
    if (done.success) {
      this.#marginPercent = MARGIN.percent;
      return { txHash: done.hash, version: parseAptosInteger(done.version) };
    }
    const fault = this.#faultOf(call, done.vm_status);
    if (fault.code === 'OutOfGas' && this.#marginPercent < MARGIN.most) this.#marginPercent *= 2n;
    return { fault };
  }

  #faultOf({ name }: EntryCall, vmStatus: string): ChainFault {
    return faultOfStatus(vmStatus, { account: this.#address, contract: contractOf(name) });
  }
}
