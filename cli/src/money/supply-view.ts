/** Reads the whole supply of SYM at one ledger version, and checks that it adds up (rule K9). */
import { formatSym } from '@scs/protocol/core';
import { allocationsOf, chainOf, type Genesis } from '@scs/protocol/governance';
import { formatChainTime, parseChainInteger, type Ledger, type LedgerPoint } from '@scs/client/cluster';
import { alignColumns } from '@scs/runtime';

/** All amounts are in base units of SYM, the group's token. */
export interface SupplyBalances {
  readonly point: LedgerPoint;
  readonly total: bigint;
  /** The supply with which the group began. */
  readonly genesis: bigint;
  readonly minted: bigint;
  readonly due: bigint;
  /** Each purse's balance according to the contracts' bookkeeping. */
  readonly held: Readonly<Record<Purse, bigint>>;
  /** The coins that each purse really has. */
  readonly stored: Readonly<Record<Purse, bigint>>;
  readonly debts: bigint;
  readonly owedToRewards: bigint;
  readonly owedToDividends: bigint;
  /** The sum of all accounts' unclaimed rewards. */
  readonly claimable: bigint;
  /** The dividends that are published as Merkle roots, and may still be claimed. */
  readonly promised: bigint;
}
/**
 * The parts of the supply that the contracts hold. `bootstrap` has the minted SYM that waits to be
 * paid as the nodes' rewards.
 */
const purses = ['escrow', 'staking', 'rewards', 'reserve', 'dividends', 'bootstrap'] as const;
type Purse = (typeof purses)[number];

/** The contracts' views that are read, each with the names of its return values in their order. */
const VIEWS = {
  'settlement::supply': ['total', 'escrow', 'rewards', 'reserve', 'dividends', 'staking', 'bootstrap'],
  'inflation::schedule': ['startedAt', 'genesis', 'minted', 'pot'],
  'inflation::due': ['amount'],
  'treasury::totals': ['reserve', 'dividends', 'owedToRewards', 'owedToDividends', 'debts'],
  'rewards::totals': ['held', 'claimable'],
  'dividends::promised': ['amount'],
  'escrow::stored': ['amount'],
  'staking::stored': ['amount'],
  'rewards::stored': ['amount'],
  'treasury::stored': ['reserve', 'dividends'],
  'inflation::stored': ['amount'],
} as const;
type Views = typeof VIEWS;

export const readSupply = async (ledger: Ledger): Promise<SupplyBalances> => {
  const point = await ledger.check();
  const ask = async (view: string): Promise<[string, bigint[]]> => {
    const values = await ledger.view(view, [], point);
    return [view, values.map(parseChainInteger)];
  };
  const answers = new Map(await Promise.all(Object.keys(VIEWS).map(ask)));
  const returnValue = <View extends keyof Views>(view: View, name: Views[View][number]): bigint => {
    const names: readonly string[] = VIEWS[view];
    return answers.get(view)?.[names.indexOf(name)] ?? 0n;
  };
  return {
    point,
    total: returnValue('settlement::supply', 'total'),
    genesis: returnValue('inflation::schedule', 'genesis'),
    minted: returnValue('inflation::schedule', 'minted'),
    due: returnValue('inflation::due', 'amount'),
    held: {
      escrow: returnValue('settlement::supply', 'escrow'),
      rewards: returnValue('settlement::supply', 'rewards'),
      reserve: returnValue('settlement::supply', 'reserve'),
      dividends: returnValue('settlement::supply', 'dividends'),
      staking: returnValue('settlement::supply', 'staking'),
      bootstrap: returnValue('settlement::supply', 'bootstrap'),
    },
    stored: {
      escrow: returnValue('escrow::stored', 'amount'),
      staking: returnValue('staking::stored', 'amount'),
      rewards: returnValue('rewards::stored', 'amount'),
      reserve: returnValue('treasury::stored', 'reserve'),
      dividends: returnValue('treasury::stored', 'dividends'),
      bootstrap: returnValue('inflation::stored', 'amount'),
    },
    debts: returnValue('treasury::totals', 'debts'),
    owedToRewards: returnValue('treasury::totals', 'owedToRewards'),
    owedToDividends: returnValue('treasury::totals', 'owedToDividends'),
    claimable: returnValue('rewards::totals', 'claimable'),
    promised: returnValue('dividends::promised', 'amount'),
  };
};

interface SupplyCheck {
  readonly name: string;
  readonly holds: boolean;
  readonly says: string;
}

/** The output of `-o json`, in SYM. */
export interface SupplyOutput {
  readonly ledgerVersion: string;
  readonly time: string;
  readonly total: string;
  readonly genesis: string;
  readonly minted: string;
  /** The amount that anyone could mint by now, but that has not been minted. */
  readonly due: string;
  readonly parts: Readonly<Record<Purse | 'accounts', string>>;
  /** Receivables, which are not part of the supply. */
  readonly debts: string;
  readonly owed: { readonly rewards: string; readonly dividends: string };
  readonly checks: readonly SupplyCheck[];
}

const sumOf = (amounts: readonly bigint[]): bigint => amounts.reduce((sum, n) => sum + n, 0n);

const heldByContracts = ({ held }: SupplyBalances): bigint => sumOf(purses.map((purse) => held[purse]));

const genesisCheck = (balances: SupplyBalances, genesis: Genesis): SupplyCheck => {
  const allotted = sumOf(allocationsOf(genesis).map(({ amount }) => amount)) + chainOf(genesis).treasuryReserve;
  return {
    name: 'genesis',
    holds: balances.genesis === allotted,
    says: 'the genesis supply is what the genesis file allots',
  };
};

const storesCheck = ({ stored, held }: SupplyBalances): SupplyCheck => {
  const underfunded = purses.filter((purse) => stored[purse] < held[purse]);
  const holds = underfunded.length === 0;
  const exceptions = holds ? '' : `: not ${underfunded.join(', ')}`;
  return { name: 'stores', holds, says: `every purse holds at least what is accounted for${exceptions}` };
};

/**
 * Runs the checks of rule K9. The accounts' own holdings are taken as the remainder, because
 * counting them would mean asking every account.
 */
export const supplyChecks = (balances: SupplyBalances, genesis: Genesis | undefined): readonly SupplyCheck[] => [
  ...(genesis ? [genesisCheck(balances, genesis)] : []),
  {
    name: 'minted',
    holds: balances.total === balances.genesis + balances.minted,
    says: 'total = genesis + minted; nothing else ever mints or burns',
  },
  {
    name: 'parts',
    holds: heldByContracts(balances) <= balances.total,
    says: 'escrow, staking, rewards, treasury and bootstrap pot are no more than the total',
  },
  storesCheck(balances),
  {
    name: 'rewards',
    holds: balances.claimable === balances.held.rewards + balances.owedToRewards,
    says: 'claimable rewards = funded + owed by the treasury',
  },
  {
    name: 'dividends',
    holds: balances.promised <= balances.held.dividends,
    says: 'published roots promise no more than the dividend pot holds',
  },
];

export const toSupplyOutput = (balances: SupplyBalances, genesis: Genesis | undefined): SupplyOutput => {
  const amounts = purses.map((purse) => [purse, formatSym(balances.held[purse])]);
  const parts = Object.fromEntries(amounts) as Record<Purse, string>;
  return {
    ledgerVersion: `${balances.point.version}`,
    time: formatChainTime(balances.point.seconds),
    total: formatSym(balances.total),
    genesis: formatSym(balances.genesis),
    minted: formatSym(balances.minted),
    due: formatSym(balances.due),
    parts: { accounts: formatSym(balances.total - heldByContracts(balances)), ...parts },
    debts: formatSym(balances.debts),
    owed: { rewards: formatSym(balances.owedToRewards), dividends: formatSym(balances.owedToDividends) },
    checks: supplyChecks(balances, genesis),
  };
};

const labels: Readonly<Record<Purse | 'accounts', string>> = {
  accounts: "accounts' own",
  escrow: 'escrow',
  staking: 'staking',
  rewards: 'rewards, funded',
  reserve: "treasury's reserve",
  dividends: 'dividend pot',
  bootstrap: 'bootstrap pot',
};
export const supplyLines = (output: SupplyOutput): string[] => [
  ...alignColumns([
    ['supply', `${output.total} SYM at ledger version ${output.ledgerVersion}, ${output.time}`],
    ['genesis', `${output.genesis} SYM`],
    ['minted', `${output.minted} SYM; ${output.due} more are due and not minted`],
    ...(Object.keys(labels) as (Purse | 'accounts')[]).map((part) => [
      `  ${labels[part]}`,
      `${output.parts[part]} SYM`,
    ]),
    ['debts', `${output.debts} SYM of submitters: receivables, no part of the supply`],
    [
      'owed',
      `${output.owed.rewards} SYM to rewards, ${output.owed.dividends} to the dividend pot: met by what comes in next`,
    ],
  ]),
  ...alignColumns(output.checks.map(({ name, holds, says }) => [holds ? 'ok' : 'FAIL', name, says])),
];
