/**
 * The order in which tasks get warm pods: pure. A task holds a pod at each of its Vaults until all have served it, so two agents that
 * served in different orders would wait for each other. The order follows from certified records alone, and is the same everywhere.
 */
import type { TaskRecord } from '@scs/protocol';

export interface InLine {
  readonly task: string;
  /** Log time of its dispatch. */
  readonly since: number;
}
/** A Vault by namespace and name, or the aggregators of an enterprise. */
export type Place = { readonly vault: string } | { readonly enterprise: string };

const lacksEnclave = (record: TaskRecord, place: Place): boolean =>
  'vault' in place
    ? record.parts.some(({ vault, state }) => vault === place.vault && state === 'reserved')
    : record.aggregators?.[record.aggregator ?? 0] === place.enterprise && !record.aggregatorEnclave;

/** The dispatched tasks that have no enclave at the place yet, the next one first. */
export const lineAt = (dispatched: readonly TaskRecord[], place: Place): InLine[] =>
  dispatched
    .filter((record) => lacksEnclave(record, place))
    .map(({ uid, history }) => ({ task: uid, since: history.at(-1)?.time ?? 0 }))
    .toSorted((a, b) => a.since - b.since || (a.task < b.task ? -1 : 1));
