/**
 * A reference model of the subjects' privacy budgets in one Vault and usage (rules B1, B2, B4, B5).
 * The Vault's SQL is tested against it. Amounts are in micro-rho.
 *
 *   reserve ──> reserved ──commit──> committed     reserved + spent <= limit, for every subject
 *                   └──────release──> released      each step is idempotent by task
 */

export interface Account {
  readonly reserved: bigint;
  readonly spent: bigint;
}
export interface Reservation {
  readonly ask: bigint;
  /** The charged subjects. All eligible ones are charged, whether or not they matched (B4). */
  readonly subjects: readonly string[];
  readonly state: 'reserved' | 'committed' | 'released';
}
export interface Ledger {
  readonly accounts: ReadonlyMap<string, Account>;
  readonly reservations: ReadonlyMap<string, Reservation>;
}
export type LedgerFault =
  | { readonly code: 'UnknownReservation'; readonly task: string }
  | { readonly code: 'ReservationReleased'; readonly task: string }
  | { readonly code: 'ReservationCommitted'; readonly task: string }
  | { readonly code: 'AboveReservation'; readonly reserved: bigint; readonly asked: bigint };
export type LedgerStep =
  | { readonly ok: true; readonly ledger: Ledger }
  | { readonly ok: false; readonly fault: LedgerFault };

export const emptyLedger: Ledger = { accounts: new Map(), reservations: new Map() };
const NOTHING: Account = { reserved: 0n, spent: 0n };

/** Checks whether the account has enough budget left for `ask`. */
export const hasRoom = ({ reserved, spent }: Account, ask: bigint, limit: bigint): boolean =>
  reserved + spent + ask <= limit;

/**
 * Silently omits candidates without enough budget, even all of them (B4). A repeated task changes
 * nothing.
 */
export const reserve = (
  ledger: Ledger,
  task: string,
  ask: bigint,
  candidates: readonly string[],
  limit: bigint,
): Ledger => {
  if (ask <= 0n) throw new RangeError('a reservation asks for a positive amount');
  if (ledger.reservations.has(task)) return ledger;
  const subjects = [...new Set(candidates)].filter((s) => hasRoom(ledger.accounts.get(s) ?? NOTHING, ask, limit));
  return {
    accounts: change(ledger.accounts, subjects, ({ reserved, spent }) => ({ reserved: reserved + ask, spent })),
    reservations: new Map(ledger.reservations).set(task, { ask, subjects, state: 'reserved' }),
  };
};

/**
 * Spends the used amount, which callers round up, and returns the rest of the reservation (B2). A
 * repeated commit changes nothing. A commit after a release is a fault, because a release means
 * that no output left.
 */
export const commitReservation = (ledger: Ledger, task: string, used: bigint): LedgerStep => {
  const found = ledger.reservations.get(task);
  if (!found) return { ok: false, fault: { code: 'UnknownReservation', task } };
  if (found.state === 'released') return { ok: false, fault: { code: 'ReservationReleased', task } };
  if (found.state === 'committed') return { ok: true, ledger };
  if (used < 0n || used > found.ask)
    return { ok: false, fault: { code: 'AboveReservation', reserved: found.ask, asked: used } };
  return settled(ledger, task, found, 'committed', used);
};

/**
 * Returns the whole reservation after a failure before execution (B2). A repeated release changes
 * nothing, and a release after a commit is a fault.
 */
export const releaseReservation = (ledger: Ledger, task: string): LedgerStep => {
  const found = ledger.reservations.get(task);
  if (!found) return { ok: false, fault: { code: 'UnknownReservation', task } };
  if (found.state === 'committed') return { ok: false, fault: { code: 'ReservationCommitted', task } };
  if (found.state === 'released') return { ok: true, ledger };
  return settled(ledger, task, found, 'released', 0n);
};

/** Drops subjects who revoked before any output left, and returns their reserved budget (C2). */
export const dropSubjects = (ledger: Ledger, task: string, revoked: ReadonlySet<string>): LedgerStep => {
  const found = ledger.reservations.get(task);
  if (!found) return { ok: false, fault: { code: 'UnknownReservation', task } };
  if (found.state !== 'reserved') return { ok: true, ledger };
  const dropped = found.subjects.filter((s) => revoked.has(s));
  const kept = found.subjects.filter((s) => !revoked.has(s));
  return {
    ok: true,
    ledger: {
      accounts: change(ledger.accounts, dropped, ({ reserved, spent }) => ({ reserved: reserved - found.ask, spent })),
      reservations: new Map(ledger.reservations).set(task, { ...found, subjects: kept }),
    },
  };
};

/**
 * Resets the spent amounts at the end of an epoch (B2). Reservations remain, and count as spent in
 * the new period.
 */
export const replenish = (ledger: Ledger): Ledger => ({
  ...ledger,
  accounts: change(ledger.accounts, [...ledger.accounts.keys()], ({ reserved }) => ({ reserved, spent: 0n })),
});

const settled = (
  ledger: Ledger,
  task: string,
  found: Reservation,
  state: 'committed' | 'released',
  used: bigint,
): LedgerStep => ({
  ok: true,
  ledger: {
    accounts: change(ledger.accounts, found.subjects, ({ reserved, spent }) => ({
      reserved: reserved - found.ask,
      spent: spent + used,
    })),
    reservations: new Map(ledger.reservations).set(task, { ...found, state }),
  },
});

const change = (
  accounts: ReadonlyMap<string, Account>,
  subjects: readonly string[],
  next: (account: Account) => Account,
): ReadonlyMap<string, Account> => {
  const changed = new Map(accounts);
  for (const subject of subjects) changed.set(subject, next(accounts.get(subject) ?? NOTHING));
  return changed;
};
