import {
  AccountAddress,
  ChainId,
  EntryFunction,
  RawTransaction,
  TransactionPayloadEntryFunction,
  U64,
  generateSignedTransaction,
  SimpleTransaction,
} from '@aptos-labs/ts-sdk';
import * as z from 'zod';
import { addressBytes } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { faucetAccount } from '../faucet-key.ts';
import { invalidInput } from '../api-error.ts';
import { jsonBody, type ApiRequest, type ApiResponse, type Route } from './request.ts';

/** This is a million whole coins. */
const maxAmount = 100_000_000_000_000;
const Fund = z.object({ address: z.string(), amount: z.number().int().min(1).max(maxAmount) });
const timeToLiveSecs = 60n;
const gas = 20_000n;
const gasPrice = 100n;

/** Submits a transaction that mints devnet gas. Returns its hash. */
export const fund = (chain: DevnetChain, to: Uint8Array, amount: bigint): string => {
  const faucet = faucetAccount(chain.chainId);
  const sequence = chain.nextSequence(faucet.accountAddress.toUint8Array());
  const mint = EntryFunction.build('0x1::devnet_gas', 'mint', [], [new AccountAddress(to), new U64(amount)]);
  const expiration = chain.clockSecs() + timeToLiveSecs;
  const raw = new RawTransaction(
    faucet.accountAddress,
    sequence,
    new TransactionPayloadEntryFunction(mint),
    gas,
    gasPrice,
    expiration,
    new ChainId(chain.chainId),
  );
  const transaction = new SimpleTransaction(raw);
  const pending = chain.submit(
    generateSignedTransaction({
      transaction,
      senderAuthenticator: faucet.signTransactionWithAuthenticator(transaction),
    }),
  );
  return pending.hash;
};

const handle = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const parsed = Fund.safeParse(jsonBody(request));
  const to = parsed.success ? addressBytes(parsed.data.address) : undefined;
  if (!parsed.success || to === undefined)
    throw invalidInput(`The body is { address, amount } with an amount of 1 to ${maxAmount}`);
  return { json: { txn_hashes: [fund(chain, to, BigInt(parsed.data.amount))] } };
};

/** The route that the SDK's `fundAccount` calls. It is not under /v1. */
export const faucetRoutes: readonly Route[] = [{ method: 'POST', path: '/fund', handle }];
