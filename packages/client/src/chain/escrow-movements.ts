/** Reads from a transaction's events what it did to one escrow (rules K2, P3). Amounts are in base units of SYM. */
import * as z from 'zod';
import { ScsError } from '../errors.ts';
import { isSameAddress } from './account-events.ts';

export interface Holdings {
  readonly balance: bigint;
  readonly debt: bigint;
}

/** One change of an escrow's holdings, by these amounts. */
export interface Movement extends Holdings {
  /** A recovery writes debts off without an event. No other change lacks one, unless the node is wrong. */
  readonly kind: 'deposit' | 'withdrawal' | 'batch' | 'write-off' | 'unexplained';
  readonly batch?: { readonly number: bigint; readonly taskCount: bigint };
  readonly version: bigint;
  readonly seconds: bigint;
  readonly hash: string;
}

export interface EscrowTransaction extends Pick<Movement, 'version' | 'seconds' | 'hash'> {
  /** A batch that took nothing from this escrow has a movement of zero. */
  readonly movements: readonly Movement[];
}

const u64 = z
  .string()
  .regex(/^\d{1,20}$/)
  .transform(BigInt);
/** Aptos' checkpoint transactions have no events. */
const Transaction = z.object({
  version: u64,
  hash: z.string().regex(/^0x[0-9a-f]{64}$/),
  timestamp: u64,
  events: z.array(z.object({ type: z.string(), data: z.unknown() })).default([]),
});
const Withdrawn = z.object({ account: z.string(), amount: u64 });
const Deposited = Withdrawn.extend({ repaid: u64 });
const Charged = z.object({ account: z.string(), taken: u64, advanced: u64 });
const BatchSettled = z.object({ number: u64, task_count: u64 });

const NOTHING: Holdings = { balance: 0n, debt: 0n };

const parse = <T>(schema: z.ZodType<T>, value: unknown): T => {
  const { success, data } = schema.safeParse(value);
  if (!success) throw new ScsError('ChainMalformed', "The chain's node answered with a malformed transaction.");
  return data;
};

/** `answer` is a transaction as a node shows it. Throws ScsError if it is malformed. */
export const escrowTransactionOf = (answer: unknown, contract: string, address: string): EscrowTransaction => {
  const { version, hash, timestamp, events } = parse(Transaction, answer);
  const place = { version, hash, seconds: timestamp / 1_000_000n };
  const movements: Movement[] = [];
  // A batch's charges precede the event that has its number.
  let charge = NOTHING;
  for (const { type, data } of events) {
    const [publisher, , event] = type.split('::');
    if (!isSameAddress(publisher, contract)) continue;
    if (event === 'Deposited') {
      const { account, amount, repaid } = parse(Deposited, data);
      if (isSameAddress(account, address))
        movements.push({ ...place, kind: 'deposit', balance: amount - repaid, debt: -repaid });
    } else if (event === 'Withdrawn') {
      const { account, amount } = parse(Withdrawn, data);
      if (isSameAddress(account, address)) movements.push({ ...place, kind: 'withdrawal', balance: -amount, debt: 0n });
    } else if (event === 'Charged') {
      const { account, taken, advanced } = parse(Charged, data);
      if (isSameAddress(account, address)) charge = { balance: -taken, debt: advanced };
    } else if (event === 'BatchSettled') {
      const { number, task_count: taskCount } = parse(BatchSettled, data);
      movements.push({ ...place, kind: 'batch', batch: { number, taskCount }, ...charge });
      charge = NOTHING;
    }
  }
  return { ...place, movements };
};

/** Returns the part of the change from `before` to `after` that the movements don't explain, if there is one. */
export const gapBetween = (before: Holdings, after: Holdings, movements: readonly Movement[]): Holdings | undefined => {
  const gapIn = (part: keyof Holdings): bigint =>
    movements.reduce((gap, movement) => gap - movement[part], after[part] - before[part]);
  const gap = { balance: gapIn('balance'), debt: gapIn('debt') };
  return gap.balance === 0n && gap.debt === 0n ? undefined : gap;
};

/** Returns the transaction's movements, and one more if they don't lead from `before` to `after`. */
export const movementsOf = (
  { movements, ...place }: EscrowTransaction,
  before: Holdings,
  after: Holdings,
): readonly Movement[] => {
  const gap = gapBetween(before, after, movements);
  if (!gap) return movements;
  const isWrittenOff = gap.balance === 0n && gap.debt === -before.debt;
  return [...movements, { ...place, kind: isWrittenOff ? 'write-off' : 'unexplained', ...gap }];
};
