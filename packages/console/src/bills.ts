/** Adds up the costs of tasks. */
import { describeTask } from '@scs/protocol/rules';
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import type { ConsoleApi, LabelledSum } from './api.ts';

export const billOf = ({ metadata, spec, status }: Task) => ({
  submitter: spec.submitter,
  usage: spec.usage,
  kind: describeTask(spec).kind,
  /** In UTC, such as 2026-01. */
  month: (status?.history?.[0]?.time ?? metadata.creationTimestamp ?? '').slice(0, 7),
  locked: parseSym(status?.fee?.locked ?? '0'),
  // A training's charge repeats those of its rounds, which are counted as tasks themselves.
  charged: status?.training?.rounds ? 0n : parseSym(status?.fee?.charged ?? '0'),
  vaults: status?.vaults?.filter(({ state }) => state === 'released').map(({ vault }) => vault) ?? [],
  aggregator: status?.result && status.aggregator,
  settled: status?.settlement !== undefined,
});
export type Bill = ReturnType<typeof billOf>;

export const totalOf = (amounts: readonly bigint[]): string => formatSym(amounts.reduce((a, b) => a + b, 0n));
/** Sums the amounts for each label, and sorts the sums by label. */
export const sumsBy = <T>(
  items: readonly T[],
  labelOf: (item: T) => string,
  amountOf: (item: T) => bigint,
): LabelledSum[] =>
  [...Map.groupBy(items, labelOf)]
    .map(([label, group]) => ({ label, amount: totalOf(group.map(amountOf)), tasks: group.length }))
    .toSorted((a, b) => a.label.localeCompare(b.label));

export const spendingOf = (bills: readonly Bill[], address: string): ReturnType<ConsoleApi['spending']> => {
  const mine = bills.filter(({ submitter }) => submitter === address);
  const paid = mine.filter(({ charged }) => charged > 0n);
  return {
    locked: totalOf(mine.map(({ locked }) => locked)),
    total: totalOf(paid.map(({ charged }) => charged)),
    months: sumsBy(
      paid,
      ({ month }) => month,
      ({ charged }) => charged,
    ),
  };
};
