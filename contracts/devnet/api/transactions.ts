import * as z from 'zod';
import { hex } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { DevnetApiError, notFound } from '../api-error.ts';
import { renderChanges } from '../state/changes.ts';
import type { StoredTransaction } from '../state/store.ts';
import { addressParam, hashParam, limitQuery, numberParam, numberQuery } from './request.ts';
import type { ApiRequest, ApiResponse, Route } from './request.ts';

const signedTransaction = 'application/x.aptos.signed_transaction+bcs';

const Record = z.looseObject({ type: z.string() });

/** Renders a stored transaction with its changes. */
export const renderStored = (chain: DevnetChain, stored: StoredTransaction) => ({
  ...Record.parse(JSON.parse(stored.record)),
  changes: renderChanges(chain, stored.version),
});

const requireBcs = (request: ApiRequest): void => {
  if (!request.contentType.startsWith(signedTransaction))
    throw new DevnetApiError(415, 'web_framework_error', `The devnet takes transactions as ${signedTransaction}`);
};

const submit = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  requireBcs(request);
  return { status: 202, json: chain.submit(request.body) };
};

const simulate = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  requireBcs(request);
  const isSet = (name: string): boolean => request.query.get(name) === 'true';
  const estimate = { maxGasAmount: isSet('estimate_max_gas_amount'), gasUnitPrice: isSet('estimate_gas_unit_price') };
  return { json: [chain.simulate(request.body, estimate)] };
};

const findTransaction = (chain: DevnetChain, hash: Uint8Array): unknown => {
  const stored = chain.store.transaction({ hash });
  return stored === undefined ? chain.pending(hash) : renderStored(chain, stored);
};

const byHash = (chain: DevnetChain, hash: Uint8Array): ApiResponse => {
  const json = findTransaction(chain, hash);
  if (json === undefined)
    throw notFound('transaction_not_found', `Transaction not found by Transaction hash(${hex(hash)})`);
  return { json };
};

const waitByHash = async (chain: DevnetChain, hash: Uint8Array): Promise<ApiResponse> => {
  if (chain.store.transaction({ hash }) === undefined && chain.pending(hash) !== undefined) await chain.wait(hash);
  return byHash(chain, hash);
};

const byVersion = (chain: DevnetChain, version: number): ApiResponse => {
  const stored = chain.store.transaction({ version });
  if (stored === undefined)
    throw notFound('transaction_not_found', `Transaction not found by Ledger version(${version})`);
  return { json: renderStored(chain, stored) };
};

const list = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const limit = limitQuery(request);
  const start = numberQuery(request, 'start') ?? Math.max(0, chain.tip().lastVersion - limit + 1);
  return { json: chain.store.transactions(start, limit).map((t) => renderStored(chain, t)) };
};

const ofAccount = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const start = BigInt(numberQuery(request, 'start') ?? 0);
  return {
    json: chain.store
      .transactionsOf(addressParam(request), start, limitQuery(request))
      .map((t) => renderStored(chain, t)),
  };
};

export const transactionRoutes: readonly Route[] = [
  { method: 'POST', path: '/transactions', handle: submit },
  { method: 'POST', path: '/transactions/simulate', handle: simulate },
  { method: 'GET', path: '/transactions', handle: list },
  { method: 'GET', path: '/transactions/by_hash/:hash', handle: (chain, request) => byHash(chain, hashParam(request)) },
  {
    method: 'GET',
    path: '/transactions/wait_by_hash/:hash',
    handle: (chain, request) => waitByHash(chain, hashParam(request)),
  },
  {
    method: 'GET',
    path: '/transactions/by_version/:version',
    handle: (chain, request) => byVersion(chain, numberParam(request, 'version')),
  },
  { method: 'GET', path: '/accounts/:address/transactions', handle: ofAccount, indexed: true },
];
