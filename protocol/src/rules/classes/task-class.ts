/** The interface of a class of task (rule T1), and the checks that several classes share. */
import type { Policy } from '../../governance/policy.ts';
import type { Predicate, TaskSpec } from '../../resources/task.ts';
import type { Price, PricedPlan, PricedVault } from '../admission/fees.ts';
import type { Resolved } from '../resolution/outcome.ts';
import type { Resolution, Semantics } from '../resolution/semantics.ts';

export interface TaskDescription {
  /** One word for what the task computes, such as "count" or "scoring". */
  readonly kind: string;
  /** The conditions that best say what the task is about. */
  readonly where: readonly Predicate[];
  readonly groupBy?: string | undefined;
}

export interface TaskClassRules {
  /** The fields of the spec that belong to this class. Its tasks need one, and others have none. */
  readonly sections: readonly (keyof TaskSpec)[];
  /**
   * The one of its sections that takes its people from `spec.sql` (docs/design/models.md, "One row for each person").
   */
  readonly rowsSection?: keyof TaskSpec;
  /**
   * Returns the first problem that the schema can't detect, as a sentence. The sentence is stored
   * in the log, so the order of the checks is part of the protocol.
   */
  validate(spec: TaskSpec): string | undefined;
  /** Checks the Task's name, for a class that restricts it further than Kubernetes does. */
  validateName?(name: string): string | undefined;
  /** Builds the plan of a spec that has passed `validate`. */
  resolve(spec: TaskSpec, semantics: Semantics, policy: Policy): Resolved<Resolution>;
  price(policy: Policy, vaults: readonly PricedVault[], plan: PricedPlan): Price;
  /** Summarizes a task for lists and bills. The spec may be that of a rejected task. */
  describe(spec: TaskSpec): TaskDescription;
}

const predicateProblem = ({ attribute, in: buckets, from, until }: Predicate): string | undefined => {
  const isList = buckets !== undefined && from === undefined && until === undefined;
  const isRange = buckets === undefined && from !== undefined && until !== undefined;
  return isList || isRange ? undefined : `the predicate on ${attribute} needs either "in", or "from" and "until"`;
};

export const predicatesProblem = (predicates: readonly Predicate[]): string | undefined =>
  predicates.map(predicateProblem).find((problem) => problem !== undefined);

export const submittedRoundProblem = ({ round }: TaskSpec): string | undefined =>
  round && 'spec.round is for the Tasks that masters create; leave it out';
