/**
 * The publisher's transactions (rules G7, K7). They need no compiler, so the plugin sends them too.
 * They set up two Move packages on Aptos: the contracts, which hold the group's money, and the
 * register, which records the order of the blocks in the masters' log.
 */
import {
  AptosApiError,
  AccountAddress,
  Bool,
  getAptosFullNode,
  MoveVector,
  parseTypeTag,
  U64,
} from '@aptos-labs/ts-sdk';
import type {
  Account,
  Aptos,
  EntryFunctionABI,
  HexInput,
  InputEntryFunctionData,
  MoveModuleBytecode,
  MoveValue,
} from '@aptos-labs/ts-sdk';
import { senderOf } from '@scs/proto/aptos';
import { allocationsOf, chainOf, genesisDigest, type Genesis } from '@scs/protocol/governance';
import { successionOf } from '@scs/protocol/log';

/** The genesis values for the chain. Amounts are base units of SYM. Keys and digest are hex. */
export interface ContractGenesis {
  readonly digest: string;
  /** Public keys of masters 0, 1, 2. */
  readonly masters: readonly string[];
  /** Any two of these public keys can appoint a new committee if the masters are lost (N9). */
  readonly recoveryKeys: readonly string[];
  readonly simulated: boolean;
  /** Non-zero, and a few hundred at most. With `treasuryReserve` they are the whole supply. */
  readonly allocations: readonly { readonly address: string; readonly amount: bigint }[];
  readonly treasuryReserve: bigint;
  /** This must exceed the longest task plus its challenge window (K2). */
  readonly escrowDelaySeconds: bigint;
  /** How long a matured withdrawal may wait before it expires. */
  readonly escrowWindowSeconds: bigint;
}

/** The contracts start with the first masters, who report their successors themselves. */
export const contractGenesisOf = (genesis: Genesis): ContractGenesis => ({
  digest: genesisDigest(genesis),
  masters: successionOf(genesis).first.masters.map((master) => master.publicKey),
  recoveryKeys: genesis.recoveryKeys,
  simulated: genesis.enclave.kind === 'simulated',
  treasuryReserve: chainOf(genesis).treasuryReserve,
  escrowDelaySeconds: chainOf(genesis).escrowDelaySeconds,
  escrowWindowSeconds: chainOf(genesis).escrowWindowSeconds,
  allocations: allocationsOf(genesis),
});

export type ContractsFault =
  /** The contracts belong to another genesis, so the address or the genesis file is wrong. */
  | { code: 'WrongGenesis'; contract: string; expected: string; got: string }
  /** The published code differs from this build's. */
  | { code: 'CodeDiffers'; contract: string; module: string }
  | { code: 'NotPublished'; contract: string };

const sentences = {
  WrongGenesis: 'are initialised for another genesis',
  CodeDiffers: 'are of another build',
  NotPublished: 'are not published',
} as const;

export class ContractsError extends Error {
  readonly fault: ContractsFault;
  constructor(fault: ContractsFault) {
    super(`The contracts at ${fault.contract} ${sentences[fault.code]}`);
    this.name = 'ContractsError';
    this.fault = fault;
  }
}

/** Returns the transaction's hash. Throws SendError, or an Error if the transaction failed. */
const transact = async (aptos: Aptos, account: Account, call: InputEntryFunctionData): Promise<string> => {
  const { hash, success, vm_status } = await senderOf(aptos).send(account, call);
  if (!success) throw new Error(`Transaction ${hash} failed: ${vm_status}`);
  return hash;
};

const entryAbi = (...parameters: string[]): EntryFunctionABI => ({
  typeParameters: [],
  parameters: parameters.map((type) => parseTypeTag(type)),
});

const initializeAbi = entryAbi(
  'vector<u8>',
  'vector<vector<u8>>',
  'vector<vector<u8>>',
  'bool',
  'vector<address>',
  'vector<u64>',
  'u64',
  'u64',
  'u64',
);

const initializeArguments = (genesis: ContractGenesis) => [
  MoveVector.U8(`0x${genesis.digest}`),
  new MoveVector(genesis.masters.map((key) => MoveVector.U8(`0x${key}`))),
  new MoveVector(genesis.recoveryKeys.map((key) => MoveVector.U8(`0x${key}`))),
  new Bool(genesis.simulated),
  new MoveVector(genesis.allocations.map(({ address }) => AccountAddress.from(address))),
  new MoveVector(genesis.allocations.map(({ amount }) => new U64(amount))),
  new U64(genesis.treasuryReserve),
  new U64(genesis.escrowDelaySeconds),
  new U64(genesis.escrowWindowSeconds),
];

const viewAbi = (...returns: string[]) => ({
  typeParameters: [],
  parameters: [],
  returnTypes: returns.map((t) => parseTypeTag(t)),
});
const isInitialized = async (aptos: Aptos, contract: string): Promise<boolean> => {
  const [answer] = await aptos.view<MoveValue[]>({
    payload: { function: `${contract}::committee::is_initialized`, functionArguments: [], abi: viewAbi('bool') },
  });
  return answer === true;
};
const genesisDigestOnChain = async (aptos: Aptos, contract: string): Promise<string> => {
  const [digest] = await aptos.view<MoveValue[]>({
    payload: { function: `${contract}::committee::genesis`, functionArguments: [], abi: viewAbi('vector<u8>', 'bool') },
  });
  return typeof digest === 'string' ? digest.replace(/^0x/, '') : 'none';
};

/** Returns a module's bytecode as `0x...`, or undefined. It bypasses the SDK's shared cache. */
export const publishedModule = async (aptos: Aptos, contract: string, name: string): Promise<string | undefined> => {
  try {
    const { data } = await getAptosFullNode<Record<string, never>, MoveModuleBytecode>({
      aptosConfig: aptos.config,
      originMethod: 'publishedModule',
      path: `accounts/${contract}/module/${name}`,
    });
    return data.bytecode;
  } catch (error) {
    if (error instanceof AptosApiError && error.status === 404) return undefined;
    throw error;
  }
};

const checkPublished = async (aptos: Aptos, contract: string): Promise<void> => {
  const bytecode = await publishedModule(aptos, contract, 'committee');
  if (bytecode === undefined) throw new ContractsError({ code: 'NotPublished', contract });
};

/**
 * Throws ContractsError unless contracts of this genesis are published and initialised at
 * `contract`.
 */
export const checkContracts = async (aptos: Aptos, contract: string, expected: string): Promise<void> => {
  await checkPublished(aptos, contract);
  const got = (await isInitialized(aptos, contract)) ? await genesisDigestOnChain(aptos, contract) : 'none';
  if (got !== expected) throw new ContractsError({ code: 'WrongGenesis', contract, expected, got });
};

/**
 * Initialises the contracts at the publisher's address unless that is done. It is safe to repeat.
 * Returns the transaction's hash if this call sent one. Throws ContractsError or the SDK's errors.
 */
export const initializeScs = async (input: {
  aptos: Aptos;
  publisher: Account;
  genesis: ContractGenesis;
}): Promise<string | undefined> => {
  const { aptos, publisher, genesis } = input;
  const contract = publisher.accountAddress.toStringLong();
  await checkPublished(aptos, contract);
  if (await isInitialized(aptos, contract)) {
    await checkContracts(aptos, contract, genesis.digest);
    return undefined;
  }
  const data = {
    function: `${contract}::genesis::initialize` as const,
    functionArguments: initializeArguments(genesis),
    abi: initializeAbi,
  };
  return transact(aptos, publisher, data).catch((cause: unknown) => {
    if (!(cause instanceof Error) || !/(EXECUTION|IO)_LIMIT_REACHED/.test(cause.message)) throw cause;
    throw new Error(
      `The genesis has ${genesis.allocations.length} allocations, too many for one transaction. ${cause.message}. ` +
        'Allocate to fewer accounts, build the genesis again, and transfer the rest afterwards.',
    );
  });
};

/**
 * Whether the register's resource exists. A register on the chain that release 6 or earlier published has no
 * `initialize`, and its resource exists from the start.
 */
const registerExists = (aptos: Aptos, register: string): Promise<boolean> =>
  aptos.getAccountResource({ accountAddress: register, resourceType: `${register}::order::Order` }).then(
    () => true,
    (error: unknown) => {
      if (error instanceof AptosApiError && error.status === 404) return false;
      throw error;
    },
  );

/**
 * Sets up the register, which is the Move module `order` (rule N2). It is safe to repeat. For a new
 * group, `start` makes the genesis the register's first head. For a group that has certified blocks
 * already, `initialize` only creates the empty register, because its masters sign the first head.
 */
export const startOrder = async (
  aptos: Aptos,
  sender: Account,
  { contract, register }: { readonly contract: string; readonly register: string },
): Promise<void> => {
  const [heads] = await aptos.view<MoveValue[]>({
    payload: { function: `${register}::order::head`, functionArguments: [] },
  });
  const [certifiedHeight] = await aptos.view<MoveValue[]>({
    payload: { function: `${contract}::committee::highest`, functionArguments: [] },
  });
  // `heads` is an empty list until the register has its first head.
  if (!Array.isArray(heads) || heads.length > 0) return;
  const isNewGroup = certifiedHeight === '0';
  if (!isNewGroup && (await registerExists(aptos, register))) return;
  const entryFunction = isNewGroup ? 'start' : 'initialize';
  const data = { function: `${register}::order::${entryFunction}` as const, functionArguments: [] };
  await transact(aptos, sender, data);
};

/** Returns the transaction's hash. */
export const publishCode = (
  aptos: Aptos,
  publisher: Account,
  code: { readonly metadataBytes: HexInput; readonly moduleBytecode: HexInput[] },
): Promise<string> =>
  transact(aptos, publisher, {
    function: '0x1::code::publish_package_txn',
    functionArguments: [
      MoveVector.U8(code.metadataBytes),
      new MoveVector(code.moduleBytecode.map((bytes) => MoveVector.U8(bytes))),
    ],
    abi: entryAbi('vector<u8>', 'vector<vector<u8>>'),
  });

const DEVNET_GAS = 1_000_000_000;

/** The devnet's faucet gives gas to every account that the genesis names. */
export const fundOnDevnet = async (aptos: Aptos, genesis: Genesis): Promise<void> => {
  const { masters, actors } = genesis;
  const chain = chainOf(genesis);
  const payers = [
    chain.contract,
    ...masters.map(({ rewardAddress }) => rewardAddress),
    ...[...actors, ...(chain.holders ?? [])].map(({ address }) => address),
  ];
  // The faucet is at the node's address without /v1. The SDK's type makes this field read-only.
  Object.assign(aptos.config, { faucet: aptos.config.fullnode?.replace(/\/v1\/?$/, '') });
  for (const accountAddress of new Set(payers))
    await aptos.fundAccount({ accountAddress, amount: DEVNET_GAS, options: { waitForIndexer: false } });
};
