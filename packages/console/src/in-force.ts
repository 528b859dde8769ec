/**
 * Reads the current catalogue, policy, budgets and epoch for display. The masters still validate
 * every task themselves.
 */
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { DomainSpec, DomainStatus, EpochSpec } from '@scs/protocol/resources';
import { problemOf, valueOf, type ConsoleSources } from './sources.ts';

export const ShownDomain = z.object({ spec: DomainSpec, status: DomainStatus.default({}) });

const FRESH_MS = 3000;

/** If the cluster is unreadable, the last known rules stand in and `problem` says why. */
export const readGroupState = async (sources: ConsoleSources) => {
  const [{ genesis: founding, policy, catalogue }, objects] = await Promise.all([
    sources.session.rules(FRESH_MS),
    sources.toReply(() =>
      Promise.all([sources.list('domains', ShownDomain), sources.list('epochs', z.object({ spec: EpochSpec }))]),
    ),
  ]);
  const [domains = [], epochs = []] = valueOf(objects) ?? [];
  const genesis: Genesis = { ...founding, policy, catalogue };
  const epoch = epochs.map(({ spec }) => spec).toSorted((a, b) => b.number - a.number)[0];
  return { genesis, domains, epoch, problem: problemOf(objects) };
};
export type ConsoleGroupView = Awaited<ReturnType<typeof readGroupState>>;
