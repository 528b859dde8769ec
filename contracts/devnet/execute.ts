/**
 * Checks, runs and charges one transaction. The VM meters its work in VM gas, which is rounded up
 * to gas units. The fee is those units times the transaction's price, in the devnet's coin.
 */
import { readAccount, readGas, writeAccount, writeGas } from './accounts.ts';
import { aptosGas, isState, watched, type AptosGas, type WatchedState } from './aptos-gas.ts';
import type { Signers } from './authenticate.ts';
import * as limits from './limits.ts';
import { callForVm } from './vm/module-metadata.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { invalidTransaction } from './api-error.ts';
import type { SignedTransaction } from './transaction.ts';
import type { GasMetered, VmEnvironment, RawEvent, Vm } from './vm/vm.ts';
import { parseVmError, type VmFailure } from './vm/vm-status.ts';

/** A transaction that was executed and goes into a block, whether or not it succeeded. */
export type ExecutedTransaction = {
  readonly failure: VmFailure | undefined;
  readonly events: readonly RawEvent[];
  /** The gas used, in devnet gas units. */
  readonly gasUsed: bigint;
  readonly writes: Overlay['writes'];
};

type Read = Overlay['read'];

/** Runs the stateless checks: chain id, expiry and limits. Throws `DevnetApiError`. */
export const checkForm = (tx: SignedTransaction, chainId: number, nowSecs: bigint): void => {
  if (tx.chainId !== chainId) throw invalidTransaction('BAD_CHAIN_ID');
  if (tx.expirationSecs <= nowSecs) throw invalidTransaction('TRANSACTION_EXPIRED');
  if (tx.maxGasAmount > limits.maxGasAmount) throw invalidTransaction('MAX_GAS_UNITS_EXCEEDS_MAX_GAS_UNITS_BOUND');
  if (tx.maxGasAmount < limits.minGasAmount) throw invalidTransaction('MAX_GAS_UNITS_BELOW_MIN_TRANSACTION_GAS_UNITS');
  if (tx.gasUnitPrice < limits.minGasUnitPrice) throw invalidTransaction('GAS_UNIT_PRICE_BELOW_MIN_BOUND');
  if (tx.gasUnitPrice > limits.maxGasUnitPrice) throw invalidTransaction('GAS_UNIT_PRICE_ABOVE_MAX_BOUND');
  if (tx.sequenceNumber >= 2n ** 63n) throw invalidTransaction('SEQUENCE_NUMBER_TOO_BIG');
};

/** Checks the authentication keys, sequence number and fee balance. Throws `DevnetApiError`. */
export const checkAccounts = (tx: SignedTransaction, signers: Signers, read: Read): void => {
  for (const signer of [...signers.senders, signers.payer]) {
    const account = readAccount(read, signer.address);
    if (!Buffer.from(account.authenticationKey).equals(signer.authenticationKey))
      throw invalidTransaction('INVALID_AUTH_KEY');
  }
  if (readAccount(read, tx.sender).sequenceNumber > tx.sequenceNumber)
    throw invalidTransaction('SEQUENCE_NUMBER_TOO_OLD');
  if (readGas(read, signers.payer.address) < tx.maxGasAmount * tx.gasUnitPrice)
    throw invalidTransaction('INSUFFICIENT_BALANCE_FOR_TRANSACTION_FEE');
};

const writeLimit = (message: string): VmFailure => ({
  kind: 'failure',
  status: 'STORAGE_WRITE_LIMIT_REACHED',
  place: '',
  detail: message,
});

/** Enforces Aptos' limits on a transaction's writes and events. */
const checkOutput = (writes: Overlay['writes'], events: readonly RawEvent[]): VmFailure | undefined => {
  if (writes.size > limits.maxWriteOps) return writeLimit('too many write operations');
  let written = 0;
  for (const value of writes.values()) {
    const size = value?.length ?? 0;
    if (size > limits.maxWriteOpBytes) return writeLimit('a write operation is too large');
    written += size;
  }
  if (written > limits.maxWriteBytes) return writeLimit('too many bytes written');
  const sizes = events.map((e) => e.data.length);
  if (sizes.some((size) => size > limits.maxEventBytes)) return writeLimit('an event is too large');
  return sizes.reduce((a, b) => a + b, 0) > limits.maxEventsBytes ? writeLimit('too many bytes of events') : undefined;
};

/** Enforces Aptos' limits on execution and IO. No gas price or `max_gas_amount` lifts them. */
const checkWork = ({ execution, io }: AptosGas): VmFailure | undefined => {
  const reached = (status: string, share: number): VmFailure | undefined =>
    share > 1
      ? { kind: 'failure', status, place: '', detail: `it takes ${Math.ceil(100 * share)} % of Aptos' limit` }
      : undefined;
  return (
    reached('EXECUTION_LIMIT_REACHED', execution / limits.maxExecutionGas) ??
    reached('IO_LIMIT_REACHED', io / limits.maxIoGas)
  );
};

const divideRoundingUp = (amount: bigint, divisor: bigint): bigint => (amount + divisor - 1n) / divisor;

/** Prices new entries and added bytes. A new entry's key counts among its bytes. */
export const storageFee = (writes: Overlay['writes'], read: Read): bigint => {
  let fee = 0n;
  for (const [key, value] of writes) {
    if (value === undefined || !isState(key)) continue;
    const before = read(key);
    if (before === undefined) fee += limits.storageFeePerEntry;
    const addedBytes = before === undefined ? key.length + value.length : value.length - before.length;
    if (addedBytes > 0) fee += limits.storageFeePerByte * BigInt(addedBytes);
  }
  return fee;
};

/**
 * Advances the sequence number and charges the fee, even for a failed transaction. Returns false,
 * and changes nothing, if the payer lacks the fee.
 */
const settle = (state: Overlay, tx: SignedTransaction, payer: Uint8Array, fee: bigint): boolean => {
  const gas = readGas(state.read, payer);
  if (gas < fee) return false;
  const account = readAccount(state.read, tx.sender);
  writeAccount(state.write, tx.sender, { ...account, sequenceNumber: tx.sequenceNumber + 1n });
  writeGas(state.write, payer, gas - fee);
  return true;
};

const outOfGas: VmFailure = { kind: 'out-of-gas' };
const feeSpentByCall: VmFailure = {
  kind: 'failure',
  status: 'INSUFFICIENT_BALANCE_FOR_TRANSACTION_FEE',
  place: '',
  detail: 'the call spent the gas that pays for it',
};

/** Returns the VM's own failure, or else the first of Aptos' limits that the call exceeds. */
const callFailureOf = (
  { outcome, gasUsed }: GasMetered<readonly RawEvent[]>,
  state: WatchedState,
  tx: SignedTransaction,
): VmFailure | undefined => {
  if (!outcome.ok) return parseVmError(outcome.error);
  const events = outcome.value;
  return (
    checkOutput(state.writes, events) ??
    checkWork(aptosGas(state, { vmGas: gasUsed, bytes: tx.rawBytes.length, events }))
  );
};

/**
 * Runs a checked transaction on top of `read`. A failed one changes only its sequence number and
 * pays its fee. A transaction's failure is never thrown.
 */
export const execute = (
  vm: Vm,
  read: Read,
  env: VmEnvironment,
  tx: SignedTransaction,
  signers: Signers,
): ExecutedTransaction => {
  const state = watched(read);
  const senders = signers.senders.map(({ address }) => address);
  const call = vm.execute(state, env, senders, callForVm(tx.call), tx.maxGasAmount * limits.vmGasPerUnit);
  let failure = callFailureOf(call, state, tx);

  let units = divideRoundingUp(call.gasUsed, limits.vmGasPerUnit);
  if (failure === undefined) units += divideRoundingUp(storageFee(state.writes, read), tx.gasUnitPrice);
  if (units > tx.maxGasAmount) {
    units = tx.maxGasAmount;
    failure ??= outOfGas;
  }
  const fee = units * tx.gasUnitPrice;

  if (failure === undefined && call.outcome.ok) {
    const isPaid = settle(state, tx, signers.payer.address, fee);
    if (isPaid) return { failure, events: call.outcome.value, gasUsed: units, writes: state.writes };
    failure = feeSpentByCall;
  }
  // Discard the call's writes, and charge the state from before it.
  const feeOnly = overlay(read);
  settle(feeOnly, tx, signers.payer.address, fee);
  return { failure, events: [], gasUsed: units, writes: feeOnly.writes };
};
