/** Helpers that all money commands share for the chain, the wallet and output formats (rule K8). */
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import {
  connect,
  findGenesis,
  hasGenesisOption,
  Ledger,
  noChainError,
  tryFindGenesis,
  type FoundGenesis,
  type ContractsStanding,
} from '@scs/client/cluster';
import { chainUrlOf, ScsError, UsageError } from '@scs/client/core';
import { outputOption, type Invocation, type Options } from '../shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../shell/options.ts';
import { openWallet, WALLET_OPTIONS, type Wallet } from '../keys/wallet.ts';
import { checkBeforePaying } from './code-comparison.ts';

export const CHAIN_OPTIONS = {
  'chain-url': {
    value: 'URL',
    help: 'Aptos fullnode REST API, ending in /v1 (or $SCS_CHAIN_URL; its key in $SCS_CHAIN_API_KEY)',
  },
  contract: {
    value: 'ADDRESS',
    help: 'address of the contracts (or $SCS_CONTRACT); spares the genesis where the chain alone is asked',
  },
  output: outputOption('text, json or yaml'),
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
export const MONEY_OPTIONS = {
  ...WALLET_OPTIONS,
  ...CHAIN_OPTIONS,
} satisfies Options;

export interface OpenedChain {
  readonly ledger: Ledger;
  readonly found: FoundGenesis;
}
export const requiredUrl = (invocation: Invocation): string => {
  const url = chainUrlOf(invocation);
  if (!url)
    throw new ScsError('ChainUrlMissing', 'Which chain? Give --chain-url URL (ending in /v1) or set SCS_CHAIN_URL.');
  if (!/^https?:\/\/\S+$/.test(url))
    throw new ScsError('ChainUrlInvalid', `${url} is not a URL. Give the fullnode's REST API, ending in /v1.`);
  return url;
};
/** Returns the node's URL. A group without a chain is reported as that, not as a missing URL. */
const groupsUrl = async (invocation: Invocation): Promise<string> => {
  const genesis = chainUrlOf(invocation) ? undefined : await tryFindGenesis(invocation);
  if (genesis && !genesis.chain) throw noChainError();
  return requiredUrl(invocation);
};
const contractOf = (invocation: Invocation<'contract'>): string | undefined => {
  const contract = invocation.text('contract') ?? invocation.variable('SCS_CONTRACT');
  if (contract !== undefined && !/^0x[0-9a-f]{64}$/.test(contract))
    throw new UsageError('--contract takes 0x and 64 hex digits.');
  return contract;
};

/**
 * Opens the chain with its genesis, without sending it a request. Throws ScsError if no chain is
 * named.
 */
export const openChain = async (
  invocation: Invocation<'contract'>,
  kube = () => connect(invocation),
): Promise<OpenedChain> => {
  const url = await groupsUrl(invocation);
  const contract = contractOf(invocation);
  const found = await findGenesis(invocation, kube);
  if (!found.genesis.chain) throw noChainError();
  if (contract !== undefined && contract !== found.genesis.chain.contract)
    throw new ScsError(
      'WrongChain',
      `${found.source} names the contracts at ${found.genesis.chain.contract}, not at ${contract}.`,
    );
  return { found, ledger: new Ledger(url, found.genesis, invocation) };
};

/**
 * Like `openChain`, but with --contract it needs neither a genesis nor a cluster. `found` is absent
 * if no genesis was read.
 */
export const openLedger = async (
  invocation: Invocation<'contract'>,
): Promise<{ ledger: Ledger; found?: FoundGenesis }> => {
  if (hasGenesisOption(invocation)) return openChain(invocation);
  const url = await groupsUrl(invocation);
  const contract = contractOf(invocation);
  if (contract !== undefined) return { ledger: new Ledger(url, { chain: { contract } }, invocation) };
  return openChain(invocation).catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code === 'NoChain') throw cause;
    throw new ScsError(
      cause.code,
      `${cause.message} With --contract ADDRESS or --genesis FILE this command needs no cluster.`,
    );
  });
};

export interface OpenedMoney {
  readonly ledger: Ledger;
  readonly wallet: Wallet;
  readonly genesis: () => Promise<Genesis>;
  /** Call it before paying in. Throws ScsError if the contracts are not safe. */
  readonly checkContracts: () => Promise<ContractsStanding>;
}
/**
 * Opens the wallet and the chain. The cluster is asked only for a Secret, or for the genesis if no
 * file is named.
 */
export const openMoney = async (invocation: Invocation<'wallet-secret' | 'contract'>): Promise<OpenedMoney> => {
  const wallet = await openWallet(invocation);
  const { ledger, found } = await openLedger(invocation);
  const genesis = async (): Promise<Genesis> => (found ?? (await openChain(invocation)).found).genesis;
  const checkContracts = async (): Promise<ContractsStanding> => {
    // Contracts that name their own masters prove nothing.
    if (!found) throw new UsageError('Paying in needs the genesis, to check the contracts. Give --genesis FILE.');
    return checkBeforePaying(invocation, ledger, found.genesis);
  };
  return { wallet, ledger, genesis, checkContracts };
};

/** Opens the chain for a look at the address in the first argument, or else at the wallet's. */
export const openAccount = async (
  invocation: Invocation<'wallet-secret' | 'contract'>,
): Promise<{ ledger: Ledger; address: string }> => {
  const [address] = invocation.positionals;
  if (address === undefined) {
    const { ledger, wallet } = await openMoney(invocation);
    return { ledger, address: wallet.address };
  }
  if (!/^0x[0-9a-f]{64}$/.test(address)) throw new UsageError(`${address} is not an address: 0x and 64 hex digits.`);
  return { ledger: (await openLedger(invocation)).ledger, address };
};

/** Throws ScsError `AmountInvalid`. */
export const parseAmountArgument = (text: string): bigint => {
  try {
    return parseSym(text);
  } catch (cause) {
    if (!(cause instanceof RangeError)) throw cause;
    throw new ScsError('AmountInvalid', `${text} is not an amount of SYM: ${cause.message}.`);
  }
};
export const sym = (amount: bigint): string => `${formatSym(amount)} SYM`;
