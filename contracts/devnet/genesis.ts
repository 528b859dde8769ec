/** Creates a new devnet's first block, whose only transaction writes the initial state. */
import { writeAccount, writeChain, writeGas } from './accounts.ts';
import { bcsVector, sha3 } from './bytes.ts';
import { faucetAddress } from './faucet-key.ts';
import type { FrameworkBundle } from './framework.ts';
import { overlay, type Overlay } from './state/overlay.ts';
import { knownAddress, resourceKey, structType } from './state/state-keys.ts';
import type { DevnetStore } from './state/store.ts';
import type { Vm } from './vm/vm.ts';
import { blockHash, nextStateRoot } from './state/state-root.ts';

export type GenesisOptions = {
  readonly chainId: number;
  readonly framework: FrameworkBundle;
  /** The initial devnet gas by address, in addition to the faucet's. */
  readonly gas: ReadonlyMap<string, bigint>;
  readonly timeUs: number;
};

/** This is enough for any tests and far from overflow. */
const faucetGas = 1_000_000_000_000_000_000n;
const frameworkAddress = knownAddress('0x1');
/** Stands for the state root and the block before the genesis. */
const zeroHash = new Uint8Array(32);

/** The genesis transaction as the API shows it. */
const genesisRecord = {
  type: 'genesis_transaction',
  version: '0',
  success: true,
  vm_status: 'Executed successfully',
  gas_used: '0',
  events: [],
  payload: { type: 'write_set_payload' },
};

const createAccount = (state: Overlay, address: Uint8Array, gas: bigint): void => {
  writeAccount(state.write, address, { authenticationKey: address, sequenceNumber: 0n, guidCreationNumber: 0n });
  writeGas(state.write, address, gas);
};

const initialState = (
  vm: Vm,
  { chainId, framework, gas, timeUs }: GenesisOptions,
  transactionHash: Uint8Array,
): Overlay => {
  const state = overlay(() => undefined);
  const outcome = vm.initialize(state, { height: 0, timeUs, transactionHash }, framework.modules);
  if (!outcome.ok) throw new Error(`The VM refuses the framework: ${outcome.error}`);
  state.write(resourceKey(frameworkAddress, structType('0x1::code::PackageRegistry')), bcsVector(framework.metadata));

  const faucet = faucetAddress(chainId);
  writeChain(state.write, chainId, faucet);
  for (const [address, amount] of gas) createAccount(state, knownAddress(address), amount);
  createAccount(state, faucet, faucetGas);
  return state;
};

/** Writes version 0: the framework at 0x1, the chain id, the faucet and the initial gas. */
export const writeGenesis = (store: DevnetStore, vm: Vm, options: GenesisOptions): void => {
  const { chainId, timeUs } = options;
  const hash = sha3(Buffer.from('scs devnet genesis'), Uint8Array.of(chainId));
  const { writes } = initialState(vm, options, hash);
  const stateRoot = nextStateRoot(zeroHash, hash, writes);
  const block = { height: 0, hash: blockHash(zeroHash, 0, timeUs, stateRoot), timeUs, firstVersion: 0, lastVersion: 0 };
  const transaction = {
    version: 0,
    hash,
    sender: frameworkAddress,
    sequence: 0n,
    height: 0,
    timeUs,
    stateRoot,
    record: JSON.stringify(genesisRecord),
    writes,
  };
  store.setMeta('chain_id', String(chainId));
  store.commit(block, [transaction]);
};
