/** Serves POST /view, which calls a read-only Move function. The request is in BCS or in JSON. */
import * as z from 'zod';
import { BcsReader } from '../bcs-reader.ts';
import { addressBytes } from '../bytes.ts';
import type { DevnetChain } from '../chain.ts';
import { viewGas } from '../limits.ts';
import type { FunctionAbi, ReadEntry } from '../vm/modules.ts';
import { encodeValue, fromVmJson, MoveJsonError, type Json, type Layouts } from '../vm/move-json.ts';
import { isIdentifier, parseType, substitute, type MoveType } from '../vm/move-types.ts';
import { overlay } from '../state/overlay.ts';
import { invalidInput } from '../api-error.ts';
import { layoutsOf } from './render.ts';
import { readFunctionCall } from '../transaction.ts';
import { typeTagBytes } from '../vm/type-tags.ts';
import type { FunctionCall } from '../vm/vm.ts';
import { parseVmError } from '../vm/vm-status.ts';
import { jsonBody, parsingMove, readerOf, type ApiRequest, type ApiResponse, type Route } from './request.ts';

const bcsView = 'application/x.aptos.view_function+bcs';
const JsonView = z.object({
  function: z.string().max(400),
  type_arguments: z.array(z.string()).max(16).default([]),
  arguments: z.array(z.json()).max(64).default([]),
});

type View = { readonly call: FunctionCall; readonly typeArguments: readonly MoveType[] };

type FunctionId = Pick<FunctionCall, 'address' | 'module' | 'name'>;

const parseFunctionId = (text: string): FunctionId => {
  const [addressText = '', module = '', name = '', ...surplus] = text.split('::');
  const address = addressBytes(addressText);
  if (address === undefined || !isIdentifier(module) || !isIdentifier(name) || surplus.length > 0)
    throw invalidInput('function is address::module::name');
  return { address, module, name };
};

const abiOf = (chain: DevnetChain, read: ReadEntry, { address, module, name }: FunctionId): FunctionAbi => {
  const abi = chain.modules.function(read, address, module, name);
  if (abi === undefined) throw invalidInput(`There is no public function ${module}::${name} at that address`);
  return abi;
};

const fromBcs = (request: ApiRequest): View => {
  const reader = new BcsReader(request.body);
  const view = readFunctionCall(reader);
  reader.end();
  return view;
};

const fromJson = (chain: DevnetChain, read: ReadEntry, layouts: Layouts, request: ApiRequest): View => {
  const body = JsonView.safeParse(jsonBody(request)).data;
  if (!body) throw invalidInput('The body is no view request');
  const id = parseFunctionId(body.function);
  const typeArguments = body.type_arguments.map(parseType);
  const { params } = abiOf(chain, read, id);
  if (params.length !== body.arguments.length) throw invalidInput(`${id.name} takes ${params.length} arguments`);
  const args = body.arguments.map((value, i) => {
    const type = substitute(parseType(params[i] ?? ''), typeArguments);
    return encodeValue(value, type, layouts);
  });
  return { typeArguments, call: { ...id, typeArguments: typeArguments.map(typeTagBytes), arguments: args } };
};

/** The VM gives a single return value bare, and several as a list. Aptos always gives a list. */
const renderResults = (
  text: string,
  abi: FunctionAbi,
  typeArguments: readonly MoveType[],
  layouts: Layouts,
): Json[] => {
  const value: Json = JSON.parse(text);
  const values = abi.return.length === 1 ? [value] : value;
  if (!Array.isArray(values)) throw new MoveJsonError('The VM gave no list of results');
  return abi.return.map((type, i) =>
    fromVmJson(values[i] ?? null, substitute(parseType(type), typeArguments), layouts),
  );
};

/** A view sees an old version's transaction time or, at the newest, the next block's time. */
const timeAt = (chain: DevnetChain, version: number, latest: boolean): number =>
  latest ? chain.nowUs() : (chain.store.transaction({ version })?.timeUs ?? 0);

const runView = (chain: DevnetChain, request: ApiRequest): ApiResponse => {
  const { read, version, latest } = readerOf(chain, request);
  const layouts = layoutsOf(chain.modules, read);
  const view = request.contentType.startsWith(bcsView) ? fromBcs(request) : fromJson(chain, read, layouts, request);
  const { call, typeArguments } = view;
  const abi = abiOf(chain, read, call);
  if (!abi.is_view) throw invalidInput(`${call.module}::${call.name} is not a view function`);
  const env = {
    height: chain.tip().height,
    timeUs: timeAt(chain, version, latest),
    transactionHash: new Uint8Array(32),
  };
  const { outcome } = chain.vm.view(overlay(read), env, call, viewGas);
  if (!outcome.ok) throw invalidInput(chain.explainFailure(read, parseVmError(outcome.error)));
  return { json: renderResults(outcome.value, abi, typeArguments, layouts) };
};

export const viewRoutes: readonly Route[] = [{ method: 'POST', path: '/view', handle: parsingMove(runView) }];
