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

export const parseVmError = (text: string): VmFailure => {
  const aborted = abortPattern.exec(text);
  if (aborted !== null)
    return {
      kind: 'abort',
      address: shortAddress(aborted[1] ?? ''),
      module: aborted[2] ?? '',
      code: BigInt(aborted[3] ?? '0'),
    };
  const statusMatch = statusPattern.exec(text);
  if (statusMatch?.[1] === 'OUT_OF_GAS') return { kind: 'out-of-gas' };
  const placeMatch = placePattern.exec(text);
  const where =
    placeMatch === null
      ? ''
      : ` in ${shortAddress(placeMatch[1] ?? '')}::${placeMatch[2]} at code offset ${placeMatch[3]}`;
  return {
    kind: 'failure',
    status: statusMatch?.[1] ?? 'UNKNOWN_STATUS',
    place: where,
    detail: statusMatch?.[2] ?? text.split('\n')[0] ?? '',
  };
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
    case 'failure':
      return `Execution failed${failure.place} with status ${failure.status}${failure.detail === '' ? '' : `: ${failure.detail}`}`;
  }
};
