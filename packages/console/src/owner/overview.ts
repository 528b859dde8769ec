/**
 * Turns a Vault's summary and its public odometers into the owners' overview. An odometer counts
 * the privacy budget that is spent for one usage, in all and by each submitter (its `actors`).
 */
import type * as z from 'zod';
import { formatSym } from '@scs/protocol/core';
import type { DomainStatus, SourceStatus } from '@scs/protocol/resources';
import { shownMonths, type VaultSummary } from '@scs/protocol/rules';
import type { HealthStatus } from '../api.ts';
import type { Overview, UsageBudget } from './api.ts';
import { inUtc } from './utc.ts';

type Odometer = NonNullable<z.infer<typeof DomainStatus>['odometers']>[number];
type NameOf = (address: string) => string;

/** Gives 0 if the whole is 0. */
const percentOf = (part: number, whole: number): number => (100 * part) / (whole || Infinity);

/** Computes in percent of the Vault's limit, and shows each submitter in percent of its share. */
const budgetOf = (odometer: Odometer, { submitters }: VaultSummary, nameOf: NameOf): UsageBudget => {
  const vaultPercent = (microRho: string): number => percentOf(Number(microRho), Number(odometer.limit));
  const used = vaultPercent(odometer.spent) + vaultPercent(odometer.reserved);
  const submitterShare = vaultPercent(odometer.actorShare);
  const addresses = new Set([
    ...submitters.map(({ address }) => address),
    ...odometer.actors.map(({ actor }) => actor),
  ]);
  const rows = [...addresses].map((address) => {
    const taken = vaultPercent(odometer.actors.find(({ actor }) => actor === address)?.taken ?? '0');
    const permitted = submitters.find((one) => one.address === address);
    const allowed = permitted ? Math.min(submitterShare, permitted.budgetPercent ?? 100) : 0;
    // A submitter is limited both by its own allowance and by the rest of the Vault's budget.
    const left = Math.max(0, Math.min(allowed - taken, 100 - used));
    return { name: nameOf(address), used: percentOf(taken, submitterShare), left: percentOf(left, submitterShare) };
  });
  return { usage: odometer.usage, used, submitters: rows.toSorted((a, b) => b.used - a.used) };
};

/**
 * Returns the Vault's odometer with the lowest limit for a usage. Each table publishes the same
 * spending, but against its own limit.
 */
const tightestOdometer = (odometers: readonly Odometer[], vault: string, usage: string): Odometer | undefined =>
  odometers
    .filter((odometer) => odometer.vault === vault && odometer.usage === usage)
    .toSorted((a, b) => Number(a.limit) - Number(b.limit))[0];

/** Returns one budget for each usage, most used first. */
export const budgetsOf = (summary: VaultSummary, odometers: readonly Odometer[], nameOf: NameOf): UsageBudget[] => {
  const budgets: UsageBudget[] = [];
  for (const usage of new Set(summary.tables.flatMap(({ usages }) => usages))) {
    const odometer = tightestOdometer(odometers, summary.vault, usage);
    if (odometer) budgets.push(budgetOf(odometer, summary, nameOf));
  }
  return budgets.toSorted((a, b) => b.used - a.used);
};

const consentsOf = ({ consents }: VaultSummary, months: readonly string[]): Overview['consents'] =>
  [...Map.groupBy(consents, ({ usage }) => usage)].map(([usage, changes]) => ({
    usage,
    months: months.map((month) => {
      const { granted = 0, revoked = 0, uncounted = 0 } = changes.find((change) => change.month === month) ?? {};
      const upToNow = changes.filter((change) => change.month <= month);
      const people = upToNow.reduce((sum, change) => sum + change.granted - change.revoked, 0);
      return { granted, revoked: revoked + uncounted, people };
    }),
    revokedBefore: changes.find(({ month }) => month === '')?.uncounted ?? 0,
  }));

/** A read that has notes gets no tick. Those on consents can mean that somebody's objection stops nothing. */
const sourceHealth = (source: SourceStatus, { reports }: VaultSummary): HealthStatus => {
  const { name, state, late, differs, warning, message, lastReadTime = '', overdueTime, lastDelivery } = source;
  const stop = overdueTime && `From ${inUtc(overdueTime)} until these consents are read, the Vault takes no new Task.`;
  const troubles = [stop, message, late, differs, warning].filter(Boolean);
  if (troubles.length > 0) return { name, mood: 'bad', message: troubles.join('\n') };
  if (state !== 'Current')
    return { name, mood: 'waiting', message: state === 'Reading' ? 'Being read.' : 'Not read yet.' };
  const read = `Read at ${inUtc(lastReadTime)}`;
  if (!lastDelivery?.hasNotes) return { name, mood: 'good', message: `${read}.` };
  const noted = reports.find((report) => report.source === name && report.notes.length > 0);
  if (noted?.kind !== 'consents') return { name, mood: 'idle', message: `${read}. Its last import has notes.` };
  return { name, mood: 'waiting', message: [`${read}. Its latest notes:`, ...noted.notes].join('\n') };
};

type Uses = VaultSummary['uses'];
const countOf = (uses: Uses): number => uses.reduce((sum, { count }) => sum + count, 0);
const earnedBy = (uses: Uses): string => formatSym(uses.reduce((sum, { earnings }) => sum + BigInt(earnings), 0n));

export const overviewOf = (
  summary: VaultSummary,
  nameOf: NameOf,
  now: number,
): Omit<Overview, 'backup' | 'budgets' | 'imports'> => {
  const { uses, sources } = summary;
  const months = shownMonths(now);
  return {
    time: new Date(now).toISOString(),
    months,
    uses: countOf(uses),
    answered: countOf(uses.filter(({ outcome }) => outcome === 'answered')),
    turnedAway: countOf(uses.filter(({ outcome }) => ['refused', 'declined', 'needs-approval'].includes(outcome))),
    tableNotices: summary.tableNotices ?? [],
    suspended: summary.suspended.map(nameOf),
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
    sources: sources.map((source) => sourceHealth(source, summary)),
  };
};
