/** Renders transactions, events and values in the format of the Aptos API. */
import { unlessMalformed } from '@scs/protocol/core';
import { addressText, hex, sha3 } from '../bytes.ts';
import type { ExecutedTransaction } from '../execute.ts';
import type { Modules, ReadEntry } from '../vm/modules.ts';
import { decodeValue, fromVmJson, type Json, type Layouts } from '../vm/move-json.ts';
import { parseType, substitute, typeText, type MoveType } from '../vm/move-types.ts';
import { renderSignature } from './render-signature.ts';
import type { SignedTransaction } from '../transaction.ts';
import type { RawEvent } from '../vm/vm.ts';

export type JsonObject = { readonly [name: string]: Json };

/** Returns a lookup of each struct's fields, from the modules in the state that `read` sees. */
export const layoutsOf =
  (modules: Modules, read: ReadEntry): Layouts =>
  (type) =>
    modules.fields(read, type);

/** Falls back on hex if a value does not match its type, as the transaction is recorded anyway. */
const decodeOrHex = (bytes: Uint8Array, type: MoveType, layouts: Layouts): Json =>
  unlessMalformed(() => decodeValue(bytes, type, layouts)) ?? hex(bytes);

const isSigner = (type: MoveType): boolean => type.kind === 'primitive' && type.name === 'signer';

const renderArguments = (tx: SignedTransaction, modules: Modules, read: ReadEntry): Json[] => {
  const abi = modules.function(read, tx.call.address, tx.call.module, tx.call.name);
  if (abi === undefined || abi.generic_type_params.length !== tx.typeArguments.length)
    return tx.call.arguments.map(hex);
  const types = abi.params.map((p) => substitute(parseType(p), tx.typeArguments)).filter((t) => !isSigner(t));
  const layouts = layoutsOf(modules, read);
  return tx.call.arguments.map((bytes, i) => {
    const type = types[i];
    return type === undefined ? hex(bytes) : decodeOrHex(bytes, type, layouts);
  });
};

/** Renders the fields that pending and executed transactions share. */
export const renderRequest = (
  tx: SignedTransaction,
  modules: Modules,
  read: ReadEntry,
): JsonObject & { readonly hash: string } => ({
  hash: hex(tx.hash),
  sender: addressText(tx.sender),
  sequence_number: tx.sequenceNumber.toString(),
  max_gas_amount: tx.maxGasAmount.toString(),
  gas_unit_price: tx.gasUnitPrice.toString(),
  expiration_timestamp_secs: tx.expirationSecs.toString(),
  payload: {
    type: 'entry_function_payload',
    function: `${addressText(tx.call.address)}::${tx.call.module}::${tx.call.name}`,
    type_arguments: tx.typeArguments.map(typeText),
    arguments: renderArguments(tx, modules, read),
  },
  signature: renderSignature(tx.authenticator),
});

/**
 * Module events have no stream of their own: Aptos shows them with an empty guid and sequence
 * number 0.
 */
export const renderEvent = (event: RawEvent, layouts: Layouts): JsonObject => {
  const type = parseType(event.type);
  const data: Json = JSON.parse(event.data);
  return {
    guid: { creation_number: '0', account_address: '0x0' },
    sequence_number: '0',
    type: typeText(type),
    data: fromVmJson(data, type, layouts),
  };
};

export type ExecutionSummary = {
  readonly version: number;
  readonly timeUs: number;
  readonly stateRoot: Uint8Array;
  readonly vmStatus: string;
};

/** Renders an executed transaction without its changes, which are read from the store on demand. */
export const renderExecuted = (
  tx: SignedTransaction,
  executed: ExecutedTransaction,
  summary: ExecutionSummary,
  modules: Modules,
  read: ReadEntry,
): JsonObject => {
  const layouts = layoutsOf(modules, read);
  const events = executed.events.map((e) => renderEvent(e, layouts));
  return {
    type: 'user_transaction',
    version: String(summary.version),
    ...renderRequest(tx, modules, read),
    success: executed.failure === undefined,
    vm_status: summary.vmStatus,
    gas_used: executed.gasUsed.toString(),
    events,
    timestamp: String(summary.timeUs),
    state_change_hash: hex(summary.stateRoot),
    event_root_hash: hex(sha3(Buffer.from(JSON.stringify(events)))),
    accumulator_root_hash: hex(summary.stateRoot),
    state_checkpoint_hash: null,
    replay_protection_nonce: null,
  };
};
