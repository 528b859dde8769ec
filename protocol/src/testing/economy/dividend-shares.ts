import { dividendRate, pointsOf, type DividendPot } from '../../economy/dividend-shares.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';

/** One producer's subjects in one task. */
interface TaskWork {
  readonly account: string;
  readonly charged: bigint;
  readonly again?: bigint;
  readonly share: bigint;
}
interface Crowd {
  readonly subjects: bigint;
  readonly brought: ReadonlyMap<string, bigint>;
  readonly seed: Uint8Array;
}

/** Divides a pot in memory. A Vault adds up the tasks in its database instead. */
export const dividendShares = (work: readonly TaskWork[], pot: DividendPot, crowd: Crowd): Transfer[] => {
  const earned = [...Map.groupBy(work, ({ account }) => account)].map(([account, tasks]) => {
    const weighted = (count: 'charged' | 'again'): bigint =>
      tasks.reduce((sum, task) => sum + (task[count] ?? 0n) * task.share, 0n);
    const brought = crowd.brought.get(account) ?? 0n;
    const contribution = { account, brought, charged: weighted('charged'), again: weighted('again') };
    return { account, points: pointsOf(contribution, pot, crowd.seed) };
  });
  const amountOf = dividendRate(
    earned.reduce((sum, { points }) => sum + points, 0n),
    pot,
    crowd,
  );
  return earned
    .map(({ account, points }) => ({ account, amount: amountOf(points) }))
    .filter(({ amount }) => amount > 0n);
};
