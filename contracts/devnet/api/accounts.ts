/** The Aptos API's routes under /accounts: an account, its resources, modules and balance. */
import { BcsReader } from '../bcs-reader.ts';
import { readAccount, readGas } from '../accounts.ts';
import { addressText, bytesOf, fromHex, hex, keyOf } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { renderResource } from '../state/changes.ts';
import { isIdentifier } from '../vm/move-types.ts';
import { invalidInput, notFound } from '../api-error.ts';
import { layoutsOf } from './render.ts';
import { entryPrefix, resourceKey, structType } from '../state/state-keys.ts';
import { readStructTag } from '../vm/type-tags.ts';
import { addressParam, limitQuery, param, parsingMove, readerOf } from './request.ts';
import type { ApiRequest, ApiResponse, Route } from './request.ts';

const entriesPage = { usual: 9999, most: 9999 } as const;

/** A state key has 32 bytes of address and one of kind before the entry's name. */
const nameOffset = 33;
const nameReader = (key: Uint8Array): BcsReader => new BcsReader(key.subarray(nameOffset));

type Page = {
  readonly rows: readonly { key: Uint8Array; value: Uint8Array }[];
  readonly headers: Readonly<Record<string, string>>;
};

/** Returns one page of an account's entries, with a cursor header if there are more. */
const page = (chain: DevnetChain, request: ApiRequest, kind: 'resource' | 'module'): Page => {
  const prefix = entryPrefix(addressParam(request), kind);
  const cursor = request.query.get('start');
  const start = cursor === null ? prefix : fromHex(cursor);
  if (start === undefined || !keyOf(start).startsWith(keyOf(prefix)))
    throw invalidInput('start is no cursor of this list');
  const limit = limitQuery(request, entriesPage);
  const rows = chain.store.scan(prefix, readerOf(chain, request).version, limit + 1, start);
  const next = rows[limit];
  return { rows: rows.slice(0, limit), headers: next === undefined ? {} : { 'x-aptos-cursor': hex(next.key) } };
};

/** As on Aptos, an unused account exists with sequence number 0. */
const account = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const { sequenceNumber, authenticationKey } = readAccount(readerOf(chain, request).read, addressParam(request));
  return { json: { sequence_number: sequenceNumber.toString(), authentication_key: hex(authenticationKey) } };
};

const resource = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const { read } = readerOf(chain, request);
  const address = addressParam(request);
  const type = structType(param(request, 'type'));
  const value = read(resourceKey(address, type));
  if (value === undefined)
    throw notFound(
      'resource_not_found',
      `Resource not found by Address(${addressText(address)}), Struct tag(${param(request, 'type')})`,
    );
  return { json: renderResource(type, value, layoutsOf(chain.modules, read)) };
};

const resources = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const layouts = layoutsOf(chain.modules, readerOf(chain, request).read);
  const { rows, headers } = page(chain, request, 'resource');
  return {
    headers,
    json: rows.map(({ key, value }) => renderResource(readStructTag(nameReader(key)), value, layouts)),
  };
};

const module = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const { read } = readerOf(chain, request);
  const address = addressParam(request);
  const name = param(request, 'module');
  if (!isIdentifier(name)) throw invalidInput(`Not a module name: ${name}`);
  const bytecode = chain.modules.bytecode(read, address, name);
  if (bytecode === undefined)
    throw notFound('module_not_found', `Module not found by Address(${addressText(address)}), Module name(${name})`);
  return { json: { bytecode: hex(bytecode), abi: chain.modules.abi(read, address, name) } };
};

const modules = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const { read } = readerOf(chain, request);
  const address = addressParam(request);
  const { rows, headers } = page(chain, request, 'module');
  const names = rows.map(({ key }) => nameReader(key).string());
  return {
    headers,
    json: names.map((name) => ({
      bytecode: hex(chain.modules.bytecode(read, address, name) ?? bytesOf('')),
      abi: chain.modules.abi(read, address, name),
    })),
  };
};

/** The SDK's names for APT all map to devnet gas, which pays all fees here. */
const gasNames: ReadonlySet<string> = new Set([
  '0x1::aptos_coin::AptosCoin',
  '0x1::devnet_gas::DevnetGas',
  '0xa',
  `0x${'a'.padStart(64, '0')}`,
]);

const balance = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const asset = param(request, 'asset');
  if (!gasNames.has(asset))
    throw invalidInput(
      'The devnet tells balances of its gas only; view 0x1::primary_fungible_store::balance for others',
    );
  return { json: Number(readGas(readerOf(chain, request).read, addressParam(request))) };
};

/** Legacy event handles are always empty. Module events appear in their transactions. */
const noEvents = (_chain: DevnetChain, request: ApiRequest): ApiResponse => {
  addressParam(request); // Throws for a malformed address.
  return { json: [] };
};

export const accountRoutes: readonly Route[] = [
  { method: 'GET', path: '/accounts/:address', handle: account },
  { method: 'GET', path: '/accounts/:address/resources', handle: resources, indexed: true },
  { method: 'GET', path: '/accounts/:address/resource/:type', handle: parsingMove(resource) },
  { method: 'GET', path: '/accounts/:address/modules', handle: modules, indexed: true },
  { method: 'GET', path: '/accounts/:address/module/:module', handle: module },
  { method: 'GET', path: '/accounts/:address/balance/:asset', handle: balance },
  { method: 'GET', path: '/accounts/:address/events/:number', handle: noEvents, indexed: true },
];
