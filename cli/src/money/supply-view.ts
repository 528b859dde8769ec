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
  const at = (view: (typeof VIEWS)[number], i: number): bigint => answers.get(view)?.[i] ?? 0n;
  return {
    point,
    total: at('settlement::supply', 0),
    genesis: at('inflation::schedule', 1),
    minted: at('inflation::schedule', 2),
    due: at('inflation::due', 0),
    held: {
      escrow: at('settlement::supply', 1),
      rewards: at('settlement::supply', 2),
      reserve: at('settlement::supply', 3),
      dividends: at('settlement::supply', 4),
      staking: at('settlement::supply', 5),
      bootstrap: at('settlement::supply', 6),
    },
    stored: {
      escrow: at('escrow::stored', 0),
      staking: at('staking::stored', 0),
      rewards: at('rewards::stored', 0),
      reserve: at('treasury::stored', 0),
      dividends: at('treasury::stored', 1),
      bootstrap: at('inflation::stored', 0),
    },
    debts: at('treasury::totals', 4),
    owedToRewards: at('treasury::totals', 2),
    owedToDividends: at('treasury::totals', 3),
    claimable: at('rewards::totals', 1),
    promised: at('dividends::promised', 0),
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
export const supplyChecks = (r: SupplyBalances, genesis: Genesis | undefined): SupplyOutput['checks'] => {
  const agreed =
    genesis && sumOf(allocationsOf(genesis).map(({ amount }) => amount)) + chainOf(genesis).treasuryReserve;
  const inContracts = sumOf(purses.map((purse) => r.held[purse]));
  const short = purses.filter((purse) => r.stored[purse] < r.held[purse]);
  const line = (name: string, holds: boolean, says: string) => ({ name, holds, says });
  return [
    ...(genesis ? [line('genesis', r.genesis === agreed, 'the genesis supply is what the genesis file allots')] : []),
    line('minted', r.total === r.genesis + r.minted, 'total = genesis + minted; nothing else ever mints or burns'),
    line(
      'parts',
      inContracts <= r.total,
      'escrow, staking, rewards, treasury and bootstrap pot are no more than the total',
    ),
    line(
      'stores',
      short.length === 0,
      `every purse holds at least what is accounted for${short.length > 0 ? `: not ${short.join(', ')}` : ''}`,
    ),
    line(
      'rewards',
      r.claimable === r.held.rewards + r.owedToRewards,
      'claimable rewards = funded + owed by the treasury',
    ),
    line('dividends', r.promised <= r.held.dividends, 'published roots promise no more than the dividend pot holds'),
  ];
};

export const toSupplyOutput = (r: SupplyBalances, genesis: Genesis | undefined): SupplyOutput => {
  const parts = Object.fromEntries(purses.map((purse) => [purse, formatSym(r.held[purse])])) as Record<
    SupplyPool,
    string
  >;
  return {
    ledgerVersion: `${r.point.version}`,
    time: formatChainTime(r.point.seconds),
    total: formatSym(r.total),
    genesis: formatSym(r.genesis),
    minted: formatSym(r.minted),
    due: formatSym(r.due),
    parts: { accounts: formatSym(r.total - sumOf(purses.map((purse) => r.held[purse]))), ...parts },
    debts: formatSym(r.debts),
    owed: { rewards: formatSym(r.owedToRewards), dividends: formatSym(r.owedToDividends) },
    checks: supplyChecks(r, genesis),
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
export const supplyLines = (s: SupplyOutput): string[] => [
  ...alignColumns([
    ['supply', `${s.total} SYM at ledger version ${s.ledgerVersion}, ${s.time}`],
    ['genesis', `${s.genesis} SYM`],
    ['minted', `${s.minted} SYM; ${s.due} more are due and not minted`],
    ...(Object.keys(labels) as (SupplyPool | 'accounts')[]).map((part) => [
      `  ${labels[part]}`,
      `${s.parts[part]} SYM`,
    ]),
    ['debts', `${s.debts} SYM of submitters: receivables, no part of the supply`],
    ['owed', `${s.owed.rewards} SYM to rewards, ${s.owed.dividends} to the dividend pot: met by what comes in next`],
  ]),
  ...alignColumns(s.checks.map(({ name, holds, says }) => [holds ? 'ok' : 'FAIL', name, says])),
];
