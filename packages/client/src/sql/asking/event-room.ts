/** Finds how many events of a person a join's rows have room for in given Vaults. The planner knows no Vault's size. */
import type { Policy } from '@scs/protocol/governance';
import { bandSubjects } from '@scs/protocol/rules';
import { isJoin, MAX_CARRIED_GROUPS, rowLayout } from '@scs/protocol/sql';
import {
  joinSideBytes,
  joinSizeClass,
  MAX_JOIN_SIDE_BYTES,
  passesThroughMasters,
  pseudonymRanges,
} from '@scs/protocol/task';
import {
  assemble,
  DEFAULT_EVENTS,
  distinctAggregates,
  overOf,
  resolvedPlan,
  sumsStatement,
  type Report,
} from '@scs/planner';

/** A Vault that supplies a side alone. */
export interface SoleVault {
  readonly tables: readonly string[];
  readonly sizeBand: number;
}

/**
 * The most events with which no Vault refuses its rows, or needs a bucket that it can do without otherwise.
 * Undefined if that is no more than
 * the report carries, or if no table declares more.
 */
export const eventRoomOf = (report: Report, vaults: readonly SoleVault[], policy: Policy): number | undefined => {
  const aggregates = distinctAggregates(report.statements);
  const cuts = aggregates.flatMap(({ clipped }) => clipped?.partials ?? []);
  if (!cuts.some(({ limit, most }) => limit === DEFAULT_EVENTS && most !== undefined)) return undefined;
  const drafts = aggregates.map((aggregate) => sumsStatement(aggregate));
  const plan = resolvedPlan(assemble(overOf(report), drafts), report.tables);
  if (!isJoin(plan)) return undefined;

  const ranges = pseudonymRanges(Math.max(...vaults.map(({ sizeBand }) => bandSubjects(policy, sizeBand))));
  const hasRoom = ({ tables, sizeBand }: SoleVault, events: number): boolean => {
    const widths = plan.sides.map(({ domain }, side) => (tables.includes(domain) ? rowLayout(plan, side).length : 0));
    const fields = widths.reduce((sum, width) => sum + width);
    const usual = { sizeClass: joinSizeClass(bandSubjects(policy, sizeBand)), ranges, fields };
    const wider = { ...usual, fields: Math.ceil((fields * events) / DEFAULT_EVENTS) };
    return joinSideBytes(wider) <= MAX_JOIN_SIDE_BYTES && passesThroughMasters(wider) === passesThroughMasters(usual);
  };
  for (let events = MAX_CARRIED_GROUPS; events > DEFAULT_EVENTS; events--)
    if (vaults.every((vault) => hasRoom(vault, events))) return events;
  return undefined;
};
