/** The context of a result's numbers: its plan, the Vaults that it covers, and its privacy loss. */
import { hasClearSums, spendingOf, type Plan } from '@scs/protocol/plan';
import { privacyLoss, type PrivacyLoss } from '@scs/protocol/privacy';
import { vaultChoiceText, type Task } from '@scs/protocol/resources';
import { coverageOf, unansweredWarning, type Coverage, type TaskRecord, type TaskResult } from '@scs/protocol/task';
import type { InUnit, Note } from '@scs/protocol/core';

export interface ResultFacts {
  /** Set if the group's genesis has the pilot profile. */
  readonly profile?: TaskRecord['profile'];
  readonly plan?: Plan | undefined;
  /** The text of the Task's choice of Vaults, if it made one. */
  readonly chosen?: string | undefined;
  readonly coverage?: Coverage | undefined;
  /** The warning that a Vault did not answer a challenge. */
  readonly unconfirmed?: string | undefined;
  /** The notes that the Task carries. */
  readonly notes?: readonly Note[];
  readonly privacyLoss?: (PrivacyLoss & { readonly vaults: number }) | undefined;
}

export const factsOf = (record: TaskRecord | undefined, result: TaskResult): ResultFacts => {
  if (!record?.plan) return {};
  // An output that was released has cost privacy, even if the sum left it out.
  const vaults = Math.max(result.vaults, record.parts.filter(({ release }) => release).length);
  return {
    plan: record.plan,
    chosen: vaultChoiceText(record.spec.coordination.vaults) || undefined,
    coverage: coverageOf(record),
    profile: record.profile,
    unconfirmed: unansweredWarning(record.reviews),
    privacyLoss: { ...privacyLoss(spendingOf(record.plan, vaults)), vaults },
  };
};

/** A Vault's import count, as a Task's record or a Domain has it. A group of protocol version 10 has none. */
export interface ImportCount {
  readonly vault: string;
  readonly imports?: number | undefined;
}

/** The counts that the Vaults behind a result have signed for their snapshots. */
export const importCountsOf = ({ parts, survivors = [] }: TaskRecord): ImportCount[] =>
  parts.filter(({ vault }) => survivors.includes(vault)).map(({ vault, imports }) => ({ vault, imports }));

/** An answer gives these facts about each Task behind it. */
export interface TaskFacts extends Omit<ResultFacts, 'plan' | 'unconfirmed' | 'notes'> {
  readonly task: string;
  readonly createdAt: Date;
  /** In millionths. */
  readonly epsilon: InUnit<bigint, 'Epsilon'>;
  readonly vaults: number;
  /** In SYM. */
  readonly price?: string | undefined;
  /** True while the result can still be challenged. */
  readonly provisional?: boolean | undefined;
  readonly warning?: string | undefined;
  readonly importCounts?: readonly ImportCount[] | undefined;
  /** Set on a stored result, if nobody can tell whether its Vaults have imported records since. */
  readonly mayBeOutdated?: boolean | undefined;
  /** Whether a cell may be shown for its sum. This marks the reports of protocol version 11 and later. */
  readonly showsClearSums?: boolean | undefined;
}

export const taskFactsOf = (
  { metadata, status }: Pick<Task, 'metadata' | 'status'>,
  record: TaskRecord | undefined,
  result: TaskResult,
): TaskFacts => {
  const { plan, chosen, coverage, privacyLoss: loss, unconfirmed } = factsOf(record, result);
  return {
    task: metadata.name,
    createdAt: new Date((record ?? status)?.history?.[0]?.time ?? 0),
    epsilon: plan?.epsilon ?? result.epsilon,
    vaults: result.vaults,
    ...(hasClearSums(plan) && { showsClearSums: true }),
    chosen,
    coverage,
    privacyLoss: loss,
    price: status?.fee?.charged ?? status?.fee?.quoted,
    provisional: status?.result?.provisional && !record?.profile,
    profile: record?.profile,
    warning: unconfirmed,
    importCounts: record && importCountsOf(record),
  };
};
