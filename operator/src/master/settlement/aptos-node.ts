/**
 * A read-only client of an Aptos fullnode. It needs only what a default node serves: no indexer and limited history
 * (docs/design/settlement.md, "A default node is enough"). Every failure is a ChainError.
 */
import { APTOS_COIN, AptosApiError, getAptosFullNode } from '@aptos-labs/ts-sdk';
import type {
  AccountAddress,
  Aptos,
  LedgerInfo,
  MoveValue,
  MoveVector,
  TransactionResponse,
  U8,
  ViewFunctionABI,
} from '@aptos-labs/ts-sdk';
import type { Clock } from '@scs/runtime';
import { connectAptos } from '@scs/proto/aptos';
import { parseAptosInteger, invalidAnswerError } from './aptos-answers.ts';
import { asChainError, errorCodeOf, type CallAddresses } from './chain-fault.ts';
import { ChainError, type ChainPoint } from './chain.ts';

export interface AptosNodeConfig {
  /** The URL of the fullnode's API, ending in `/v1`. */
  readonly url: string;
  readonly chainId: number;
  readonly apiKey?: string;
  /** The timeout of one request. The default is 10 s. */
  readonly requestTimeoutMs?: number;
  /** In octas for a gas unit. */
  readonly maxGasPrice?: bigint | undefined;
  readonly clock?: Clock;
  /** Gets a line about each slow transaction and each capped price. */
  readonly say?: (line: string) => void;
}

/**
 * Picks a node's key from the comma-separated `keys`, one per URL. An empty key is not sent. A
 * single key is sent only to the first URL's origin.
 */
export const apiKeyOf = (
  keys: string | undefined,
  urls: readonly string[],
  node: number,
): Pick<AptosNodeConfig, 'apiKey'> => {
  const each = keys?.split(',') ?? [];
  const isShared = each.length === 1 && new URL(urls[node]!).origin === new URL(urls[0]!).origin;
  const apiKey = each[isShared ? 0 : node]?.trim();
  return apiKey ? { apiKey } : {};
};

/** A function, as `address::module::name`. */
export type FunctionName = `${string}::${string}::${string}`;
export const contractOf = (name: FunctionName): string => name.split('::')[0] ?? '';
export type ViewArgument = bigint | U8 | MoveVector<U8> | MoveVector<AccountAddress> | MoveVector<MoveVector<U8>>;
export interface Ledger extends ChainPoint {
  /** The node has pruned older versions. */
  readonly oldestVersion: bigint;
}
type Query = Record<string, bigint>;

export class AptosNode {
  /** The SDK client, for sending transactions. */
  readonly sdk: Aptos;
  readonly #chainId: number;

  /** Connects lazily. */
  constructor({ requestTimeoutMs = 10_000, ...config }: AptosNodeConfig) {
    this.#chainId = config.chainId;
    this.sdk = connectAptos({ ...config, timeoutMs: requestTimeoutMs, isPatient: false });
  }

  /** Returns the latest version and its time. Throws if the node serves another chain. */
  async ledger(): Promise<Ledger> {
    const info = await this.#get<LedgerInfo>('');
    if (info.chain_id !== this.#chainId)
      throw new ChainError({ code: 'WrongChain', expected: this.#chainId, got: info.chain_id });
    return {
      ledgerVersion: parseAptosInteger(info.ledger_version),
      timestampMs: parseAptosInteger(info.ledger_timestamp) / 1000n,
      oldestVersion: parseAptosInteger(info.oldest_ledger_version),
    };
  }

  /** Returns the time of the block that contains the version. */
  async blockTimeMs(version: bigint): Promise<bigint> {
    const block = await this.#get<{ block_timestamp?: unknown }>(`blocks/by_version/${version}`);
    return parseAptosInteger(block.block_timestamp) / 1000n;
  }

  /** Calls a view function at the given version, or the latest. */
  view(
    name: FunctionName,
    abi: ViewFunctionABI,
    functionArguments: readonly ViewArgument[],
    version?: bigint,
  ): Promise<MoveValue[]> {
    return this.#call(
      async () => {
        const answer: unknown = await this.sdk.view({
          payload: { function: name, functionArguments: [...functionArguments], abi },
          ...(version === undefined ? {} : { options: { ledgerVersion: version } }),
        });
        if (!Array.isArray(answer)) throw invalidAnswerError('list of results');
        return answer;
      },
      { contract: contractOf(name) },
    );
  }

  /** Returns a resource's fields, or undefined if it is absent or the version is pruned. */
  async resource(
    address: string,
    type: string,
    version?: bigint,
  ): Promise<Readonly<Record<string, unknown>> | undefined> {
    const params: Query = version === undefined ? {} : { ledger_version: version };
    const found = await this.#find<{ data?: unknown }>(
      `accounts/${address}/resource/${encodeURIComponent(type)}`,
      params,
    );
    if (found === undefined) return undefined;
    if (typeof found.data !== 'object' || found.data === null) throw invalidAnswerError('resource');
    return { ...found.data };
  }

  /** Throws `ContractMissing` if the module does not exist. */
  async checkModule(address: string, name: string): Promise<void> {
    await this.#get(`accounts/${address}/module/${name}`, { contract: address });
  }

  /** Returns undefined if the node does not have that version. */
  transactionAt(version: bigint): Promise<TransactionResponse | undefined> {
    return this.#find<TransactionResponse>(`transactions/by_version/${version}`);
  }

  /** Returns the account's balance in base units of the gas coin. */
  async balance(address: string): Promise<bigint> {
    const found = await this.#find<number>(`accounts/${address}/balance/${APTOS_COIN}`);
    return found === undefined ? 0n : parseAptosInteger(String(found));
  }

  /** Bypasses the SDK's cache, which all nodes would share. */
  #get<T extends object>(path: string, concerned?: CallAddresses): Promise<T> {
    return this.#call(() => this.#raw<T>(path), concerned);
  }
  /** Returns undefined if the node answers "not found" or "pruned". */
  #find<T>(path: string, params: Query = {}): Promise<T | undefined> {
    return this.#raw<T>(path, params).catch((error: unknown) => {
      const absent = /^(resource|account|transaction)_not_found$|^version_pruned$/;
      if (error instanceof AptosApiError && absent.test(errorCodeOf(error.data))) return undefined;
      throw asChainError(error, {});
    });
  }
  async #raw<T>(path: string, params: Query = {}): Promise<T> {
    const aptosConfig = this.sdk.config;
    const { data } = await getAptosFullNode<Query, T & object>({ aptosConfig, originMethod: 'scs', path, params });
    return data;
  }

  async #call<T>(run: () => Promise<T>, concerned: CallAddresses = {}): Promise<T> {
    try {
      return await run();
    } catch (error) {
      throw asChainError(error, concerned);
    }
  }
}
