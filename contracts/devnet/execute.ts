import { readAccount, readGas, writeAccount, writeGas } from './accounts.ts';
import { aptosGas, isState, watched, type AptosGas } from './aptos-gas.ts';
import type { Signers } from './authenticate.ts';
import * as limits from './limits.ts';
import { callForVm } from './vm/module-metadata.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { invalidTransaction } from './api-error.ts';
import type { SignedTransaction } from './transaction.ts';
import type { VmEnvironment, RawEvent, Vm } from './vm/vm.ts';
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

const unitsOf = (vmGas: bigint): bigint => (vmGas + limits.vmGasPerUnit - 1n) / limits.vmGasPerUnit;

/** Prices new entries and added bytes. A new entry's key counts among its bytes. */
export const storageFee = (writes: Overlay['writes'], read: Read): bigint => {
  let fee = 0n;
  for (const [key, value] of writes) {
    if (value === undefined || !isState(key)) continue;
    const before = read(key);
    const grown = value.length - (before?.length ?? -key.length);
    fee +=
      (before === undefined ? limits.storageFeePerEntry : 0n) + limits.storageFeePerByte * BigInt(Math.max(0, grown));
  }
  return fee;
};

/**
 * Advances the sequence number and charges the fee, even for a failed transaction. Returns false,
 * and changes nothing, if the payer lacks the fee.
 */
const settle = (top: Overlay, tx: SignedTransaction, payer: Uint8Array, fee: bigint): boolean => {
  const gas = readGas(top.read, payer);
  if (gas < fee) return false;
  const account = readAccount(top.read, tx.sender);
  writeAccount(top.write, tx.sender, { ...account, sequenceNumber: tx.sequenceNumber + 1n });
  writeGas(top.write, payer, gas - fee);
  return true;
};

const outOfGas: VmFailure = { kind: 'out-of-gas' };
const feeGone: VmFailure = {
  kind: 'failure',
  status: 'INSUFFICIENT_BALANCE_FOR_TRANSACTION_FEE',
  place: '',
  detail: 'the call spent the gas that pays for it',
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
  const top = watched(read);
  const senders = signers.senders.map((s) => s.address);
  const { outcome, gasUsed } = vm.execute(top, env, senders, callForVm(tx.call), tx.maxGasAmount * limits.vmGasPerUnit);
  const callFailure = outcome.ok
    ? (checkOutput(top.writes, outcome.value) ??
      checkWork(aptosGas(top, { vmGas: gasUsed, bytes: tx.rawBytes.length, events: outcome.value })))
    : parseVmError(outcome.error);
  const storage = callFailure === undefined ? storageFee(top.writes, read) : 0n;
  const neededUnits = unitsOf(gasUsed) + (storage + tx.gasUnitPrice - 1n) / tx.gasUnitPrice;
  const failure = callFailure ?? (neededUnits > tx.maxGasAmount ? outOfGas : undefined);
  const units = neededUnits > tx.maxGasAmount ? tx.maxGasAmount : neededUnits;
  const fee = units * tx.gasUnitPrice;
  if (failure === undefined && outcome.ok && settle(top, tx, signers.payer.address, fee))
    return { failure, events: outcome.value, gasUsed: units, writes: top.writes };
  const feeOnly = overlay(read);
  settle(feeOnly, tx, signers.payer.address, fee);
  return { failure: failure ?? feeGone, events: [], gasUsed: units, writes: feeOnly.writes };
};
