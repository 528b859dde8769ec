/**
 * The devnet's chain. A submitted transaction waits in the mempool until a block executes it. As on
 * Aptos, each executed transaction gets the next version, and each block the next height.
 */
import { readAccount, readGas } from './accounts.ts';
import { openAbortNames } from './vm/abort-names.ts';
import { authenticate, claimedSigners, type Signers } from './authenticate.ts';
import { checkAccounts, checkForm, execute, type ExecutedTransaction } from './execute.ts';
import { writeGenesis } from './genesis.ts';
import type { FrameworkBundle } from './framework.ts';
import * as limits from './limits.ts';
import { openMempool, type Mempool, type PendingTransaction } from './mempool.ts';
import { openModules, type Modules, type ReadEntry } from './vm/modules.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { DevnetApiError } from './api-error.ts';
import { renderExecuted, renderRequest, type JsonObject } from './api/render.ts';
import { blockHash, nextStateRoot } from './state/state-root.ts';
import { openStore, type BlockRow, type DevnetStore, type TransactionRow } from './state/store.ts';
import { readTransaction, type SignedTransaction } from './transaction.ts';
import { openVm, type Vm } from './vm/vm.ts';
import { formatVmStatus, type VmFailure } from './vm/vm-status.ts';
import { openWaiters, type Waiters } from './waiters.ts';

export type ChainOptions = {
  readonly chainId: number;
  /** The data folder. Without it, the chain is kept in memory. */
  readonly dataDir?: string;
  /** Called only at genesis. */
  readonly framework: () => Promise<FrameworkBundle>;
  /** Devnet gas at genesis, by address. */
  readonly gas?: ReadonlyMap<string, bigint>;
  /** Returns milliseconds since 1970. */
  readonly clock?: () => number;
};

/** Makes a simulation use the current gas price, or the most gas that the sender can afford. */
export type GasEstimateOptions = { readonly maxGasAmount?: boolean; readonly gasUnitPrice?: boolean };

/** The devnet without its HTTP server. It executes and commits one block at a time. */
export type DevnetChain = {
  readonly chainId: number;
  readonly store: DevnetStore;
  readonly vm: Vm;
  readonly modules: Modules;
  readonly tip: () => BlockRow;
  /** Returns the chain's time in microseconds, with time travel, never before the last block. */
  readonly nowUs: () => number;
  /** Returns the real time in seconds. Expiry uses it, as the SDK's clock does not time-travel. */
  readonly clockSecs: () => bigint;
  readonly explainFailure: (read: ReadEntry, failure: VmFailure) => string;
  /** Adds a signed BCS transaction to the mempool. Throws `DevnetApiError`. */
  readonly submit: (body: Uint8Array) => JsonObject & { readonly hash: string };
  /**
   * Runs a transaction without signatures or effects. Throws `DevnetApiError` if it is malformed.
   */
  readonly simulate: (body: Uint8Array, estimate?: GasEstimateOptions) => JsonObject;
  readonly pending: (hash: Uint8Array) => JsonObject | undefined;
  /** Returns an account's next sequence number, counting its pending transactions. */
  readonly nextSequence: (address: Uint8Array) => bigint;
  /** Resolves when the transaction leaves the mempool, or after `limits.waitByHashMs`. */
  readonly wait: (hash: Uint8Array) => Promise<void>;
  readonly advanceTime: (seconds: number) => void;
  readonly close: () => void;
};

const ensureGenesis = async (store: DevnetStore, vm: Vm, options: ChainOptions, timeUs: number): Promise<void> => {
  if (store.tip() === undefined) {
    writeGenesis(store, vm, {
      chainId: options.chainId,
      framework: await options.framework(),
      gas: options.gas ?? new Map(),
      timeUs,
    });
    return;
  }
  const stored = store.meta('chain_id');
  if (stored !== String(options.chainId)) throw new Error(`The data is of chain ${stored}, not ${options.chainId}`);
};

const tipOf = (store: DevnetStore): BlockRow => {
  const tip = store.tip();
  if (tip === undefined) throw new Error('The devnet has no genesis');
  return tip;
};

/**
 * The parts of an open chain that its operations share. Only block production changes `tip` and
 * `root`.
 */
type DevnetLedger = Pick<
  DevnetChain,
  'chainId' | 'store' | 'vm' | 'modules' | 'nowUs' | 'clockSecs' | 'explainFailure'
> & {
  readonly mempool: Mempool;
  readonly waiters: Waiters;
  readonly readStored: ReadEntry;
  tip: BlockRow;
  root: Uint8Array;
};

const statusOf = (ledger: DevnetLedger, read: ReadEntry, executed: ExecutedTransaction): string =>
  executed.failure === undefined ? 'Executed successfully' : ledger.explainFailure(read, executed.failure);

const drop = (ledger: DevnetLedger, tx: SignedTransaction): void => {
  ledger.mempool.remove(tx);
  ledger.waiters.wake(tx.hash);
};

/** Executes one transaction on the block so far. Returns undefined if it has become invalid. */
const include = (
  ledger: DevnetLedger,
  { tx, signers }: PendingTransaction,
  block: Overlay,
  at: { height: number; timeUs: number; version: number },
): TransactionRow | undefined => {
  try {
    checkForm(tx, ledger.chainId, ledger.clockSecs());
    checkAccounts(tx, signers, block.read);
  } catch (error) {
    if (error instanceof DevnetApiError) return undefined;
    throw error;
  }
  const executed = execute(ledger.vm, block.read, { ...at, transactionHash: tx.hash }, tx, signers);
  for (const [key, value] of executed.writes) block.writes.set(key, value);
  ledger.root = nextStateRoot(ledger.root, tx.hash, executed.writes);
  const summary = {
    version: at.version,
    timeUs: at.timeUs,
    stateRoot: ledger.root,
    vmStatus: statusOf(ledger, block.read, executed),
  };
  const record = JSON.stringify(renderExecuted(tx, executed, summary, ledger.modules, block.read));
  return {
    ...at,
    hash: tx.hash,
    sender: tx.sender,
    sequence: tx.sequenceNumber,
    stateRoot: ledger.root,
    record,
    writes: executed.writes,
  };
};

/** Stores the executed transactions as the next block, and moves the tip to it. */
const commitBlock = (ledger: DevnetLedger, rows: readonly TransactionRow[], timeUs: number): void => {
  const parent = ledger.tip;
  const height = parent.height + 1;
  const block = {
    height,
    timeUs,
    hash: blockHash(parent.hash, height, timeUs, ledger.root),
    firstVersion: parent.lastVersion + 1,
    lastVersion: parent.lastVersion + rows.length,
  };
  ledger.store.commit(block, rows);
  ledger.tip = block;
};

/** Produces one block from the ready transactions. Returns whether there were any. */
const produceBlock = (ledger: DevnetLedger): boolean => {
  const timeUs = ledger.nowUs();
  for (const { tx } of ledger.mempool.expired(ledger.clockSecs())) drop(ledger, tx);

  const block = overlay(ledger.readStored);
  const included: TransactionRow[] = [];
  const attempted: SignedTransaction[] = [];
  const deadlineMs = performance.now() + limits.blockBudgetMs;
  const nextSequence = (sender: Uint8Array): bigint => readAccount(block.read, sender).sequenceNumber;
  for (const pending of ledger.mempool.ready(nextSequence, limits.blockTransactions)) {
    const version = ledger.tip.lastVersion + 1 + included.length;
    const row = include(ledger, pending, block, { height: ledger.tip.height + 1, timeUs, version });
    attempted.push(pending.tx);
    if (row !== undefined) included.push(row);
    if (performance.now() > deadlineMs) break;
  }

  if (included.length > 0) commitBlock(ledger, included, timeUs);
  for (const tx of attempted) drop(ledger, tx);
  return attempted.length > 0;
};

/** Checks a signed transaction and adds it to the mempool. Throws `DevnetApiError`. */
const admit = (ledger: DevnetLedger, body: Uint8Array): SignedTransaction => {
  const tx = readTransaction(body);
  const now = ledger.clockSecs();
  checkForm(tx, ledger.chainId, now);
  // The expiry may be based on the real clock or on the chain's time.
  const latest = Math.max(Number(now), ledger.nowUs() / 1_000_000);
  if (Number(tx.expirationSecs) > latest + limits.maxTimeToLiveSecs)
    throw new DevnetApiError(400, 'invalid_input', 'The transaction expires too far in the future');
  const signers: Signers = authenticate(tx);
  checkAccounts(tx, signers, ledger.readStored);
  ledger.mempool.add({ tx, signers });
  return tx;
};

const renderPending = (ledger: DevnetLedger, tx: SignedTransaction): ReturnType<DevnetChain['submit']> => ({
  type: 'pending_transaction',
  ...renderRequest(tx, ledger.modules, ledger.readStored),
});

const withinGasLimits = (units: bigint): bigint => {
  if (units < limits.minGasAmount) return limits.minGasAmount;
  return units > limits.maxGasAmount ? limits.maxGasAmount : units;
};

const withEstimates = (
  ledger: DevnetLedger,
  tx: SignedTransaction,
  estimate: GasEstimateOptions,
): SignedTransaction => {
  const gasUnitPrice = estimate.gasUnitPrice === true ? limits.minGasUnitPrice : tx.gasUnitPrice;
  if (estimate.maxGasAmount !== true || gasUnitPrice === 0n) return { ...tx, gasUnitPrice };
  const affordable = readGas(ledger.readStored, tx.sender) / gasUnitPrice;
  return { ...tx, gasUnitPrice, maxGasAmount: withinGasLimits(affordable) };
};

/** As on Aptos, a simulation reports a discarded transaction as a failed one. */
const dryRun = (
  ledger: DevnetLedger,
  tx: SignedTransaction,
  signers: Signers,
  read: ReadEntry,
  timeUs: number,
): ExecutedTransaction => {
  try {
    checkForm(tx, ledger.chainId, ledger.clockSecs());
    checkAccounts(tx, signers, read);
  } catch (error) {
    if (!(error instanceof DevnetApiError) || error.vmCode === undefined) throw error;
    // The message ends with the name of the validation code, such as BAD_CHAIN_ID.
    const status = error.message.split(' ').at(-1) ?? '';
    return { failure: { kind: 'discarded', status }, events: [], gasUsed: 0n, writes: new Map() };
  }
  return execute(ledger.vm, read, { height: ledger.tip.height + 1, timeUs, transactionHash: tx.hash }, tx, signers);
};

const simulate = (ledger: DevnetLedger, body: Uint8Array, estimate: GasEstimateOptions): JsonObject => {
  const tx = withEstimates(ledger, readTransaction(body), estimate);
  const signers = claimedSigners(tx);
  const timeUs = ledger.nowUs();
  const read = ledger.readStored;
  const executed = dryRun(ledger, tx, signers, read, timeUs);
  const stateAfter = overlay(read);
  for (const [key, value] of executed.writes) stateAfter.writes.set(key, value);
  const summary = {
    version: ledger.tip.lastVersion,
    timeUs,
    stateRoot: ledger.root,
    vmStatus: statusOf(ledger, stateAfter.read, executed),
  };
  return { ...renderExecuted(tx, executed, summary, ledger.modules, stateAfter.read), changes: [] };
};

/**
 * After `schedule`, produces one block per turn of the event loop until no transaction is ready.
 */
const startProducer = (ledger: DevnetLedger): { schedule: () => void; stop: () => void } => {
  let scheduled = false;
  let closed = false;
  const schedule = (): void => {
    if (scheduled || closed) return;
    scheduled = true;
    setImmediate(() => {
      scheduled = false;
      if (closed) return;
      try {
        if (produceBlock(ledger)) schedule();
      } catch (error) {
        console.error('The devnet cannot go on:', error);
        process.exit(1);
      }
    });
  };
  const stop = (): void => {
    closed = true;
  };
  return { schedule, stop };
};

/** Opens the stored chain, or creates a new genesis. */
export const openChain = async (options: ChainOptions): Promise<DevnetChain> => {
  const store = openStore(options.dataDir);
  const vm = openVm();
  const clock = options.clock ?? Date.now;
  let timeTravelUs = Number(store.meta('time_offset_us') ?? '0');
  const clockUs = (): number => clock() * 1000 + timeTravelUs;
  await ensureGenesis(store, vm, options, clockUs());

  const abortName = openAbortNames();
  const ledger: DevnetLedger = {
    chainId: options.chainId,
    store,
    vm,
    modules: openModules(vm),
    mempool: openMempool(),
    waiters: openWaiters(),
    readStored: (key) => store.read(key),
    tip: tipOf(store),
    root: store.stateRoot(),
    nowUs: () => Math.max(ledger.tip.timeUs + 1, clockUs()),
    clockSecs: () => BigInt(Math.floor(clock() / 1000)),
    explainFailure: (read, failure) => formatVmStatus(failure, abortName(read, failure)),
  };
  const { mempool } = ledger;
  const producer = startProducer(ledger);

  return {
    ...ledger,
    tip: () => ledger.tip,
    submit: (body) => {
      const tx = admit(ledger, body);
      producer.schedule();
      return renderPending(ledger, tx);
    },
    simulate: (body, estimate = {}) => simulate(ledger, body, estimate),
    wait: ledger.waiters.wait,
    pending: (hash) => {
      const found = mempool.find(hash);
      return found === undefined ? undefined : renderPending(ledger, found.tx);
    },
    nextSequence: (address) => mempool.following(address, readAccount(ledger.readStored, address).sequenceNumber),
    advanceTime: (seconds) => {
      timeTravelUs += seconds * 1_000_000;
      store.setMeta('time_offset_us', String(timeTravelUs));
    },
    close: () => {
      producer.stop();
      store.close();
      vm.close();
    },
  };
};
