/**
 * Builds an escrow's statement. The chain gives every movement, and the cluster only splits a batch's charge among
 * names. Whatever it can't name gets an entry of its own, so the entries always add up to the chain's figures.
 */
import { formatChainTime, type EscrowHistory, type Holdings, type Movement } from '@scs/client/cluster';
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { objectUidOf } from '@scs/protocol/task';
import type { BatchContents, NamespaceObjects } from './statement-sources.ts';

/**
 * - cancelled: the fees of Tasks that were deleted before their end.
 * - unnamed: the chain took more than the Tasks that are shown have cost.
 * - uncharged: it took less, as when contribution credits pay a part.
 */
export const ENTRY_KINDS = [
  'deposit',
  'withdrawal',
  'fee',
  'cancelled',
  'bond',
  'unnamed',
  'uncharged',
  'write-off',
  'unexplained',
] as const;
export type EntryKind = (typeof ENTRY_KINDS)[number];

interface Item {
  readonly kind: EntryKind;
  readonly amount: bigint;
  /** As `task/NAME` or `challenge/NAME`. An unnamed entry has the cancelled Tasks of its batch, if any are known. */
  readonly objects?: readonly string[];
  /** The reason for which a Task paid without a result. */
  readonly reason?: string;
  /** The Task's quote, if its fee is less. */
  readonly quoted?: string;
}

export interface Entry extends Omit<Item, 'amount'> {
  readonly time: string;
  /** It is negative if the escrow paid. */
  readonly amount: string;
  readonly batch?: string;
  readonly transaction: string;
}

export interface Standing {
  readonly time: string;
  readonly escrow: string;
  readonly debt: string;
}
export interface NamedAmount {
  readonly object: string;
  readonly amount: string;
}

/** The output of `-o json`. Amounts are decimal strings in SYM, and times are in RFC 3339. */
export interface Statement {
  readonly account: string;
  /** Absent if no cluster was asked. */
  readonly namespace?: string;
  readonly isPruned: boolean;
  readonly opening: Standing;
  readonly entries: readonly Entry[];
  /** They add up to the change of the escrow less its debt. */
  readonly totals: Readonly<Partial<Record<EntryKind, string>>>;
  readonly closing: Standing;
  /** The most that the escrow may still pay for each Task or bond. */
  readonly unsettled: readonly NamedAmount[];
  /** The quotes of the Tasks whose result a challenge overturned. They never left the escrow. */
  readonly refunded: readonly NamedAmount[];
}

export interface StatementSources {
  readonly address: string;
  readonly history: EscrowHistory;
  readonly objects: NamespaceObjects | undefined;
}

const sumOf = (items: readonly { amount: bigint }[]): bigint => items.reduce((sum, { amount }) => sum + amount, 0n);
const netOf = ({ balance, debt }: Holdings): bigint => balance - debt;
const nameOf = ({ metadata }: Task): string => `task/${metadata.name}`;
const chargeOf = ({ status }: Task): bigint => parseSym(status?.fee?.charged ?? '0');

export const tasksPaidBy = (address: string, objects: NamespaceObjects | undefined): Task[] =>
  objects?.tasks.filter(({ spec }) => spec.submitter === address) ?? [];

const feeOf = (task: Task, amount = -chargeOf(task)): Item => {
  const { state, reason, fee } = task.status!;
  const hasFailed = state === 'rejected' || state === 'timed_out';
  const quoted = fee?.quoted !== fee?.charged && fee?.quoted;
  return {
    kind: 'fee',
    amount,
    objects: [nameOf(task)],
    ...(hasFailed && reason && { reason }),
    ...(quoted && { quoted }),
  };
};

/** Returns the batches before `last` that paid the rest of this fee, if it was paid in installments (P1). */
const installmentsOf = (
  fee: bigint,
  last: Movement,
  unclaimed: (number: bigint) => Movement | undefined,
): Movement[] => {
  const found = [last];
  for (let rest = fee + netOf(last); rest !== 0n; rest += netOf(found.at(-1)!)) {
    const earlier = unclaimed(found.at(-1)!.batch!.number - 1n);
    if (rest < 0n || earlier?.batch?.taskCount !== 1n) return [];
    found.push(earlier);
  }
  return found;
};

/** Gives each batch the fees of the Tasks that name it. */
const feesByBatch = ({ address, history, objects }: StatementSources): Map<Movement, Item[]> => {
  // After a recovery, a batch may be settled again with other Tasks. The cluster shows those of the last.
  const batches = new Map(history.movements.flatMap((one) => (one.batch ? [[one.batch.number, one]] : [])));
  const tasks = Map.groupBy(tasksPaidBy(address, objects), ({ status }) =>
    batches.get(BigInt(status?.settlement?.batch ?? -1)),
  );
  const unclaimed = (number: bigint): Movement | undefined =>
    tasks.has(batches.get(number)) ? undefined : batches.get(number);
  const fees = new Map<Movement, Item[]>();
  for (const [movement, named] of tasks) {
    if (!movement) continue;
    fees.set(
      movement,
      named.map((task) => feeOf(task)),
    );
    if (movement.batch!.taskCount > 1n || named.length > 1) continue;
    for (const part of installmentsOf(chargeOf(named[0]!), movement, unclaimed))
      fees.set(part, [feeOf(named[0]!, netOf(part))]);
  }
  return fees;
};

/** Lists the batches that took more than their Tasks explain. */
export const batchesToLookUp = (sources: StatementSources): bigint[] => {
  const fees = feesByBatch(sources);
  return sources.history.movements.flatMap((one) =>
    one.batch && netOf(one) < sumOf(fees.get(one) ?? []) ? [one.batch.number] : [],
  );
};

/** Names the part of a batch's charge that no Task shows. A batch has either tasks or bonds. */
const restOf = (amount: bigint, contents: BatchContents | undefined, { address, objects }: StatementSources): Item => {
  if (amount > 0n) return { kind: 'uncharged', amount };
  if (!contents || !objects) return { kind: 'unnamed', amount };
  if (contents.bonds.length > 0) {
    const forfeited = objects.challenges.filter(
      ({ spec, status }) =>
        spec.challenger === address && contents.bonds.some((id) => status.proof?.key === `challenge/${id}`),
    );
    return { kind: 'bond', amount, objects: forfeited.map(({ metadata }) => `challenge/${metadata.name}`) };
  }
  const shown = new Set(objects.tasks.map(({ metadata }) => metadata.uid));
  const missing = contents.tasks.map(objectUidOf).filter((uid) => !shown.has(uid));
  const cancelled = missing.flatMap((uid) => objects.cancelled.get(uid) ?? []).map((name) => `task/${name}`);
  if (cancelled.length === 0) return { kind: 'unnamed', amount };
  return { kind: cancelled.length === missing.length ? 'cancelled' : 'unnamed', amount, objects: cancelled };
};

/** A Task's status may be older or newer than the chain's close, so its batch's number decides. */
const unsettledOf = ({ address, history, objects }: StatementSources, entries: readonly Entry[]): NamedAmount[] => {
  const fees = tasksPaidBy(address, objects).flatMap((task) => {
    const { settlement, fee } = task.status ?? {};
    if (settlement && BigInt(settlement.batch) < history.nextBatch) return [];
    return [{ object: nameOf(task), amount: (settlement ? fee?.charged : fee?.locked) ?? '0' }];
  });
  const bonds = (objects?.challenges ?? [])
    .filter(({ spec }) => spec.challenger === address)
    .filter(({ status }) => status.bondState === 'locked' || status.bondState === 'forfeited')
    .map(({ metadata, status }) => ({ object: `challenge/${metadata.name}`, amount: status.bond ?? '0' }))
    .filter(({ object }) => !entries.some((entry) => entry.objects?.includes(object)));
  return [...fees, ...bonds].filter(({ amount }) => amount !== '0');
};

const refundedOf = ({ address, history, objects }: StatementSources): NamedAmount[] =>
  tasksPaidBy(address, objects).flatMap((task) => {
    const { result, fee, history: states } = task.status ?? {};
    const isOfPeriod = Date.parse(states?.at(-1)?.time ?? '') >= Number(history.opening.seconds) * 1000;
    return result?.invalid && fee?.quoted && fee.charged === '0' && isOfPeriod
      ? [{ object: nameOf(task), amount: fee.quoted }]
      : [];
  });

const standingOf = ({ seconds, balance, debt }: EscrowHistory['opening']): Standing => ({
  time: formatChainTime(seconds),
  escrow: formatSym(balance),
  debt: formatSym(debt),
});

export const statementOf = (sources: StatementSources, contents: ReadonlyMap<bigint, BatchContents>): Statement => {
  const { address, history, objects } = sources;
  const fees = feesByBatch(sources);
  const itemsOf = (movement: Movement): Item[] => {
    if (movement.kind !== 'batch') return [{ kind: movement.kind, amount: netOf(movement) }];
    const named = fees.get(movement) ?? [];
    const rest = netOf(movement) - sumOf(named);
    return rest === 0n ? named : [...named, restOf(rest, contents.get(movement.batch!.number), sources)];
  };
  const items = history.movements.flatMap((movement) => itemsOf(movement).map((item) => ({ ...item, movement })));
  const entries = items.map(({ movement: { seconds, hash, batch }, amount, ...item }) => ({
    time: formatChainTime(seconds),
    ...item,
    amount: formatSym(amount),
    ...(batch && { batch: `${batch.number}` }),
    transaction: hash,
  }));
  const totals = ENTRY_KINDS.flatMap((kind) => {
    const ofKind = items.filter((item) => item.kind === kind);
    return ofKind.length > 0 ? [[kind, formatSym(sumOf(ofKind))] as const] : [];
  });
  return {
    account: address,
    ...(objects && { namespace: objects.namespace }),
    isPruned: history.isPruned,
    opening: standingOf(history.opening),
    entries,
    totals: Object.fromEntries(totals),
    closing: standingOf(history.closing),
    unsettled: unsettledOf(sources, entries),
    refunded: refundedOf(sources),
  };
};
