import * as z from 'zod';
import type { DevnetChain } from '../chain.ts';
import { decodeValue, encodeValue } from '../vm/move-json.ts';
import { parseType } from '../vm/move-types.ts';
import { invalidInput, notFound } from '../api-error.ts';
import { layoutsOf } from './render.ts';
import { tableItemKey } from '../state/state-keys.ts';
import {
  addressParam,
  jsonBody,
  parsingMove,
  readerOf,
  type ApiRequest,
  type ApiResponse,
  type Route,
} from './request.ts';

const ItemRequest = z.object({ key_type: z.string(), value_type: z.string(), key: z.json() });

const item = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const parsed = ItemRequest.safeParse(jsonBody(request));
  if (!parsed.success) throw invalidInput('The body is no table item request');
  const { read } = readerOf(chain, request);
  const layouts = layoutsOf(chain.modules, read);

  const key = encodeValue(parsed.data.key, parseType(parsed.data.key_type), layouts);
  const value = read(tableItemKey(addressParam(request, 'handle'), key));
  if (value === undefined) throw notFound('table_item_not_found', 'Table Item not found by Table handle and key');
  return { json: decodeValue(value, parseType(parsed.data.value_type), layouts) };
};

export const tableRoutes: readonly Route[] = [
  { method: 'POST', path: '/tables/:handle/item', handle: parsingMove(item) },
];
