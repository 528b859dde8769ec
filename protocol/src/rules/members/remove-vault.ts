/**
 * Applies `vault.remove`, in which an enterprise reports that a Vault was deleted (rules B1, M4;
 * docs/design/budgets.md, "Removing a Vault"). No new task selects it, and running tasks continue without it at once.
 * Its record and odometers are kept, and apply again if it is registered again.
 */
import type { VaultPart } from '../../task/task-record.ts';
import { isIn, isReleased, isUnreleased, type DispatchedTask, type ResolvedTask } from '../../task/task-stages.ts';
import { isSignedByEnterprise } from './agents.ts';
import { fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { tasksUnderWay } from '../common/under-way.ts';
import { endTask, withoutReservation } from '../execution/ending.ts';
import { saveTask, withPart } from '../common/lifecycle.ts';
import { withdrawOffer } from './register-vault.ts';
import { stopWaitingFor } from '../execution/interrupted-rounds.ts';
import { fixSurvivors } from '../execution/release.ts';
import { afterAnswer } from '../execution/vault-answer.ts';
import { closePeriods } from '../settlement/payout-periods.ts';

const REFUSAL = { code: 'VaultRemoved', message: 'its enterprise removed this Vault' };

/** Treats the Vault as having refused, whatever it answered. */
const dropBeforeDispatch = (draft: Draft, task: ResolvedTask, part: VaultPart, ctx: RuleContext): void => {
  const { vault, enterprise, key, sizeBand, state } = withoutReservation(draft, task, part, 'refused');
  afterAnswer(draft, withPart(task, part, { vault, enterprise, key, sizeBand, state, refusal: REFUSAL }), ctx);
};
/**
 * Drops a Vault that has not released its output, and rejects the task if too few Vaults remain. If
 * no other output is awaited, `fixSurvivors` settles the task's `survivors`: the Vaults whose
 * output enters the aggregate.
 */
const dropAfterDispatch = (draft: Draft, task: DispatchedTask, part: VaultPart, ctx: RuleContext): void => {
  const next = withPart(task, part, { ...withoutReservation(draft, task, part, 'late'), refusal: REFUSAL });
  const possible = next.parts.filter((p) => isReleased(p) || isUnreleased(p)).length;
  const { quorum } = task.spec.coordination;
  const why = `${part.vault} was removed by its enterprise`;
  if (possible < quorum)
    endTask(draft, next, 'rejected', { code: 'QuorumUnreachable', quorum, possible, why }, ctx, part.enterprise);
  else saveTask(draft, next.parts.some(isUnreleased) ? next : fixSurvivors(draft, next, ctx));
};

const goOnWithout = (draft: Draft, vault: string, uid: string, ctx: RuleContext): void => {
  const task = draft.get('task', uid);
  const part = task?.parts.find((p) => p.vault === vault);
  if (!task || !part) return;
  if (isIn(task, 'resolving') && (part.state === 'asked' || part.state === 'reserved'))
    dropBeforeDispatch(draft, task, part, ctx);
  if (isIn(task, 'dispatched') && !task.survivors && isUnreleased(part)) dropAfterDispatch(draft, task, part, ctx);
};

export const removeVault: Rule<'vault.remove'> = (draft, { statement, signature }, ctx) => {
  const { vault, revision } = statement;
  const known = draft.get('vault', vault);
  if (!known) return fault('VaultUnknown', `there is no Vault ${vault}`);
  if (!isSignedByEnterprise(draft, known.enterprise, { kind: 'vault.remove', statement, signature }, ctx))
    return fault(
      'SignatureInvalid',
      `the removal of ${vault} is signed neither by its enterprise nor by that one's agent`,
    );
  if (revision !== known.revision)
    return fault('Conflicts', `revision ${known.revision} of ${vault} is decided, not ${revision}`);
  if (known.removedAt !== undefined) return fault('AlreadyDecided', `${vault} is removed`);
  withdrawOffer(draft, known);
  const { away: _, ...record } = known;
  draft.put('vault', vault, { ...record, removedAt: ctx.height });
  closePeriods(draft, ctx.time, (first) => first.vault === vault);
  stopWaitingFor(draft, vault);
  for (const uid of tasksUnderWay(draft, ctx)) goOnWithout(draft, vault, uid, ctx);
  return undefined;
};
