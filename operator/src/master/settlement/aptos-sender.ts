/** A master's gas account. It queues calls for the shared sender, and names their faults (P4). */
import {
  Account,
  Ed25519PrivateKey,
  type EntryFunctionABI,
  type EntryFunctionArgumentTypes,
  type SimpleEntryFunctionArgumentTypes,
} from '@aptos-labs/ts-sdk';
import { SendError, senderOf } from '@scs/proto/aptos';
import { fromHex } from '@scs/protocol/core';
import { parseAptosInteger } from './aptos-answers.ts';
import { contractOf, type AptosNode, type FunctionName } from './aptos-node.ts';
import { asChainError, faultOfStatus } from './chain-fault.ts';
import type { ChainFault, GasReading } from './chain.ts';

export interface AptosSenderConfig {
  /** The seed of the gas account's Ed25519 key: 32 bytes in hex. */
  readonly gasKey: string;
  /** A transaction expires after this time. The default is 30 s. */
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

export class AptosSender {
  readonly #node: AptosNode;
  readonly #account: Account;
  readonly #address: string;
  readonly #commitTimeoutSeconds: number | undefined;
  /** Transactions are sent one at a time, or they would share a sequence number. */
  #sending: Promise<unknown> = Promise.resolve();
  #highestCost = 0n;

  constructor(node: AptosNode, { gasKey, commitTimeoutSeconds }: AptosSenderConfig) {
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
   * nothing. Call it inside `serialized`. Throws a ChainError if the transaction was not seen to
   * commit, and the caller then queries the chain or retries.
   */
  async transact({ name, abi, arguments: args }: EntryCall): Promise<SendResult> {
    const concerned = { account: this.#address, contract: contractOf(name) };
    const call = { function: name, functionArguments: [...args], abi };
    try {
      const done = await senderOf(this.#node.sdk).send(this.#account, call, {
        lifetimeSeconds: this.#commitTimeoutSeconds,
      });
      const cost = parseAptosInteger(done.gas_used) * parseAptosInteger(done.gas_unit_price);
      if (cost > this.#highestCost) this.#highestCost = cost;
      if (!done.success) return { fault: faultOfStatus(done.vm_status, concerned) };
      return { txHash: done.hash, version: parseAptosInteger(done.version) };
    } catch (thrown) {
      const error = asChainError(thrown, concerned);
      if (thrown instanceof SendError && thrown.fault.kind === 'simulation') return { fault: error.fault };
      throw error;
    }
  }
}
