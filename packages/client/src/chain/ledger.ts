/**
 * An account owner's client for the contracts, built on the unmodified Aptos SDK (rules K2, K8,
 * K9).
 */
import {
  Account,
  APTOS_COIN,
  AptosApiError,
  Ed25519PrivateKey,
  getAptosFullNode,
  isUserTransactionResponse,
  type Aptos,
  type EntryFunctionArgumentTypes,
  type LedgerInfo,
  type SimpleEntryFunctionArgumentTypes,
  type SimpleTransaction,
  type UserTransactionResponse,
} from '@aptos-labs/ts-sdk';
import { firstVersion, type ContractsEdition } from '@scs/proto';
import { senderOf, type Sender, readRecovery, type ContractsAt } from '@scs/proto/aptos';
import { fromHex } from '@scs/protocol/core';
import { realClock } from '@scs/runtime';
import { ScsError } from '../errors.ts';
import { accountEventsOf, type AccountEvent } from './account-events.ts';
import { toChainError, noChainError, errorOfVmStatus, withHash } from './chain-errors.ts';
import { connectNode, interruptedError, rejectOnTimeout, type Caller } from './node-transport.ts';

export type MoveArgument = SimpleEntryFunctionArgumentTypes | EntryFunctionArgumentTypes;
/** An entry function such as `escrow::deposit`, and its arguments after the signer. */
export interface ContractCall {
  readonly name: string;
  readonly args: readonly MoveArgument[];
  /** The module's address, if it is not one of our contracts. */
  readonly address?: string;
  readonly typeArguments?: readonly string[];
}
export interface CallOutcome {
  readonly call: string;
  /** Undefined if the transaction was only simulated. */
  readonly hash: string | undefined;
  readonly gasUnits: bigint;
  /** In base units of the chain's native coin. */
  readonly gasPrice: bigint;
  readonly happenings: readonly AccountEvent[];
}
export interface SettledBatch {
  readonly tasksRoot: string;
  readonly taskCount: bigint;
  readonly epoch: bigint;
}
/** A ledger version and its time in seconds. Views at the same version are consistent. */
export interface LedgerPoint {
  readonly version: bigint;
  readonly seconds: bigint;
}

/** The local clock may be ahead, so `catchUp` waits for no node that would need longer. */
const CATCH_UP_MS = 30_000;
/** A node's time grows in steps, block by block. */
const BLOCK_MS = 100;

const NOT_FOUND = 404;
export const PRUNED = 410;

/** Resolves to undefined if the request fails with this HTTP status. */
export const unlessStatus = <T>(status: number, asked: Promise<T>): Promise<T | undefined> =>
  asked.catch((cause: unknown) => {
    if (cause instanceof AptosApiError && cause.status === status) return undefined;
    throw cause;
  });

/** Returns the next batch's number at a version, or 0 before the contracts were initialised. */
export const nextBatchAt = async ({ aptos, contract }: ContractsAt, version: bigint): Promise<bigint> => {
  const asked = aptos.getAccountResource<{ next: unknown }>({
    accountAddress: contract,
    resourceType: `${contract}::settlement::Settlements`,
    options: { ledgerVersion: version },
  });
  const found = await unlessStatus(NOT_FOUND, asked);
  return found === undefined ? 0n : parseChainInteger(found.next);
};

export class Ledger {
  /** The SDK's client, also for transactions that call none of our contracts. */
  readonly aptos: Aptos;
  readonly sender: Sender;
  readonly #contract: string;
  readonly #chainId: number | undefined;
  readonly #caller: Caller;
  #edition: ContractsEdition | undefined;
  /** Takes a genesis, or the contracts' address alone. */
  constructor(
    url: string,
    { chain }: { readonly chain?: { readonly contract: string; readonly chainId?: number } },
    caller: Caller = {},
  ) {
    if (!chain) throw noChainError();
    this.aptos = connectNode(url, chain.chainId, caller);
    this.sender = senderOf(this.aptos);
    this.#contract = chain.contract;
    this.#chainId = chain.chainId;
    this.#caller = caller;
  }

  chainId(): Promise<number> {
    return this.#ask('the ledger', async () => (await this.#info()).chain_id);
  }

  /**
   * Returns the latest version. Throws ScsError if the node is unreachable or serves a different
   * chain.
   */
  async check(): Promise<LedgerPoint> {
    const { chain_id: chainId, ledger_version, ledger_timestamp } = await this.#ask('the ledger', () => this.#info());
    if (this.#chainId !== undefined && chainId !== this.#chainId)
      throw new ScsError(
        'WrongChain',
        `The node serves chain ${chainId}; the genesis names chain ${this.#chainId}. Give another --chain-url.`,
      );
    return { version: parseChainInteger(ledger_version), seconds: parseChainInteger(ledger_timestamp) / 1_000_000n };
  }

  /**
   * Waits until the node's ledger has reached the present, so that it shows what an earlier command
   * has sent. Call it before a reading that decides how much to pay.
   */
  async catchUp(): Promise<void> {
    const { clock = realClock, signal, err } = this.#caller;
    const began = clock.now();
    for (let waitedMs = 0; ;) {
      const { ledger_timestamp } = await this.#ask('the ledger', () => this.#info());
      const behindMs = began - Number(parseChainInteger(ledger_timestamp) / 1_000n);
      if (behindMs <= 0 || waitedMs + behindMs > CATCH_UP_MS) return;
      if (behindMs > 1_000) err?.("The chain's node is behind this machine's clock; waiting ...");
      await clock.sleep(behindMs + BLOCK_MS, signal);
      waitedMs += behindMs + BLOCK_MS;
    }
  }

  /** Returns the first version that the node has not pruned. */
  oldestVersion(): Promise<bigint> {
    return this.#ask('the ledger', async () => parseChainInteger((await this.#info()).oldest_ledger_version));
  }

  /** Returns the genesis digest that the contracts were initialised with, in hex. */
  async genesis(): Promise<string> {
    const [digest] = await this.view('committee::genesis', []);
    return bareHex(digest);
  }

  /** Returns undefined if the contract has not accepted that batch. */
  async batch(number: bigint): Promise<SettledBatch | undefined> {
    const [next] = await this.view('settlement::next_number', []);
    if (number >= parseChainInteger(next) || number < 1n) return undefined;
    const [tasksRoot, taskCount, epoch] = await this.view('settlement::batch', [number]);
    return { tasksRoot: bareHex(tasksRoot), taskCount: parseChainInteger(taskCount), epoch: parseChainInteger(epoch) };
  }

  /** Returns the transaction that settled a batch, or undefined if the node has pruned it. */
  settlementTransaction(number: bigint): Promise<{ readonly hash: string; readonly version: string } | undefined> {
    return this.#ask('the settling transaction', async () => {
      const version = await this.#settlingVersion(number);
      if (version === undefined) return undefined;
      const found = await unlessStatus(PRUNED, this.aptos.getTransactionByVersion({ ledgerVersion: version }));
      return found && isUserTransactionResponse(found) ? { hash: found.hash, version: found.version } : undefined;
    });
  }

  /** Searches the node's history for the first version at which the batch is settled. */
  async #settlingVersion(batch: bigint): Promise<bigint | undefined> {
    const info = await this.#info();
    // A version in the searched range may turn out to be pruned. The node keeps pruning during the
    // search, and another node behind the same URL may keep less history.
    let newestPruned = -1n;
    const isSettledAt = async (at: bigint): Promise<boolean> => {
      const next = await unlessStatus(PRUNED, nextBatchAt({ aptos: this.aptos, contract: this.#contract }, at));
      if (next !== undefined) return next > batch;
      if (at > newestPruned) newestPruned = at;
      return false;
    };
    const version = await firstVersion({
      happenedBy: isSettledAt,
      oldest: parseChainInteger(info.oldest_ledger_version),
      newest: parseChainInteger(info.ledger_version),
    });
    if (version === undefined) return undefined;
    // If the version before it is pruned, the batch may have been settled earlier.
    return version - 1n <= newestPruned ? undefined : version;
  }

  /** Returns undefined if the node doesn't know the transaction or has not executed it. */
  transaction(hash: string): Promise<{ readonly success: boolean; readonly version: string } | undefined> {
    return this.#ask(`transaction ${hash}`, async () => {
      const found = await unlessStatus(NOT_FOUND, this.aptos.getTransactionByHash({ transactionHash: hash }));
      return found && isUserTransactionResponse(found) ? { success: found.success, version: found.version } : undefined;
    });
  }

  /** Returns the balance that pays for gas, in base units of the chain's native coin. */
  gasBalance(address: string): Promise<bigint> {
    return this.#ask('the gas balance', async () => {
      const balance = await this.aptos.getBalance({ accountAddress: address, asset: APTOS_COIN });
      return BigInt(balance);
    });
  }

  /** Signs and changes nothing. Throws ScsError with an explanation if the contract aborts. */
  async simulate(seed: string, call: ContractCall): Promise<CallOutcome> {
    const account = accountOf(seed);
    const request = (): Promise<UserTransactionResponse> => this.sender.simulate(account, this.#payload(call));
    return this.#outcomeOf(call, undefined, await this.#ask(call.name, request, account.accountAddress.toStringLong()));
  }

  /**
   * Signs once, submits and waits. It simulates first, so that a rejected call costs nothing. If the
   * outcome is unknown, the ScsError is `TransactionPending` or `Interrupted`. Every error after the
   * signature has the hash. With `readAt`, the call runs only as the account's first transaction
   * after that reading.
   */
  async call(seed: string, call: ContractCall, readAt?: LedgerPoint): Promise<CallOutcome> {
    const account = accountOf(seed);
    const address = account.accountAddress.toStringLong();
    // A node that lacks the account's last transaction would give a sequence number that is used.
    if (!readAt) await this.catchUp();
    let hash: string | undefined;
    const done = await this.sender
      .send(account, this.#payload(call), { asOf: readAt?.version, onSigned: (signed) => (hash = signed) })
      .catch((cause: unknown) => {
        throw withHash(this.#errorOf(call.name, cause, address), hash);
      });
    if (!done.success) throw withHash(errorOfVmStatus(call.name, done.vm_status, address), hash);
    try {
      return this.#outcomeOf(call, done.hash, done);
    } catch {
      // An error without the hash would tell the user that nothing was signed.
      const message = `The node says that ${call.name} took effect, but its reply is malformed.`;
      throw withHash(new ScsError('TransactionPending', message), hash);
    }
  }

  /**
   * Builds a transaction of `sender` whose gas `feePayer` pays (AIP-39). It simulates first, and
   * throws ScsError if the call would fail. The sender's account need not exist.
   */
  prepareSponsored(sender: string, feePayer: string, call: ContractCall): Promise<SimpleTransaction> {
    return this.#ask(call.name, () => this.sender.prepareSponsored(sender, feePayer, this.#payload(call)), feePayer);
  }

  /** Calls a view function at `point`, or at the latest version. */
  view(
    name: string,
    functionArguments: (string | bigint | number)[],
    point?: LedgerPoint,
  ): Promise<readonly unknown[]> {
    const payload = { function: this.#qualifiedName(name), functionArguments };
    return this.#ask(name, () =>
      this.aptos.view(point ? { payload, options: { ledgerVersion: point.version } } : { payload }),
    );
  }

  /** Runs a reader of the contracts, and turns its failure into a ScsError that names `what`. */
  read<T>(what: string, reader: (at: ContractsAt) => Promise<T>): Promise<T> {
    return this.#ask(what, () => reader({ aptos: this.aptos, contract: this.#contract }));
  }

  async edition(): Promise<ContractsEdition> {
    this.#edition ??= (await this.read("the contracts' edition", readRecovery)).edition;
    return this.#edition;
  }

  /** Bypasses the SDK's cache, which may be stale. */
  async #info(): Promise<LedgerInfo> {
    const aptosConfig = this.aptos.config;
    return (await getAptosFullNode<Record<string, never>, LedgerInfo>({ aptosConfig, originMethod: 'scs', path: '' }))
      .data;
  }

  #payload({ name, args, address, typeArguments = [] }: ContractCall) {
    return {
      function: this.#qualifiedName(name, address),
      functionArguments: [...args],
      typeArguments: [...typeArguments],
    };
  }

  #outcomeOf({ name }: ContractCall, hash: string | undefined, done: UserTransactionResponse): CallOutcome {
    const happenings = accountEventsOf(done.events, this.#contract);
    return {
      call: name,
      hash,
      gasUnits: parseChainInteger(done.gas_used),
      gasPrice: parseChainInteger(done.gas_unit_price),
      happenings,
    };
  }

  #qualifiedName(name: string, address = this.#contract): `${string}::${string}::${string}` {
    const [module, fn] = name.split('::');
    return `${address}::${module}::${fn}`;
  }

  /** Runs a request with a timeout, and turns any failure into a ScsError that names `what`. */
  async #ask<T>(what: string, call: () => Promise<T>, address?: string): Promise<T> {
    try {
      return await Promise.race([call(), rejectOnTimeout(what, this.#caller.signal)]);
    } catch (cause) {
      throw this.#errorOf(what, cause, address);
    }
  }

  #errorOf(what: string, cause: unknown, address?: string): ScsError {
    const error = toChainError(what, cause, address);
    if (!this.#caller.signal?.aborted) return error;
    return error.code === 'TransactionPending' ? new ScsError('Interrupted', error.message) : interruptedError();
  }
}

export const accountOf = (seed: string): Account =>
  Account.fromPrivateKey({ privateKey: new Ed25519PrivateKey(fromHex(seed)) });

/** Throws ScsError if the value is not an integer, which our contracts never return. */
export const parseChainInteger = (value: unknown): bigint => {
  const text = String(value);
  if (!/^\d{1,39}$/.test(text))
    throw new ScsError('ChainMalformed', `The chain's node answered "${text.slice(0, 40)}" where a number was due.`);
  return BigInt(text);
};
const bareHex = (hexWith0x: unknown): string => String(hexWith0x).replace(/^0x/, '');
