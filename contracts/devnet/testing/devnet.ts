import { Aptos, AptosConfig, Ed25519Account, Network, isUserTransactionResponse } from '@aptos-labs/ts-sdk';
import type {
  Account,
  InputEntryFunctionData,
  InputGenerateTransactionOptions,
  UserTransactionResponse,
} from '@aptos-labs/ts-sdk';
import { cachedBuild } from '../../../tools/scripts/host/cached-build.ts';
import { openChain } from '../chain.ts';
import type { DevnetChain, ChainOptions } from '../chain.ts';
import { buildFramework } from '../framework.ts';
import type { FrameworkBundle } from '../framework.ts';
import { serve } from '../server.ts';

/** An in-process devnet with an unmodified SDK client. */
export type TestDevnet = {
  readonly chain: DevnetChain;
  readonly aptos: Aptos;
  readonly url: string;
  readonly stop: () => Promise<void>;
};

let bundle: Promise<FrameworkBundle> | undefined;
/** Compiles the framework once for all test processes. */
export const framework = (): Promise<FrameworkBundle> => (bundle ??= cachedBuild('move-framework', buildFramework));

/** Returns an SDK client for a devnet, with its default retries. */
export const sdkFor = (url: string): Aptos =>
  new Aptos(
    Object.assign(
      new AptosConfig({ network: Network.CUSTOM, transactionGenerationConfig: { defaultMaxGasAmount: 2_000_000 } }),
      { fullnode: `${url}/v1`, faucet: url },
    ),
  );

export const startDevnet = async ({
  indexer = false,
  ...options
}: Partial<ChainOptions> & { indexer?: boolean } = {}): Promise<TestDevnet> => {
  const chain = await openChain({ chainId: 4, framework, ...options });
  const server = await serve(chain, { timeTravel: true, indexer });
  const stop = async (): Promise<void> => {
    await server.close();
    chain.close();
  };
  return { chain, url: server.url, aptos: sdkFor(server.url), stop };
};

export const defaultGas = 1_000_000_000;

/** Creates an account with devnet gas. */
export const fundedAccount = async (aptos: Aptos, amount = defaultGas): Promise<Ed25519Account> => {
  const account = Ed25519Account.generate();
  await aptos.fundAccount({ accountAddress: account.accountAddress, amount, options: { waitForIndexer: false } });
  return account;
};

/** Sends a transaction with the SDK and waits. A failed transaction is returned, not thrown. */
export const call = async (
  aptos: Aptos,
  signer: Account,
  data: InputEntryFunctionData,
  options: InputGenerateTransactionOptions = {},
): Promise<UserTransactionResponse> => {
  const transaction = await aptos.transaction.build.simple({ sender: signer.accountAddress, data, options });
  const pending = await aptos.signAndSubmitTransaction({ signer, transaction });
  const done = await aptos.waitForTransaction({ transactionHash: pending.hash, options: { checkSuccess: false } });
  if (!isUserTransactionResponse(done)) throw new Error(`Not a user transaction: ${done.type}`);
  return done;
};

/** Moves the devnet's clock forward. */
export const advanceTime = async (url: string, seconds: number): Promise<void> => {
  const response = await fetch(`${url}/v1/devnet/advance_time`, { method: 'POST', body: JSON.stringify({ seconds }) });
  if (!response.ok) throw new Error(await response.text());
};
