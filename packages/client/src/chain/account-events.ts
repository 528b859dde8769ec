/** Describes a transaction's effects as data and as sentences, from the events of our contracts. */
import * as z from 'zod';
import { formatSym } from '@scs/protocol/core';

export interface ChainEvent {
  readonly type: string;
  readonly data: unknown;
}
/** Amounts are in SYM, and times in RFC 3339. */
export interface AccountEvent {
  readonly event: string;
  readonly role?: string;
  readonly amount?: string;
  readonly repaid?: string;
  readonly withheld?: string;
  readonly ripensAt?: string;
  readonly expiresAt?: string;
}

/** A role's index is its number in the staking contract. */
const ROLES = ['master', 'enterprise', 'producer'];
const u64 = z.string().regex(/^\d{1,20}$/);
const sym = u64.transform((text) => formatSym(BigInt(text))).optional();
const time = u64.transform((text) => formatChainTime(BigInt(text))).optional();
const Fields = z.object({
  role: z
    .int()
    .transform((n) => ROLES[n] ?? String(n))
    .optional(),
  amount: sym,
  repaid: sym,
  withheld: sym,
  ripens_at: time,
  expires_at: time,
});

/** Formats a chain time that is given in seconds. */
export const formatChainTime = (seconds: bigint): string => new Date(Number(seconds) * 1000).toISOString();

const sentences: Readonly<Record<string, (event: AccountEvent) => string>> = {
  Deposited: (event) => {
    const repayment = event.repaid === '0' ? '' : `, of it ${event.repaid} to repay the debt`;
    return `move ${event.amount} SYM into the escrow${repayment}`;
  },
  WithdrawalRequested: (event) =>
    `ask ${event.amount} SYM back from the escrow: to be collected from ${event.ripensAt} until ${event.expiresAt}`,
  WithdrawalCancelled: () => 'end the withdrawal; its amount is lockable again',
  Withdrawn: (event) => `pay ${event.amount} SYM out of the escrow`,
  RewardClaimed: (event) => `pay ${event.amount} SYM of rewards`,
  DividendClaimed: (event) => {
    const payment = `pay ${event.amount} SYM of dividends`;
    if (event.withheld === '0') return payment;
    return `${payment}; ${event.withheld} SYM go to the treasury, for want of a stake as producer`;
  },
  Staked: (event) => `bond ${event.amount} SYM as ${event.role}`,
  UnbondRequested: (event) => `unbond ${event.amount} SYM as ${event.role}: to be collected from ${event.ripensAt}`,
  UnbondCancelled: (event) => `bond again what was unbonding as ${event.role}, counted as from now`,
  Unstaked: (event) => `pay out ${event.amount} SYM that were bonded as ${event.role}`,
};

const withoutLeadingZeros = (address: string | undefined): string | undefined => address?.replace(/^0x0*/, '');
/** Nodes may drop the leading zeros of an address. */
export const isSameAddress = (shown: string | undefined, address: string): boolean =>
  withoutLeadingZeros(shown) === withoutLeadingZeros(address);

/** An event's type is `ADDRESS::MODULE::EVENT`. */
const accountEventOf = ({ type, data }: ChainEvent, contract: string): AccountEvent | undefined => {
  const [address, , event] = type.split('::');
  const fields = Fields.safeParse(data).data;
  if (!event || !fields || !sentences[event]) return undefined;
  if (!isSameAddress(address, contract)) return undefined;
  const { role, amount, repaid, withheld, ripens_at: ripensAt, expires_at: expiresAt } = fields;
  const details = { role, amount, repaid, withheld, ripensAt, expiresAt };
  const presentDetails = Object.entries(details).filter(([, value]) => value !== undefined);
  return { event, ...Object.fromEntries(presentDetails) };
};

/** Returns the events of `contract` that concern accounts, and ignores all others. */
export const accountEventsOf = (events: readonly ChainEvent[], contract: string): AccountEvent[] =>
  events.map((event) => accountEventOf(event, contract)).filter((event) => event !== undefined);

export const describeAccountEvent = (happening: AccountEvent): string =>
  sentences[happening.event]?.(happening) ?? happening.event;
