/**
 * Reads all SYM balances of one account at one ledger version, and formats them (rules K2, K8, G3).
 */
import { formatSym } from '@scs/protocol/core';
import { stakeRoles } from '@scs/protocol/economy';
import { formatChainTime, parseChainInteger, type Ledger, type LedgerPoint } from '@scs/client/cluster';
import { alignColumns } from './money.ts';

/** The output of `-o json`. Amounts are decimal strings in SYM, and times are in RFC 3339. */
export interface StakeOutput {
  readonly role: string;
  readonly bonded: string;
  readonly since?: string;
  readonly unbonding: string;
  readonly ripensAt?: string;
  readonly offences: number;
  readonly expelled: boolean;
}
export interface AccountOutput {
  readonly account: string;
  readonly balance: string;
  readonly escrow: string;
  readonly withdrawing: string;
  readonly ripensAt?: string;
  readonly expiresAt?: string;
  readonly debt: string;
  readonly claimable: string;
  /** In whole native coins of the chain, not in SYM. */
  readonly gas: string;
  /** The stakes of the roles that have a bonded, unbonding or slashed amount. */
  readonly stakes: readonly StakeOutput[];
}

const stakeOf = async (
  ledger: Ledger,
  role: string,
  number: number,
  address: string,
  point: LedgerPoint,
): Promise<StakeOutput[]> => {
  const [bonded, since, unbonding, ripensAt, offences, expelled] = await ledger.view(
    'staking::bond',
    [number, address],
    point,
  );
  if ([bonded, unbonding, offences].every((n) => parseChainInteger(n) === 0n)) return [];
  return [
    {
      role,
      bonded: formatSym(parseChainInteger(bonded)),
      ...(parseChainInteger(since) > 0n && { since: formatChainTime(parseChainInteger(since)) }),
      unbonding: formatSym(parseChainInteger(unbonding)),
      ...(parseChainInteger(unbonding) > 0n && { ripensAt: formatChainTime(parseChainInteger(ripensAt)) }),
      offences: Number(parseChainInteger(offences)),
      expelled: expelled === true,
    },
  ];
};

/** Throws ScsError if the chain is unreachable or is the wrong one. */
export const readAccount = async (ledger: Ledger, address: string): Promise<AccountOutput> => {
  const point = await ledger.check();
  const [[balance], escrow, [claimable], gas, stakes] = await Promise.all([
    ledger.view('sym::balance', [address], point),
    ledger.view('escrow::account', [address], point),
    ledger.view('rewards::claimable', [address], point),
    ledger.gasBalance(address),
    Promise.all(Object.entries(stakeRoles).map(([role, number]) => stakeOf(ledger, role, number, address, point))),
  ]);
  const [held, withdrawing, ripensAt, expiresAt, debt] = escrow.map(parseChainInteger) as [
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
  ];
  return {
    account: address,
    balance: formatSym(parseChainInteger(balance)),
    escrow: formatSym(held),
    withdrawing: formatSym(withdrawing),
    ...(withdrawing > 0n && { ripensAt: formatChainTime(ripensAt), expiresAt: formatChainTime(expiresAt) }),
    debt: formatSym(debt),
    claimable: formatSym(parseChainInteger(claimable)),
    gas: formatSym(gas),
    stakes: stakes.flat(),
  };
};

const stakeText = ({ bonded, since, unbonding, ripensAt, offences, expelled }: StakeOutput): string =>
  [
    `${bonded} SYM bonded${since ? ` since ${since}` : ''}`,
    ...(ripensAt ? [`${unbonding} SYM unbonding, ripe at ${ripensAt}`] : []),
    ...(offences > 0 ? [`${offences} ${offences === 1 ? 'offence' : 'offences'}`] : []),
    ...(expelled ? ['expelled'] : []),
  ].join('; ');

export const accountLines = (view: AccountOutput, locked?: string): string[] =>
  alignColumns([
    ['account', view.account],
    ['balance', `${view.balance} SYM`],
    ['escrow', `${view.escrow} SYM`],
    ...(locked === undefined ? [] : [['locked', locked]]),
    [
      'withdrawing',
      `${view.withdrawing} SYM${view.ripensAt ? `, ripe at ${view.ripensAt}, unless unused by ${view.expiresAt}` : ''}`,
    ],
    ['debt', `${view.debt} SYM`],
    ['claimable', `${view.claimable} SYM`],
    ...view.stakes.map((stake) => [`stake, ${stake.role}`, stakeText(stake)]),
    ['gas', `${view.gas} of the chain's own coin`],
  ]);
