import { BcsError } from '../bcs-reader.ts';
import { fromHex, addressBytes } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { MoveJsonError } from '../vm/move-json.ts';
import { MoveTypeError } from '../vm/move-types.ts';
import type { ReadEntry } from '../vm/modules.ts';
import { invalidInput, notFound } from '../api-error.ts';

/** A parsed request, with its path parameters, query and size-limited body. */
export type ApiRequest = {
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly contentType: string;
  readonly body: Uint8Array;
};
export type ApiResponse = {
  readonly status?: number;
  readonly json: unknown;
  readonly headers?: Readonly<Record<string, string>>;
};
export type Handler = (chain: DevnetChain, request: ApiRequest) => ApiResponse | Promise<ApiResponse>;
export type Route = {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly handle: Handler;
  /** On Aptos this route needs the internal indexer, which a default node lacks. */
  readonly indexed?: true;
};

export const param = (request: ApiRequest, name: string): string => request.params[name] ?? '';

export const addressParam = (request: ApiRequest, name = 'address'): Uint8Array => {
  const text = param(request, name);
  const bytes = addressBytes(text.startsWith('0x') ? text : `0x${text}`);
  if (bytes === undefined) throw invalidInput(`Not an address: ${text}`);
  return bytes;
};

export const hashParam = (request: ApiRequest): Uint8Array => {
  const bytes = fromHex(param(request, 'hash'));
  if (bytes?.length !== 32) throw invalidInput('Not a transaction hash');
  return bytes;
};

const wholeNumber = (text: string, name: string): number => {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(value)) throw invalidInput(`${name} is no whole number`);
  return value;
};

export const numberParam = (request: ApiRequest, name: string): number => wholeNumber(param(request, name), name);

export const numberQuery = (request: ApiRequest, name: string): number | undefined => {
  const text = request.query.get(name);
  return text === null || text === '' ? undefined : wholeNumber(text, name);
};

/** A list's default and maximum page size, as on Aptos. */
export type PageSize = { readonly usual: number; readonly most: number };
const transactionPage: PageSize = { usual: 25, most: 100 };
export const limitQuery = (request: ApiRequest, { usual, most }: PageSize = transactionPage): number => {
  const limit = numberQuery(request, 'limit') ?? usual;
  if (limit === 0) throw invalidInput('Given limit value (0) must not be zero');
  return Math.min(limit, most);
};

/** Returns a reader at the query's version, or the newest. Throws for a future version. */
export const readerOf = (
  chain: DevnetChain,
  request: ApiRequest,
): { read: ReadEntry; version: number; latest: boolean } => {
  const version = numberQuery(request, 'ledger_version');
  const newest = chain.tip().lastVersion;
  if (version === undefined || version === newest)
    return { read: (key) => chain.store.read(key), version: newest, latest: true };
  if (version > newest)
    throw notFound('version_not_found', `Ledger version ${version} is not there yet: the newest is ${newest}`);
  return { read: (key) => chain.store.read(key, version), version, latest: false };
};

export const jsonBody = (request: ApiRequest): unknown => {
  try {
    return JSON.parse(Buffer.from(request.body).toString('utf8'));
  } catch {
    throw invalidInput('The body is no JSON');
  }
};

/** Answers a request with a malformed Move type or value as invalid input. */
export const parsingMove =
  (handle: (chain: DevnetChain, request: ApiRequest) => ApiResponse): Handler =>
  (chain, request) => {
    try {
      return handle(chain, request);
    } catch (error) {
      const isMalformed = error instanceof BcsError || error instanceof MoveJsonError || error instanceof MoveTypeError;
      throw isMalformed ? invalidInput(error.message) : error;
    }
  };
