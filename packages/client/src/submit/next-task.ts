/**
 * Signs the next Task of a manifest, for a caller that records and sends each Task itself. It takes the results so far,
 * and runs nothing. So a caller that has restarted gets the same Task as one that never stopped.
 */
import { once, parseEpsilon } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { Task } from '@scs/protocol/resources';
import { openProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { keysOf, type Settings } from '../settings.ts';
import { manifestOf, releaseOf, signPlanned } from '../sql/asking/cluster-runner.ts';
import { newQuestion, nextStep, taskKey, type SignedTask } from '../sql/asking/next-step.ts';
import type { ReportQuote } from '../sql/asking/quote.ts';
import type { StoredTask, TaskRunner } from '../sql/asking/runner.ts';
import { sitesIn } from '../sql/asking/sites/context.ts';
import { reportPlanOf } from '../sql/asking/stored/listed-tasks.ts';
import { holdsPart } from '../sql/parts-answer.ts';
import { checkManifest } from '../task/sign-task.ts';
import { planOrOpen } from './plan-manifest.ts';
import type { PlanOptions } from './plan-options.ts';
import { addingTo } from './raised-budget.ts';
import { draftManifest, type SignedManifest } from './submit-manifest.ts';

export interface ManifestInProgress {
  /** A Task as an object. */
  readonly manifest: object;
  /** Its name in messages. */
  readonly file: string;
  /** How long each signature may be presented. */
  readonly validSeconds: number;
  /** The verified results of the Tasks that have run for it. */
  readonly proofs: readonly TaskProof[];
  /** An earlier answer to the question, whose histograms the plan may borrow. Each call must get the same. */
  readonly lender?: TaskProof | undefined;
  /** The Tasks that it adds to, if `raisesBudget` has said so. The oldest comes first. Each call must get the same. */
  readonly former?: readonly TaskProof[];
}

export type NextTask =
  | { readonly kind: 'earlier'; readonly task: Task }
  | ({ readonly kind: 'last' } & SignedManifest)
  /** The last Vault of GROUP BY vault has dropped out, and the other parts have run. */
  | { readonly kind: 'answered' };

/** Other stored Tasks are left out, since a new one would change the plan between two steps. */
const lentBy = (lender: TaskProof | undefined, keys: string): TaskRunner['stored'] => {
  const plan = lender && reportPlanOf(lender.task);
  if (!plan) return () => Promise.resolve([]);
  const open = once(async () => releaseOf(lender.task, await openProof(lender, keys)));
  const lent: StoredTask = { plan, epsilon: parseEpsilon(lender.task.spec.privacy.epsilon), onlyLends: true, open };
  return (report) => Promise.resolve(report && !report.only ? [lent] : []);
};

/** A Vault may drop out after its bounds were found. No step needs that result any more. */
const isOfMissingVault = ({ task }: TaskProof, { preparation, quoteContext }: ReportQuote): boolean => {
  const [vault, ...others] = task.spec.coordination.vaults?.names ?? [];
  if (!preparation.parts || others.length > 0 || holdsPart(task)) return false;
  return sitesIn(quoteContext).missing.some((missing) => missing.vault === vault);
};

const asSigned = async (proof: TaskProof, keys: string): Promise<SignedTask> => {
  const { sqlPlan, coordination } = proof.task.spec;
  const value = releaseOf(proof.task, await openProof(proof, keys));
  return { key: taskKey(sqlPlan!, coordination.vaults), outcome: { status: 'fulfilled', value } };
};

/** Earlier Tasks get the manifest's name and their number. Throws ScsError. */
export const signNextTask = async (
  settings: Settings,
  { manifest, file, validSeconds, proofs, lender, former = [] }: ManifestInProgress,
  genesis: Genesis,
  given: PlanOptions,
): Promise<NextTask> => {
  const keys = keysOf(settings);
  const { stored, addsAt } = former.length > 0 ? await addingTo(former, keys) : { stored: lentBy(lender, keys) };
  const options = { ...given, stepwise: { hasBegun: proofs.length > 0, stored, addsAt } };
  const validity = { validSeconds, isSingleTry: true };
  const draft = await draftManifest(settings, checkManifest(manifest, file), { file, ...validity }, genesis, options);
  const planned = await planOrOpen(settings, draft.toPlan, genesis, 'find', options);
  if (!('planLast' in planned)) return { kind: 'last', ...(await draft.sign(planned)) };

  const { quote, connection } = planned;
  const { preparation, quoteContext } = quote;
  const needed = proofs.filter((proof) => !isOfMissingVault(proof, quote));
  const signed = await Promise.all(needed.map((proof) => asSigned(proof, keys)));
  const step = await nextStep(newQuestion(preparation), { stored, vaults: quoteContext.terms.vaults }, signed);
  if (step.kind === 'refuse') throw step.error;
  // Every Task that was given has ended, so there is none to wait for.
  if (step.kind !== 'sign') return { kind: 'answered' };
  if (step.failures.length > 0) throw step.failures[0];
  if (step.isLast) return { kind: 'last', ...(await draft.sign(planned.planLast(step.preparation))) };
  const earlier = manifestOf(step.request, quoteContext, `${draft.toPlan.name}-${proofs.length + 1}`);
  const task = await signPlanned({ ...step.request, manifest: earlier }, connection, quoteContext.policy, validity);
  return { kind: 'earlier', task };
};
