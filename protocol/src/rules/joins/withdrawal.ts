/**
 * Ends the joins that a Vault's new offer no longer allows (rule J2). No row leaves a slice before
 * all Vaults have released, so a partner can withdraw until then. The others need not wait for a
 * deadline, and those without an enclave get their budget back.
 */
import type { VaultRecord } from '../../log/state.ts';
import type { RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { tasksUnderWay } from '../common/under-way.ts';
import { endTask } from '../execution/ending.ts';
import { offerRefusal } from './join-vaults.ts';

export const endWithdrawnJoins = (draft: Draft, offer: VaultRecord, ctx: RuleContext): void => {
  const { vault, enterprise } = offer;
  for (const uid of tasksUnderWay(draft, ctx)) {
    const task = draft.get('task', uid);
    if (!task) continue;
    const { plan, state, survivors } = task;
    const isOpen = (state === 'resolving' || state === 'dispatched') && !survivors;
    if (!isOpen || plan?.kind !== 'join' || !plan.join.vaults.some((joined) => joined.vault === vault)) continue;
    const refusal = offerRefusal(offer, task, plan);
    if (refusal)
      endTask(draft, task, 'rejected', { code: 'VaultRefused', vaults: [{ vault, ...refusal }] }, ctx, enterprise);
  }
};
