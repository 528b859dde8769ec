/** Turns a Vault's summary and its public odometers into the owners' overview. */
import type * as z from 'zod';
import { formatSym } from '@scs/protocol/core';
import type { DomainStatus, SourceStatus } from '@scs/protocol/resources';
import { shownMonths, type VaultSummary } from '@scs/protocol/rules';
import type { HealthStatus } from '../api.ts';
import type { Overview, UsageBudget } from './api.ts';

type Odometer = NonNullable<z.infer<typeof DomainStatus>['odometers']>[number];
type NameOf = (address: string) => string;

const budgetOf = (odometer: Odometer, { submitters }: VaultSummary, nameOf: NameOf): UsageBudget => {
  const vaultPercent = (microRho: string): number => (100 * Number(microRho)) / (Number(odometer.limit) || Infinity);
  const used = vaultPercent(odometer.spent) + vaultPercent(odometer.reserved);
  const asSubmitterPercent = (ofVault: number): number =>
    (100 * ofVault) / (vaultPercent(odometer.actorShare) || Infinity);
  const addresses = new Set([
    ...submitters.map(({ address }) => address),
    ...odometer.actors.map(({ actor }) => actor),
  ]);
  const rows = [...addresses].map((address) => {
    const taken = vaultPercent(odometer.actors.find(({ actor }) => actor === address)?.taken ?? '0');
    const permitted = submitters.find((one) => one.address === address);
    const share = permitted ? Math.min(vaultPercent(odometer.actorShare), permitted.budgetPercent ?? 100) : 0;
    const left = Math.max(0, Math.min(share - taken, 100 - used));
    return { name: nameOf(address), used: asSubmitterPercent(taken), left: asSubmitterPercent(left) };
  });
  return { usage: odometer.usage, used, submitters: rows.toSorted((a, b) => b.used - a.used) };
};

/**
 * Returns one budget for each usage, most used first. Each table shows the Vault's account for a
 * usage, against its own limit. The tightest counts.
 */
export const budgetsOf = (summary: VaultSummary, odometers: readonly Odometer[], nameOf: NameOf): UsageBudget[] =>
  [...new Set(summary.tables.flatMap(({ usages }) => usages))]
    .flatMap((usage) =>
      odometers
        .filter((odometer) => odometer.vault === summary.vault && odometer.usage === usage)
        .toSorted((a, b) => Number(a.limit) - Number(b.limit))
        .slice(0, 1),
    )
    .map((odometer) => budgetOf(odometer, summary, nameOf))
    .toSorted((a, b) => b.used - a.used);

const consentsOf = ({ consents }: VaultSummary, months: readonly string[]): Overview['consents'] =>
  [...Map.groupBy(consents, ({ usage }) => usage)].map(([usage, changes]) => ({
    usage,
    months: months.map((month) => {
      const { granted = 0, revoked = 0 } = changes.find((change) => change.month === month) ?? {};
      const upToNow = changes.filter((change) => change.month <= month);
      return { granted, revoked, people: upToNow.reduce((sum, change) => sum + change.granted - change.revoked, 0) };
    }),
  }));

const minuteOf = (time = ''): string => `${time.slice(0, 16).replace('T', ' ')} UTC`;
const sourceHealth = ({
  name,
  state,
  late,
  differs,
  message,
  lastReadTime,
  overdueTime,
}: SourceStatus): HealthStatus => {
  const trouble = message ?? late ?? differs;
  if (overdueTime !== undefined) {
    const stopNotice = `From ${minuteOf(overdueTime)} until these consents are read, the Vault takes no new Task.`;
    return { name, mood: 'bad', message: message === undefined ? stopNotice : `${stopNotice} ${message}` };
  }
  if (trouble !== undefined) return { name, mood: 'bad', message: trouble };
  if (state !== 'Current')
    return { name, mood: 'waiting', message: state === 'Reading' ? 'Being read.' : 'Not read yet.' };
  return { name, mood: 'good', message: `Read at ${minuteOf(lastReadTime)}.` };
};

type Uses = VaultSummary['uses'];
const countOf = (uses: Uses): number => uses.reduce((sum, { count }) => sum + count, 0);
const earnedBy = (uses: Uses): string => formatSym(uses.reduce((sum, { earnings }) => sum + BigInt(earnings), 0n));

export const overviewOf = (
  summary: VaultSummary,
  nameOf: NameOf,
  now: number,
): Omit<Overview, 'backup' | 'budgets'> => {
  const { uses, sources, imports } = summary;
  const months = shownMonths(now);
  return {
    months,
    uses: countOf(uses),
    answered: countOf(uses.filter(({ outcome }) => outcome === 'answered')),
    turnedAway: countOf(uses.filter(({ outcome }) => ['refused', 'declined', 'needs-approval'].includes(outcome))),
    tableNotices: summary.tableNotices ?? [],
    suspended: (summary.suspended ?? []).map(nameOf),
    earned: earnedBy(uses),
    earnedByMonth: months.map((month) => earnedBy(uses.filter((use) => use.month === month))),
    submitters: [...Map.groupBy(uses, ({ submitter }) => submitter)]
      .map(([address, submitterUses]) => ({
        name: nameOf(address),
        address,
        uses: countOf(submitterUses),
        earned: earnedBy(submitterUses),
      }))
      .toSorted((a, b) => Number(b.earned) - Number(a.earned)),
    consents: consentsOf(summary, months),
    sources: sources.map(sourceHealth),
    imports: imports.map((one) => ({ ...one, time: new Date(one.time).toISOString() })),
  };
};
