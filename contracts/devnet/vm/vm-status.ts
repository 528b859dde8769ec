/** Translates the VM's error messages into the `vm_status` texts of Aptos. */
import { addressText } from '../bytes.ts';

/** A call's failure, parsed from the VM's error message. */
export type VmFailure =
  | { readonly kind: 'abort'; readonly address: string; readonly module: string; readonly code: bigint }
  | { readonly kind: 'out-of-gas' }
  /** In a simulation, the transaction would be discarded. */
  | { readonly kind: 'discarded'; readonly status: string }
  | { readonly kind: 'failure'; readonly status: string; readonly place: string; readonly detail: string };

const abortPattern = /^VM aborted: location=([0-9a-f]{64})::(\w+), code=(\d+)/;
const statusPattern = /status (\w+) of type \w+(?: with message ([^\n]*))?/;
const placePattern = /location=([0-9a-f]{64})::(\w+), function=\d+, code_offset=(\d+)\s*$/;

const shortAddress = (digits: string): string => addressText(Buffer.from(digits, 'hex'));

/** Returns " in 0x1::m at code offset 7", or an empty text if the error names no place. */
const placeIn = (text: string): string => {
  const match = placePattern.exec(text);
  if (match === null) return '';
  const [, address = '', module, offset] = match;
  return ` in ${shortAddress(address)}::${module} at code offset ${offset}`;
};

export const parseVmError = (text: string): VmFailure => {
  const aborted = abortPattern.exec(text);
  if (aborted !== null) {
    const [, address = '', module = '', code = '0'] = aborted;
    return { kind: 'abort', address: shortAddress(address), module, code: BigInt(code) };
  }
  const [, status = 'UNKNOWN_STATUS', message] = statusPattern.exec(text) ?? [];
  if (status === 'OUT_OF_GAS') return { kind: 'out-of-gas' };
  const [firstLine = ''] = text.split('\n');
  return { kind: 'failure', status, place: placeIn(text), detail: message ?? firstLine };
};

/** An abort code's constant name and doc comment. */
export type AbortName = { readonly name: string; readonly description: string };

/** Formats `vm_status` as Aptos does: `Move abort in 0x1::m: E_NAME(0x3): description`. */
export const formatVmStatus = (failure: VmFailure, name?: AbortName): string => {
  switch (failure.kind) {
    case 'abort': {
      const code = `0x${failure.code.toString(16)}`;
      const where = `Move abort in ${failure.address}::${failure.module}`;
      return name === undefined ? `${where}: ${code}` : `${where}: ${name.name}(${code}): ${name.description}`;
    }
    case 'out-of-gas':
      return 'Out of gas';
    case 'discarded':
      return `Transaction Executed and Committed with Error ${failure.status}`;
    case 'failure': {
      const summary = `Execution failed${failure.place} with status ${failure.status}`;
      return failure.detail === '' ? summary : `${summary}: ${failure.detail}`;
    }
  }
};
