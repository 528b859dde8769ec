/** Reads the whole supply of SYM at one ledger version, and checks that it adds up (rule K9). */
import { formatSym } from '@scs/protocol/core';
import { allocationsOf, chainOf, type Genesis } from '@scs/protocol/governance';
import { formatChainTime, parseChainInteger, type Ledger, type LedgerPoint } from '@scs/client/cluster';
import { alignColumns } from '@scs/runtime';

/** All amounts are in base units of SYM. */
export interface SupplyBalances {
  readonly point: LedgerPoint;
  readonly total: bigint;
  readonly genesis: bigint;
  readonly minted: bigint;
  readonly due: bigint;
  /** Each balance by the contracts' bookkeeping, and the amount that its store really holds. */
  readonly held: Readonly<Record<SupplyPool, bigint>>;
  readonly stored: Readonly<Record<SupplyPool, bigint>>;
  readonly debts: bigint;
  readonly owedToRewards: bigint;
  readonly owedToDividends: bigint;
  /** The sum of all claimable balances, and the amount that published roots may still pay. */
  readonly claimable: bigint;
  readonly promised: bigint;
}
export const purses = ['escrow', 'staking', 'rewards', 'reserve', 'dividends', 'bootstrap'] as const;
export type SupplyPool = (typeof purses)[number];

const VIEWS = [
  'settlement::supply',
  'inflation::schedule',
  'inflation::due',
  'treasury::totals',
  'rewards::totals',
  'dividends::promised',
  'escrow::stored',
  'staking::stored',
  'rewards::stored',
  'treasury::stored',
  'inflation::stored',
] as const;

export const readSupply = async (ledger: Ledger): Promise<SupplyBalances> => {
  const point = await ledger.check();
  const ask = async (name: string) => [name, (await ledger.view(name, [], point)).map(parseChainInteger)] as const;
  const answers = new Map(await Promise.all(VIEWS.map(ask)));
  const returnValue = (view: (typeof VIEWS)[number], i: number): bigint => answers.get(view)?.[i] ?? 0n;
  return {
    point,
    total: returnValue('settlement::supply', 0),
    genesis: returnValue('inflation::schedule', 1),
    minted: returnValue('inflation::schedule', 2),
    due: returnValue('inflation::due', 0),
    held: {
      escrow: returnValue('settlement::supply', 1),
      rewards: returnValue('settlement::supply', 2),
      reserve: returnValue('settlement::supply', 3),
      dividends: returnValue('settlement::supply', 4),
      staking: returnValue('settlement::supply', 5),
      bootstrap: returnValue('settlement::supply', 6),
    },
    stored: {
      escrow: returnValue('escrow::stored', 0),
      staking: returnValue('staking::stored', 0),
      rewards: returnValue('rewards::stored', 0),
      reserve: returnValue('treasury::stored', 0),
      dividends: returnValue('treasury::stored', 1),
      bootstrap: returnValue('inflation::stored', 0),
    },
    debts: returnValue('treasury::totals', 4),
    owedToRewards: returnValue('treasury::totals', 2),
    owedToDividends: returnValue('treasury::totals', 3),
    claimable: returnValue('rewards::totals', 1),
    promised: returnValue('dividends::promised', 0),
  };
};

/** The output of `-o json`, in SYM. */
export interface SupplyOutput {
  readonly ledgerVersion: string;
  readonly time: string;
  readonly total: string;
  readonly genesis: string;
  readonly minted: string;
  /** The amount that anyone could mint by now, but that has not been minted. */
  readonly due: string;
  readonly parts: Readonly<Record<SupplyPool | 'accounts', string>>;
  /** Receivables, which are not part of the supply. */
  readonly debts: string;
  readonly owed: { readonly rewards: string; readonly dividends: string };
  readonly checks: readonly { readonly name: string; readonly holds: boolean; readonly says: string }[];
}

const sumOf = (amounts: readonly bigint[]): bigint => amounts.reduce((sum, n) => sum + n, 0n);

/**
 * Runs the checks of rule K9. The accounts' own holdings are taken as the remainder, because
 * counting them would mean asking every account.
 */
export const supplyChecks = (balances: SupplyBalances, genesis: Genesis | undefined): SupplyOutput['checks'] => {
  const allotted =
    genesis && sumOf(allocationsOf(genesis).map(({ amount }) => amount)) + chainOf(genesis).treasuryReserve;
  const inContracts = sumOf(purses.map((purse) => balances.held[purse]));
  const underfunded = purses.filter((purse) => balances.stored[purse] < balances.held[purse]);
  const check = (name: string, holds: boolean, says: string) => ({ name, holds, says });
  return [
    ...(genesis
      ? [check('genesis', balances.genesis === allotted, 'the genesis supply is what the genesis file allots')]
      : []),
    check(
      'minted',
      balances.total === balances.genesis + balances.minted,
      'total = genesis + minted; nothing else ever mints or burns',
    ),
    check(
      'parts',
      inContracts <= balances.total,
      'escrow, staking, rewards, treasury and bootstrap pot are no more than the total',
    ),
    check(
      'stores',
      underfunded.length === 0,
      `every purse holds at least what is accounted for${underfunded.length > 0 ? `: not ${underfunded.join(', ')}` : ''}`,
    ),
    check(
      'rewards',
      balances.claimable === balances.held.rewards + balances.owedToRewards,
      'claimable rewards = funded + owed by the treasury',
    ),
    check(
      'dividends',
      balances.promised <= balances.held.dividends,
      'published roots promise no more than the dividend pot holds',
    ),
  ];
};

export const toSupplyOutput = (balances: SupplyBalances, genesis: Genesis | undefined): SupplyOutput => {
  const parts = Object.fromEntries(purses.map((purse) => [purse, formatSym(balances.held[purse])])) as Record<
    SupplyPool,
    string
  >;
  return {
    ledgerVersion: `${balances.point.version}`,
    time: formatChainTime(balances.point.seconds),
    total: formatSym(balances.total),
    genesis: formatSym(balances.genesis),
    minted: formatSym(balances.minted),
    due: formatSym(balances.due),
    parts: { accounts: formatSym(balances.total - sumOf(purses.map((purse) => balances.held[purse]))), ...parts },
    debts: formatSym(balances.debts),
    owed: { rewards: formatSym(balances.owedToRewards), dividends: formatSym(balances.owedToDividends) },
    checks: supplyChecks(balances, genesis),
  };
};

const labels: Readonly<Record<SupplyPool | 'accounts', string>> = {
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
    ...(Object.keys(labels) as (SupplyPool | 'accounts')[]).map((part) => [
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
