/**
 * Reads all SYM balances of one account at one ledger version, and formats them (rules K2, K8, G3).
 *
 * SYM is the group's token, and the escrow is the deposit that pays for Tasks. Money leaves an
 * escrow or a stake only after a delay, which ends at `ripensAt`.
 */
import { formatSym } from '@scs/protocol/core';
import { stakeRoles } from '@scs/protocol/economy';
import {
  formatChainTime,
  parseChainInteger,
  readBond,
  type Bond,
  type Ledger,
  type LedgerPoint,
} from '@scs/client/cluster';
import { alignColumns } from '@scs/runtime';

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

const stakeOf = (role: string, { bonded, since, unbonding, ripensAt, offences, expelled }: Bond): StakeOutput => ({
  role,
  bonded: formatSym(bonded),
  ...(since > 0n && { since: formatChainTime(since) }),
  unbonding: formatSym(unbonding),
  ...(unbonding > 0n && { ripensAt: formatChainTime(ripensAt) }),
  offences: Number(offences),
  expelled,
});

/** Reads the account's stake in each role, and leaves out the roles with nothing to show. */
const readStakes = async (ledger: Ledger, address: string, point: LedgerPoint): Promise<StakeOutput[]> => {
  const bonds = await Promise.all(
    Object.entries(stakeRoles).map(async ([role, roleNumber]) => ({
      role,
      bond: await readBond(ledger, roleNumber, address, point),
    })),
  );
  return bonds
    .filter(({ bond }) => bond.bonded > 0n || bond.unbonding > 0n || bond.offences > 0n)
    .map(({ role, bond }) => stakeOf(role, bond));
};

/** The return values of the contract's view `escrow::account`. */
type Escrow = [held: bigint, withdrawing: bigint, ripensAt: bigint, expiresAt: bigint, debt: bigint];

/** Throws ScsError if the chain is unreachable or is the wrong one. */
export const readAccount = async (ledger: Ledger, address: string): Promise<AccountOutput> => {
  const point = await ledger.check();
  const [[balance], escrow, [claimable], gas, stakes] = await Promise.all([
    ledger.view('sym::balance', [address], point),
    ledger.view('escrow::account', [address], point),
    ledger.view('rewards::claimable', [address], point),
    ledger.gasBalance(address),
    readStakes(ledger, address, point),
  ]);
  const [held, withdrawing, ripensAt, expiresAt, debt] = escrow.map(parseChainInteger) as Escrow;
  return {
    account: address,
    balance: formatSym(parseChainInteger(balance)),
    escrow: formatSym(held),
    withdrawing: formatSym(withdrawing),
    ...(withdrawing > 0n && { ripensAt: formatChainTime(ripensAt), expiresAt: formatChainTime(expiresAt) }),
    debt: formatSym(debt),
    claimable: formatSym(parseChainInteger(claimable)),
    gas: formatSym(gas),
    stakes,
  };
};

const stakeText = ({ bonded, since, unbonding, ripensAt, offences, expelled }: StakeOutput): string => {
  const parts = [since ? `${bonded} SYM bonded since ${since}` : `${bonded} SYM bonded`];
  if (ripensAt) parts.push(`${unbonding} SYM unbonding, to be collected from ${ripensAt}`);
  if (offences > 0) parts.push(`${offences} ${offences === 1 ? 'offence' : 'offences'}`);
  if (expelled) parts.push('expelled');
  return parts.join('; ');
};

const withdrawalText = ({ withdrawing, ripensAt, expiresAt }: AccountOutput): string =>
  ripensAt ? `${withdrawing} SYM, to be collected from ${ripensAt} until ${expiresAt}` : `${withdrawing} SYM`;

export const accountLines = (view: AccountOutput, locked?: string): string[] =>
  alignColumns([
    ['account', view.account],
    ['balance', `${view.balance} SYM`],
    ['escrow', `${view.escrow} SYM`],
    ...(locked === undefined ? [] : [['locked', locked]]),
    ['withdrawing', withdrawalText(view)],
    ['debt', `${view.debt} SYM`],
    ['claimable', `${view.claimable} SYM`],
    ...view.stakes.map((stake) => [`stake, ${stake.role}`, stakeText(stake)]),
    ['gas', `${view.gas} of the chain's own coin`],
  ]);
