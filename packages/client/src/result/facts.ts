/** The context of a result's numbers: its plan, the Vaults that it covers, and its privacy loss. */
import { spendingOf, type Plan } from '@scs/protocol/plan';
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
    chosen,
    coverage,
    privacyLoss: loss,
    price: status?.fee?.charged ?? status?.fee?.quoted,
    provisional: status?.result?.provisional && !record?.profile,
    profile: record?.profile,
    warning: unconfirmed,
  };
};
